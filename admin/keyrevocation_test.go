package admin_test

import (
	"fmt"
	"testing"
	"time"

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
	f.org = f.organization(t, "acme")
	f.first = run(t, f.harness, api.Do.CreateKey, at(), api.NewRegionKey{NewKey: keyMaker})
	f.child = run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, f.first), keyMaker)
	f.grandchild = run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, f.child), keyMaker)
	run(t, f.harness, api.Do.CreateSetupLink, f.as(t, f.grandchild), api.NewSetupLink{Steps: []string{"domains"}})
	run(t, f.harness, api.Do.CreateOrganizationKey, at(f.org), api.NewKey{Name: "Unrelated", Rights: []string{"people:read"}})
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
	for key := range f.ledger.FSM.View().AllKeys() {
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
		got := run(t, f.harness, api.Do.ListKeyDescendants, at("", f.first.ID)).Descendants
		if len(got) != 3 || got[0].ID != f.child.ID || got[1].Creator != "key:"+f.child.ID || got[2].Kind != "setup_link" || got[2].Organization != "acme" {
			t.Fatalf("level %d: descendants %+v", level, got)
		}
		if got := run(t, f.harness, api.Do.ListOrganizationKeyDescendants, at(f.org, f.grandchild.ID)).Descendants; len(got) != 1 {
			t.Errorf("level %d: descendants of the grandchild %+v", level, got)
		}
		run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
		refused(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), directory.KindNotFound, "", cascade)
	}
}

func TestRevokeKey_cascadeReachesPastRevokedKeys(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newFamily(t, level)
		f.ledger.Must("", &command.RaiseLevel{Level: command.MaxLevel})
		run(t, f.harness, api.Do.RevokeOrganizationKey, at(f.org, f.child.ID))
		run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID))
		f.callerOf(t, f.grandchild) // Without the option it keeps working.
		f.reload(t)
		run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_cascadeInTheWrongPlaceRevokesNothing(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	refused(t, f.harness, api.Do.RevokeKey, at("", f.child.ID), directory.KindNotFound, "", cascade)
	refused(t, f.harness, api.Do.RevokeOrganizationKey, at(f.org, f.first.ID), directory.KindNotFound, "", cascade)
	other := f.organization(t, "other")
	run(t, f.harness, api.Do.RevokeOrganizationKey, at(f.org, f.child.ID))
	refused(t, f.harness, api.Do.RevokeOrganizationKey, asOwner(other, f.child.ID), directory.KindNotFound, "", cascade)
	f.callerOf(t, f.grandchild)
}

func TestRevokeKey_cascadeFindsKeysCreatedMeanwhile(t *testing.T) {
	for _, level := range []uint64{command.NinthLevel, command.MaxLevel} {
		f := newFamily(t, level)
		child, deletions := f.as(t, f.child), 0
		f.ledger.Before(func(c command.Command) error {
			if c.Payload.Kind() == command.KindDeleteKey {
				if deletions++; deletions == 2 {
					run(t, f.harness, api.Do.CreateOrganizationKey, child, keyMaker)
				}
			}
			return nil
		})
		run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), cascade)
		f.wantOnlyUnrelated(t)
	}
}

func TestRevokeKey_interruptedCascadeCanBeRepeated(t *testing.T) {
	f, deletions := newFamily(t, command.NinthLevel), 0
	f.ledger.Before(func(command.Command) error {
		if deletions++; deletions == 2 {
			return directory.Unavailable(time.Second, nil, "no leader")
		}
		return nil
	})
	refused(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), directory.KindUnavailable, "", cascade)
	run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}

func TestCreateKey_failsIfItsCreatorIsRevokedMeanwhile(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	child := f.as(t, f.child)
	f.meanwhile(command.KindCreateKey, func() error {
		f.ledger.Must(directory.OrganizationID(f.org), &command.DeleteKey{ID: directory.KeyID(f.child.ID)})
		return nil
	})
	refused(t, f.harness, api.Do.CreateOrganizationKey, child, directory.KindUnauthenticated, "", keyMaker)
}

func TestCreateKey_creatorsAreBounded(t *testing.T) {
	f := newFamily(t, command.MaxLevel)
	last := f.grandchild
	for range 3 * directory.MaxKeys {
		next := run(t, f.harness, api.Do.CreateOrganizationKey, f.as(t, last), keyMaker)
		run(t, f.harness, api.Do.RevokeOrganizationKey, at(f.org, last.ID))
		last = next
	}
	stored, _ := f.ledger.FSM.View().Key(directory.OrganizationID(f.org), directory.KeyID(last.ID))
	if len(stored.Creators) > 2*directory.MaxKeys+2 || stored.Creators[0] != actor {
		t.Errorf("%d creators, the first is %s", len(stored.Creators), stored.Creators[0])
	}
	run(t, f.harness, api.Do.RevokeKey, at("", f.first.ID), cascade)
	f.wantOnlyUnrelated(t)
}
