package google

import (
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/test/product/regiontest"
)

func TestSync_bringsBackNobodyWhomAnOwnerRemoved(t *testing.T) {
	deleteAsOwner := func(erase bool) func(*workspace) {
		return func(w *workspace) {
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: erase}, w.detach("ann"))
		}
	}
	for name, removeAnn := range map[string]func(*workspace){
		"deactivated": func(w *workspace) { w.deactivateAsOwner("ann") }, "deleted": deleteAsOwner(false), "erased": deleteAsOwner(true),
	} {
		for _, when := range []string{"before the consent", "while connected", "while disconnected"} {
			t.Run(name+" "+when, func(t *testing.T) {
				w := newWorkspace(t, "ann")
				if w.signIn("ann"); when != "before the consent" {
					w.Start(true)
				}
				if when == "while disconnected" {
					regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
				}
				if removeAnn(w); when != "while connected" {
					w.Start(true)
				}
				w.Ledger.Advance(40 * 24 * time.Hour) // The record of a deleted user expires.
				w.change(suspend, "ann")
				w.Sync()
				w.change(func(u *googletest.User) { u.Suspended, u.Email = false, address("ann.lee") }, "ann")
				w.wantFinding(w.Sync(), "kept_out", 1)
				if ann := w.user("ann"); ann != nil && ann.Active {
					t.Fatal("ann is back")
				}
				regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann.lee")}, "")
				w.Sync()
				w.wantState("active", "ann")
			})
		}
	}
}

func TestSync_keepsOutADeletedUserWhoNeverSignedIn(t *testing.T) {
	w := newWorkspace(t)
	w.Start(true)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, string(w.addUser(directory.SourceJIT, "ann", "")))
	w.hire("ann")
	w.wantFinding(w.Sync(), "kept_out", 1)
}

func TestSync_keepsOutALeaverKnownByAddressAfterARename(t *testing.T) {
	for name, test := range map[string]struct{ erased, suspended, started bool }{
		"deleted": {started: true}, "erased": {erased: true, started: true}, "suspended": {suspended: true, started: true},
		"before the first plan is approved": {},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			ann := w.addUser(directory.SourceJIT, "ann", "")
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: test.erased}, string(ann))
			w.change(func(u *googletest.User) { u.Suspended = test.suspended }, "ann")
			if test.started {
				w.Start(true)
			} else {
				w.Connect()
				w.Sync()
			}
			w.wantOnlyReport()
			w.change(func(u *googletest.User) { u.Suspended, u.Email = false, address("ann.lee") }, "ann")
			if !test.started {
				w.Approve()
			}
			w.wantFinding(w.Sync(), "kept_out", 1)
			w.wantState("missing", "ann")
			regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann.lee")}, "")
			w.Sync()
			w.wantState("active", "ann")
		})
	}
}

func TestSync_keepsOutALeaverWhoWasInactiveAtTheFirstConsent(t *testing.T) {
	for name, test := range map[string]struct {
		externalID               string
		isReplaced, isUnrecorded bool
	}{
		"known by address": {}, "replaced by an invitation": {id("ann"), true, false},
		"unrecorded and known by address": {isUnrecorded: true}, "unrecorded and replaced by an invitation": {id("ann"), true, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			if test.isUnrecorded { // The leaver arrives after the consent, so the ledger has no record of them.
				w.Connect()
			}
			fields := regiontest.NewUserFields(address("ann"), false, address("ann"))
			fields.ExternalID = test.externalID
			w.Propose(&command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: fields})
			if !test.isUnrecorded {
				w.Connect()
			}
			w.Sync()
			w.Approve()
			w.Sync()
			w.wantOnlyReport()
			w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
			if test.isReplaced { // The invitation is for the next holder of the address.
				regiontest.MustRunAsOwner(w.Tenant, do.InviteUser, api.NewUser{Email: address("ann"), Confirm: true}, "")
			}
			sync := w.Sync()
			w.wantState("missing", "ann")
			if test.isUnrecorded && test.externalID == "" {
				w.answerAbout("ann", differentPerson)
			} else {
				w.wantFinding(sync, "kept_out", 1)
				w.readmit("ann.lee")
			}
			w.Sync()
			w.wantState("active", "ann")
		})
	}
}

func TestSync_keepsOutAManagedAccountWhoseUnlinkedUserWasDeleted(t *testing.T) {
	for _, nextName := range []string{"ann", "ann.lee"} {
		t.Run(nextName, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.Start(true)
			w.change(suspend, "ann")
			w.Sync()
			// The invitation replaces the managed user, and leaves the account without one.
			invited := regiontest.MustRunAsOwner(w.Tenant, do.InviteUser, api.NewUser{Email: address("ann"), Confirm: true}, "")
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, invited.ID)
			unlinked := w.addUser(directory.SourceJIT, "ann", "")
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, string(unlinked))
			w.change(unsuspend, "ann")
			w.wantFinding(w.Sync(), "kept_out", 1)
			w.change(func(u *googletest.User) { u.Email = address(nextName) }, "ann")
			w.wantFinding(w.wantOnlyReport(), "kept_out", 1)
			w.wantState("missing", "ann")
			regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address(nextName)}, "")
			w.Sync()
			w.wantState("active", "ann")
		})
	}
}

func TestSync_keepsOutALinkedUserWhoWasErasedAndRenamedBeforeTheConsent(t *testing.T) {
	w := newWorkspace(t, "ann")
	invited := regiontest.MustRunAsOwner(w.Tenant, do.InviteUser, api.NewUser{Email: address("ann")}, "")
	w.signIn("ann")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, invited.ID)
	w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
	w.wantFinding(w.Start(true), "kept_out", 1)
	w.wantState("missing", "ann")
}

func TestSync_provisionsTheNextHolderOfAReadmittedAddress(t *testing.T) {
	w := newWorkspace(t, "ann")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{Erase: true}, string(w.addUser(directory.SourceJIT, "ann", "")))
	w.Start(true)
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann")}, "")
	w.change(func(u *googletest.User) { u.Email = address("ann.lee") }, "ann")
	w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann"), GivenName: "Ann", FamilyName: "Next"})
	w.Sync()
	w.wantState("active", "ann", "next")
}

func TestSync_takesNoUserNameForAGoogleID(t *testing.T) {
	for _, name := range []string{address("ann"), "alee"} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.Start(true)
			w.hire("ann")
			fields := regiontest.NewUserFields(name, true, address("ann"))
			fields.ExternalID = name
			w.Propose(&command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: fields})
			w.signIn("ann")
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, "ann")
			w.Propose(&command.RestoreUser{ID: "ann"})
			w.Sync()
			if ann, ok := w.State().User("ann"); !ok || !ann.Active {
				t.Fatal("the run removed the restored user")
			}
			w.signIn("ann")
		})
	}
}

func TestSync_reactivatesAUserWhomItSuspended(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	w.change(suspend, "ann")
	w.Sync()
	w.change(unsuspend, "ann")
	w.Sync()
	w.wantState("active", "ann")
}

// pauseAt starts a run on the second node, and returns once it has sent the given request. finish lets the run end.
func (w *workspace) pauseAt(method string, response googletest.Fault) (finish func()) {
	reached, resume, done := make(chan struct{}), make(chan struct{}), make(chan error)
	var once sync.Once
	w.Customer.SetFault(func(r *googletest.Request) (fault googletest.Fault) {
		isFirst := false
		if r.Method == method {
			once.Do(func() { isFirst = true })
		}
		if isFirst {
			close(reached)
			<-resume
			return response
		}
		return fault
	})
	go func() { done <- w.Nodes[1].Services().GoogleSync.Sync(w.t.Context(), w.ID) }()
	<-reached
	return func() {
		close(resume)
		if err := <-done; err != nil {
			w.t.Error(err)
		}
	}
}

func TestSync_revivesNoLeaverWithAnOldRead(t *testing.T) {
	stillActive := googletest.Fault{Body: `{"id":"g-ann","customerId":"C0acme","primaryEmail":"ann@acme.example"}`}
	for name, test := range map[string]struct {
		method    string
		response  googletest.Fault
		meanwhile func(*workspace)
	}{
		"a slow read":                      {"groups.list", googletest.Fault{}, func(*workspace) {}},
		"a former leader that still reads": {"groups.list", googletest.Fault{}, func(w *workspace) { w.Sync() }},
		"a former leader that writes":      {"users.get", stillActive, func(w *workspace) { w.Sync() }},
		"an owner's deactivation":          {"users.get", stillActive, func(w *workspace) { w.deactivateAsOwner("ann") }},
		"a disconnection": {"users.get", stillActive, func(w *workspace) {
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
		}},
		"a pause": {"users.get", stillActive, func(w *workspace) {
			w.UpdateOrg(func(f *command.OrganizationFields) { f.SCIMPaused = true })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.putGroup("eng", "ann")
			w.Start(true, id("eng"))
			w.change(suspend, "ann")
			w.Sync()
			w.change(unsuspend, "ann")
			finish := w.pauseAt(test.method, test.response)
			w.change(suspend, "ann")
			test.meanwhile(w)
			finish()
			w.wantState("inactive", "ann")
		})
	}
}

func TestSync_keepsAReadmissionAcrossADisconnection(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("ann"))
	regiontest.MustRunAsOwner(w.Tenant, do.ReadmitGoogleUser, api.GoogleReadmission{Email: address("ann")}, "")
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteGoogleSync, api.None{}, "")
	w.Start(true)
	w.wantState("active", "ann")
}

func TestImport_bringsBackNoLeaverWhomAnOwnerConvertedAndDeleted(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	w.change(suspend, "ann")
	w.Sync()
	regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("ann"))
	part := api.ImportPart{
		Organization: api.ImportOrganization{KnownAs: "acme"},
		People:       []api.ImportPerson{{Resource: []byte(`{"userName":"ann@acme.example","emails":[{"value":"ann@acme.example"}]}`)}},
	}
	out, err := api.Run(t.Context(), w.Nodes[0].Services().Console, do.ImportPart,
		api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}}, part)
	if err != nil || !strings.Contains(strings.Join(out.People[0].Notes, ""), "was deleted") {
		t.Errorf("outcome %+v: %v", out.People, err)
	}
}
