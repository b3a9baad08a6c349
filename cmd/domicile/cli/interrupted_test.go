package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
)

const adviceToRunAgain = "run it again to continue"

func TestOrgRestore_saysToRunItAgainIfItsNodeDies(t *testing.T) {
	t.Parallel()
	s, _, backUp := newShellWithBackups(t)
	backUp()
	region, _ := url.Parse(s.url)
	for name, test := range map[string]struct {
		respond       http.HandlerFunc
		isInterrupted bool
	}{
		"no response": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, true},
		"half a response": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, "{")
		}, true},
		"a load balancer's page": {func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no server", http.StatusBadGateway) }, true},
		"a rejection": {func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, `{"status":403,"detail":"not allowed"}`, http.StatusForbidden)
		}, false},
	} {
		routes := http.NewServeMux()
		routes.Handle("/", httputil.NewSingleHostReverseProxy(region))
		routes.Handle("POST /api/v1/organizations/{id}/recovery", test.respond)
		routes.Handle("POST /api/v1/organizations", test.respond)
		node := httptest.NewServer(routes)
		t.Cleanup(node.Close)
		run := func(args ...string) (isAdvised bool) {
			_, message, code := s.runRaw("", append(args, "--url", node.URL, "--token-file", s.tokenFile)...)
			if code != 1 {
				t.Errorf("%s: %v exits with %d: %s", name, args, code, message)
			}
			return strings.Contains(message, adviceToRunAgain)
		}
		if got := run("org", "restore", "acme", "--from", backupName, "--yes"); got != test.isInterrupted {
			t.Errorf("%s: the advice is given: %v", name, got)
		}
		if run("org", "create", "globex") {
			t.Errorf("%s: a command that cannot be resumed gives the advice", name)
		}
	}
}

func TestResumableCommands_exist(t *testing.T) {
	t.Parallel()
	root := New("test")
	for _, name := range resumableCommands {
		if cmd, _, err := root.Find(strings.Fields(name)); err != nil || cmd.CommandPath() != "domicile "+name {
			t.Errorf("there is no command %q", name)
		}
	}
}
