package api_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state/statetest"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
	"domicile/test/wait"
)

// streamedOrganization has a log stream, whose requests end in this process.
type streamedOrganization struct {
	*regiontest.OrgFixture
	t        *testing.T
	mu       sync.Mutex
	received []byte
}

func newStreamedOrganization(t *testing.T) *streamedOrganization {
	o, env := &streamedOrganization{t: t}, regiontest.NewAdminEnv(t)
	env.Parts.Applications = &http.Client{Transport: o}
	env.ReplaceNodes(1)
	o.OrgFixture = env.NewOrgFixture("acme")
	o.Propose(&command.DeleteWebhook{ID: directory.WebhookID(o.Params["webhook"])})
	o.CreateResource("/webhooks", `{"name":"SIEM","url":"https://localhost/","format":"json_lines","attributes":["title","department"],
		"header_name":"X-Key","header_value":"siem-token"}`)
	return o
}

func (o *streamedOrganization) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.received = append(o.received, body...)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}, err
}

// deliver sends all waiting entries, and returns them with their text.
func (o *streamedOrganization) deliver() (entries []api.StreamEntry, text string) {
	o.CreateResource("/teams", `{"name":"The end"}`)
	ctx, cancel := context.WithCancel(o.t.Context())
	senders := o.Env.Nodes[0].Services().Console.Webhooks
	defer senders.Wait()
	defer cancel()
	if err := senders.Run(ctx, func() bool { return true }); err != nil {
		o.t.Fatal(err)
	}
	wait.Until(o.t, "the last entry has arrived", func() bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		text = string(o.received)
		return strings.Contains(text, "The end")
	})
	for line := range strings.Lines(text) {
		var entry api.StreamEntry
		if err := json.Unmarshal([]byte(line), &entry); err != nil {
			o.t.Fatal(err)
		}
		entries = append(entries, entry)
	}
	return entries, text
}

// rename changes the organization's name, with the credentials of the given request.
func (o *streamedOrganization) rename(name string, as regiontest.AdminRequest) {
	as.Method, as.Path, as.Body, as.Site = "PATCH", o.Path, `{"name":"`+name+`"}`, "same-origin"
	o.Env.MustDo(http.StatusOK, as)
}

func (o *streamedOrganization) createKey(path, name string) (id string, as regiontest.AdminRequest) {
	key := o.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: path + "/keys", Body: `{"name":"` + name + `","rights":["organizations:write"]}`,
	})
	return key["id"].(string), regiontest.AdminRequest{Token: "Bearer " + key["key"].(string)}
}

func findRename(t *testing.T, entries []api.StreamEntry, name string) api.StreamEntry {
	t.Helper()
	i := slices.IndexFunc(entries, func(e api.StreamEntry) bool { return len(e.Changes) == 1 && e.Changes[0].New == name })
	if i < 0 {
		t.Fatalf("no entry has the new value %q", name)
	}
	return entries[i]
}

func TestStream_namesActorsWithTheirAddressesExceptTheOperator(t *testing.T) {
	o := newStreamedOrganization(t)
	ownKey, asOwnKey := o.createKey(o.Path, "Terraform")
	regionKey, asRegionKey := o.createKey("/api/v1", "Back office")
	o.rename("By owner", regiontest.AdminRequest{Session: o.Owner})
	o.rename("By key", asOwnKey)
	o.rename("By operator", regiontest.AdminRequest{})
	o.rename("By back office", asRegionKey)
	o.Propose(&command.DeleteKey{ID: directory.KeyID(ownKey)})
	o.Env.Ledger.MustApply("", &command.DeleteKey{ID: directory.KeyID(regionKey)})

	o.rename("By staff", regiontest.AdminRequest{LinkCookie: o.Env.SignInAsStaff(api.NewConsoleLink{Name: "ann", Permissions: []string{"organizations:write"}})})

	entries, text := o.deliver()
	operator := func(name string) api.StreamActor {
		return api.StreamActor{Type: "operator", Name: "operator", OperatorName: name}
	}
	for name, want := range map[string]api.StreamActor{
		"By key": {Type: "key", ID: ownKey, Name: "Terraform", Address: "127.0.0.1"}, "By operator": operator(""),
		"By back office": operator("Back office"), "By staff": operator("ann"),
	} {
		if got := *findRename(t, entries, name).Actor; got != want {
			t.Errorf("%s: the actor is %+v, want %+v", name, got, want)
		}
	}
	entry := findRename(t, entries, "By owner")
	if a := entry.Actor; a.Type != "user" || a.UserName != "root@acme.example" || a.Address != "127.0.0.1" || entry.Changes[0].Old != "x" {
		t.Errorf("the owner's change is %+v by %+v", entry.Changes, a)
	}
	for _, hidden := range []string{"siem-token", regionKey} {
		if strings.Contains(text, hidden) {
			t.Errorf("the stream contains %q:\n%s", hidden, text)
		}
	}
}

func TestStream_omitsErasedUserAndTheirAddress(t *testing.T) {
	o := newStreamedOrganization(t)
	ann := directory.ResourceID(o.Params["user"])
	if _, err := o.Env.Ledger.Propose(t.Context(), command.Command{
		Organization: o.ID, Actor: "user:" + string(ann), Address: "192.0.2.77",
		Payload: &command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support"},
	}); err != nil {
		t.Fatal(err)
	}
	o.SignInWithAlgorithm("")
	hasAddress := func() bool { return bytes.Contains(statetest.Decoded(t, o.ReadView()), []byte("192.0.2.77")) }
	if !hasAddress() {
		t.Fatal("the address was not stored")
	}
	o.Propose(&command.DeleteUser{ID: ann})
	o.Propose(&command.EraseUser{ID: ann})
	if _, text := o.deliver(); hasAddress() || strings.Contains(text, "192.0.2.77") || strings.Contains(text, "ann@") || !strings.Contains(text, "Support") {
		t.Errorf("after the erasure, the address is stored: %t, and the stream is\n%s", hasAddress(), text)
	}
	if err := o.ReadView().Check(); err != nil {
		t.Error(err)
	}
}

func TestStream_namesSignInsAndWithholdsAttributes(t *testing.T) {
	o := newStreamedOrganization(t)
	o.SignInWithAlgorithm("")
	o.MustSendSCIM("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"hal@acme.example","title":"Spy",
		"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"department":"Sales","division":"North"}}`)
	o.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PATCH", Path: o.Path, Body: `{"withheld_attributes":["title"]}`})
	_, text := o.deliver()
	for part, want := range map[string]bool{
		"sign-in.succeeded: ann@acme.example": true, "role.changed: hal@acme.example, member (by x)": true, "Sales": true, "Spy": false, "North": false,
	} {
		if strings.Contains(text, part) != want {
			t.Errorf("contains %q is not %t:\n%s", part, want, text)
		}
	}
}

func TestRefusal_hasTheSameReasonInLogFeedAndStream(t *testing.T) {
	for want, row := range map[string]directory.SignIn{
		"blocked": {Reason: "blocked", Rule: directory.RuleLimits},
		"held":    {Reason: "link_conflict", Rule: directory.RuleHeld, Details: &directory.SignInDetails{TypedEmail: "ann@acme.example"}},
	} {
		o := newStreamedOrganization(t)
		row.Method = directory.SignInProvider
		o.Propose(&command.RecordRefusals{Rows: []directory.SignIn{row}})
		get := func(path string) string {
			return o.Env.Do(regiontest.AdminRequest{Method: "GET", Path: o.Path + path}).Body
		}
		_, stream := o.deliver()
		regiontest.WantTexts(t, stream, `"reason":"`+want+`"`)
		regiontest.WantTexts(t, get("/sign-ins"), `"reason":"`+want+`"`, `"exact_reason":"`+want+`"`)
		regiontest.WantTexts(t, get("/events?after=oldest&logs=true"), `"detail":"`+want+`"`)
	}
}

func TestStream_omitsUnverifiedDetailsOfRefusal(t *testing.T) {
	o := newStreamedOrganization(t)
	o.Propose(&command.RecordRefusals{Rows: []directory.SignIn{{
		Method: directory.SignInProvider, Reason: "provider_error", Reference: "REF-1",
		Details: &directory.SignInDetails{TypedEmail: "typed@acme.example", ProviderError: "access_denied"},
	}}})
	if _, text := o.deliver(); !strings.Contains(text, "REF-1") || strings.Contains(text, "access_denied") || strings.Contains(text, "typed@") {
		t.Errorf("the stream is\n%s", text)
	}
}
