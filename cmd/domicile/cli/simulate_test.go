package cli

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/scim/simulate"
)

func TestSimulate(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var created api.CreatedScimToken
	s.runJSON(&created, "token", "create", "acme")
	base, err := url.Parse(created.SCIMBase)
	if err != nil {
		t.Fatal(err)
	}
	command := []string{"simulate", "okta", "--base", s.url + base.Path, "--users", "12", "--groups", "3", "--cycles", "1"}
	withFile := append(command, "--token-file", writeFile(t, "scim", string(created.Token)))

	out, stderr, code := s.runRaw("", append(withFile, "--verbose")...)
	if code != 0 || !strings.Contains(out, "\nEQUAL: ") || !strings.Contains(out, "--clean-up to delete it") ||
		!strings.Contains(out, "initial: memberships") {
		t.Errorf("exit %d %s\n%s", code, stderr, out)
	}
	out, stderr, code = s.runRaw(string(created.Token), append(command, "--token-file", "-", "--clean-up", "-o", "json")...)
	var report simulate.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil || code != 0 || stderr != "" {
		t.Fatalf("exit %d %s, %v\n%s", code, stderr, err, out)
	}
	if !report.Equal || !report.CleanedUp || report.Users < 12 || report.Groups < 3 || report.Requests < 50 ||
		len(report.Counts) == 0 {
		t.Errorf("reported %+v", report)
	}
	if strings.Contains(out, string(created.Token)) {
		t.Error("the report shows the token")
	}
	if out, stderr, code = s.runRaw("", append(command, "--token", "wrong")...); code != 1 || !strings.Contains(stderr, "401") {
		t.Errorf("exit %d %s with a wrong token\n%s", code, stderr, out)
	}
}

func TestSimulate_rejectsInvalidUsage(t *testing.T) {
	t.Parallel()
	s := &shell{t: t}
	out, stderr, code := s.runRaw("", "simulate", "--list")
	for _, d := range simulate.Dialects() {
		if code != 0 || !strings.Contains(out, "\n"+d.Name+" ") {
			t.Errorf("exit %d %s: no %s in\n%s", code, stderr, d.Name, out)
		}
	}
	targetFlags := []string{"--base", "http://127.0.0.1:1/scim/v2/x", "--token", "t"}
	for name, line := range map[string][]string{
		"no arguments":          {"simulate"},
		"no such dialect":       append([]string{"simulate", "oktopus"}, targetFlags...),
		"two dialects":          append([]string{"simulate", "okta", "entra"}, targetFlags...),
		"no address":            {"simulate", "okta", "--token", "t"},
		"no token":              {"simulate", "okta", "--base", "http://127.0.0.1:1/scim"},
		"invalid address":       {"simulate", "okta", "--base", "us.example.com", "--token", "t"},
		"two tokens":            append([]string{"simulate", "okta", "--token-file", "-"}, targetFlags...),
		"keep and clean up":     append([]string{"simulate", "okta", "--keep", "--clean-up"}, targetFlags...),
		"zero users":            append([]string{"simulate", "okta", "--users", "0"}, targetFlags...),
		"negative rate":         append([]string{"simulate", "okta", "--rate", "-1"}, targetFlags...),
		"unknown output format": append([]string{"simulate", "okta", "-o", "xml"}, targetFlags...),
		"unknown flag":          append([]string{"simulate", "okta", "--people", "3"}, targetFlags...),
	} {
		if out, stderr, code := s.runRaw("", line...); code != 2 || stderr == "" {
			t.Errorf("%s: exit %d %q\n%s", name, code, stderr, out)
		}
	}
}

func TestSimulate_printsDifferences(t *testing.T) {
	t.Parallel()
	r := &simulate.Report{Differences: []simulate.Difference{}}
	for range maxPrintedDifferences + 5 {
		r.Differences = append(r.Differences, simulate.Difference{
			Kind: simulate.KindLost, Object: "ada@x", Detail: "is not there",
		})
	}
	var out strings.Builder
	if err := new(simulateFlags).printOverallResult(&out, r); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"\nLOST: ada@x is not there\n", "… and 5 more", "NOT EQUAL: 25 differences."} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("no %q in\n%s", part, out.String())
		}
	}
}
