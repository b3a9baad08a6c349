package api_test

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

func TestRestore_remembersSuccessorThatWasDeleted(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(o *lifecycleOrg, a string){
		"it reused the ID": func(o *lifecycleOrg, a string) {
			o.remove(a)
			if b := o.request("", o.samlProvider("urn:b"), "submit", "approve", "activate").Connection; b != a {
				t.Fatalf("the ID %s was not reused", a)
			}
			o.remove(a)
		},
		"it served the domain": func(o *lifecycleOrg, a string) {
			b := o.add(o.oidcClient("b"))
			o.remove(a)
			o.remove(b)
		},
	} {
		for level, reason := range map[uint64]string{levels.Max: "was replaced", levels.V0_19: "may have been"} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				o := newLifecycleOrg(t, level)
				a := o.add(o.samlProvider("urn:a"))
				backup := o.backUp()
				replace(o, a)
				o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
				done := o.restore(api.Recovery{Backup: backup})
				o.wantHeldBack(done, a, reason)
				o.wantRoute(done, "", "")
				o.wantRoute(o.restore(api.Recovery{Backup: backup, ExtraIDs: []string{a}}), "", a)
			})
		}
	}
}
