package move

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const day = 24 * time.Hour

// waysToLoseATeam take Ann out of her only team. The last is restored as a grant, and the others as a membership.
var waysToLoseATeam = map[string]command.Payload{
	"removal":       &command.UpdateGroup{ID: "devs", Mode: command.MembersDelta, Remove: []directory.ResourceID{"ann"}},
	"deleted group": &command.DeleteGroup{ID: "devs"},
	"mappings":      &command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual}},
}

// newClustersWithRestoredAccess returns a source in which Ann's team was restored 20 days ago, and a destination.
func newClustersWithRestoredAccess(t *testing.T, lose command.Payload) (from, to *cluster) {
	from, to = newSourceCluster(t, 0), newCluster(t, "eu", "two")
	must(from.log.Propose(t.Context(), command.Command{Organization: acme, Actor: "token:token", Payload: lose}))
	o, _ := from.view().Organization(acme)
	for loss := range o.Losses() {
		from.log.MustApply(acme, &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{"ann"}})
	}
	from.wantAnnInTeamAfter(20*day, true)
	to.log.Advance(20 * day)
	return from, to
}

func (c *cluster) wantAnnInTeamAfter(wait time.Duration, want bool) {
	c.t.Helper()
	c.log.Advance(wait)
	c.log.MustApply("", &command.RaiseLevel{}) // Any command sweeps what has expired.
	o, _ := c.view().Organization(acme)
	ann, _ := o.User("ann")
	if teams := o.DeriveAccess(ann, c.view().Timestamp()).Teams; (len(teams) > 0) != want {
		c.t.Errorf("after %s, Ann is in the teams %+v", wait, teams)
	}
	must(0, c.view().Check())
}

func TestMove_keepsTheEndOfRestoredAccess(t *testing.T) {
	for name, lose := range waysToLoseATeam {
		t.Run(name, func(t *testing.T) {
			from, to := newClustersWithRestoredAccess(t, lose)
			from.moveTo(to)
			to.wantAnnInTeamAfter(9*day, true)
			to.wantAnnInTeamAfter(2*day, false)
		})
	}
}

func TestCopy_makesNoRestoredAccessPermanent(t *testing.T) {
	for name, lose := range waysToLoseATeam {
		t.Run(name, func(t *testing.T) {
			from, to := newClustersWithRestoredAccess(t, lose)
			from.copyTo(to)
			to.wantAnnInTeamAfter(11*day, false)
		})
	}
}
