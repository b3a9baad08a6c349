package webhook_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// siem is the receiver of a log stream. It records every request, and responds with its status.
type siem struct {
	URL      string
	mu       sync.Mutex
	status   int
	requests []siemRequest
}

type siemRequest struct {
	header   http.Header
	body     []byte
	accepted bool
}

func (w *world) newSIEM() *siem {
	s := &siem{status: http.StatusOK}
	s.URL = w.serve(s)
	return s
}

func (s *siem) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, siemRequest{r.Header, body, s.status == http.StatusOK})
	w.WriteHeader(s.status)
}

func (s *siem) respondWith(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = status
}

// takeRequests waits on the fake clock for longer than any retry delay, and returns the requests since the last call.
func (s *siem) takeRequests() (taken []siemRequest) {
	time.Sleep(20 * time.Minute)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	taken, s.requests = s.requests, nil
	return taken
}

// takeEntries is like takeRequests, but returns the accepted entries of a stream of JSON lines.
func (s *siem) takeEntries(t *testing.T) (entries []api.StreamEntry) {
	t.Helper()
	for _, r := range s.takeRequests() {
		for line := range bytes.Lines(r.body) {
			var entry api.StreamEntry
			if err := json.Unmarshal(line, &entry); err != nil {
				t.Fatal(err)
			}
			if r.accepted {
				entries = append(entries, entry)
			}
		}
	}
	return entries
}

func (s *siem) wantMessages(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, entry := range s.takeEntries(t) {
		got = append(got, entry.Message)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the SIEM accepted\n%q, want\n%q", got, want)
	}
}

// createStream returns the call that manages the new stream.
func (w *world) createStream(t *testing.T, s *siem, format string, types ...string) api.Call {
	t.Helper()
	created, err := w.Create(t.Context(), w.call, api.WebhookInput{
		WebhookFields: api.WebhookFields{Name: "SIEM", URL: s.URL, Types: types, Format: format, HeaderName: "Authorization"},
		HeaderValue:   "Splunk token-1",
	})
	if err != nil {
		t.Fatal(err)
	}
	return api.Call{Organization: acme, ID: created.ID}
}

func (w *world) patch(t *testing.T, call api.Call, fields map[string]any) (api.Webhook, error) {
	t.Helper()
	patch, err := api.NewPatch[api.WebhookInput](fields)
	if err != nil {
		t.Fatal(err)
	}
	return w.Update(t.Context(), call, patch)
}

func (w *world) countEmails(detail string) (n int) {
	for m := range w.ledger.FSM.View().Messages() {
		if m.Kind == directory.MessageWebhook && m.Detail == detail {
			n++
		}
	}
	return n
}

func TestStream_encodesBatchInItsFormat(t *testing.T) {
	for format, want := range map[string]struct{ contentType, start, middle, end string }{
		"json_lines": {"application/x-ndjson", `{"id":`, "}\n{", "}\n"},
		"json_array": {"application/json", `[{"id":`, "},{", "}]"},
		"splunk":     {"application/json", `{"time":`, "}}\n{\"time\":", "}}\n"},
	} {
		runWithFakeClock(t, func(t *testing.T) {
			w := newWorld(t)
			s := w.newSIEM()
			w.createUser("before")
			w.createStream(t, s, format, "user.")
			w.createUser("ada")
			w.createUser("alan")
			w.startSenders(t)
			requests := s.takeRequests()
			if len(requests) != 1 {
				t.Fatalf("%s: %d requests, want 1", format, len(requests))
			}
			header, body := requests[0].header, string(requests[0].body)
			if !strings.HasPrefix(body, want.start) || strings.Count(body, want.middle) != 1 || !strings.HasSuffix(body, want.end) {
				t.Errorf("%s: the body is %s", format, body)
			}
			if header.Get("Content-Type") != want.contentType || header.Get("Authorization") != "Splunk token-1" || header.Get("Webhook-Signature") == "" {
				t.Errorf("%s: the headers are %v", format, header)
			}
		})
	}
}

func TestStream_limitsBatchesByCountAndSize(t *testing.T) {
	for _, nameLength := range []int{1, 10_000} {
		runWithFakeClock(t, func(t *testing.T) {
			w := newWorld(t)
			s := w.newSIEM()
			w.createStream(t, s, "json_lines", "user.created")
			const users = 120
			w.ledger.MustApplyMany(acme, users, func(i int) command.Payload {
				name := fmt.Sprint("user", i)
				return &command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: command.UserFields{
					Active: true, UserName: name, UserNameKey: name, DisplayName: strings.Repeat("x", nameLength), Attributes: "{}",
				}}
			})
			w.startSenders(t)
			total, requests := 0, s.takeRequests()
			for _, r := range requests {
				entries := bytes.Count(r.body, []byte("\n"))
				if total += entries; entries > 100 || len(r.body) > 500_000 {
					t.Errorf("a batch has %d entries and %d bytes", entries, len(r.body))
				}
			}
			if total != users || len(requests) > 6 {
				t.Errorf("%d entries arrived in %d requests", total, len(requests))
			}
		})
	}
}

func TestStream_neitherSkipsNorReordersWhileFailing(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.newSIEM()
		w.createStream(t, s, "json_lines", "user.")
		s.respondWith(http.StatusBadRequest)
		w.startSenders(t)
		w.createUser("ada")
		s.wantMessages(t)
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "ada"})
		if s.takeRequests(); w.countEmails(directory.DetailStreamFailing) != 1 {
			t.Error("the owners were not told once")
		}
		w.ledger.Advance(72 * time.Hour)
		for _, r := range s.takeRequests() {
			if !bytes.Contains(r.body, []byte("user.created")) {
				t.Fatalf("a request lacks the first entry: %s", r.body)
			}
		}
		s.respondWith(http.StatusOK)
		s.wantMessages(t, "user.created: ada (by operator)", "user.deleted: ada (by operator)")
	})
}

func TestStream_skipsAndRepeatsOnRequest(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.newSIEM()
		w.createUser("before")
		call := w.createStream(t, s, "json_lines", "user.")
		if _, err := w.Replay(t.Context(), call, api.WebhookReplay{Skip: true}); directory.KindOf(err) != directory.KindConflict {
			t.Errorf("skipping without a failure: %v", err)
		}
		w.createUser("ada")
		s.respondWith(http.StatusBadRequest)
		stop := w.startStoppableSenders(t)
		s.wantMessages(t)
		stop()
		w.createUser("alan") // No attempt has included this user.
		if _, err := w.Replay(t.Context(), call, api.WebhookReplay{Skip: true}); err != nil {
			t.Fatal(err)
		}
		s.respondWith(http.StatusOK)
		w.startSenders(t)
		s.wantMessages(t, "user.created: alan (by operator)")
		if _, err := w.Replay(t.Context(), call, api.WebhookReplay{After: "999999.0.1"}); directory.KindOf(err) != directory.KindGone {
			t.Errorf("a replay from the future: %v", err)
		}
		if _, err := w.Replay(t.Context(), call, api.WebhookReplay{After: "oldest"}); err != nil {
			t.Fatal(err)
		}
		s.wantMessages(t, "user.created: before (by operator)", "user.created: ada (by operator)", "user.created: alan (by operator)")
		o, _ := w.ledger.FSM.View().Organization(acme)
		skips := 0
		for row := range o.AuditRows() {
			if row.Event == "webhook.skipped" {
				skips++
			}
		}
		if skips != 1 {
			t.Errorf("the audit log has %d skips, want 1", skips)
		}
	})
}

func (w *world) recordRefusals(n int) {
	for ; n > 0; n -= directory.MaxRefusalBatch {
		rows := slices.Repeat([]directory.SignIn{{Method: directory.SignInProvider, Reason: "inactive"}}, min(n, directory.MaxRefusalBatch))
		w.ledger.MustApply(acme, &command.RecordRefusals{Rows: rows})
	}
}

func TestStream_reportsEvictedLogRows(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s, other := w.newSIEM(), w.newSIEM()
		w.recordRefusals(3) // These never waited for the stream.
		call := w.createStream(t, s, "json_lines", "sign-in.")
		w.createStream(t, other, "json_lines", "user.")
		w.recordRefusals(directory.MaxRefusals + 7)
		w.startSenders(t)
		entries := s.takeEntries(t)
		if gap := entries[0].Gap; len(entries) != directory.MaxRefusals+1 || gap == nil || *gap != (api.StreamGap{Reason: "pruned", Entries: 7}) {
			t.Fatalf("%d entries arrived; the first is %+v", len(entries), entries[0])
		}
		other.wantMessages(t)

		w.recordRefusals(1) // This evicts a row that was delivered.
		s.wantMessages(t, "sign-in.refused: inactive")
		stream, err := w.Get(t.Context(), call, api.None{})
		if emails := w.countEmails(directory.DetailStreamPruned); err != nil || stream.Pruned == nil || stream.Pruned.Count != 7 || emails != 1 {
			t.Errorf("pruned = %+v, with %d emails: %v", stream.Pruned, emails, err)
		}
	})
}

func TestStream_reportsExpiredEventsAndKeepsOlderLogRows(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.newSIEM()
		w.createStream(t, s, "json_lines", "user.", "audit.")
		w.createUser("ada")
		w.createUser("alan")
		for range 8 { // A longer jump would delay deletions.
			w.ledger.Advance(4 * 24 * time.Hour)
			w.ledger.MustApply("", &command.AckMessages{})
		}
		w.createUser("grace")
		s.respondWith(http.StatusServiceUnavailable)
		w.startSenders(t)
		s.wantMessages(t)
		s.respondWith(http.StatusOK)
		s.wantMessages(t, "Entries were pruned before they could be delivered: 2.", "audit.webhook.changed (by system)",
			"user.created: grace (by operator)")
	})
}

func TestStream_reportsInterruptionAndContinues(t *testing.T) {
	const notice = "A move, a restore or a repair of the time interrupted the log stream. Entries may be missing or repeated."
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.newSIEM()
		w.createStream(t, s, "json_lines", "user.", "sign-in.")
		w.recordRefusals(1)
		w.createUser("ada")
		w.saveCopy(t)()
		w.startSenders(t)
		s.wantMessages(t, notice, "sign-in.refused: inactive", "user.created: ada (by operator)")
		w.ledger.JumpAndRepair()
		w.createUser("alan")
		s.wantMessages(t, notice, "user.created: alan (by operator)")
	})
}

func TestStream_retriesWithoutErasedNames(t *testing.T) {
	runWithFakeClock(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.newSIEM()
		w.createStream(t, s, "json_lines")
		s.respondWith(http.StatusBadGateway)
		w.ledger.MustApply(acme, &command.CreateUser{ID: "id", Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: "lovelace", UserNameKey: "lovelace", DisplayName: "Ada lovelace", Attributes: "{}",
		}})
		w.startSenders(t)
		if body := s.takeRequests()[0].body; !bytes.Contains(body, []byte("role.changed: Ada lovelace")) {
			t.Fatalf("before the erasure: %s", body)
		}
		w.ledger.MustApply(acme, &command.DeleteUser{ID: "id"})
		w.ledger.MustApply(acme, &command.EraseUser{ID: "id"})
		s.takeRequests()
		s.respondWith(http.StatusOK)
		if text, _ := json.Marshal(s.takeEntries(t)); bytes.Contains(text, []byte("lovelace")) || !bytes.Contains(text, []byte("user.erased")) {
			t.Errorf("after the erasure: %s", text)
		}
	})
}

func TestStream_keepsHeaderOnlyForItsURL(t *testing.T) {
	w := newWorld(t)
	first, second := w.newSIEM(), w.newSIEM()
	call := w.createStream(t, first, "splunk")
	for _, step := range []struct {
		patch map[string]any
		to    *siem
		want  string
	}{
		{map[string]any{"name": "Renamed", "url": first.URL, "types": []string{}, "header_value": ""}, first, "Splunk token-1"},
		{map[string]any{"url": second.URL}, second, ""},
		{map[string]any{"url": first.URL}, first, ""},
		{map[string]any{"url": second.URL, "header_value": "Splunk token-2"}, second, "Splunk token-2"},
		{map[string]any{"header_name": ""}, second, ""},
	} {
		stream, err := w.patch(t, call, step.patch)
		if err != nil || stream.Format != "splunk" || stream.HasHeaderValue != (step.want != "") {
			t.Fatalf("after %v: %+v, %v", step.patch, stream, err)
		}
		if _, err := w.SendTestEvent(t.Context(), call, api.None{}); err != nil {
			t.Fatal(err)
		}
		if got := step.to.requests[len(step.to.requests)-1].header.Get("Authorization"); got != step.want {
			t.Errorf("after %v, the header is %q, want %q", step.patch, got, step.want)
		}
	}
}

func TestStream_requiresPermissionForLogsWhateverItsTypes(t *testing.T) {
	w := newWorld(t)
	s := w.newSIEM()
	call := w.createStream(t, s, "splunk", "role.")
	in := api.WebhookInput{WebhookFields: api.WebhookFields{Name: "Mine", URL: s.URL, Format: "splunk", Types: []string{"role."}}}
	for permission, isAllowed := range map[string]bool{"people:read": false, "logs:read": true} {
		call.Permissions = []string{"events:write", permission}
		_, createErr := w.Create(t.Context(), call, in)
		_, updateErr := w.patch(t, call, map[string]any{"url": w.newSIEM().URL})
		for _, err := range []error{createErr, updateErr} {
			if (isAllowed && err != nil) || (!isAllowed && directory.KindOf(err) != directory.KindForbidden) {
				t.Errorf("with %s: %v", permission, err)
			}
		}
	}
}

func TestStream_rejectsInvalidChanges(t *testing.T) {
	w := newWorld(t)
	stream := w.createStream(t, w.newSIEM(), "splunk")
	ordinary := api.Call{Organization: acme, ID: w.createWebhook(t, w.newReceiver()).ID}
	for _, test := range []struct {
		call  api.Call
		patch map[string]any
		field string
	}{
		{stream, map[string]any{"format": nil, "header_name": ""}, "format"},
		{stream, map[string]any{"format": "xml"}, "format"},
		{ordinary, map[string]any{"format": "splunk"}, "format"},
		{ordinary, map[string]any{"header_name": "X-Key", "header_value": "hush"}, "header_name"},
		{stream, map[string]any{"header_name": "X-Key"}, "header_value"},
		{stream, map[string]any{"header_name": "", "header_value": "hush"}, "header_name"},
		{stream, map[string]any{"header_name": "Key: hush", "header_value": "hush"}, "header_name"},
		{stream, map[string]any{"header_name": "HOST", "header_value": "hush"}, "header_name"},
		{stream, map[string]any{"header_name": "webhook-signature", "header_value": "hush"}, "header_name"},
		{stream, map[string]any{"header_value": "hush\r\nX-Other: 1"}, "header_value"},
		{stream, map[string]any{"header_value": "hush\n"}, "header_value"},
	} {
		_, err := w.patch(t, test.call, test.patch)
		if refusal, ok := err.(*directory.Error); !ok || refusal.Field != test.field || strings.Contains(err.Error(), "hush") {
			t.Errorf("%v: got %v, want an error for %s", test.patch, err, test.field)
		}
	}
	if _, err := w.Create(t.Context(), api.Call{}, api.WebhookInput{WebhookFields: api.WebhookFields{Name: "All", URL: w.newSIEM().URL, Format: "splunk"}}); err == nil {
		t.Error("the region got a log stream")
	}
}
