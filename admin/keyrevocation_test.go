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

// family is a key of the region that created a key of an organization, which created another one, which created a setup link.
type family struct {
	*harness
	org                      string
	first, child, grandchild api.CreatedKey
}

var keyMaker = api.NewKey{Name: "Maker", Rights: []string{"keys:write", "domains:write"}}

func newFamily(t *testing.T, level uint64) *family {
	f := &family{harness: harnessAt(t, level)}
	f.org = f.CreateOrganization(t, "acme")
	f.first = apitest.Run(t, f.harness, api.Do.CreateKey, apitest.At(), api.NewRegionKey{NewKey: keyMaker})
	f.child = apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, f.first), keyMaker)
	f.grandchild = apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, f.child), keyMaker)
	apitest.Run(t, f.harness, api.Do.CreateSetupLink, f.as(t, f.grandchild), api.NewSetupLink{Steps: []string{"domains"}})
	apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, apitest.At(f.org), api.NewKey{Name: "Unrelated", Rights: []string{"people:read"}})
	return f
}

func (f *family) as(t *testing.T, key api.CreatedKey) api.At {
	t.Helper()
	return api.At{Caller: f.callerOf(t, key), Organization: f.org}
}

// wantOnlyUnrelated checks that the whole family is revoked.
func (f *family) wantOnlyUnrelated(t *testing.T) {
	t.Helper()
	var names []string
	for key := range f.Ledger.FSM.View().AllKeys() {
		names = append(names, key.Name)
	}
	if fmt.Sprint(names) != "[Unrelated]" {
		t.Errorf("keys %v are left", names)
	}
}

var cascade = api.KeyRevocation{Cascade: true}

func TestRevokeKey_showsAndRevokesWhatItCreated(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newFamily(t, level)
		got := apitest.Run(t, f.harness, api.Do.ListKeyDescendants, apitest.At("", f.first.ID)).Descendants
		if len(got) != 3 || got[0].ID != f.child.ID || got[1].Creator != "key:"+f.child.ID || got[2].Kind != "setup_link" || got[2].Organization != "acme" {
			t.Fatalf("level %d: descendants %+v", level, got)
		}
		if got := apitest.Run(t, f.harness, api.Do.ListOrganizationKeyDescendants, apitest.At(f.org, f.grandchild.ID)).Descendants; len(got) != 1 {
			t.Errorf("level %d: descendants of the grandchild %+v", level, got)
		}
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
		apitest.WantRefusal(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), directory.KindNotFound, "", cascade)
	}
}

func TestRevokeKey_cascadeReachesPastRevokedKeys(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newFamily(t, level)
		f.Ledger.Must("", &command.RaiseLevel{Level: command.MaxLevel})
		apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.At(f.org, f.child.ID))
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID))
		f.callerOf(t, f.grandchild) // Without the option it keeps working.
		f.reload(t)
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_cascadeInTheWrongPlaceRevokesNothing(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	apitest.WantRefusal(t, f.harness, api.Do.RevokeKey, apitest.At("", f.child.ID), directory.KindNotFound, "", cascade)
	apitest.WantRefusal(t, f.harness, api.Do.RevokeOrganizationKey, apitest.At(f.org, f.first.ID), directory.KindNotFound, "", cascade)
	other := f.CreateOrganization(t, "other")
	apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.At(f.org, f.child.ID))
	apitest.WantRefusal(t, f.harness, api.Do.RevokeOrganizationKey, apitest.AsOwner(other, f.child.ID), directory.KindNotFound, "", cascade)
	f.callerOf(t, f.grandchild)
}

func TestRevokeKey_cascadeFindsKeysCreatedMeanwhile(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newFamily(t, level)
		child, deletions := f.as(t, f.child), 0
		f.Ledger.Before(func(c command.Command) error {
			if c.Payload.Kind() == command.KindDeleteKey {
				if deletions++; deletions == 2 {
					apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, child, keyMaker)
				}
			}
			return nil
		})
		apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_interruptedCascadeCanBeRepeated(t *testing.T) {
	f, deletions := newFamily(t, command.NinthLevel), 0
	f.Ledger.Before(func(command.Command) error {
		if deletions++; deletions == 2 {
			return directory.Unavailable(time.Second, nil, "no leader")
		}
		return nil
	})
	apitest.WantRefusal(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), directory.KindUnavailable, "", cascade)
	apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}

func TestCreateKey_failsIfItsCreatorIsRevokedMeanwhile(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	child := f.as(t, f.child)
	f.meanwhile(command.KindCreateKey, func() error {
		f.Ledger.Must(directory.OrganizationID(f.org), &command.DeleteKey{ID: directory.KeyID(f.child.ID)})
		return nil
	})
	apitest.WantRefusal(t, f.harness, api.Do.CreateOrganizationKey, child, directory.KindUnauthenticated, "", keyMaker)
}

func TestCreateKey_creatorsAreBounded(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	last := f.grandchild
	for range 3 * directory.MaxKeys {
		next := apitest.Run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, last), keyMaker)
		apitest.Run(t, f.harness, api.Do.RevokeOrganizationKey, apitest.At(f.org, last.ID))
		last = next
	}
	stored, _ := f.Ledger.FSM.View().Key(directory.OrganizationID(f.org), directory.KeyID(last.ID))
	if len(stored.Creators) > 2*directory.MaxKeys+2 || stored.Creators[0] != apitest.Actor {
		t.Errorf("%d creators, the first is %s", len(stored.Creators), stored.Creators[0])
	}
	apitest.Run(t, f.harness, api.Do.RevokeKey, apitest.At("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}
