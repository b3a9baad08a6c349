package httpapi_test

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newEventsFixture creates an organization with one group that has two users.
func newEventsFixture(t *testing.T) (env *adminEnv, path string, organization directory.OrganizationID) {
	env = newAdminEnv(t)
	path = env.createOrganization("acme")
	organization = directory.OrganizationID(path[len(organizationsPath)+1:])
	for _, name := range []string{"ada", "alan"} {
		env.ledger.MustApply(organization, &command.CreateUser{
			ID:     directory.ResourceID(name),
			Source: directory.SourceSCIM, UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, DisplayName: strings.ToUpper(name), Attributes: "{}",
			},
		})
	}
	env.ledger.MustApply(organization, &command.CreateGroup{
		ID: "sales", Source: directory.SourceSCIM, Members: []directory.ResourceID{"ada", "alan"},
		GroupFields: command.GroupFields{DisplayName: "Sales", DisplayNameKey: "sales", ExternalID: "sales"},
	})
	return env, path, organization
}

func (env *adminEnv) listEvents(path string) (page api.Events) {
	env.t.Helper()
	got := env.do(adminRequest{method: "GET", path: path})
	if err := json.Unmarshal([]byte(got.body), &page); err != nil || got.status != http.StatusOK {
		env.t.Fatalf("%s: %d %v\n%s", path, got.status, err, got.body)
	}
	return page
}

// formatEvents formats events as text, one per line.
func formatEvents(events []api.Event) string {
	var lines []string
	for _, e := range events {
		line := e.Type
		if e.Group != nil {
			line += " " + e.Group.DisplayName
		}
		if e.Team != nil {
			line += " " + e.Team.Name
		}
		if e.User != nil {
			line += " " + e.User.ID
		}
		if e.Role != "" {
			line += " " + e.Role
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

const firstEvents = `organization.created
user.created ada
role.changed ada member
user.created alan
role.changed alan member
group.created Sales
team.created Sales
group.member.added Sales ada
group.member.added Sales alan
team.member.added Sales ada member
team.member.added Sales alan member`

// Each event is returned once and in order, regardless of the page size. The cursor from the last page can be used to
// fetch events that occur later.
func TestEvents_paginatesInOrder(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	for _, size := range []string{"1", "2", "3", "1000"} {
		var all []api.Event
		page := api.Events{More: true}
		for after := ""; page.More; after = page.Next {
			page = env.listEvents(path + "/events?page_size=" + size + "&after=" + after)
			all = append(all, page.Events...)
		}
		if got := formatEvents(all); got != firstEvents {
			t.Fatalf("in pages of %s:\n%s", size, got)
		}
	}
	last := env.listEvents(path + "/events")
	if again := env.listEvents(path + "/events?after=" + last.Next); len(again.Events) != 0 || again.Next != last.Next ||
		again.More {
		t.Errorf("after the end: %+v", again)
	}
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	next := env.listEvents(path + "/events?after=" + last.Next)
	if got := formatEvents(next.Events); got != "group.member.removed Sales ada\nrole.changed ada\nteam.member.removed Sales ada\nuser.deleted ada" {
		t.Errorf("after a deletion:\n%s", got)
	}
	if all := env.listEvents("/api/v1/events"); formatEvents(all.Events) != firstEvents+"\n"+formatEvents(next.Events) {
		t.Errorf("the region's feed:\n%s", formatEvents(all.Events))
	}
}

// The feed rejects invalid parameters and unauthorized callers.
func TestEvents_rejectsInvalidRequests(t *testing.T) {
	env, path, _ := newEventsFixture(t)
	for query, field := range map[string]string{
		"?after=x": "after", "?after=1.2": "after", "?after=1.2.3.4": "after", "?after=1.2.03": "after",
		"?after=.": "after", "?page_size=1001": "page_size", "?wait=31": "wait",
		"?after=" + strings.Repeat("1", 61): "after",
	} {
		env.wantProblem(adminRequest{method: "GET", path: path + "/events" + query}, http.StatusBadRequest, field)
	}
	for _, cursor := range []string{"99999999.0.k", "2.0.1", "1.0.0"} { // cursors from another region, or from before a restore
		env.wantProblem(adminRequest{method: "GET", path: path + "/events?after=" + cursor}, http.StatusGone, "after")
		env.wantProblem(adminRequest{method: "GET", path: "/api/v1/events?after=" + cursor}, http.StatusGone, "after")
	}
	env.wantProblem(adminRequest{method: "GET", path: organizationsPath + "/nobody/events"}, http.StatusNotFound, "")
	env.wantProblem(adminRequest{method: "GET", path: path + "/events", token: "-"}, http.StatusUnauthorized, "")
	env.wantProblem(adminRequest{method: "GET", path: path + "/events/snapshot", token: "-"}, http.StatusUnauthorized, "")
	created := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: path + "/keys", body: `{"name":"mirror","rights":["events:read"]}`,
	})
	key := "Bearer " + created["key"].(string)
	env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path + "/events", token: key})
	env.wantProblem(adminRequest{method: "GET", path: "/api/v1/events", token: key}, http.StatusForbidden, "")
	env.wantProblem(adminRequest{method: "GET", path: path + "/users", token: key}, http.StatusForbidden, "")
	created = env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: path + "/keys", body: `{"name":"other","rights":["people:read"]}`,
	})
	env.wantProblem(adminRequest{method: "GET", path: path + "/events", token: "Bearer " + created["key"].(string)},
		http.StatusForbidden, "")
}

// A snapshot consists of events that recreate the current state, and ends with a cursor into the feed.
func TestEvents_snapshotEndsWithFeedCursor(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	got := env.do(adminRequest{method: "GET", path: path + "/events/snapshot"})
	if got.status != http.StatusOK || got.header.Get("Content-Type") != "application/x-ndjson" {
		t.Fatalf("%d %s", got.status, got.header)
	}
	var all []api.Event
	for line := range strings.Lines(got.body) {
		var event api.Event
		if err := json.Unmarshal([]byte(line), &event); err != nil {
			t.Fatal(err)
		}
		all = append(all, event)
	}
	const want = "organization.created\nuser.created ada\ngroup.created Sales\nteam.created Sales\ngroup.member.added Sales ada\n" +
		"role.changed ada member\nteam.member.added Sales ada member\nsnapshot.end"
	if formatEvents(all) != want {
		t.Errorf("the snapshot is\n%s", formatEvents(all))
	}
	end := all[len(all)-1].ID
	if next := env.listEvents(path + "/events?after=" + end); len(next.Events) != 0 {
		t.Errorf("unexpected events right after the snapshot:\n%s", formatEvents(next.Events))
	}
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	if next := env.listEvents(path + "/events?after=" + end); len(next.Events) == 0 {
		t.Error("no events for a change after the snapshot")
	}
}

// A long poll returns as soon as an event occurs. A stream resumes from Last-Event-ID and delivers new events.
func TestEvents_supportLongPollingAndStreaming(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	env.server = httptest.NewUnstartedServer(env.nodes[0])
	env.server.Config.ReadTimeout = 100 * time.Millisecond // a long poll must outlast the read timeout
	env.server.Start()
	t.Cleanup(env.server.Close)
	end := env.listEvents(path + "/events").Next
	result := make(chan api.Events, 1)
	go func() { result <- env.listEvents(path + "/events?wait=20&after=" + end) }()
	time.Sleep(300 * time.Millisecond)
	start := time.Now()
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	if got := <-result; len(got.Events) == 0 || time.Since(start) > 5*time.Second {
		t.Errorf("%d events after %v", len(got.Events), time.Since(start))
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, env.server.URL+path+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"Authorization": "Bearer " + operatorToken, "Accept": "text/event-stream", "Last-Event-ID": end,
	} {
		req.Header.Set(name, value)
	}
	resp, err := env.server.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if got := resp.Header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("X-Accel-Buffering = %q, so nginx would buffer the events", got)
	}
	lines := bufio.NewScanner(resp.Body)
	await := func(want string) {
		t.Helper()
		for lines.Scan() {
			if lines.Text() == want {
				return
			}
		}
		t.Fatalf("the stream ended before %q: %v", want, lines.Err())
	}
	await("event: user.deleted")
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	await("event: user.deleted")
}

// A stream sends its current position before the first event. Revoking an API key stops event delivery to any open
// streams and long polls that use the key.
func TestEvents_stopWhenAPIKeyIsRevoked(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	key := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: path + "/keys", body: `{"name":"mirror","rights":["events:read"]}`,
	})
	token, end := "Bearer "+key["key"].(string), env.listEvents(path+"/events").Next
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, env.server.URL+path+"/events?after=latest", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", token)
	req.Header.Set("Accept", "text/event-stream")
	resp, err := env.server.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	stream := bufio.NewReader(resp.Body)
	if line, err := stream.ReadString('\n'); line != "id: "+end+"\n" {
		t.Errorf("the stream begins with %q, %v", line, err)
	}
	result := make(chan reply, 1)
	go func() {
		result <- env.do(adminRequest{method: "GET", path: path + "/events?wait=20&after=" + end, token: token})
	}()
	time.Sleep(200 * time.Millisecond)
	env.mustDo(http.StatusNoContent, adminRequest{method: "DELETE", path: path + "/keys/" + key["id"].(string)})
	env.ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	if got := <-result; got.status != http.StatusUnauthorized {
		t.Errorf("the long poll returned status %d: %s", got.status, got.body)
	}
	if rest, err := io.ReadAll(stream); strings.Contains(string(rest), "user.") {
		t.Errorf("the stream continued after the revocation: %s, %v", rest, err)
	}
}
