package api_test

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
	"domicile/test/product/regiontest"
)

// newEventsFixture creates an organization with one group that has two users.
func newEventsFixture(t *testing.T) (env *regiontest.AdminEnv, path string, organization directory.OrganizationID) {
	env = regiontest.NewAdminEnv(t)
	path = env.CreateOrganization("acme")
	organization = directory.OrganizationID(path[len(regiontest.OrganizationsPath)+1:])
	for _, name := range []string{"ada", "alan"} {
		env.Ledger.MustApply(organization, &command.CreateUser{
			ID:     directory.ResourceID(name),
			Source: directory.SourceSCIM, UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, DisplayName: strings.ToUpper(name), Attributes: "{}",
			},
		})
	}
	env.Ledger.MustApply(organization, &command.CreateGroup{
		ID: "sales", Source: directory.SourceSCIM, Members: []directory.ResourceID{"ada", "alan"},
		GroupFields: command.GroupFields{DisplayName: "Sales", DisplayNameKey: "sales", ExternalID: "sales"},
	})
	return env, path, organization
}

func listEvents(env *regiontest.AdminEnv, path string) (page api.Events) {
	env.T.Helper()
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path})
	if err := json.Unmarshal([]byte(got.Body), &page); err != nil || got.Status != http.StatusOK {
		env.T.Fatalf("%s: %d %v\n%s", path, got.Status, err, got.Body)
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
			page = listEvents(env, path+"/events?page_size="+size+"&after="+after)
			all = append(all, page.Events...)
		}
		if got := formatEvents(all); got != firstEvents {
			t.Fatalf("in pages of %s:\n%s", size, got)
		}
	}
	last := listEvents(env, path+"/events")
	if again := listEvents(env, path+"/events?after="+last.Next); len(again.Events) != 0 || again.Next != last.Next ||
		again.More {
		t.Errorf("after the end: %+v", again)
	}
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	next := listEvents(env, path+"/events?after="+last.Next)
	if got := formatEvents(next.Events); got != "group.member.removed Sales ada\nrole.changed ada\nteam.member.removed Sales ada\nuser.deleted ada" {
		t.Errorf("after a deletion:\n%s", got)
	}
	if all := listEvents(env, "/api/v1/events"); formatEvents(all.Events) != firstEvents+"\n"+formatEvents(next.Events) {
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
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "/events" + query}, http.StatusBadRequest, field)
	}
	for _, cursor := range []string{"99999999.0.k", "2.0.1", "1.0.0"} { // cursors from another region, or from before a restore
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "/events?after=" + cursor}, http.StatusGone, "after")
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/events?after=" + cursor}, http.StatusGone, "after")
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: regiontest.OrganizationsPath + "/nobody/events",
	}, http.StatusNotFound, "")
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "/events", Token: "-"}, http.StatusUnauthorized, "")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: path + "/events/snapshot", Token: "-",
	}, http.StatusUnauthorized, "")
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: path + "/keys", Body: `{"name":"mirror","rights":["events:read"]}`,
	})
	key := "Bearer " + created["key"].(string)
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path + "/events", Token: key})
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/events", Token: key}, http.StatusForbidden, "")
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "/users", Token: key}, http.StatusForbidden, "")
	created = env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: path + "/keys", Body: `{"name":"other","rights":["people:read"]}`,
	})
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: path + "/events", Token: "Bearer " + created["key"].(string)},
		http.StatusForbidden, "")
}

// A snapshot consists of events that recreate the current state, and ends with a cursor into the feed.
func TestEvents_snapshotEndsWithFeedCursor(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path + "/events/snapshot"})
	if got.Status != http.StatusOK || got.Header.Get("Content-Type") != "application/x-ndjson" {
		t.Fatalf("%d %s", got.Status, got.Header)
	}
	var all []api.Event
	for line := range strings.Lines(got.Body) {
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
	if next := listEvents(env, path+"/events?after="+end); len(next.Events) != 0 {
		t.Errorf("unexpected events right after the snapshot:\n%s", formatEvents(next.Events))
	}
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	if next := listEvents(env, path+"/events?after="+end); len(next.Events) == 0 {
		t.Error("no events for a change after the snapshot")
	}
}

// pollRecorder records the response to a long poll, and reports when the handler clears the read deadline.
type pollRecorder struct {
	*httptest.ResponseRecorder
	cleared chan struct{}
}

func (r pollRecorder) SetReadDeadline(deadline time.Time) error {
	if deadline.IsZero() {
		close(r.cleared)
	}
	return nil
}

// startLongPoll sends a request, and returns once the handler has authenticated it and cleared the read deadline. If the
// handler did not clear it, the server's read timeout would end a long poll.
func startLongPoll(t *testing.T, env *regiontest.AdminEnv, target, token string) <-chan pollRecorder {
	t.Helper()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil)
	request.Header.Set("Authorization", token)
	recorder, result := pollRecorder{httptest.NewRecorder(), make(chan struct{})}, make(chan pollRecorder, 1)
	go func() {
		env.Nodes[0].ServeHTTP(recorder, request)
		result <- recorder
	}()
	select {
	case <-recorder.cleared:
	case <-result:
		t.Fatalf("the long poll did not wait without a read deadline: %d %s", recorder.Code, recorder.Body)
	}
	return result
}

// A long poll returns as soon as an event occurs. A stream resumes from Last-Event-ID and delivers new events.
func TestEvents_supportLongPollingAndStreaming(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	end := listEvents(env, path+"/events").Next
	start := time.Now()
	result := startLongPoll(t, env, path+"/events?wait=20&after="+end, "Bearer "+regiontest.OperatorToken)
	time.Sleep(100 * time.Millisecond) // lets the poll find no event first; the test also passes if it starts later
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	if got := <-result; !strings.Contains(got.Body.String(), `"user.deleted"`) || time.Since(start) >= 20*time.Second {
		t.Errorf("want an event before the end of the wait, got %d after %v: %s", got.Code, time.Since(start), got.Body)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, env.Server.URL+path+"/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"Authorization": "Bearer " + regiontest.OperatorToken, "Accept": "text/event-stream", "Last-Event-ID": end,
	} {
		req.Header.Set(name, value)
	}
	resp, err := env.Server.Client().Do(req)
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
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "ada"})
	await("event: user.deleted")
}

// A stream sends its current position before the first event. Revoking an API key stops event delivery to any open
// streams and long polls that use the key.
func TestEvents_stopWhenAPIKeyIsRevoked(t *testing.T) {
	env, path, organization := newEventsFixture(t)
	key := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: path + "/keys", Body: `{"name":"mirror","rights":["events:read"]}`,
	})
	token, end := "Bearer "+key["key"].(string), listEvents(env, path+"/events").Next
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, env.Server.URL+path+"/events?after=latest", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", token)
	req.Header.Set("Accept", "text/event-stream")
	resp, err := env.Server.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	stream := bufio.NewReader(resp.Body)
	if line, err := stream.ReadString('\n'); line != "id: "+end+"\n" {
		t.Errorf("the stream begins with %q, %v", line, err)
	}
	result := startLongPoll(t, env, path+"/events?wait=20&after="+end, token)
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path + "/keys/" + key["id"].(string)})
	env.Ledger.MustApply(organization, &command.DeleteUser{ID: "alan"})
	if got := <-result; got.Code != http.StatusUnauthorized {
		t.Errorf("the long poll returned status %d: %s", got.Code, got.Body)
	}
	if rest, err := io.ReadAll(stream); strings.Contains(string(rest), "user.") {
		t.Errorf("the stream continued after the revocation: %s, %v", rest, err)
	}
}
