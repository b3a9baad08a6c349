package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"domicile/internal/api"
)

// Commands accept a user's ID, user name or email address. Email addresses are case-insensitive.
func TestUserLookup_acceptsIDNameOrEmail(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	var rosa api.UserWithGroups
	s.runJSON(&rosa, "user", "invite", "acme", "rosa@acme.example", "--name", "Rosa")
	for _, name := range []string{rosa.ID, "rosa@acme.example", "ROSA@acme.example"} {
		var got api.UserWithGroups
		if s.runJSON(&got, "user", "get", "acme", name); got.ID != rosa.ID {
			t.Errorf("%s is %+v", name, got)
		}
	}
	for _, args := range [][]string{
		{"session", "list", "acme", "--user", "rosa@acme.example"},
		{"link", "list", "acme", "--user", "rosa@acme.example"},
		{"session", "end", "acme", "--user", "rosa@acme.example", "--yes"},
		{"user", "convert", "acme", "rosa@acme.example", "--to", "scim"},
		{"user", "convert", "acme", "rosa@acme.example", "--to", "invited"},
		{"user", "delete", "acme", "rosa@acme.example", "--yes"},
		{"user", "get", "acme", "rosa@acme.example"},
		{"user", "restore", "acme", "Rosa@acme.example"},
		{"user", "delete", "acme", "rosa@acme.example", "--yes"},
		{"user", "erase", "acme", "rosa@acme.example", "--yes"},
	} {
		s.run(args...)
	}
	for _, args := range [][]string{
		{"user", "get", "acme", "rosa@acme.example"},
		{"user", "delete", "acme", "nobody", "--yes"},
		{"user", "convert", "acme", "nobody", "--to", "scim"},
		{"link", "delete", "acme", "nobody", "--yes"},
		{"session", "list", "acme", "--user", "../users"},
	} {
		name := args[3]
		if name == "--user" {
			name = args[4]
		}
		s.assertError(1, `user "`+name+`" not found`, args...)
	}
	s.assertError(1, `deleted user "rosa@acme.example" not found`, "user", "restore", "acme", "rosa@acme.example")
	s.assertError(2, "the user must not be empty", "user", "get", "acme", "")
}

// An email address that two users share is rejected as ambiguous.
func TestUserLookup_rejectsAmbiguousEmail(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	ids := make(map[string]string)
	for _, name := range []string{"anna", "bert"} {
		ids[name] = s.provisionUser("acme", name, "team@acme.example")
	}
	out, stderr, code := s.runRaw("", "user", "delete", "--yes", "acme", "team@acme.example", "--url", s.url, "--token-file",
		s.tokenFile)
	if code != 1 || out != "" || !strings.Contains(stderr, ids["anna"]+" (anna)") ||
		!strings.Contains(stderr, ids["bert"]+" (bert)") {
		t.Errorf("exit %d: %s %s", code, stderr, out)
	}
	var anna api.UserWithGroups
	if s.runJSON(&anna, "user", "get", "acme", "anna"); anna.ID != ids["anna"] {
		t.Errorf("%+v", anna)
	}
}

// With -o json, commands that normally print a sentence print valid JSON instead.
func TestOutput_printsMessagesAsJSON(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	s.run("user", "invite", "acme", "rosa@acme.example")
	for _, args := range [][]string{
		{"user", "delete", "acme", "rosa@acme.example", "--yes"},
		{"user", "erase", "acme", "rosa@acme.example", "--yes"},
		{"session", "end", "acme", "--all", "--yes"},
		{"member", "transfer"},
		{"domain", "claim", "acme", "acme.test"},
		{"domain", "delete", "acme", "acme.test", "--yes"},
		{"simulate", "--list"},
		{"org", "delete", "acme", "--yes"},
	} {
		targetFlags := []string{"--url", s.url, "--token-file", s.tokenFile}
		if args[0] == "simulate" {
			targetFlags = nil
		}
		out, stderr, code := s.runRaw("", append(append(args, "-o", "json"), targetFlags...)...)
		if code != 0 || !json.Valid([]byte(out)) {
			t.Errorf("%v: exit %d %s: %s", args, code, stderr, out)
		}
	}
	s.assertError(2, "must be table or json", "org", "list", "-o", "yaml")
}

// An ID that begins with a hyphen must not be parsed as a flag. Early releases created such IDs.
func TestArguments_acceptIDWithLeadingHyphen(t *testing.T) {
	t.Parallel()
	old := "-" + strings.Repeat("aB3_-9", 7)
	for line, want := range map[string]string{
		"credentials delete acme " + old + " --url x":         "credentials delete acme --url x -- " + old,
		"credentials delete acme -- " + old:                   "credentials delete acme -- " + old,
		"credentials delete acme --url " + old + " other":     "credentials delete acme --url " + old + " other",
		"credentials delete acme -o " + old:                   "credentials delete acme -o " + old,
		"credentials delete acme --yes " + old:                "credentials delete acme --yes -- " + old,
		"credentials delete acme --url=x " + old[:42]:         "credentials delete acme --url=x " + old[:42],
		"credentials delete acme --url=x " + old + " -o json": "credentials delete acme --url=x -o json -- " + old,
	} {
		if got := strings.Join(escapeLegacyID(New("test"), strings.Fields(line)), " "); got != want {
			t.Errorf("%s\nbecomes %s\nnot     %s", line, got, want)
		}
	}
	s := newShell(t)
	s.run("org", "create", "acme")
	// the error comes from the region, not from flag parsing
	s.assertError(1, "credentials", "credentials", "delete", "acme", old, "--yes")
}

// provisionUser creates a user through SCIM and returns the user ID.
func (s *shell) provisionUser(organization, name, address string) string {
	s.t.Helper()
	return s.newSCIMRequester(organization)(http.MethodPost, "/Users",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"`+name+
			`","emails":[{"value":"`+address+`","primary":true}]}`)["id"].(string)
}

// newSCIMRequester returns a function that sends a SCIM request for the organization and returns the decoded response. The
// function fails the test if the request fails.
func (s *shell) newSCIMRequester(organization string) func(method, path, body string) map[string]any {
	s.t.Helper()
	var org struct{ ID string }
	s.runJSON(&org, "org", "get", organization)
	var created api.CreatedScimToken
	s.runJSON(&created, "token", "create", organization)
	return func(method, path, body string) map[string]any {
		s.t.Helper()
		request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+"/scim/v2/"+org.ID+path,
			strings.NewReader(body))
		if err != nil {
			s.t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+string(created.Token))
		request.Header.Set("Content-Type", "application/scim+json")
		resp, err := http.DefaultClient.Do(request)
		if err != nil {
			s.t.Fatal(err)
		}
		defer resp.Body.Close()
		var resource map[string]any
		if err := json.NewDecoder(resp.Body).Decode(&resource); err != nil && err != io.EOF ||
			resp.StatusCode >= http.StatusMultipleChoices {
			s.t.Fatalf("%s %s: %s: %v %v", method, path, resp.Status, err, resource)
		}
		return resource
	}
}
