package scim_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/scim"
)

const paddedAnn = `{"userName":"\tAnn@acme.example\u00a0","externalId":" e1 ","name":{"givenName":"Ann ","familyName":"\u3000Lee\n"},
	"emails":[{"value":" "},{"value":"ann@home.example"},{"value":"ann@acme.example ","type":"work"},{"value":"ann@acme.example"}]}`

func (env *testEnv) wantFound(t *testing.T, filter string, want ...string) {
	t.Helper()
	r, err := env.List(t.Context(), env.actor, scim.Users, scim.Query{Filter: filter, HasFilter: true})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	var list struct{ Resources []struct{ ID string } }
	if err := json.Unmarshal(r.Body, &list); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, resource := range list.Resources {
		got = append(got, resource.ID)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s found %q, want %q", filter, got, want)
	}
}

func (env *testEnv) upgrade() { env.ledger.MustApply("", &command.RaiseLevel{Level: levels.V0_44}) }

func TestWhiteSpace_staysOnlyInTheDocumentAndTheExternalID(t *testing.T) {
	for _, level := range []uint64{levels.V0_43, levels.V0_44} {
		env := newTestEnvAt(t, level)
		id := env.create(t, scim.Users, paddedAnn)
		sent := []string{
			`userName eq "\tAnn@acme.example\u00a0"`, `userName sw "\tann"`, `externalId eq " e1 "`, `name.givenName eq "Ann "`,
			`emails.value eq "ann@acme.example "`, `emails[type eq "work" and value eq "ann@acme.example "]`,
			`userName eq "\tAnn@acme.example\u00a0" or userName eq "bob"`,
		}
		for _, filter := range sent {
			env.wantFound(t, filter, id)
		}
		before := env.storedUser(t, id)
		if isPadded := directory.IsPadded(before.UserNameKey); isPadded != (level == levels.V0_43) {
			t.Errorf("level %d: the key is %q", level, before.UserNameKey)
		}
		env.upgrade()
		user := env.storedUser(t, id)
		got := fmt.Sprintf("%s|%s|%s|%s|%s", user.UserName, user.UserNameKey, user.DisplayName, user.Emails, user.ExternalID)
		if got != "Ann@acme.example|ann@acme.example|Ann Lee|[ann@home.example ann@acme.example]| e1 " {
			t.Errorf("level %d: the user is %q", level, got)
		}
		if user.Attributes != before.Attributes || !strings.Contains(user.Attributes.Text(), `"givenName":"Ann "`) {
			t.Errorf("level %d: the document is %s", level, user.Attributes.Text())
		}
		org := directory.Organization{DeriveEmails: true}
		names := org.DisclosedAttributes(user, directory.ProfileAttributes)
		if got := fmt.Sprintf("%s %s %s", names["given_name"], names["family_name"], org.DerivedEmail(user)); got != `"Ann" "Lee" ann@acme.example` {
			t.Errorf("level %d: applications get %s", level, got)
		}
		for _, filter := range append(sent, `userName eq "ann@acme.example"`, `userName sw "ann"`, `userName ew ".example"`,
			`emails[type eq "work" and value eq "ann@acme.example"]`, `name.familyName eq "Lee"`) {
			env.wantFound(t, filter, id)
		}
		env.wantFound(t, `externalId eq "e1"`)
		r, err := env.List(t.Context(), env.actor, scim.Users, scim.Query{Attributes: []string{"userName"}})
		if err != nil || !strings.Contains(string(r.Body), "\"\\tAnn@acme.example\u00a0\"") {
			t.Errorf("level %d: the list is %s, %v", level, r.Body, err)
		}
		_, err = env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("ann@acme.example ")), scim.Query{})
		requireSCIMError(t, err, 409, "uniqueness")
		if env.mustReplace(t, scim.Users, id, paddedAnn); env.storedUser(t, id).Version != user.Version {
			t.Errorf("level %d: sending the same user again changed it", level)
		}
	}
}

func TestWhiteSpace_staysInAStoredNameWhileTheTrimmedOneIsTaken(t *testing.T) {
	env := newTestEnvAt(t, levels.V0_43)
	padded, plain := env.create(t, scim.Users, userJSON("ann ")), env.create(t, scim.Users, userJSON("ann"))
	env.upgrade()
	env.wantFound(t, `userName eq "ann "`, padded)
	env.wantFound(t, `userName eq "ann"`, plain)
	env.patch(t, scim.Users, padded, opSetTitle)
	env.mustReplace(t, scim.Users, padded, userJSON("ann "))
	env.patch(t, scim.Users, padded, opSetInactive)
	if user := env.storedUser(t, padded); user.UserNameKey != "ann " || user.Active {
		t.Errorf("the user is %+v", user)
	}

	if _, err := env.Delete(t.Context(), env.actor, scim.Users, plain, scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(`{"userName":"ann "}`), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	if env.patch(t, scim.Users, padded, opSetInactive); env.storedUser(t, padded).UserNameKey != "ann" {
		t.Error("the user did not get the name once it was free")
	}
}

func TestWhiteSpace_countsInThePathOfAPatch(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, `{"userName":"ann","emails":[{"value":"ann@acme.example "}]}`)
	env.patch(t, scim.Users, id, `{"op":"add","path":"emails","value":[{"value":"ann@acme.example"}]},
		{"op":"remove","path":"emails[value eq \"ann@acme.example \"]"}`)
	if got := env.storedUser(t, id).SentNames(); !slices.Equal(got, []string{"ann", "ann@acme.example"}) {
		t.Errorf("the document has %q", got)
	}
}

func TestWhiteSpace_doesNotHideALogEntryFromAnErasure(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	const body = `{"userName":"%s","emails":[{"value":"marker@acme.example "}]%s}`
	id := env.create(t, scim.Users, fmt.Sprintf(body, "marker ", ""))
	for _, name := range []string{" marker", "another"} {
		_, err := env.Create(t.Context(), env.actor, scim.Users, fmt.Appendf(nil, body, name, ","+twoPrimaries), scim.Query{})
		requireSCIMError(t, err, 400, "invalidValue")
	}
	_, err := env.Create(t.Context(), env.actor, scim.Users,
		[]byte(`{"userName":"third","emails":[{"value":"`+"\u00a0"+`marker@acme.example"}],`+twoPrimaries+"}"), scim.Query{})
	requireSCIMError(t, err, 400, "invalidValue")
	env.readSyncLog(t)
	env.ledger.MustApply(env.org, &command.DeleteUser{ID: directory.ResourceID(id), Erase: true})
	if log := fmt.Sprintf("%+v", env.readSyncLog(t)); strings.Contains(log, "marker") {
		t.Errorf("the log is %s", log)
	}
}
