package move

import (
	"testing"
	"time"

	"domicile/admin/importer"
	"domicile/fsm/command"
	"domicile/internal/api"
)

// A test copy cannot be imported if the original was deleted in this cluster after the copy was made. The copy would
// overwrite the original's tombstone, which keeps a restore from bringing back revoked or erased data.
func TestCopy_cannotReplaceDeletedOriginal(t *testing.T) {
	one, two := newSourceCluster(t, 0), newCluster(t, "us", "two")
	old := parseEnvelopes(one.writeArchive(api.ArchiveOrder{CopyFor: new(toAPIDestination(two.localCluster()))}))
	one.moveTo(two)
	two.log.Advance(time.Minute)
	two.log.MustApply(acme, &command.EraseUser{ID: "bob"})
	two.log.MustApply(acme, &command.DeleteOrganization{})
	wantError(t, "created before the original organization was deleted")(two.importArchive(old))
	if !two.view().IsErased(acme, "bob") {
		t.Error("the erasure record was lost")
	}
}

func TestCopyOfCopy_cannotReplaceDeletedOriginal(t *testing.T) {
	home := newSourceCluster(t, 0)
	staging := newCluster(t, "us", "two")
	development := newCluster(t, "us", "three")
	copyTo := func(from, to *cluster) (api.Arrival, error) {
		return to.importArchive(parseEnvelopes(
			from.writeArchive(api.ArchiveOrder{CopyFor: new(toAPIDestination(to.localCluster()))})))
	}
	must(copyTo(home, staging))
	home.log.MustApply(acme, &command.DeleteOrganization{})
	wantError(t, "could not be restored if this test copy")(copyTo(staging, home))
	for range 2 { // A deleted copy does not block another copy.
		must(copyTo(staging, development))
		development.log.MustApply(acme, &command.DeleteOrganization{})
	}
}

func TestMove_transfersErasureRecords(t *testing.T) {
	us, eu := newSourceCluster(t, 0), newCluster(t, "eu", "two")
	us.log.MustApply(acme, &command.EraseUser{ID: "bob"})
	us.moveTo(eu)
	for c, want := range map[*cluster]bool{us: false, eu: true} {
		if view := c.view(); view.IsErased(acme, "bob") != want ||
			view.IsErasedIdentity(acme, "", "", "real-bob@acme.example") != want {
			t.Errorf("region %s: wrong erasure state, want erased = %t", c.Region.ID, want)
		}
	}
}

func TestMovedCopy_cannotReplaceDeletedOriginal(t *testing.T) {
	home := newSourceCluster(t, 0)
	staging := newCluster(t, "us", "two")
	development := newCluster(t, "us", "three")
	must(staging.importArchive(parseEnvelopes(home.writeArchive(api.ArchiveOrder{
		CopyFor: new(toAPIDestination(staging.localCluster())),
	}))))
	staging.moveTo(development)
	home.log.MustApply(acme, &command.EraseUser{ID: "bob"})
	home.log.MustApply(acme, &command.DeleteOrganization{})
	development.log.Advance(time.Minute)
	wantError(t, "could not be restored if this test copy")(home.importArchive(development.createFinalArchive(home)))
	if !home.view().IsErased(acme, "bob") {
		t.Error("the erasure record was lost")
	}
}

func TestFileImport_doesNotRecreateMovedOrganization(t *testing.T) {
	us := newSourceCluster(t, 0)
	o, _ := us.view().Organization(acme)
	fields := command.OrganizationFields(o.Record().OrganizationFields)
	fields.ReferenceID = "customer-7"
	us.log.MustApply(acme, &command.UpdateOrganization{OrganizationFields: fields})
	us.moveTo(newCluster(t, "eu", "two"))
	for _, in := range []api.ImportOrganization{{KnownAs: "Acme"}, {KnownAs: "renamed", ReferenceID: "customer-7"}} {
		_, _, err := importer.FindOrganization(us.view(), &in)
		wantError(t, "has moved to https://eu.example.com")(nil, err)
	}
	if _, _, err := importer.FindOrganization(us.view(), &api.ImportOrganization{KnownAs: "other"}); err != nil {
		t.Error(err)
	}
}
