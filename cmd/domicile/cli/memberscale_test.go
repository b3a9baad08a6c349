package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/internal/api"
)

// scaleFixture describes the initial state of a fake region and its StatefulSet for a "member scale" test. See "make
// chart" for tests against a real region and StatefulSet.
type scaleFixture struct {
	replicas, annotated int
	members, removed    string // space-separated node names; us-1 is always down
	leader              string // defaults to us-0
	failingChange       string // the fake servers return an error for this change
	failsOnce           bool   // failingChange succeeds when it is repeated
}

// serve starts the fake servers. It returns:
//   - a shell that appears to run in a pod
//   - the pod's service account directory
//   - a function that lists the changes made so far
func (f scaleFixture) serve(t *testing.T) (*shell, string, func() string) {
	var mu sync.Mutex
	var changes []string
	change := func(w http.ResponseWriter, description string) {
		mu.Lock()
		defer mu.Unlock()
		switch {
		case description == f.failingChange:
			http.Error(w, `{"status": 409, "detail": "not now", "message": "not now"}`, http.StatusConflict)
			if f.failsOnce {
				f.failingChange = ""
			}
		case slices.Contains(changes, description):
			w.WriteHeader(http.StatusNotFound)
		default:
			changes = append(changes, description)
			fmt.Fprint(w, "{}")
		}
	}
	const claims = "/api/v1/namespaces/n/persistentvolumeclaims/"
	mux := http.NewServeMux()
	for route, verb := range map[string]string{
		"DELETE /api/v1/members/{name}": "remove ", "POST /api/v1/members/{name}/allow": "allow ",
		"DELETE " + claims + "{name}": "delete ",
	} {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) { change(w, verb+r.PathValue("name")) })
	}
	mux.HandleFunc("POST /api/v1/leader/transfer", func(w http.ResponseWriter, r *http.Request) {
		change(w, "lead "+r.FormValue("to"))
	})
	mux.HandleFunc("PATCH "+claims+"data-us-0", func(w http.ResponseWriter, r *http.Request) {
		var note struct {
			Metadata struct{ Annotations map[string]string }
		}
		_ = json.NewDecoder(r.Body).Decode(&note)
		if note.Metadata.Annotations["helm.sh/resource-policy"] != "keep" {
			t.Errorf("the annotations %v let Helm delete the first claim", note.Metadata.Annotations)
		}
		change(w, "note "+note.Metadata.Annotations["domicile/nodes"])
	})
	mux.HandleFunc("GET "+claims+"data-us-0", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"metadata": {"annotations": {"domicile/nodes": "%d"}}}`, f.annotated)
	})
	mux.HandleFunc("GET /apis/apps/v1/namespaces/n/statefulsets/us", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"spec": {"replicas": %d}}`, f.replicas)
	})
	mux.HandleFunc("GET /api/v1/members", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(f.memberList())
	})
	region := httptest.NewServer(mux)
	kubernetes := httptest.NewTLSServer(mux)
	t.Cleanup(region.Close)
	t.Cleanup(kubernetes.Close)
	return &shell{t: t, url: region.URL, tokenFile: writeFile(t, "token", testToken)}, writeFakeServiceAccount(t,
			kubernetes), func() string {
			mu.Lock()
			defer mu.Unlock()
			return strings.Join(changes, ", ")
		}
}

func (f scaleFixture) memberList() (list api.Members) {
	for node := range strings.FieldsSeq(f.members) {
		member := api.Member{Node: node, Voter: true, State: "up", Leader: node == cmp.Or(f.leader, "us-0")}
		if node == "us-1" {
			member.State = "down"
		}
		list.Members = append(list.Members, member)
	}
	for node := range strings.FieldsSeq(f.removed) {
		list.Removed = append(list.Removed, api.RemovedMember{Node: node})
	}
	return list
}

func writeFakeServiceAccount(t *testing.T, kubernetes *httptest.Server) string {
	host, port, _ := net.SplitHostPort(kubernetes.Listener.Addr().String())
	t.Setenv("KUBERNETES_SERVICE_HOST", host)
	t.Setenv("KUBERNETES_SERVICE_PORT", port)
	dir := t.TempDir()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: kubernetes.Certificate().Raw})
	for name, content := range map[string]string{"token": "t", "namespace": "n", "ca.crt": string(ca)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestMemberScale(t *testing.T) {
	const three, five = "us-0 us-1 us-2", "us-0 us-1 us-2 us-3 us-4"
	for name, tc := range map[string]struct {
		scaleFixture
		to, changes, wantErr string
	}{
		"down": {
			scaleFixture{replicas: 5, members: five + " vm-6"}, "3", "remove us-4, remove us-3, note 3", "",
		},
		"down after an interruption": {
			scaleFixture{replicas: 5, members: three + " us-3", removed: "us-4"}, "3", "remove us-3, note 3", "",
		},
		"the leader is removed": {
			scaleFixture{replicas: 5, members: "us-3 us-1 us-2 us-0 us-4", leader: "us-4"}, "3",
			"lead us-2, remove us-4, remove us-3, note 3", "",
		},
		"no node can take over": {
			scaleFixture{replicas: 5, members: "us-1 us-3 us-4", leader: "us-4"}, "3", "", "none of the remaining voters",
		},
		"removal is rejected": {
			scaleFixture{replicas: 5, members: five, failingChange: "remove us-4"}, "3", "remove us-3", "remove us-4: not now",
		},
		"removal is repeated": {
			scaleFixture{replicas: 5, members: three + " us-3", removed: "us-4", failingChange: "remove us-3", failsOnce: true},
			"3", "remove us-3, note 3", "",
		},
		"up for the first time": {scaleFixture{replicas: 3, members: three}, "5", "note 5", ""},
		"up again": {
			scaleFixture{replicas: 3, members: "us-0 us-1", removed: "us-2 us-3 us-5"}, "5",
			"delete data-us-3, allow us-3, note 5", "",
		},
		"members keep their volumes": {scaleFixture{replicas: 3, members: five}, "5", "note 5", ""},
		"volume deletion fails": {
			scaleFixture{replicas: 3, members: three, removed: "us-3", failingChange: "delete data-us-3"}, "5", "",
			"409 Conflict: not now",
		},
		"no leader":                   {scaleFixture{replicas: 3, members: "us-1", removed: "us-3"}, "5", "", "no leader"},
		"same size without a leader":  {scaleFixture{replicas: 5, removed: "us-4"}, "5", "", ""},
		"stop":                        {scaleFixture{replicas: 5, members: five}, "0", "note 5", ""},
		"start":                       {scaleFixture{annotated: 5}, "5", "", ""},
		"start without an annotation": {scaleFixture{}, "3", "", ""},
		"start with another size":     {scaleFixture{annotated: 7}, "3", "", "start the region with 7 replicas"},
	} {
		t.Run(name, func(t *testing.T) {
			s, account, changes := tc.serve(t)
			args := []string{"member", "scale", "us", tc.to, "--service-account", account}
			if tc.wantErr == "" {
				s.run(args...)
			} else {
				// The command retries until it is interrupted, and then reports the last problem.
				ctx, interrupt := context.WithCancel(t.Context())
				defer interrupt()
				err := s.runAndWatch(ctx, s.url, "waiting:", interrupt, args...)
				if ExitCode(err) != 1 || !strings.Contains(err.Error(), tc.wantErr) {
					t.Errorf("got %v, want %q", err, tc.wantErr)
				}
			}
			if got := changes(); got != tc.changes {
				t.Errorf("changed %q, want %q", got, tc.changes)
			}
		})
	}
}

func TestMemberScale_givesUpAfterTimeout(t *testing.T) {
	s, account, _ := scaleFixture{replicas: 3, members: "us-1"}.serve(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // shorter than the default of --timeout
	defer cancel()
	err := s.runAgainstURL(ctx, s.url, "member", "scale", "us", "5", "--service-account", account, "--timeout", "100ms")
	if ExitCode(err) != 1 || !strings.Contains(err.Error(), "gave up") || ctx.Err() != nil {
		t.Errorf("got %v, and the test's own context has the error %v", err, ctx.Err())
	}
}

func TestMemberScale_rejectsInvalidUsage(t *testing.T) {
	s, account, _ := scaleFixture{}.serve(t)
	for _, replicas := range []string{"2", "8", "many"} {
		s.assertError(2, "between 3 and 7", "member", "scale", "us", replicas, "--service-account", account)
	}
	s.assertError(2, "not a valid StatefulSet name", "member", "scale", "sts/us", "3", "--service-account", account)
	s.assertError(1, "read the service account", "member", "scale", "us", "3", "--service-account", t.TempDir())
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	s.assertError(2, "must run in a Kubernetes pod", "member", "scale", "us", "3", "--service-account", account)
}
