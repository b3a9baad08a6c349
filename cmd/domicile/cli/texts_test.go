package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"domicile/internal/api"
	"domicile/text/texttest"
)

// eachFlag visits the flags of all commands.
func eachFlag(cmd *cobra.Command, visit func(command string, f *pflag.Flag)) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { visit(cmd.CommandPath(), f) })
	for _, below := range cmd.Commands() {
		eachFlag(below, visit)
	}
}

// TestField_typed02_everyFlagReadsTexts checks every flag for a text of the API: valid input is normalized, and invalid input is left for the
// API to refuse with the reason.
func TestField_typed02_everyFlagReadsTexts(t *testing.T) {
	flags, choices, times := 0, 0, 0
	eachFlag(New("test"), func(command string, f *pflag.Flag) {
		switch value := f.Value.(type) {
		case *duration:
			times++
			if err := f.Value.Set("1 day, 12 hours"); err != nil || time.Duration(*value) != 36*time.Hour {
				t.Errorf("%s --%s: 1 day, 12 hours is %s, %v", command, f.Name, value, err)
			}
		case *moment:
			times++
			if err := f.Value.Set("30 days"); err != nil || time.Until(value.Time).Round(time.Hour) != 30*24*time.Hour {
				t.Errorf("%s --%s: 30 days is %s, %v", command, f.Name, value.Time, err)
			}
			if err := f.Value.Set("2030-01-31"); err != nil || value.Format(time.RFC3339) != "2030-02-01T00:00:00Z" {
				t.Errorf("%s --%s: 2030-01-31 is %s, %v", command, f.Name, value.Time, err)
			}
		case *texts:
			if value.among != nil {
				choices++
				word := value.among[len(value.among)-1]
				if _ = f.Value.Set(" " + strings.ToUpper(word) + " "); f.Value.String() != word {
					t.Errorf("%s --%s: %s in capital letters is %q", command, f.Name, word, value)
				}
				return
			}
			flags++
			spellings := texttest.Spellings[value.name]
			if len(spellings) == 0 {
				t.Errorf("%s --%s names no kind of text", command, f.Name)
			}
			for typed, meant := range spellings {
				if meant == texttest.Refused || !value.list && strings.Contains(meant, " | ") {
					meant = typed
				}
				*value.all = nil
				if err := f.Value.Set(typed); err != nil || strings.Join(*value.all, " | ") != meant {
					t.Errorf("%s --%s: %q was read as %q, %v; want %q", command, f.Name, typed, *value.all, err, meant)
				}
			}
		}
	})
	if flags < 60 || choices < 15 || times < 10 {
		t.Errorf("only %d texts, %d choices and %d times were found", flags, choices, times)
	}
}

// TestField_typed02_arguments: arguments may be pasted, too.
func TestField_typed02_arguments(t *testing.T) {
	s := newShell(t)
	s.run("org", "create", "rep", "--name", "Rep", "--domain", "https://Rep.example/, @bücher.example", "--root-email", "Root <root@rep.example>")
	var org api.Organization
	if s.json(&org, "org", "get", " Rep "); strings.Join(org.Domains, " ") != "rep.example xn--bcher-kva.example" || org.Root.Email != "root@rep.example" {
		t.Errorf("made %+v", org)
	}
	s.run("user", "invite", "rep", "kim@bücher.example", "--name", "Kim\u00a0Lee")
	for _, called := range []string{"kim@bücher.example", "KIM@Bücher.example", "Kim <kim@xn--bcher-kva.example>", ` "kim@xn--bcher-kva.example" `} {
		var user api.UserWithGroups
		if s.json(&user, "user", "get", "rep", called); user.UserName != "kim@xn--bcher-kva.example" || user.DisplayName != "Kim Lee" {
			t.Errorf("%s is %+v", called, user)
		}
	}
	s.run("team", "create", "rep", "--name", "Site\u00a0A ")
	for _, called := range []string{"Site A", "site\u00a0a", " Site A ", "“Site A”"} {
		s.run("team", "add", "rep", called, "kim@bücher.example")
	}
	s.run("domain", "claim", "rep", "https://Hopper.example/")
	if shown := s.run("domain", "get", "rep", "@hopper.example."); !strings.Contains(shown, "_domicile-challenge.hopper.example") {
		t.Errorf("the domain is\n%s", shown)
	}
	s.run("webhook", "create", "--name", "Product", "--to", "Https://127.0.0.1:1/events", "--type", "user., team.")
	if list := s.run("webhook", "list"); !strings.Contains(list, "https://127.0.0.1:1/events") || !strings.Contains(list, "user.,team.") {
		t.Errorf("webhooks\n%s", list)
	}
	s.fails(1, `"hopper" is not a domain name: write it like`, "org", "create", "bad", "--domain", "hopper")
}

// TestField_typed07_keyWithoutOrganizations: a key that cannot look an organization up says so, and works with the id.
func TestField_typed07_keyWithoutOrganizations(t *testing.T) {
	s := newShell(t)
	var org api.Organization
	s.json(&org, "org", "create", "acme")
	var region, own api.CreatedKey
	s.json(&region, "key", "create", "--name", "Payroll", "--right", "people:read")
	s.json(&own, "key", "create", "--of", "acme", "--name", "HR", "--right", "people:read")
	for name, key := range map[string]api.CreatedKey{"the region's": region, "acme's": own} {
		file := writeFile(t, "key", string(key.Secret)+"\n")
		if _, complaint, code := s.bare("", "user", "list", "acme", "--url", s.url, "--token-file", file); code != 1 || !strings.Contains(complaint, "organizations:read") {
			t.Errorf("%s key, by the short name: exit %d: %s", name, code, complaint)
		}
		if _, complaint, code := s.bare("", "user", "list", org.ID, "--url", s.url, "--token-file", file); code != 0 {
			t.Errorf("%s key, by the id: exit %d: %s", name, code, complaint)
		}
	}
}
