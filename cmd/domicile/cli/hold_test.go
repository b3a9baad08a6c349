package cli

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// reviewShell has an organization whose connection creates users just in time.
type reviewShell struct {
	*shell
	org directory.OrganizationID
}

func newReviewShell(t *testing.T) *reviewShell {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme", "--domain", "acme.example")
	r := &reviewShell{s, directory.OrganizationID(org.ID)}
	s.ledger.MustApply(r.org, &command.PutConnection{
		ID: "idp", Issuer: "https://idp.example", ClientID: "client", Enabled: true, ClientSecret: []byte("sealed"),
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true},
	})
	return r
}

func newAccountFields(name, externalID string, active bool) command.UserFields {
	person := directory.Person{UserName: name + "@acme.example", ExternalID: externalID, Email: name + "@acme.example"}
	return command.UserFields{
		UserName: person.UserName, UserNameKey: person.UserName, ExternalID: externalID, DisplayName: name, Emails: []string{person.Email},
		Attributes: person.Document(),
	}.WithActive(active)
}

// addLinkedUser adds a just-in-time user whose ID and subject are their name.
func (s *reviewShell) addLinkedUser(name string) {
	id := directory.ResourceID(name)
	s.ledger.MustApply(s.org, &command.CreateUser{ID: id, Source: directory.SourceJIT, UserFields: newAccountFields(name, "", true)})
	s.ledger.MustApply(s.org, &command.PutLink{Connection: "idp", Subject: name, User: id})
}

// attempt decides a sign-in, and stores its hold. It returns the result, and the hold's ID and reference.
func (s *reviewShell) attempt(subject, name string) (result match.Result, hold, reference string) {
	view := s.ledgerView()
	o, _ := view.Organization(s.org)
	connection, _ := o.Connection("idp")
	id := &match.Identity{
		IDs: []directory.AccountID{{Source: directory.SourceSub, Subject: subject}}, ExternalID: subject,
		Emails: []string{name + "@acme.example"}, EmailVerified: true, Name: "Somebody",
	}
	result = match.Decide(view, connection, id)
	if question := match.NewHold(o, connection, id, &result); question != nil {
		s.ledger.MustApply(s.org, question)
		return result, directory.HoldID("idp", subject), match.AccountReference(&question.HeldAccount)
	}
	return result, "", ""
}

func (s *reviewShell) assertSignsInAs(subject, name, want string) {
	s.t.Helper()
	if result, _, _ := s.attempt(subject, name); result.Refusal != 0 || result.User == nil || string(result.User.ID) != want {
		s.t.Errorf("%s gets %+v, want the user %s", subject, result, want)
	}
}

func (s *reviewShell) assertOutput(want string, args ...string) {
	s.t.Helper()
	if out := collapseSpaces(s.run(args...)); !strings.Contains(out, want) {
		s.t.Errorf("%v printed %q, want %q", args, out, want)
	}
}

// assertPost sends JSON that the command line would not send to a path of the organization.
func (s *reviewShell) assertPost(status int, part, path, body string) {
	s.t.Helper()
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+api.OrganizationsPath+"/"+string(s.org)+path,
		strings.NewReader(body))
	request.Header.Set("Authorization", "Bearer "+testToken)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode != status || !strings.Contains(string(text), part) {
		s.t.Errorf("%s: got %s and %.300s, want %d and %q", path, response.Status, text, status, part)
	}
}

func TestHoldResolve_samePersonReplacesTheAccount(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	_, hold, reference := s.attempt("new", "ann")
	s.assertOutput("new_account ann@acme.example Somebody ann@acme.example "+reference, "hold", "list", "acme")
	s.assertOutput("subject new ann", "hold", "get", "acme", hold)
	s.assertError(2, "must be same-person", "hold", "resolve", "acme", hold, "yes")
	s.assertError(1, "has changed", "hold", "resolve", "acme", hold, "same-person", "--version", "1")
	s.assertOutput("unlinked ann from ann@acme.example", "hold", "resolve", "acme", hold, "same-person", "--dry-run")
	s.assertSignsInAs("ann", "ann", "ann")

	s.run("hold", "resolve", "acme", hold, "same-person")
	s.assertSignsInAs("new", "ann", "ann")
	s.assertError(1, "not found", "hold", "resolve", "acme", hold, "same-person")
}

func TestHoldResolve_ownerNeedsTheReferenceThatIsNotListed(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	s.ledger.MustApply(s.org, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	_, hold, reference := s.attempt("new", "ann")
	if out := s.run("hold", "get", "acme", hold, "-o", "json"); strings.Contains(out, reference) {
		t.Errorf("the reference is shown: %s", out)
	}
	s.assertError(1, "ask the person", "hold", "resolve", "acme", hold, "same-person")
	s.assertError(1, "does not belong", "hold", "resolve", "acme", hold, "same-person", "--reference", "0000-0000")
	s.assertError(1, "cannot be linked ahead", "link", "create", "acme", "ann", "--subject", "new")
	s.run("hold", "resolve", "acme", hold, "same-person", "--reference", strings.ToLower(strings.ReplaceAll(reference, "-", " ")))
	s.assertSignsInAs("new", "ann", "ann")
}

func TestHoldResolve_differentPersonNeedsTheAddressFreed(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	_, hold, _ := s.attempt("andre", "ann")
	s.assertError(1, "has this address", "hold", "resolve", "acme", hold, "different-person")
	s.assertError(1, "already in use", "hold", "resolve", "acme", hold, "different-person", "--holder-email", "ann@acme.example")
	var done api.HoldAnswered
	s.runJSON(&done, "hold", "resolve", "acme", hold, "different-person", "--holder-email", "ann.lee@acme.example")
	if !done.Created || done.Renamed != "ann" {
		t.Errorf("the answer did %+v", done)
	}
	s.assertSignsInAs("andre", "ann", done.User)
	s.assertSignsInAs("ann", "ann.lee", "ann")
}

func TestHoldResolve_refusalLastsUntilTheAccountIsAllowed(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	_, hold, _ := s.attempt("eve", "ann")
	s.run("hold", "resolve", "acme", hold, "refuse")
	if result, _, _ := s.attempt("eve", "eve"); result.Refusal != match.RefusedAccount {
		t.Errorf("with another address, the account gets %+v", result)
	}
	var refused []api.RefusedAccount
	s.runJSON(&refused, "hold", "refused", "acme")
	s.run("hold", "allow", "acme", refused[0].ID)
	if _, again, _ := s.attempt("eve", "ann"); again != hold {
		t.Error("the account is not held again")
	}
}

func TestHoldResolve_onlyOneOfConcurrentAnswersCounts(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	_, hold, _ := s.attempt("new", "ann")
	var succeeded atomic.Int32
	var answers sync.WaitGroup
	for _, answer := range [][]string{{"same-person"}, {"refuse"}, {"different-person", "--delete-holder"}, {"same-person"}} {
		answers.Go(func() {
			if _, _, code := s.runRaw("", append([]string{"hold", "resolve", "acme", hold, "--url", s.url, "--token-file", s.tokenFile}, answer...)...); code == 0 {
				succeeded.Add(1)
			}
		})
	}
	if answers.Wait(); succeeded.Load() != 1 {
		t.Errorf("%d answers succeeded", succeeded.Load())
	}
}

func TestHoldResolve_rejectsMalformedRequests(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	_, hold, _ := s.attempt("new", "ann")
	for _, test := range [][3]string{
		{"/held-sign-ins/" + hold + "/resolve", `{"version":1}`, "answer"},
		{"/held-sign-ins/" + hold + "/resolve", `{"answer":"maybe","version":1}`, "answer"},
		{"/held-sign-ins/" + hold + "/resolve", `{"answer":"refuse"}`, "version"},
		{"/held-sign-ins/resolve", `{"cause":"new_account"}`, "dry run"},
		{"/users/ann/links", `{}`, "subject"},
		{"/users/ann/links", `{"subject":"` + strings.Repeat("x", 256) + `"}`, "subject"},
	} {
		s.assertPost(http.StatusBadRequest, test[2], test[0], test[1])
	}
}

func TestHoldResolveAll_skipsAdministratorsAndContestedUsers(t *testing.T) {
	s := newReviewShell(t)
	for _, name := range []string{"ann", "bob", "cy", "dan"} {
		s.addLinkedUser(name)
		s.attempt("new-"+name, name)
	}
	s.attempt("second", "cy")
	s.ledger.MustApply(s.org, &command.ChangeGrants{Put: []command.Grant{{User: "dan", Role: directory.RoleAdministrator}}})
	s.assertError(2, "review the answers (2)", "hold", "resolve-all", "acme", "--cause", "new_account")
	s.assertOutput("skipped: privileged", "hold", "resolve-all", "acme", "--cause", "new_account", "--dry-run")
	s.assertOutput("2 answered, 3 skipped", "hold", "resolve-all", "acme", "--cause", "new_account", "--yes")
	s.assertSignsInAs("new-ann", "ann", "ann")
	s.assertSignsInAs("dan", "dan", "dan")
}

func TestHoldResolveAll_coversAChangeOfMappingButNothingNewerThanThePreview(t *testing.T) {
	s := newReviewShell(t)
	reuse := func(name string) {
		id := directory.ResourceID(name)
		s.ledger.MustApply(s.org, &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: newAccountFields(name, "old-"+name, false)})
		s.ledger.MustApply(s.org, &command.ReplaceUser{ID: id, UserFields: newAccountFields(name, "new-"+name, true)})
	}
	for i := range directory.MaxHolds + 1 {
		reuse(fmt.Sprint("user", i))
	}
	var preview api.HoldsAnswered
	s.runJSON(&preview, "hold", "resolve-all", "acme", "--cause", "changed_external_id", "--dry-run")
	reuse("late")
	s.assertPost(http.StatusOK, `"count":1001,"skipped_count":1`, "/held-sign-ins/resolve",
		fmt.Sprintf(`{"cause":"changed_external_id","version":%d}`, preview.Version))
	if !s.getUser("acme", "user7").Active || !s.getUser("acme", "late").Unconfirmed {
		t.Error("the answer missed a user in the preview, or covered a later one")
	}
}

func TestLinkCreate_linksAheadAndMovesFromADuplicate(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	s.addLinkedUser("ann.roe")
	s.assertError(1, "move it from that user", "link", "create", "acme", "ann", "--subject", "ann.roe")
	s.assertOutput("deleted user ann.roe", "link", "create", "acme", "ann", "--from", "ann.roe@acme.example", "--delete-duplicate")
	s.assertSignsInAs("ann.roe", "ann.roe", "ann")
	s.run("link", "create", "acme", "ann", "--subject", "ahead")
	s.assertSignsInAs("ahead", "somebody", "ann")
}

func TestUserBlock_refusesSignInsUntilUnblocked(t *testing.T) {
	s := newReviewShell(t)
	s.addLinkedUser("ann")
	for range 2 {
		s.assertOutput("blocked yes", "user", "block", "acme", "ann@acme.example")
	}
	s.run("user", "update", "acme", "ann", "--active", "true")
	if result, _, _ := s.attempt("ann", "ann"); result.Refusal != match.Blocked {
		t.Errorf("the blocked user's account gets %+v", result)
	}
	s.run("user", "unblock", "acme", "ann")
	s.assertSignsInAs("ann", "ann", "ann")
}
