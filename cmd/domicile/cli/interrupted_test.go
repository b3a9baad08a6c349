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

func TestOrgMove_saysToRunItAgainIfTheDownloadIsCutOff(t *testing.T) {
	t.Parallel()
	one, two := newShell(t), newOtherCluster(t, 0)
	one.run("org", "create", "acme")
	move := []string{"org", "move", "acme", "--to-url", two.url, "--to-token-file", two.tokenFile}
	one.assertError(1, "Ask an owner to give consent", move...)
	one.consentToMove("us")
	dying := one.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		isDownload := strings.HasSuffix(r.URL.Path, "/archive")
		if isDownload {
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, "{")
		}
		return isDownload
	})
	if err := one.runAgainstURL(t.Context(), dying, move...); err == nil || !strings.Contains(err.Error(), adviceToRunAgain) {
		t.Errorf("got %v", err)
	}
	one.run(move...)
}

func TestInterruptedCommand_saysWhatTheSecondRunDoes(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	down := s.startProxy(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	for command, want := range map[string]string{
		"link reset acme entra --yes": "users who have signed in again", "org delete acme --yes": "it has been deleted",
	} {
		if err := s.runAgainstURL(t.Context(), down, strings.Fields(command)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", command, err)
		}
	}
}

func TestResumableCommands_exist(t *testing.T) {
	t.Parallel()
	root := New("test")
	for name := range resumableCommands {
		if cmd, _, err := root.Find(strings.Fields(name)); err != nil || cmd.CommandPath() != "domicile "+name {
			t.Errorf("there is no command %q", name)
		}
	}
}
