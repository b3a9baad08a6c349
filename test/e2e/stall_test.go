package e2e

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"domicile/test/region"
	"domicile/test/wait"
)

// The clients keep their connections open, as a proxy does that hides their timeouts.
func TestPausedNode_undoesNoNewerWrite(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ isLeader, outlastsCutoff bool }{
		"follower":                   {false, false},
		"leader":                     {true, false},
		"follower, until it expires": {false, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRegion(t, nil)
			f := newFixture(t, r)
			leader, followers := findRoles(t, r)
			s := &stallScene{fixture: f, t: t, paused: followers[0], other: followers[1]}
			if c.isLeader {
				s.paused = leader
			}
			var scripts []stallScript
			for _, place := range []waitingPlace{inAcceptQueue, inSocketBuffer, inHandler} {
				scripts = append(scripts, s.newScripts(place)...)
			}
			for i := range scripts {
				scripts[i].request.open()
			}

			s.pause()
			longEnough := time.After(1500 * time.Millisecond)
			for _, script := range scripts {
				script.request.send()
			}
			for _, script := range scripts {
				script.meanwhile()
			}
			for _, script := range scripts {
				wait.Until(t, "the newer write of "+script.name+" is visible", script.holds)
			}
			if <-longEnough; c.outlastsCutoff {
				s.newer.Wait() // A revocation is acknowledged once the paused node would refuse to use its local view.
			}
			mustSucceed(t, s.paused.Signal(syscall.SIGCONT))

			for _, script := range scripts {
				if got := script.request.readStatuses(); got != script.want {
					t.Errorf("%s got %s, want %s", script.name, got, script.want)
				}
			}
			s.newer.Wait()
			for _, script := range scripts {
				if !script.holds() {
					t.Errorf("%s has undone the newer write", script.name)
				}
			}
			rehire := s.create("/Users", newUserBody("rehire", false))
			wait.Until(t, "the node accepts a new reactivation", func() bool {
				status, _ := f.callSCIM(t, s.paused, http.MethodPut, rehire, newUserBody("rehire", true))
				return status == http.StatusOK
			})
		})
	}
}

// stallScript is a request that waits in the paused node, and what its client does after it has given up.
type stallScript struct {
	name      string
	request   *waitingRequest
	want      string      // the status, or those of a Bulk request's operations
	meanwhile func()      // starts the newer write
	holds     func() bool // reports whether the newer write is in effect
}

type stallScene struct {
	*fixture
	t             *testing.T
	paused, other *region.Node
	newer         sync.WaitGroup
}

type object = map[string]any

func newUserBody(name string, active bool) object {
	return object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": name, "externalId": name, "active": active}
}

func newPatchBody(op, path string, value any) object {
	return object{
		"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"}, "Operations": []object{{"op": op, "path": path, "value": value}},
	}
}

func (s *stallScene) newScripts(place waitingPlace) []stallScript {
	name := func(kind string) string { return kind + "-" + string(place) }
	user := func(kind string) string { return s.create("/Users", newUserBody(name(kind), true)) }
	request := func(method, path string, body any) *waitingRequest {
		return &waitingRequest{scene: s, place: place, method: method, path: path, body: body}
	}
	deactivation := newPatchBody("replace", "active", false)
	deactivate := func(path string) func() { return func() { s.startWrite(http.MethodPatch, path, deactivation) } }
	hasNoAccess := func(kind string) func() bool {
		return func() bool {
			return s.count("/Users", fmt.Sprintf("userName eq %q and active eq true", name(kind))) == 0
		}
	}
	retitle := func(path, title string) func() {
		return func() { s.startWrite(http.MethodPatch, path, newPatchBody("replace", "title", title)) }
	}
	hasTitle := func(title string) func() bool {
		return func() bool { return s.count("/Users", fmt.Sprintf("title eq %q", title)) == 1 }
	}
	put, bulk, leaver, bulkLeaver, unchanged := user("put"), user("bulk"), user("leaver"), user("bulk-leaver"), user("unchanged")
	returning := user("returning")
	member := []object{{"value": strings.TrimPrefix(unchanged, "/Users/")}}
	group := s.create("/Groups", object{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": name("group"), "members": member,
	})
	return []stallScript{
		{name("put"), request(http.MethodPut, put, newUserBody(name("put"), true)), "503", deactivate(put), hasNoAccess("put")},
		{
			name("returning"), request(http.MethodPost, "/Users", newUserBody(name("returning"), true)), "503",
			deactivate(returning), hasNoAccess("returning"),
		},
		{
			name("deleted"), request(http.MethodPost, "/Users", newUserBody(name("deleted"), true)), "503",
			func() { s.startWrite(http.MethodDelete, user("deleted"), nil) }, hasNoAccess("deleted"),
		},
		{
			name("bulk"), request(http.MethodPost, "/Bulk", object{
				"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:BulkRequest"},
				"Operations": []object{
					{"method": "PUT", "path": bulk, "data": newUserBody(name("bulk"), true)},
					{"method": "PATCH", "path": bulkLeaver, "data": deactivation},
				},
			}), "503 200", deactivate(bulk), hasNoAccess("bulk"),
		},
		{
			name("group"), request(http.MethodPatch, group, newPatchBody("add", "members", member)), "503",
			func() { s.startWrite(http.MethodPatch, group, newPatchBody("remove", "members", member)) },
			func() bool {
				return s.count("/Groups", fmt.Sprintf("displayName eq %q and members pr", name("group"))) == 0
			},
		},
		{name("leaver"), request(http.MethodPatch, leaver, deactivation), "200", retitle(leaver, name("a")), hasTitle(name("a"))},
		{
			name("unchanged"), request(http.MethodPatch, unchanged, newPatchBody("replace", "nickName", "Al")), "200",
			retitle(bulkLeaver, name("b")), hasTitle(name("b")),
		},
	}
}

// create returns the path of a new resource.
func (s *stallScene) create(endpoint string, body object) string {
	s.t.Helper()
	status, created := s.callSCIM(s.t, s.other, http.MethodPost, endpoint, body)
	if status != http.StatusCreated {
		s.t.Fatalf("create %v: status %d: %v", body, status, created)
	}
	return endpoint + "/" + created["id"].(string)
}

func (s *stallScene) count(endpoint, filter string) int {
	s.t.Helper()
	status, list := s.callSCIM(s.t, s.other, http.MethodGet, endpoint+"?filter="+url.QueryEscape(filter), nil)
	if status != http.StatusOK {
		s.t.Fatalf("%s: status %d: %v", filter, status, list)
	}
	return int(list["totalResults"].(float64))
}

// startWrite does not wait for the response, because that of a revocation waits for the paused node.
func (s *stallScene) startWrite(method, path string, body any) {
	s.newer.Go(func() {
		_, _, _ = region.SendJSONRequest(s.t.Context(), s.Client, method, s.org.SCIMBaseURL(s.other)+path, s.org.Token,
			"application/scim+json", body)
	})
}

func (s *stallScene) pause() {
	s.t.Helper()
	mustSucceed(s.t, s.paused.Signal(syscall.SIGSTOP))
	s.t.Cleanup(func() { _ = s.paused.Signal(syscall.SIGCONT) })
	wait.Until(s.t, "every thread has stopped", func() bool {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", s.paused.PID()))
		for _, file := range threads {
			if stat, _ := os.ReadFile(file); !bytes.Contains(stat, []byte(") T ")) {
				return false
			}
		}
		return len(threads) > 0
	})
}

type waitingPlace string

const (
	inAcceptQueue  waitingPlace = "queue"   // the connection is opened during the pause
	inSocketBuffer waitingPlace = "buffer"  // the connection has served an earlier request
	inHandler      waitingPlace = "handler" // the node has begun to read the body
)

type waitingRequest struct {
	scene        *stallScene
	place        waitingPlace
	method, path string
	body         any

	conn      net.Conn
	responses *bufio.Reader
	unsent    []byte
}

func (w *waitingRequest) dial() {
	conn, err := net.Dial("tcp", hostOf(w.scene.paused))
	mustSucceed(w.scene.t, err)
	w.scene.t.Cleanup(func() { _ = conn.Close() })
	w.conn, w.responses = conn, bufio.NewReader(conn)
}

func (w *waitingRequest) formatHeader(method, path string, length int, more string) []byte {
	s := w.scene
	return fmt.Appendf(nil, "%s /scim/v2/%s%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n%s\r\n",
		method, s.org.ID, path, hostOf(s.paused), s.org.Token, length, more)
}

// open sends what the node gets before its pause.
func (w *waitingRequest) open() {
	body, err := json.Marshal(w.body)
	mustSucceed(w.scene.t, err)
	w.unsent = append(w.formatHeader(w.method, w.path, len(body), ""), body...)
	switch w.place {
	case inSocketBuffer:
		w.dial()
		w.write(w.formatHeader(http.MethodGet, "/Users?count=0", 0, ""))
		w.readStatuses()
	case inHandler:
		w.dial()
		w.write(w.formatHeader(w.method, w.path, len(body), "Expect: 100-continue\r\n"))
		if got := w.readStatuses(); got != "100" {
			w.scene.t.Fatalf("the node responded to the header with %s", got)
		}
		w.unsent = body
	}
}

func (w *waitingRequest) send() {
	if w.place == inAcceptQueue {
		w.dial()
	}
	w.write(w.unsent)
}

func (w *waitingRequest) write(data []byte) {
	_, err := w.conn.Write(data)
	mustSucceed(w.scene.t, err)
}

func (w *waitingRequest) readStatuses() string {
	t := w.scene.t
	mustSucceed(t, w.conn.SetReadDeadline(time.Now().Add(wait.Timeout)))
	resp, err := http.ReadResponse(w.responses, nil)
	mustSucceed(t, err)
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	mustSucceed(t, err)
	var bulk struct{ Operations []struct{ Status string } }
	if _ = json.Unmarshal(raw, &bulk); len(bulk.Operations) == 0 {
		return fmt.Sprint(resp.StatusCode)
	}
	var statuses []string
	for _, operation := range bulk.Operations {
		statuses = append(statuses, operation.Status)
	}
	return strings.Join(statuses, " ")
}
