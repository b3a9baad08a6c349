package move

import (
	"testing"
	"time"

	"domicile/admin/importer"
	"domicile/fsm/command"
	"domicile/internal/api"
)

// Its deletion would replace the record of the original's, without which a restore would bring back what was revoked or erased.
func TestCopy_doesNotReplaceItsDeletedOriginal(t *testing.T) {
	one, two := newHome(t, 0), newCluster(t, "us", "two")
	old := envelopes(one.write(api.ArchiveOrder{CopyFor: new(destinationOf(two.here()))}))
	one.moveTo(two)
	two.log.Advance(time.Minute)
	two.log.Must(acme, &command.EraseUser{ID: "bob"})
	two.log.Must(acme, &command.DeleteOrganization{})
	refused(t, "after this copy was made")(two.take(old))
	if !two.view().Erased(acme, "bob") {
		t.Error("the erasure is forgotten")
	}
}

func TestCopy_ofACopyDoesNotReplaceTheDeletedOriginal(t *testing.T) {
	home, staging, development := newHome(t, 0), newCluster(t, "us", "two"), newCluster(t, "us", "three")
	copyTo := func(from, to *cluster) (api.Arrival, error) {
		return to.take(envelopes(from.write(api.ArchiveOrder{CopyFor: new(destinationOf(to.here()))})))
	}
	must(copyTo(home, staging))
	home.log.Must(acme, &command.DeleteOrganization{})
	refused(t, "would prevent restoring it")(copyTo(staging, home))
	for range 2 { // A deleted copy is no obstacle.
		must(copyTo(staging, development))
		development.log.Must(acme, &command.DeleteOrganization{})
	}
}

func TestMove_takesErasuresAlong(t *testing.T) {
	us, eu := newHome(t, 0), newCluster(t, "eu", "two")
	us.log.Must(acme, &command.EraseUser{ID: "bob"})
	us.moveTo(eu)
	for c, want := range map[*cluster]bool{us: false, eu: true} {
		if view := c.view(); view.Erased(acme, "bob") != want || view.ErasedIdentity(acme, "", "", "real-bob@acme.example") != want {
			t.Errorf("region %s: want that the erasure is known: %t", c.Region.ID, want)
		}
	}
}

func TestMove_ofACopyDoesNotReplaceTheDeletedOriginal(t *testing.T) {
	home, staging, development := newHome(t, 0), newCluster(t, "us", "two"), newCluster(t, "us", "three")
	must(staging.take(envelopes(home.write(api.ArchiveOrder{CopyFor: new(destinationOf(staging.here()))}))))
	staging.moveTo(development)
	home.log.Must(acme, &command.EraseUser{ID: "bob"})
	home.log.Must(acme, &command.DeleteOrganization{})
	development.log.Advance(time.Minute)
	refused(t, "would prevent restoring it")(home.take(development.final(home)))
	if !home.view().Erased(acme, "bob") {
		t.Error("the erasure is forgotten")
	}
}

func TestMove_importDoesNotCreateTheOrganizationAgain(t *testing.T) {
	us := newHome(t, 0)
	o, _ := us.view().Organization(acme)
	fields := command.OrganizationFields(o.Record().OrganizationFields)
	fields.ReferenceID = "customer-7"
	us.log.Must(acme, &command.UpdateOrganization{OrganizationFields: fields})
	us.moveTo(newCluster(t, "eu", "two"))
	for _, in := range []api.ImportOrganization{{KnownAs: "Acme"}, {KnownAs: "renamed", ReferenceID: "customer-7"}} {
		_, _, err := importer.Organization(us.view(), &in)
		refused(t, "has moved to https://eu.example.com")(nil, err)
	}
	if _, _, err := importer.Organization(us.view(), &api.ImportOrganization{KnownAs: "other"}); err != nil {
		t.Error(err)
	}
}
