//go:build slow

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/test/region"
)

// buggyServer is a small SCIM server that deliberately violates one guarantee. It serves the same directory on three
// listeners.
type buggyServer struct {
	bug string

	mu        sync.Mutex
	users     []user          // guarded by mu
	old       []user          // the users as of a few writes ago; guarded by mu
	members   map[string]bool // guarded by mu
	writes    int             // guarded by mu
	chances   int             // opportunities to trigger the bug; guarded by mu
	triggered int             // number of times the bug was triggered; guarded by mu
}

// bugs maps each simulated bug to a substring of the expected violation message.
var bugs = map[string]string{
	"none":                     "",
	"loses a write":            "",
	"loses a deletion":         "",
	"loses a membership":       "",
	"stale reads":              "STALE",
	"creates twice":            "found 2",
	"an outsider":              "nobody created",
	"unauthorized for a while": "unexpected status 401",
	"refuses at once":          "long before",
	"no Retry-After":           "without Retry-After",
	"drops connections":        "no answer",
	"digests differ":           "DIGESTS differ",
	"derives another team":     "has 0 members",
}

// shouldTrigger reports whether to trigger the named bug now. If the server is configured with that bug, it returns
// true on every 20th call.
func (s *buggyServer) shouldTrigger(bug string) bool {
	if s.bug != bug {
		return false
	}
	s.chances++
	if s.chances%20 != 0 {
		return false
	}
	s.triggered++
	return true
}

func (s *buggyServer) handler(node int) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /digest", func(w http.ResponseWriter, _ *http.Request) {
		digest := "equal"
		if s.bug == "digests differ" {
			digest = fmt.Sprint(node)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"seq": 7, "digest": digest})
	})
	for pattern, handle := range map[string]func(*http.Request) (int, any){
		"GET /scim/v2/o/Users":         s.listUsers,
		"GET /scim/v2/o/Users/{id}":    s.newGetUserHandler(node),
		"GET /scim/v2/o/Groups/{id}":   s.getGroup,
		"GET /scim/v2/o/Groups":        s.listGroups,
		"POST /scim/v2/o/Users":        s.withWriteBugs(s.createUser),
		"POST /scim/v2/o/Groups":       s.withWriteBugs(func(*http.Request) (int, any) { return 201, user{ID: "everybody"} }),
		"PATCH /scim/v2/o/Users/{id}":  s.withWriteBugs(s.updateCounter),
		"DELETE /scim/v2/o/Users/{id}": s.withWriteBugs(s.deleteUser),
		"PATCH /scim/v2/o/Groups/{id}": s.withWriteBugs(s.toggleMembership),

		"GET /api/v1/organizations/o/teams":             s.newListTeamsHandler(node),
		"GET /api/v1/organizations/o/users":             func(*http.Request) (int, any) { return 200, struct{}{} },
		"GET /api/v1/organizations/o/users/{id}/access": s.getAccess,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			s.mu.Lock()
			status, body := handle(r)
			s.mu.Unlock()
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			if status == 503 && s.bug != "no Retry-After" {
				w.Header().Set("Retry-After", "0")
			}
			w.WriteHeader(status)
			if body != nil {
				_ = json.NewEncoder(w).Encode(body)
			}
		})
	}
	return mux
}

// withWriteBugs wraps a handler with the bugs that can affect any write.
func (s *buggyServer) withWriteBugs(next func(*http.Request) (int, any)) func(*http.Request) (int, any) {
	return func(r *http.Request) (int, any) {
		s.writes++
		if s.writes%5 == 0 {
			s.old = slices.Clone(s.users)
		}
		switch {
		case s.writes < 20: // the writers are still creating their resources
		case s.shouldTrigger("unauthorized for a while"):
			return 401, nil
		case s.shouldTrigger("refuses at once"), s.shouldTrigger("no Retry-After"):
			return 503, nil
		case s.shouldTrigger("drops connections"):
			return 0, nil
		}
		return next(r)
	}
}

func (s *buggyServer) indexOfUser(id string) int {
	return slices.IndexFunc(s.users, func(u user) bool { return u.ID == id })
}

func (s *buggyServer) createUser(r *http.Request) (int, any) {
	var u user
	if json.NewDecoder(r.Body).Decode(&u) != nil {
		return 400, nil
	}
	if slices.ContainsFunc(s.users, func(other user) bool { return other.UserName == u.UserName }) {
		return 409, nil
	}
	u.ID = fmt.Sprintf("id-%d", s.writes)
	s.users = append(s.users, u)
	if s.shouldTrigger("creates twice") {
		duplicate := u
		duplicate.ID += "-twin"
		s.users = append(s.users, duplicate)
	}
	if s.shouldTrigger("an outsider") {
		s.users = append(s.users, user{ID: "x", UserName: "outsider"})
	}
	return 201, u
}

func (s *buggyServer) updateCounter(r *http.Request) (int, any) {
	i := s.indexOfUser(r.PathValue("id"))
	if i < 0 {
		return 404, nil
	}
	if !s.shouldTrigger("loses a write") {
		s.users[i].DisplayName, _ = decodePatchOperation(r)["value"].(string)
	}
	return 204, nil
}

func (s *buggyServer) deleteUser(r *http.Request) (int, any) {
	i := s.indexOfUser(r.PathValue("id"))
	if i < 0 {
		return 404, nil
	}
	if s.bug == "loses a deletion" {
		s.triggered++
		return 204, nil
	}
	s.users = slices.Delete(s.users, i, i+1)
	return 204, nil
}

func (s *buggyServer) toggleMembership(r *http.Request) (int, any) {
	o := decodePatchOperation(r)
	path, _ := o["path"].(string)
	if s.shouldTrigger("loses a membership") {
		return 204, nil
	}
	if id, found := strings.CutPrefix(path, "members[value eq \""); found {
		delete(s.members, strings.TrimSuffix(id, "\"]"))
		return 204, nil
	}
	s.members[o["value"].([]any)[0].(map[string]any)["value"].(string)] = true
	return 204, nil
}

func decodePatchOperation(r *http.Request) map[string]any {
	var body struct{ Operations []map[string]any }
	if json.NewDecoder(r.Body).Decode(&body) != nil || len(body.Operations) != 1 {
		return nil
	}
	return body.Operations[0]
}

// newGetUserHandler returns the handler that reads a user. With the "stale reads" bug, one node serves outdated users.
func (s *buggyServer) newGetUserHandler(node int) func(*http.Request) (int, any) {
	return func(r *http.Request) (int, any) {
		users := s.users
		if s.bug == "stale reads" && node == 2 {
			users = s.old
		}
		for _, u := range users {
			if u.ID == r.PathValue("id") {
				return 200, u
			}
		}
		return 404, nil
	}
}

func (s *buggyServer) listUsers(r *http.Request) (int, any) {
	found := s.users
	if filter := r.URL.Query().Get("filter"); filter != "" {
		name := strings.TrimSuffix(strings.TrimPrefix(filter, "userName eq \""), "\"")
		found = slices.DeleteFunc(slices.Clone(found), func(u user) bool { return u.UserName != name })
		return 200, map[string]any{"totalResults": len(found), "Resources": found}
	}
	var start, count int
	_, _ = fmt.Sscan(r.URL.Query().Get("startIndex"), &start)
	_, _ = fmt.Sscan(r.URL.Query().Get("count"), &count)
	page := found[min(start-1, len(found)):min(start-1+count, len(found))]
	return 200, map[string]any{"totalResults": len(found), "Resources": page}
}

func (s *buggyServer) getGroup(*http.Request) (int, any) {
	members := []map[string]string{}
	for id := range s.members {
		members = append(members, map[string]string{"value": id})
	}
	return 200, map[string]any{"members": members}
}

func (s *buggyServer) listGroups(r *http.Request) (int, any) {
	_, group := s.getGroup(r)
	group.(map[string]any)["id"] = "everybody"
	return 200, map[string]any{"totalResults": 1, "Resources": []any{group}}
}

func (s *buggyServer) newListTeamsHandler(node int) func(*http.Request) (int, any) {
	return func(*http.Request) (int, any) {
		members := len(s.members)
		if s.bug == "derives another team" && node == 2 {
			members = 0
		}
		return 200, map[string]any{"teams": []map[string]any{{"id": sharedTeam, "members": members}}}
	}
}

func (s *buggyServer) getAccess(r *http.Request) (int, any) {
	var teams []map[string]any
	if s.members[r.PathValue("id")] {
		teams = append(teams, map[string]any{"id": sharedTeam})
	}
	return 200, map[string]any{"role": "member", "teams": teams}
}

// sharedTeam is the ID of the team that is derived from the shared group.
var sharedTeam = directory.AutomaticTeamID("o", "everybody")

// TestChecker_detectsViolations runs the real clients and the real audit against servers that each violate one
// guarantee.
func TestChecker_detectsViolations(t *testing.T) {
	for bug, want := range bugs {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			server := &buggyServer{bug: bug, members: map[string]bool{}}
			found := runChecker(t, server)
			if broken := bug != "none"; (found.violations > 0) != broken {
				t.Fatalf("the checker found %d violations: %q (the bug was triggered %d times)", found.violations,
					found.examples, server.triggered)
			}
			reported := slices.ContainsFunc(found.examples, func(text string) bool { return strings.Contains(text, want) })
			if bug != "none" && !reported {
				t.Errorf("no violation contains %q: %q", want, found.examples)
			}
			if len(found.acks) == 0 || found.reads == 0 {
				t.Errorf("got %d writes and %d reads, want at least one of each", len(found.acks), found.reads)
			}
		})
	}
}

// runChecker runs clients against the server until they have sent enough writes. It then audits the server and returns
// the statistics.
func runChecker(t *testing.T, buggy *buggyServer) *stats {
	t.Helper()
	r := &region.Region{Options: region.Options{ID: "us"}, Client: http.DefaultClient}
	for i := range 3 {
		server := httptest.NewServer(buggy.handler(i))
		t.Cleanup(server.Close)
		r.Nodes = append(r.Nodes, &region.Node{Name: fmt.Sprintf("us-%d", i+1), URL: server.URL, Ops: server.URL})
	}
	tc, err := newTestCluster(r, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	tc.orgs = []*orgModel{{id: "o", token: "t"}}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	if err := tc.startClients(ctx, 3, 12, time.Millisecond/2, 1); err != nil {
		t.Fatal(err)
	}
	for enough := false; !enough; {
		buggy.mu.Lock()
		enough = buggy.writes > 1500
		buggy.mu.Unlock()
		if sleep(ctx, 5*time.Millisecond) != nil {
			t.Fatal("not enough writes in time")
		}
	}
	tc.audit(ctx)
	stop()
	tc.running.Wait()
	if err := tc.recorder.close(); err != nil {
		t.Fatal(err)
	}
	return tc.recorder.takeStats()
}
