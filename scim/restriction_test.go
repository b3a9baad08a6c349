package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/scim"
)

// The operations by which Okta and Entra ID change a user's status.
const (
	oktaDeactivation  = `{"op":"replace","value":{"active":false}}`
	oktaReactivation  = `{"op":"replace","value":{"active":true}}`
	entraDeactivation = `{"op":"Replace","path":"active","value":"False"}`
	entraReactivation = `{"op":"Replace","path":"active","value":"True"}`
)

// providerUserJSON returns the body of a POST or PUT as Okta and Entra ID send it.
func providerUserJSON(userName, address, externalID string) string {
	return fmt.Sprintf(`{"schemas":[%q],"userName":%q,"name":{"givenName":"Ann","familyName":"Lee"},`+
		`"emails":[{"primary":true,"value":%q,"type":"work"}],"externalId":%q,"groups":[],"active":true}`, userURN, userName, address, externalID)
}

const annAddress = "ann@acme.example"

func annJSON(externalID string) string { return providerUserJSON(annAddress, annAddress, externalID) }

// user returns an empty user if none has the ID.
func (env *testEnv) user(id string) *directory.User {
	if user, ok := env.currentOrganization().User(directory.ResourceID(id)); ok {
		return user
	}
	return new(directory.User)
}

func (env *testEnv) mustReplace(t *testing.T, kind scim.Kind, id, body string) scim.Response {
	t.Helper()
	response, err := env.replace(kind, id, body, scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	return response
}

// reuseRecord does what Okta does for a new hire who gets a leaver's user name.
func (env *testEnv) reuseRecord(t *testing.T, id, externalID string) {
	t.Helper()
	env.patch(t, scim.Users, id, oktaDeactivation)
	env.patch(t, scim.Users, id, oktaReactivation)
	env.mustReplace(t, scim.Users, id, annJSON(externalID))
}

// forEachRestriction runs a test with a user who is active at the identity provider, but not in Domicile. Their externalId is 00u2.
func forEachRestriction(t *testing.T, test func(t *testing.T, env *testEnv, id string)) {
	t.Run("blocked", func(t *testing.T) {
		env := newTestEnvWithRecorder(t)
		id := env.create(t, scim.Users, annJSON("00u2"))
		env.ledger.MustApply(env.org, &command.BlockUser{ID: directory.ResourceID(id), Blocked: true})
		test(t, env, id)
	})
	t.Run("unconfirmed", func(t *testing.T) {
		env := newTestEnvWithRecorder(t)
		id := env.create(t, scim.Users, annJSON("00u1"))
		env.reuseRecord(t, id, "00u2")
		test(t, env, id)
	})
}

// wantRestricted checks that a user has no access, and that every kind of read returns the identity provider's status.
func (env *testEnv) wantRestricted(t *testing.T, id string, activeAtSource bool) {
	t.Helper()
	if env.user(id).Active {
		t.Error("the user has access")
	}
	if got := env.get(t, scim.Users, id); *got.Active != activeAtSource {
		t.Errorf("GET returns active %t", *got.Active)
	}
	same, opposite := fmt.Sprint("active eq ", activeAtSource), fmt.Sprint("active eq ", !activeAtSource)
	for _, query := range []string{
		"attributes=active", "sortBy=active", filterQuery(same), filterQuery(`userName eq "` + annAddress + `" and ` + same),
	} {
		if page := env.list(t, scim.Users, query); page.TotalResults != 1 || *page.Resources[0].Active != activeAtSource {
			t.Errorf("%s returns %+v", query, page)
		}
	}
	if page := env.list(t, scim.Users, filterQuery(opposite)+"&count=0"); page.TotalResults != 0 {
		t.Errorf("%s counts %d users", opposite, page.TotalResults)
	}
}

func (env *testEnv) wantLastTransition(t *testing.T, want directory.SyncTransition) {
	t.Helper()
	rows := env.readSyncLog(t)
	if _, got := rows[len(rows)-1].SplitChanges(); got != want {
		t.Errorf("the sync log has the transition %q, want %q", got, want)
	}
}

func TestRestrictedUser_keepsTheProvidersStatus(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		env.wantRestricted(t, id, true)
		for _, operations := range [][2]string{{oktaDeactivation, oktaReactivation}, {entraDeactivation, entraReactivation}} {
			env.patch(t, scim.Users, id, operations[0])
			env.wantRestricted(t, id, false)
			env.wantLastTransition(t, directory.SyncDeactivated)
			env.patch(t, scim.Users, id, operations[1])
			env.wantRestricted(t, id, true)
			env.wantLastTransition(t, directory.SyncReactivated)
		}
	})
}

func TestRestrictedUser_isNotRewrittenByARepeatedSync(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		seq := env.ledger.FSM.View().Seq()
		env.mustReplace(t, scim.Users, id, annJSON("00u2"))
		env.patch(t, scim.Users, id, entraReactivation)
		if writes := env.ledger.FSM.View().Seq() - seq; writes != 0 {
			t.Errorf("the requests made %d writes", writes)
		}
	})
}

func TestRestrictedUser_isNotDeactivatedByAWriteWithoutAStatus(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		env.mustReplace(t, scim.Users, id, strings.Replace(annJSON("00u2"), `"active":true`, `"title":"Engineer"`, 1))
		env.wantLastTransition(t, "")
		env.patch(t, scim.Users, id, `{"op":"Add","path":"title","value":"Manager"}`)
		env.wantLastTransition(t, "")
		env.wantRestricted(t, id, true)
	})
}

func TestRestrictedUser_isReactivatedByPOSTOnlyAfterADeactivation(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(annJSON("00u2")), scim.Query{})
		requireSCIMError(t, err, 409, "uniqueness")
		env.patch(t, scim.Users, id, oktaDeactivation)
		if got := env.create(t, scim.Users, annJSON("00u2")); got != id {
			t.Errorf("the POST returned user %s, want %s", got, id)
		}
		env.wantRestricted(t, id, true)
	})
}

func TestRestrictedUser_isDeactivatedByARefusedRequest(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		_, err := env.tryPatch(scim.Users, id, entraDeactivation+`,{"op":"Remove","path":"userName"}`, scim.Conditions{})
		if err == nil {
			t.Error("the request succeeded")
		}
		env.wantRestricted(t, id, false)
	})
}

func (env *testEnv) dryRun(t *testing.T, method, path, body string) api.ScimRehearsal {
	t.Helper()
	seq := env.ledger.FSM.View().Seq()
	out, err := env.DryRun(t.Context(), api.Call{Organization: string(env.org)}, api.ScimTrial{Method: method, Path: path, Body: []byte(body)})
	if err != nil || env.ledger.FSM.View().Seq() != seq {
		t.Fatalf("the dry run failed or wrote to the ledger: %v", err)
	}
	return out
}

func TestRestrictedUser_dryRunUsesTheProvidersStatus(t *testing.T) {
	forEachRestriction(t, func(t *testing.T, env *testEnv, id string) {
		if out := env.dryRun(t, "PUT", "/Users/"+id, annJSON("00u2")); out.Status != 200 || len(out.Effects) != 0 {
			t.Errorf("an unchanged user: %+v", out)
		}
		out := env.dryRun(t, "PUT", "/Users/"+id, strings.Replace(annJSON("00u2"), `"active":true`, `"active":false`, 1))
		if len(out.Effects) != 1 || !slices.Equal(out.Effects[0].Attributes, []string{"active"}) {
			t.Errorf("a deactivation: %+v", out)
		}
	})
}

func TestBlock_outlastsDeletionAndCreation(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, annJSON("00u1"))
	env.ledger.MustApply(env.org, &command.BlockUser{ID: directory.ResourceID(id), Blocked: true})
	if _, err := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	env.wantRestricted(t, env.create(t, scim.Users, annJSON("00u1")), true)
}

// splitRecord answers "different person" for a user, and returns the ID of the new user.
func (env *testEnv) splitRecord(id string) string {
	created := seal.NewID()
	env.ledger.MustApply(env.org, &command.ConfirmUser{ID: directory.ResourceID(id), NewID: directory.ResourceID(created)})
	return created
}

func TestReusedRecord_newUserIsReadUnderTheOldID(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, annJSON("00u1"))
	group := env.create(t, scim.Groups, groupJSON("staff", id))
	env.reuseRecord(t, id, "00u2")
	env.splitRecord(id)

	if user := env.get(t, scim.Users, id); user.ID != id || !strings.HasSuffix(user.Meta.Location, id) || len(user.Groups) != 1 {
		t.Errorf("the user is %+v", user)
	}
	for _, filter := range []string{
		`id eq "` + id + `"`, `id eq "` + id + `" or title pr`, `userName eq "` + annAddress + `"`, `externalId eq "00u2"`,
		`groups.value eq "` + group + `"`, `active eq true`,
	} {
		if got := resourceIDs(env.list(t, scim.Users, filterQuery(filter))); !slices.Equal(got, []string{id}) {
			t.Errorf("%s finds %v, want %s", filter, got, id)
		}
	}
	for _, filter := range []string{
		`members.value eq "` + id + `"`, `members[value eq "` + id + `"]`, `id eq "` + group + `" and members eq "` + id + `"`,
	} {
		page := env.list(t, scim.Groups, filterQuery(filter))
		if page.TotalResults != 1 || len(page.Resources[0].Members) != 1 || page.Resources[0].Members[0].Value != id {
			t.Errorf("%s finds %+v", filter, page)
		}
	}
}

func TestReusedRecord_newUserIsWrittenUnderTheOldID(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, annJSON("00u1"))
	group := env.create(t, scim.Groups, groupJSON("staff", id))
	env.reuseRecord(t, id, "00u2")
	second := env.splitRecord(id)
	env.reuseRecord(t, id, "00u3")
	third := env.splitRecord(second)

	for name, removal := range map[string]string{
		"Okta":     `{"op":"remove","path":"members[value eq \"` + id + `\"]"}`,
		"Entra ID": `{"op":"Remove","path":"members","value":[{"$ref":null,"value":"` + id + `"}]}`,
	} {
		if env.patch(t, scim.Groups, group, removal); len(env.memberIDs(t, group)) != 0 {
			t.Errorf("%s's removal left a member", name)
		}
		env.patch(t, scim.Groups, group, `{"op":"add","path":"members","value":[{"value":"`+id+`"}]}`)
	}
	env.mustReplace(t, scim.Groups, group, groupJSON("staff", id))
	for _, g := range []string{group, env.create(t, scim.Groups, groupJSON("sales", id))} {
		if got := env.memberIDs(t, g); !slices.Equal(got, []string{third}) {
			t.Errorf("the members are %v, want %s", got, third)
		}
	}

	if got := decodeBody(t, env.patch(t, scim.Users, id, entraDeactivation)); got.ID != id || env.user(third).Active {
		t.Errorf("the deactivation returned %+v", got)
	}
	if got := env.create(t, scim.Users, annJSON("00u3")); got != id || !env.user(third).Active {
		t.Errorf("the reactivation returned user %s, want %s", got, id)
	}
	if got := env.sendBulk(t, `{"method":"DELETE","path":"/Users/`+id+`"}`).statuses(); got[0] != "204" || env.user(third).ID != "" {
		t.Errorf("the deletion returned %v", got)
	}
	_, err := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	requireSCIMError(t, err, 404, "")
}
