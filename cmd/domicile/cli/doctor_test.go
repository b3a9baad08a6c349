package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/doctor"
	"domicile/internal/seal"
)

func TestDoctor_rejectsBadInput(t *testing.T) {
	s := newShell(t)
	s.assertError(2, "usage: domicile doctor", "doctor", "us")
	s.assertError(2, "--recovery must not be empty", "doctor", "--recovery", "")
	s.assertError(1, "is not a recovery file", "doctor", "--recovery", s.tokenFile)
	if _, message, code := s.runRaw("", "doctor"); code != 2 || !strings.Contains(message, "specify a region") {
		t.Errorf("without a region: exit %d, %q", code, message)
	}
}

func TestDoctor_takesMissingFlagsFromRecoveryFile(t *testing.T) {
	recovery := &bundle.Recovery{URL: "https://file.example", OperatorToken: seal.NewSecret("file")}
	flagToken, envToken := writeFile(t, "flag", "flag"), writeFile(t, "env", "env")
	for _, tc := range []struct{ url, tokenFile, envURL, envToken, want string }{
		{"", "", "", "", "https://file.example file"},
		{" https://flag.example/ ", "", "", "", "https://flag.example file"},
		{"", flagToken, "", "", "https://file.example flag"},
		{"", "", "https://env.example", "", "https://file.example file"},
		{"", "", "", envToken, "https://file.example file"},
		{"", "", "https://env.example", envToken, "https://env.example env"},
		{"https://flag.example", "", "", envToken, "https://flag.example env"},
	} {
		t.Setenv("DOMICILE_URL", tc.envURL)
		t.Setenv("DOMICILE_TOKEN_FILE", tc.envToken)
		c, err := (&target{url: tc.url, tokenFile: tc.tokenFile}).doctorClient(recovery)
		if err != nil {
			t.Fatalf("%+v: %v", tc, err)
		}
		if got := c.base + " " + c.token.Reveal(); got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

func TestDoctor_recognizesOtherSites(t *testing.T) {
	for body, want := range map[string]string{
		`{"keys":[{"kid":"a"}]}`: "", `{"keys":[]}`: "", `{}`: "responds with other content", `<html>`: "responds with other content",
		`{"keys":[{"kid":"` + strings.Repeat("a", maxKeySetSize) + `"}]}`: "responds with other content",
	} {
		site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" {
				t.Error("the token was sent")
			}
			_, _ = io.WriteString(w, body)
		}))
		if got := newClient(site.URL, seal.NewSecret("token")).visit(t.Context(), site.URL); got.Problem != want {
			t.Errorf("%.30s: got %q, want %q", body, got.Problem, want)
		}
		site.Close()
	}
}

func TestDoctor_wrapsLinesAndPrintsEachCauseOnce(t *testing.T) {
	down := doctor.Finding{Status: doctor.Unknown, Nodes: []string{"us-3"}, Message: "not checked", Fix: "Start it."}
	disks, seeds := down, down
	disks.Check, seeds.Check = "disks", "seeds"
	got := formatFindings(doctorResult{Region: "us", Cluster: "c1", URL: "https://us.example.com", Findings: []doctor.Finding{
		{
			Check: "voters", Status: doctor.Failed, Nodes: []string{"us-3"}, Message: "down\x1b[2J",
			Fix: "Start the node, and see its log. If it is gone for good, run 'domicile member remove NODE'.",
		},
		disks, seeds, {Check: "mail", Status: doctor.OK, Message: "works"},
	}})
	const want = `Region us, cluster c1, at https://us.example.com

FAILED   voters        us-3: down\x1b[2J
                       fix: Start the node, and see its log. If it is gone for good, run
                            'domicile member remove NODE'.
ok       mail          works
UNKNOWN  disks, seeds
                       us-3: not checked
                       fix: Start it.
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
