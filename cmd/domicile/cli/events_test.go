package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// Events show users and organizations by name instead of by ID. This includes deleted users whose name appeared in an
// earlier event.
func TestEventsTail_showsNamesInsteadOfIDs(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	s.run("user", "invite", "acme", "rosa@acme.example")
	s.run("user", "invite", "acme", "gone@acme.example")
	s.run("user", "delete", "acme", "gone@acme.example", "--yes")
	out := s.run("events", "tail", "--once", "--after", "oldest")
	for _, want := range []string{
		"role.changed          rosa@acme.example, member, at acme  (",
		"role.changed          gone@acme.example, no role, at acme  (", "organization.created  acme  (",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
	if out := s.run("events", "tail", "--once", "--after", "oldest", "--of", "acme"); !strings.Contains(out,
		"rosa@acme.example, member  (") {
		t.Errorf("events of one organization:\n%s", out)
	}
	if out := s.run("events", "tail", "--once", "--after", "oldest", "--logs"); strings.Contains(out, "at   (") {
		t.Errorf("the region's own entries name an empty organization:\n%s", out)
	}
	for last, lines := range map[string]int{"0": 0, "2": 2} {
		if out := s.run("events", "tail", "--once", "--last", last); strings.Count(out, "\n") != lines {
			t.Errorf("the last %s events:\n%s", last, out)
		}
	}
}

// The command "webhook test" succeeds only if the receiver accepts the event.
func TestWebhookTestCommand_failsIfReceiverRejectsEvent(t *testing.T) {
	t.Parallel()
	for result, wantErr := range map[string]string{
		`"status": 200`: "", `"status": 204`: "",
		`"status": 404`: "the receiver did not accept the event: 404",
		`"status": 410`: "the receiver did not accept the event: 410",
		`"status": 500`: "the receiver did not accept the event: 500",
		`"status": 301, "problem": "redirected to https://new.example/"`: "the receiver did not accept the event: 301 redirected to https://new.example/",
		`"status": 0, "problem": "host cannot be reached"`:               "the receiver did not accept the event: host cannot be reached",
	} {
		region := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost || r.URL.Path != "/api/v1/webhooks/hook-1/test" {
				t.Errorf("%s %s", r.Method, r.URL)
			}
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"type": "webhook.test", `+result+"}")
		}))
		s := &shell{t: t, url: region.URL, tokenFile: writeFile(t, "token", testToken+"\n")}
		if wantErr == "" {
			s.run("webhook", "test", "hook-1")
		} else {
			s.assertError(1, wantErr, "webhook", "test", "hook-1")
		}
		region.Close()
	}
}
