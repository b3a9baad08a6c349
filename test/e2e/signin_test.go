package e2e

import (
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/oidc/oidctest"
	"domicile/test/region"
	"domicile/test/wait"
)

// A sign-in can start on one node and finish on another. Every node accepts the session, and rejects it once the user
// is deactivated.
func TestSignIn_worksAcrossNodes(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	ada := newIdPUser("ada", "Ada Byron")
	mallory := newIdPUser("mallory", "Mallory")
	f := newFixture(t, r, ada, mallory)
	id := f.provisionUser(t, r.Nodes[1], ada)

	browser, resp := f.signIn(t, r.Nodes[0], r.Nodes[2], ada)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("the sign-in ended with status %d", resp.StatusCode)
	}
	for _, node := range r.Nodes {
		wait.Until(t, "the session is accepted at "+node.Name, func() bool {
			status, _ := f.getSession(t, browser, node)
			return status == http.StatusOK
		})
		_, session := f.getSession(t, browser, node)
		if org, _ := session["organization"].(map[string]any); org["slug"] != "acme" {
			t.Errorf("%s returned %v", node.Name, session)
		}
	}

	f.setUserActive(t, r.Nodes[2], id, false)
	for _, node := range r.Nodes {
		wait.Until(t, "the session is rejected at "+node.Name, func() bool {
			status, _ := f.getSession(t, browser, node)
			return status == http.StatusUnauthorized
		})
	}
	if _, resp := f.signIn(t, r.Nodes[0], r.Nodes[1], ada); resp.StatusCode == http.StatusOK {
		t.Error("a deactivated user signed in")
	}
	f.setUserActive(t, r.Nodes[0], id, true)
	if status, _ := f.getSession(t, browser, r.Nodes[0]); status != http.StatusUnauthorized {
		t.Errorf("reactivation brought an ended session back: status %d", status)
	}
	if _, resp := f.signIn(t, r.Nodes[1], r.Nodes[0], ada); resp.StatusCode != http.StatusOK {
		t.Errorf("a reactivated user was refused with status %d", resp.StatusCode)
	}
	_, resp = f.signIn(t, r.Nodes[0], r.Nodes[1], mallory)
	if resp.StatusCode != http.StatusForbidden {
		t.Errorf("a user who was never provisioned got status %d", resp.StatusCode)
	}
	page, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	match := referencePattern.FindSubmatch(page)
	if match == nil {
		t.Fatalf("the page has no reference code:\n%s", page)
	}
	wait.Until(t, "the reference is in the sign-in log", func() bool {
		rows := f.listSignIns(t, r.Nodes[2], "reference="+string(match[1]))
		return len(rows) == 1 && rows[0]["reason"] == "not_provisioned" && rows[0]["address"] != ""
	})
	if rows := f.listSignIns(t, r.Nodes[1], "outcome=signed_in&user="+id); len(rows) != 2 || rows[1]["linked"] != true {
		t.Errorf("sign-ins %v", rows)
	}
}

// referencePattern matches the reference code on the page for a refused sign-in.
var referencePattern = regexp.MustCompile(`Reference <code>([0-9A-Z]{8})</code>`)

// listSignIns returns the entries of the sign-in log that match the query.
func (f *fixture) listSignIns(t *testing.T, node *region.Node, query string) []map[string]any {
	t.Helper()
	var resp struct {
		Rows []map[string]any `json:"sign_ins"`
	}
	if err := f.CallAdmin(t.Context(), node, http.MethodGet, "/organizations/"+f.org.ID+"/sign-ins?"+query, nil,
		&resp); err != nil {
		t.Fatal(err)
	}
	return resp.Rows
}

// If someone enters an invalid recovery code for a break-glass account, the attempt is logged with the email address
// that was entered. Attempts with any other email address are not logged.
func TestSignIn_logsFailedBreakGlassAttempt(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	f := newFixture(t, r)
	change := map[string]any{"break_glass": []string{"glass@acme.example"}}
	if err := r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPatch, "/organizations/"+f.org.ID, change, nil); err != nil {
		t.Fatal(err)
	}
	for _, email := range []string{"outsider@acme.example", "glass@acme.example"} {
		form := url.Values{"email": {email}, "recovery": {strings.Repeat("A", 20)}}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
			r.Nodes[1].URL+"/login/emergency/recovery", strings.NewReader(form.Encode()))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Sec-Fetch-Site", "same-origin")
		resp, err := oidctest.NewBrowser(nil).Do(request)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusServiceUnavailable {
			// Every attempt must return 503, because the region has no mail server to send the code for the second
			// sign-in step.
			t.Fatalf("%s: status %d", email, resp.StatusCode)
		}
	}
	wait.Until(t, "the failed attempt is in the sign-in log", func() bool {
		rows := f.listSignIns(t, r.Nodes[0], "")
		return len(rows) == 1 && rows[0]["way"] == "break_glass" && rows[0]["reason"] == "recovery_wrong" &&
			rows[0]["email"] == "glass@acme.example"
	})
}

func TestUserDeletion_endsSessions(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	grace := newIdPUser("grace", "Grace")
	f := newFixture(t, r, grace)
	id := f.provisionUser(t, r.Nodes[0], grace)
	browser, resp := f.signIn(t, r.Nodes[0], r.Nodes[1], grace)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("the sign-in ended with status %d", resp.StatusCode)
	}
	if status, resp := f.callSCIM(t, r.Nodes[2], http.MethodDelete, "/Users/"+id, nil); status != http.StatusNoContent {
		t.Fatalf("delete: status %d: %v", status, resp)
	}
	for _, node := range r.Nodes {
		wait.Until(t, "the session is rejected at "+node.Name, func() bool {
			status, _ := f.getSession(t, browser, node)
			return status == http.StatusUnauthorized
		})
	}
}
