package importer

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

func newUserStep(id string) *command.CreateUser {
	name := id + "@acme.example"
	return &command.CreateUser{ID: directory.ResourceID(id), Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, Emails: []string{name}, Attributes: "{}",
	}}
}

func userIDs(o *state.Organization) (ids []directory.ResourceID) {
	for user := range o.AllUsers() {
		ids = append(ids, user.ID)
	}
	return ids
}

func TestDraft_rollsBackRejectedRowsInLinearTime(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.Max)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"}})
	base, tries := l.FSM.View(), 0
	digest := base.Digest()
	p := Part{Organization: "acme", Draft: NewDraft(base, func(s *state.State, id directory.OrganizationID, step command.Payload) command.Result {
		tries++
		return fsm.DryRunImportStep(s, id, step)
	})}
	const rows = 90
	var want []directory.ResourceID
	for i := range rows {
		user, rejected := newUserStep(fmt.Sprint("user-", i)), i%3 == 1
		outcome, err := p.Draft.ApplyRow(func(*api.ImportOutcome) error {
			_ = p.apply(user)
			if i%2 == 0 { // a step that changes nothing
				_ = p.apply(&command.ReplaceUser{ID: user.ID, UserFields: user.UserFields})
			}
			if rejected {
				return p.apply(user)
			}
			return nil
		})
		if !rejected {
			want = append(want, user.ID)
		}
		if got := userIDs(p.currentOrg()); err != nil || (outcome.Outcome == api.ImportRefused) != rejected || !slices.Equal(got, want) {
			t.Fatalf("row %d: %+v, %v; the draft has %v", i, outcome, err, got)
		}
	}
	if tries > 4*rows || base.Digest() != digest {
		t.Errorf("%d steps were tried for %d rows; the base view has changed: %v", tries, rows, base.Digest() != digest)
	}
	if err := p.Draft.Commit(t.Context(), ledger.Ledger{Proposer: l, Viewer: l}, "operator"); err != nil {
		t.Fatal(err)
	}
	if o, _ := l.FSM.View().Organization("acme"); !slices.Equal(userIDs(o), want) {
		t.Errorf("the ledger has %v, want %v", userIDs(o), want)
	}
}

func TestDraft_rejectsStepsWhileOrganizationIsBeingDeleted(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.Max)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"}})
	l.MustApply("acme", &command.FreezeOrganization{})
	if _, err := NewDraft(l.FSM.View(), fsm.DryRunImportStep).apply("acme", newUserStep("ann")); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("the step returned %v", err)
	}
}
