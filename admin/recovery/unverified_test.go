package recovery

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestRecover_keepsEmailUnverified(t *testing.T) {
	for name, change := range map[string]func(*world){
		"the user is deleted":         func(w *world) { w.MustApply(acme, &command.DeleteUser{ID: "kim"}) },
		"the organization is deleted": (*world).deleteOrganization,
		"there is no copy":            func(w *world) { w.MustApply(acme, &command.DeleteOrganization{}) },
		"the address is changed": func(w *world) {
			w.MustApply(acme, &command.MoveUser{
				ID: "kim", UserFields: newCreateUserCommand("park", directory.SourceInvited).UserFields,
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			kim := newCreateUserCommand("kim", directory.SourceInvited)
			kim.EmailUnverified = true
			w.MustApply(acme, &command.Import{Steps: []command.Payload{kim}})
			in := api.Recovery{Backup: w.takeBackup()}
			change(w)
			if name == "the address is changed" {
				in.ExtraIDs = []string{"kim"}
			}
			w.restore(in)
			if user := w.user("kim"); user.Email() != "kim@acme.example" || !user.EmailUnverified {
				t.Errorf("the address is %q, unverified: %t", user.Email(), user.EmailUnverified)
			}
		})
	}
}
