package google

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func (w *workspace) readSync() api.GoogleSync {
	w.t.Helper()
	return regiontest.MustRunAsOwner(w.Tenant, do.GetGoogleSync, api.None{}, "")
}

func (w *workspace) wantAdministrator(sync api.GoogleSync, want api.GoogleAdministrator) {
	w.t.Helper()
	if sync.Administrator == nil || *sync.Administrator != want {
		w.t.Errorf("the administrator is %+v, want %+v", sync.Administrator, want)
	}
}

// consentAs makes a person an administrator at Google, and lets them consent.
func (w *workspace) consentAs(name string) {
	w.change(func(u *googletest.User) { u.Admin = true }, name)
	w.Consent(w.OpenAsOperator(), address(name))
}

func TestAdministrator_isNamedAfterARenameAndASuspension(t *testing.T) {
	for name, isStored := range map[string]bool{"with a stored address": true, "without a stored address": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.consentAs("ann")
			if !isStored {
				sync, _ := w.State().GoogleSync()
				consent := sync.GoogleConsent
				consent.Administrator = ""
				w.Propose(&command.ConnectGoogle{GoogleConsent: consent})
			}
			w.Sync()
			w.wantAdministrator(w.Approve(), api.GoogleAdministrator{Email: address("ann"), User: string(w.user("ann").ID), Active: true})
			w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
			w.Customer.PutUser(googletest.User{ID: id("other"), Email: address("ann")})
			w.Sync()
			w.change(suspend, "ann")
			sync := w.Sync()
			w.wantOutcome(sync, "denied", "consent_ended")
			want := api.GoogleAdministrator{Email: address("ann.lee"), User: string(w.user("ann").ID), Active: true}
			w.wantAdministrator(sync, want)
			regiontest.MustRunAsOwner(w.Tenant, do.BlockUser, api.None{}, want.User)
			want.Active = false
			w.wantAdministrator(w.readSync(), want)
		})
	}
}

func TestAdministrator_isNamedBeforeAnyRunSucceeds(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.consentAs("ann")
	w.wantAdministrator(w.readSync(), api.GoogleAdministrator{Email: address("ann")})
	user := w.addUser(directory.SourceJIT, "ann", "")
	w.change(suspend, "ann")
	w.wantAdministrator(w.Sync(), api.GoogleAdministrator{Email: address("ann"), User: string(user), Active: true})
}

func TestAdministrator_changesWithTheConsent(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	w.Customer.RevokeConsents()
	w.Sync()
	w.consentAs("ann")
	sync := w.readSync()
	w.wantAdministrator(sync, api.GoogleAdministrator{Email: address("ann"), User: string(w.user("ann").ID), Active: true})
	if sync.Error != nil {
		t.Errorf("the earlier consent's error remains: %+v", sync.Error)
	}
}

func TestAdministrator_isForgottenAfterAnErasure(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.consentAs("ann")
	w.Sync()
	w.Approve()
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, w.detach("ann"))
	if before, after := w.readSync().Administrator, w.Sync().Administrator; before != nil || after != nil {
		t.Errorf("the administrator is %+v, and %+v after a run", before, after)
	}
}

func TestConsent_thatExpiresIsAProblemUntilALastingOneReplacesIt(t *testing.T) {
	w := newWorkspace(t)
	const lifetime = 604799 * time.Second
	w.Customer.ConsentLifetime = lifetime
	earliest := w.Ledger.Now().Add(lifetime).Truncate(time.Second)
	sync := w.Start(true)
	if at := sync.ConsentExpires; at == nil || at.Before(earliest) || at.After(w.Ledger.Now().Add(lifetime)) {
		t.Errorf("the consent expires at %v, want about %v", at, earliest)
	}
	w.wantOutcome(sync, "none", "consent_expires")
	w.Customer.ConsentLifetime = 0
	w.Connect()
	sync = w.Sync()
	if w.wantOutcome(sync, "none"); sync.ConsentExpires != nil {
		t.Errorf("the new consent expires at %v", sync.ConsentExpires)
	}
}
