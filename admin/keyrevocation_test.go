package admin_test

import (
	"fmt"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// keyChain is a test fixture with a chain of keys: a region key created an organization key, which created another
// organization key, which created a setup link.
type keyChain struct {
	*harness
	org                      string
	first, child, grandchild api.CreatedKey
}

var creatorKey = api.NewKey{Name: "Maker", Rights: []string{"keys:write", "domains:write"}}

func newKeyChain(t *testing.T, level uint64) *keyChain {
	f := &keyChain{harness: newHarnessAtLevel(t, level)}
	f.org = f.CreateOrganization(t, "acme")
	f.first = apitest.Run(t, f.harness, api.Do.CreateKey, apitest.AsOperator(), api.NewRegionKey{NewKey: creatorKey})
	f.child = apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.callAs(t, f.first), creatorKey)
	f.grandchild = apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.callAs(t, f.child), creatorKey)
	apitest.Run(t, f.harness, api.Do.CreateSetupLink, f.callAs(t, f.grandchild), api.NewSetupLink{Steps: []string{"domains"}})
	apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, apitest.AsOperator(f.org), api.NewKey{
		Name: "Unrelated", Rights: []string{"people:read"},
	})
	return f
}

func (f *keyChain) callAs(t *testing.T, key api.CreatedKey) api.Call {
	t.Helper()
	return api.Call{Caller: f.authenticateKey(t, key), Organization: f.org}
}

// wantOnlyUnrelated checks that the whole chain is revoked and only the unrelated key remains.
func (f *keyChain) wantOnlyUnrelated(t *testing.T) {
	t.Helper()
	var names []string
	for key := range f.Ledger.FSM.View().AllKeys() {
		names = append(names, key.Name)
	}
	if fmt.Sprint(names) != "[Unrelated]" {
		t.Errorf("remaining keys are %v, want only the unrelated key", names)
	}
}

var cascade = api.KeyRevocation{Cascade: true}

func TestRevokeKey_listsAndRevokesDescendants(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newKeyChain(t, level)
		got := apitest.Run(t, f.harness, api.Do.ListKeyDescendants, apitest.AsOperator("", f.first.ID)).Descendants
		if len(got) != 3 || got[0].ID != f.child.ID || got[1].Creator != "key:"+f.child.ID ||
			got[2].Kind != "setup_link" || got[2].Organization != "acme" {
			t.Fatalf("level %d: descendants %+v", level, got)
		}
		if got := apitest.Run(t, f.harness, api.Do.ListOrganizationKeyDescendants,
			apitest.AsOperator(f.org, f.grandchild.ID)).Descendants; len(got) != 1 {
			t.Errorf("level %d: descendants of the grandchild %+v", level, got)
		}
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
		apitest.WantRejected(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), directory.KindNotFound,
			"", cascade)
	}
}

func TestRevokeKey_cascadeReachesPastRevokedKeys(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newKeyChain(t, level)
		f.Ledger.MustApply("", &command.RaiseLevel{Level: command.MaxLevel})
		apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(f.org, f.child.ID))
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID))
		f.authenticateKey(t, f.grandchild) // Without cascade, the grandchild keeps working.
		f.reloadFromSnapshot(t)
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_cascadeInWrongScopeRevokesNothing(t *testing.T) {
	f := newKeyChain(t, command.MaxLevel)
	apitest.WantRejected(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.child.ID), directory.KindNotFound, "",
		cascade)
	apitest.WantRejected(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(f.org, f.first.ID),
		directory.KindNotFound, "", cascade)
	other := f.CreateOrganization(t, "other")
	apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(f.org, f.child.ID))
	apitest.WantRejected(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOwner(other, f.child.ID),
		directory.KindNotFound, "", cascade)
	f.authenticateKey(t, f.grandchild)
}

func TestRevokeKey_cascadeFindsConcurrentlyCreatedKeys(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newKeyChain(t, level)
		child, deletions := f.callAs(t, f.child), 0
		f.Ledger.BeforeApply(func(c command.Command) error {
			if c.Payload.Kind() == command.KindDeleteKey {
				if deletions++; deletions == 2 {
					apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, child, creatorKey)
				}
			}
			return nil
		})
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_interruptedCascadeCanBeRetried(t *testing.T) {
	f, deletions := newKeyChain(t, command.NinthLevel), 0
	f.Ledger.BeforeApply(func(command.Command) error {
		if deletions++; deletions == 2 {
			return directory.Unavailable(time.Second, nil, "no leader")
		}
		return nil
	})
	apitest.WantRejected(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), directory.KindUnavailable,
		"", cascade)
	apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}

func TestCreateKey_failsIfCreatorIsRevokedConcurrently(t *testing.T) {
	f := newKeyChain(t, command.MaxLevel)
	child := f.callAs(t, f.child)
	f.beforeNextCommand(command.KindCreateKey, func() error {
		f.Ledger.MustApply(directory.OrganizationID(f.org), &command.DeleteKey{ID: directory.KeyID(f.child.ID)})
		return nil
	})
	apitest.WantRejected(t, f.harness, api.Do.CreateOrganizationKey, child, directory.KindUnauthenticated, "", creatorKey)
}

func TestCreateKey_limitsListOfCreators(t *testing.T) {
	f := newKeyChain(t, command.MaxLevel)
	last := f.grandchild
	for range 3 * directory.MaxKeys {
		next := apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.callAs(t, last), creatorKey)
		apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(f.org, last.ID))
		last = next
	}
	stored, _ := f.Ledger.FSM.View().Key(directory.OrganizationID(f.org), directory.KeyID(last.ID))
	if len(stored.Creators) > 2*directory.MaxKeys+2 || stored.Creators[0] != apitest.Actor {
		t.Errorf("%d creators, the first is %s", len(stored.Creators), stored.Creators[0])
	}
	apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.AsOperator("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}
