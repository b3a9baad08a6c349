package identity_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// importAnn imports a row with the address ann@, and with the given account unless it is empty.
func (w *workforce) importAnn(referenceID, subject string) api.ImportOutcome {
	w.T.Helper()
	row := api.ImportPerson{ReferenceID: referenceID,
		Resource: json.RawMessage(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],
		"userName":"ann@acme.example","active":true,"emails":[{"value":"ann@acme.example"}]}`)}
	if subject != "" {
		row.Accounts = []api.ImportAccount{{Issuer: w.tenant.Provider.Issuer(), ClientID: "first", Subject: subject}}
	}
	people, err := json.Marshal([]api.ImportPerson{row})
	if err != nil {
		w.T.Fatal(err)
	}
	got := w.Do(regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/imports", Body: fmt.Sprintf(`{"organization":{"known_as":"acme"},"people":%s}`, people),
	})
	var out api.ImportOutcomes
	if err := json.Unmarshal([]byte(got.Body), &out); err != nil || len(out.People) != 1 {
		w.T.Fatalf("%d\n%s", got.Status, got.Body)
	}
	return out.People[0]
}

func TestIdentity_importOfARowFromBeforeARename(t *testing.T) {
	t.Parallel()
	keep := func(*workforce, string) {}
	identify := func(w *workforce, user string) {
		w.tenant.Propose(&command.PutReferences{References: []directory.Reference{{
			Kind: directory.ReferenceUser, ID: user, Value: "1",
		}}})
	}
	for name, c := range map[string]struct {
		change               func(*workforce, string)
		referenceID, subject string
		want                 string
	}{
		"finds the user by their account":           {keep, "", "a", "the user"},
		"is in doubt without an ID":                 {keep, "", "", "in doubt"},
		"creates a person who has another ID":       {identify, "7", "b", api.ImportCreated},
		"is in doubt if only the row has an ID":     {keep, "7", "", "in doubt"},
		"is rejected if the account has another ID": {identify, "7", "a", api.ImportRefused},
		"does not replace a deactivated user":       {(*workforce).deactivate, "7", "", "in doubt"},
		"does not bring back a deleted user":        {(*workforce).deleteUser, "7", "", "in doubt"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkforce(t, false)
			ann, _ := w.addRenamedUser("a", false)
			c.change(w, ann)
			got := w.importAnn(c.referenceID, c.subject)
			if got.ID == ann {
				got.Outcome = "the user"
			} else if got.InDoubt && len(got.Candidates) == 1 && got.Candidates[0].ID == ann {
				got.Outcome = "in doubt"
			}
			if got.Outcome != c.want {
				t.Errorf("the import returned %+v, want %s", got, c.want)
			}
		})
	}
}

func TestIdentity_importRejectsADeletedUsersAccountUnderAnotherAddress(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.deleteUser(w.wantNewUser(idpAccount{id: "a", email: "lee@acme.example", name: "Ann Lee"}))
	if got := w.importAnn("7", "a"); got.Outcome != api.ImportRefused {
		t.Errorf("the import of the deleted user's account returned %+v", got)
	}
	if got := w.importAnn("7", "b"); got.Outcome != api.ImportCreated {
		t.Errorf("the import of another account returned %+v", got)
	}
}

func TestIdentity_importMatchesNoAddressThatAnotherAccountHas(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.wantNewUser(idpAccount{id: "a", email: "ann@acme.example", name: "Ann Lee"})
	if got := w.importAnn("7", "b"); got.Outcome != api.ImportRefused || !got.InDoubt || got.Candidates[0].ID != ann {
		t.Errorf("the import of another account returned %+v", got)
	}
	if got := w.importAnn("8", "a"); got.ID != ann {
		t.Errorf("the import of the user's account returned %+v", got)
	}
}

func TestIdentity_erasureRemembersBothIDsOfAnAccount(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	w.useSAML(`"saml":{"attributes":{"id":"staff"}}`)
	ann := w.wantNewUser(idpAccount{id: "persistent", email: "ann@acme.example", extra: map[string]string{"staff": "7"}})
	link, _ := w.State().LinkOf(directory.ResourceID(ann), w.tenant.Connection)
	w.deleteUser(ann)
	w.Call("DELETE", "/deleted-users/"+ann, "", nil)
	for _, subject := range []string{directory.SubjectID + "7", directory.SubjectName + "persistent"} {
		if !w.Ledger.FSM.View().WasAccountErased(w.ID, link.Issuer, subject) {
			t.Errorf("the erasure forgot the subject %s", subject)
		}
	}
}
