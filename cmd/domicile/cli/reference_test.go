package cli

import (
	"strings"
	"testing"

	"domicile/internal/api"
)

func TestSetReferenceIDCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--reference-id", "17", "--withhold", "manager, title")
	s.run("org", "create", "other")
	for _, name := range []string{"ada", "alan"} {
		s.run("user", "invite", "acme", name+"@acme.example")
		s.run("team", "create", "acme", "--name", name)
	}
	s.run("user", "set-reference-id", "acme", "ada@acme.example", "4711")
	s.run("team", "set-reference-id", "acme", "ada", "4711")
	s.assertError(1, "has the reference ID", "user", "set-reference-id", "acme", "alan@acme.example", "4711")
	for _, args := range [][]string{
		{"org", "list", "--reference-id", "17"},
		{"user", "list", "acme", "--reference-id", "4711"},
		{"team", "list", "acme", "--reference-id", "4711"},
	} {
		var found []api.Reference
		if s.runJSON(&found, args...); len(found) != 1 || found[0].ReferenceID != args[len(args)-1] {
			t.Errorf("%q finds %+v", args, found)
		}
	}
	removed := s.run("user", "set-reference-id", "acme", "ada@acme.example", "")
	if want := "Removed the reference ID of ada@acme.example.\n"; removed != want {
		t.Errorf("setting an empty reference ID printed %q, want %q", removed, want)
	}
	s.run("user", "set-reference-id", "acme", "alan@acme.example", "4711")

	for want, withhold := range map[int]string{2: "manager, title", 0: ""} {
		s.run("org", "update", "acme", "--withhold", withhold)
		if out := s.run("org", "attributes", "acme"); strings.Count(out, " yes ") != want {
			t.Errorf("with %q withheld:\n%s", withhold, out)
		}
	}
}
