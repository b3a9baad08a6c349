package scim_test

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

// The identity provider cannot see, change or take over a user that it did not provision. It learns only that the name
// is taken.
func TestOwnership_protectsUnprovisionedUsers(t *testing.T) {
	for _, source := range []directory.Source{directory.SourceInvited, directory.SourceRoot} {
		env := newTestEnv(t)
		hidden := env.createHiddenUser(t, source, "owner@example.com")
		if source == directory.SourceInvited {
			env.acceptInvitation("owner@example.com")
		}
		before, _ := env.currentOrganization().User(hidden)
		provisioned := env.create(t, scim.Users, userJSON("mine"))
		g := env.create(t, scim.Groups, groupJSON("g", provisioned))
		env.ledger.MustApply(env.org, &command.UpdateGroup{
			ID: directory.ResourceID(g), Mode: command.MembersDelta, Add: []directory.ResourceID{hidden},
		})

		_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("Owner@Example.com")), scim.Query{})
		if scimErr := requireSCIMError(t, err, 409, "uniqueness"); !strings.Contains(scimErr.Detail,
			"not provisioned through SCIM") || !strings.Contains(scimErr.Detail, "Convert to SCIM") ||
			strings.Contains(scimErr.Detail, string(hidden)) {
			t.Errorf("the detail is %q", scimErr.Detail)
		}
		_, err = env.tryPatch(scim.Users, provisioned, `{"op":"replace","path":"userName","value":"owner@example.com"}`,
			scim.Conditions{})
		requireSCIMError(t, err, 409, "uniqueness")
		_, err = env.Get(t.Context(), env.actor, scim.Users, string(hidden), scim.Query{}, scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		_, err = env.replace(scim.Users, string(hidden), userJSON("taken over"), scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		_, err = env.tryPatch(scim.Users, string(hidden), `{"op":"replace","path":"active","value":false}`, scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		_, err = env.Delete(t.Context(), env.actor, scim.Users, string(hidden), scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		_, err = env.tryPatch(scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+string(hidden)+`"}]}`,
			scim.Conditions{})
		requireSCIMError(t, err, 400, "invalidValue")
		for _, operations := range []string{
			`{"op":"remove","path":"members","value":[{"value":"` + string(hidden) + `"}]}`,
			`{"op":"remove","path":"members[type eq \"User\"]"}`,
			`{"op":"replace","path":"members","value":[]}`,
			`{"op":"remove","path":"members"}`,
		} {
			env.patch(t, scim.Groups, g, operations)
		}
		if _, err = env.replace(scim.Groups, g, groupJSON("g"), scim.Conditions{}); err != nil {
			t.Error(err)
		}
		if remaining := env.memberIDs(t, g); len(remaining) != 1 || remaining[0] != string(hidden) {
			t.Errorf("remaining members are %v, want only the hidden user", remaining)
		}
		if seen := env.get(t, scim.Groups, g); len(seen.Members) != 0 {
			t.Errorf("visible members are %v, want none", seen.Members)
		}
		after, ok := env.currentOrganization().User(hidden)
		if !ok || after.Version != before.Version {
			t.Errorf("the hidden user was changed to %+v", after)
		}
	}
}

// A provisioned user automatically replaces a user whose invitation is still pending, and inherits that user's teams.
func TestOwnership_provisioningReplacesPendingInvitation(t *testing.T) {
	env := newTestEnv(t)
	hidden := env.createHiddenUser(t, directory.SourceInvited, "ann@example.com")
	env.ledger.MustApply(env.org, &command.PutTeam{
		ID: "payments", TeamFields: directory.TeamFields{Name: "Payments"}, NameKey: "payments",
	})
	env.ledger.MustApply(env.org, &command.ChangeGrants{
		Put: []command.Grant{{User: hidden, Team: "payments", Role: directory.RoleAdministrator}},
	})
	ann := env.create(t, scim.Users, `{"schemas":["`+userURN+`"],"userName":"ann","emails":[{"value":"Ann@Example.com"}]}`)
	o := env.currentOrganization()
	provisioned, _ := o.User(directory.ResourceID(ann))
	if teams := o.DeriveAccess(provisioned, 0).Teams; len(teams) != 1 || teams[0].Role != directory.RoleAdministrator {
		t.Errorf("the provisioned user's teams are %+v", teams)
	}
	if _, ok := o.User(hidden); ok {
		t.Error("the invited user still exists")
	}
	_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("Ann")), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
}

// TestOwnership_hidesDeletedUsers checks that, under either deletion policy, a deleted user is hidden from the identity
// provider and the user's name can be reused.
func TestOwnership_hidesDeletedUsers(t *testing.T) {
	for _, policy := range []directory.DeletePolicy{directory.PolicyDelete, directory.PolicyDeactivate} {
		env := newTestEnv(t)
		org, token := env.createOrganizationWith(t, func(f *command.OrganizationFields) { f.DeletePolicy = policy })
		env.org = org
		var err error
		if env.actor, err = env.Authenticate(t.Context(), org, bearerCaller(token)); err != nil {
			t.Fatal(err)
		}
		id := env.create(t, scim.Users, userJSON("anna"))
		g := env.create(t, scim.Groups, groupJSON("g", id))
		r, err := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{})
		if err != nil || r.Status != 204 {
			t.Fatalf("%s: %d, %v", policy, r.Status, err)
		}
		_, err = env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		_, err = env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
		requireSCIMError(t, err, 404, "")
		if page := env.list(t, scim.Users, filterQuery(`userName eq "anna"`)); page.TotalResults != 0 {
			t.Errorf("%s: the deleted user is still listed", policy)
		}
		if seen := env.get(t, scim.Groups, g); len(seen.Members) != 0 {
			t.Errorf("%s: the deleted user is still a member", policy)
		}
		if newID := env.create(t, scim.Users, userJSON("Anna")); newID == id {
			t.Errorf("%s: the ID was reused", policy)
		}
		if _, ok := env.currentOrganization().DeletedUser(directory.ResourceID(id)); !ok {
			t.Errorf("%s: the ledger has no record of the deleted user", policy)
		}
	}
}
