package access

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func TestActorNames_reachOnlyCallersWhoMayListThem(t *testing.T) {
	const acme = "acme"
	l := fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
	l.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"}})
	l.MustApply(acme, &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", DisplayName: "Ann", Attributes: "{}",
	}})
	addKey := func(organization directory.OrganizationID, name string) {
		l.MustApply(organization, &command.CreateKey{ID: directory.KeyID(name), Hash: directory.Hash{name[0]}, KeyFields: directory.KeyFields{
			Name: name, Rights: []string{"events:read"}, Expires: directory.Time(l.Now().Add(time.Hour).UnixMicro()),
		}})
	}
	addKey(acme, "Terraform")
	addKey("", "Billing")
	view := l.FSM.View()
	o, _ := view.Organization(acme)
	actors := [...]string{"user:ann", "key:Terraform", "key:Billing"}

	for name, test := range map[string]struct {
		caller api.Caller
		want   [len(actors)]string
	}{
		"operator":                     {api.Caller{Authority: api.Operator}, [...]string{"Ann", "Terraform", "Billing"}},
		"key for some organizations":   {api.Caller{Authority: api.Operator, Organizations: []string{acme}}, [...]string{"Ann", "Terraform", ""}},
		"key that may read only users": {api.Caller{Authority: api.Operator, Permissions: []string{"people:read"}}, [...]string{"Ann", "", ""}},
		"owner":                        {api.Caller{Authority: api.Owner}, [...]string{"Ann", "Terraform", ""}},
		"administrator":                {api.Caller{Authority: api.Administrator}, [...]string{"Ann", "", ""}},
		"team's administrator":         {api.Caller{Authority: api.Person}, [...]string{"", "", ""}},
	} {
		for i, actor := range actors {
			if got := findActorName(view, o, test.caller, actor); got != test.want[i] {
				t.Errorf("%s: %s is named %q, want %q", name, actor, got, test.want[i])
			}
		}
	}
	r := &reporter{view: view, accessRenderer: accessRenderer{o: o}}
	for i, want := range []string{"ann@acme.example", "Terraform", "operator"} {
		if got := r.actorName(actors[i]); got != want {
			t.Errorf("an access report names %s %q, want %q", actors[i], got, want)
		}
	}
}
