package move

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func (c *cluster) copyTo(to *cluster) {
	must(to.importArchive(parseEnvelopes(c.writeArchive(api.ArchiveOrder{CopyFor: new(toAPIDestination(to.localCluster()))}))))
}

// createLimitedKey creates a key or a named link of the region that is limited to Acme.
func (c *cluster) createLimitedKey(id directory.KeyID, kind directory.KeyKind, lifetime time.Duration) {
	fields := directory.KeyFields{
		Name: "tester", Rights: []string{"people:read"}, Organizations: []directory.OrganizationID{acme},
		Expires: directory.Time(c.Now().Add(lifetime).UnixMicro()),
	}
	if kind == directory.KeyConsoleLink {
		fields.SessionEnds = fields.Expires
	}
	c.log.MustApply("", &command.CreateKey{ID: id, Hash: directory.Hash{100, id[0]}, KeyKind: kind, KeyFields: fields})
}

func TestMove_isRefusedWhileAKeyIsLimitedToATestCopy(t *testing.T) {
	for _, kind := range []directory.KeyKind{directory.KeyAPI, directory.KeyConsoleLink} {
		home, other := newSourceCluster(t, 0), newCluster(t, "us", "two")
		home.copyTo(other)
		other.createLimitedKey("limited", kind, time.Hour)
		other.createLimitedKey("expired", kind, time.Minute)
		other.log.MustApply(acme, &command.DeleteOrganization{})
		home.copyTo(other) // The keys may reach a newer copy.
		other.log.MustApply(acme, &command.DeleteOrganization{})
		home.log.Advance(2 * time.Minute)
		other.log.Advance(2 * time.Minute)

		home.requestAndConsentToMove(other)
		beforeFreeze := parseEnvelopes(home.writeArchive(api.ArchiveOrder{}))
		wantError(t, "the real organization: limited (tester).")(other.importArchive(beforeFreeze))
		must(home.freezeOrganization(t.Context(), operator, none))
		final := parseEnvelopes(home.writeArchive(api.ArchiveOrder{}))
		wantError(t, "the real organization: limited (tester).")(other.importArchive(final))

		other.log.MustApply("", &command.DeleteKey{ID: "limited"})
		if arrival, err := other.importArchive(final); err != nil || arrival.Outcome != "moved" {
			t.Errorf("after the revocation: %+v, %v", arrival, err)
		}
	}
}

func TestMove_returnsToTheKeysThatWereLimitedToTheOrganization(t *testing.T) {
	one, two := newSourceCluster(t, 0), newCluster(t, "us", "two")
	one.createLimitedKey("limited", directory.KeyConsoleLink, time.Hour)
	one.moveTo(two)
	if _, hasMoved := two.view().Key("", "limited"); hasMoved {
		t.Error("the link has moved with the organization")
	}
	two.log.Advance(time.Minute)
	two.moveTo(one)
}

func TestMove_keepsAnAdoption(t *testing.T) {
	one, two := newSourceCluster(t, 0), newCluster(t, "us", "two")
	one.log.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	one.moveTo(two)
	must(two.Propose(t.Context(), owner, &command.AdoptKey{ID: "key", Hash: directory.Hash{30}}))
	two.log.Advance(time.Minute)
	two.moveTo(one) // This cluster has kept the old secret, to tell its holder where the organization is.
	key, _ := one.view().KeyByHash(directory.Hash{30})
	if _, oldWorks := one.view().KeyByHash(directory.Hash{3}); oldWorks || key == nil || one.view().HolderOf(key) != "user:ann" {
		t.Errorf("the old secret works: %t; the key is %+v", oldWorks, key)
	}
}
