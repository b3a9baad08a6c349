package admin_test

import (
	"fmt"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/api"
)

// keyChain is a test fixture with a region key, two organization keys and a setup link. Each was created by the one
// before it.
type keyChain struct {
	*harness
	org                      string
	first, child, grandchild api.CreatedKey
}

var creatorKey = api.NewKey{Name: "Maker", Permissions: []string{"keys:write", "domains:write"}}

// newKeyChain creates the keys at the given level, and then upgrades the region.
func newKeyChain(t *testing.T, level uint64) *keyChain {
	k := &keyChain{harness: newHarnessAtLevel(t, level)}
	k.org = k.CreateOrganization(t, "acme")
	k.first = apitest.Run(t, k.harness, api.Do.CreateKey, apitest.AsOperator(), api.NewRegionKey{NewKey: creatorKey})
	k.child = apitest.Run(t, k.harness, api.Do.CreateOrganizationKey, k.newCallWithKey(t, k.first), creatorKey)
	k.grandchild = apitest.Run(t, k.harness, api.Do.CreateOrganizationKey, k.newCallWithKey(t, k.child), creatorKey)
	apitest.Run(t, k.harness, api.Do.CreateSetupLink, k.newCallWithKey(t, k.grandchild),
		api.NewSetupLink{Steps: []string{"domains"}})
	apitest.Run(t, k.harness, api.Do.CreateOrganizationKey, apitest.AsOperator(k.org), api.NewKey{
		Name: "Unrelated", Permissions: []string{"people:read"},
	})
	k.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	return k
}

func (k *keyChain) newCallWithKey(t *testing.T, key api.CreatedKey) api.Call {
	t.Helper()
	return api.Call{Caller: k.authenticateKey(t, key), Organization: k.org}
}

// assertChainRevoked checks that the whole chain is revoked and only the unrelated key remains.
func (k *keyChain) assertChainRevoked(t *testing.T) {
	t.Helper()
	var names []string
	for key := range k.Ledger.FSM.View().AllKeys() {
		names = append(names, key.Name)
	}
	if fmt.Sprint(names) != "[Unrelated]" {
		t.Errorf("remaining keys are %v, want only the unrelated key", names)
	}
}

var cascade, noCascade = api.KeyRevocation{Cascade: new(true)}, api.KeyRevocation{Cascade: new(false)}

func TestRevokeKey_listsAndRevokesDescendants(t *testing.T) {
	for _, level := range []uint64{levels.V0_11, levels.Max} {
		k := newKeyChain(t, level)
		got := apitest.Run(t, k.harness, api.Do.ListKeyDescendants, apitest.AsOperator("", k.first.ID)).Descendants
		if len(got) != 3 || got[0].ID != k.child.ID || got[1].Creator != "key:"+k.child.ID ||
			got[2].Kind != "setup_link" || got[2].Organization != "acme" {
			t.Fatalf("level %d: descendants %+v", level, got)
		}
		if got := apitest.Run(t, k.harness, api.Do.ListOrganizationKeyDescendants,
			apitest.AsOperator(k.org, k.grandchild.ID)).Descendants; len(got) != 1 {
			t.Errorf("level %d: descendants of the grandchild %+v", level, got)
		}
		apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), cascade)
		k.assertChainRevoked(t)
		apitest.WantRejected(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), directory.KindNotFound,
			"", cascade)
	}
}

func TestRevokeKey_cascadesThroughRevokedKeys(t *testing.T) {
	for _, level := range []uint64{levels.V0_11, levels.Max} {
		k := newKeyChain(t, level)
		apitest.Run(t, k.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(k.org, k.child.ID), noCascade)
		apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), noCascade)
		k.authenticateKey(t, k.grandchild) // Without cascade, the grandchild keeps working.
		k.reloadFromSnapshot(t)
		apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), cascade)
		k.assertChainRevoked(t)
	}
}

func TestRevokeKey_cascadesOnlyWithinScope(t *testing.T) {
	k := newKeyChain(t, levels.Max)
	apitest.WantRejected(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.child.ID), directory.KindNotFound, "",
		cascade)
	apitest.WantRejected(t, k.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(k.org, k.first.ID),
		directory.KindNotFound, "", cascade)
	other := k.CreateOrganization(t, "other")
	apitest.Run(t, k.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(k.org, k.child.ID), noCascade)
	apitest.WantRejected(t, k.harness, api.Do.RevokeOrganizationKey, apitest.AsOwner(other, k.child.ID),
		directory.KindNotFound, "", cascade)
	k.authenticateKey(t, k.grandchild)
}

func TestRevokeKey_cascadesToConcurrentlyCreatedKeys(t *testing.T) {
	for _, level := range []uint64{levels.V0_11, levels.Max} {
		k := newKeyChain(t, level)
		child, deletions := k.newCallWithKey(t, k.child), 0
		k.Ledger.SetBeforeApplyHook(func(c command.Command) error {
			if c.Payload.Kind() == command.KindDeleteKey {
				if deletions++; deletions == 2 {
					apitest.Run(t, k.harness, api.Do.CreateOrganizationKey, child, creatorKey)
				}
			}
			return nil
		})
		apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), cascade)
		k.assertChainRevoked(t)
	}
}

func TestRevokeKey_interruptedCascadeCanBeRetried(t *testing.T) {
	k, deletions := newKeyChain(t, levels.V0_11), 0
	k.Ledger.SetBeforeApplyHook(func(command.Command) error {
		if deletions++; deletions == 2 {
			return directory.Unavailable(time.Second, nil, "no leader")
		}
		return nil
	})
	apitest.WantRejected(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), directory.KindUnavailable,
		"", cascade)
	apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), cascade)
	k.assertChainRevoked(t)
}

func TestCreateKey_failsIfCreatorIsRevokedConcurrently(t *testing.T) {
	k := newKeyChain(t, levels.Max)
	child := k.newCallWithKey(t, k.child)
	k.runBeforeNextCommand(command.KindCreateKey, func() error {
		k.Ledger.MustApply(directory.OrganizationID(k.org), &command.DeleteKey{ID: directory.KeyID(k.child.ID)})
		return nil
	})
	apitest.WantRejected(t, k.harness, api.Do.CreateOrganizationKey, child, directory.KindUnauthenticated, "", creatorKey)
}

func TestCreateKey_limitsNumberOfRecordedCreators(t *testing.T) {
	k := newKeyChain(t, levels.Max)
	last := k.grandchild
	for range 3 * directory.MaxKeys {
		next := apitest.Run(t, k.harness, api.Do.CreateOrganizationKey, k.newCallWithKey(t, last), creatorKey)
		apitest.Run(t, k.harness, api.Do.RevokeOrganizationKey, apitest.AsOperator(k.org, last.ID), noCascade)
		last = next
	}
	stored, _ := k.Ledger.FSM.View().Key(directory.OrganizationID(k.org), directory.KeyID(last.ID))
	if len(stored.Creators) > 2*directory.MaxKeys+2 || stored.Creators[0] != apitest.Actor {
		t.Errorf("%d creators, the first is %s", len(stored.Creators), stored.Creators[0])
	}
	apitest.Run(t, k.harness, api.Do.RevokeKey, apitest.AsOperator("", k.first.ID), cascade)
	k.assertChainRevoked(t)
}
