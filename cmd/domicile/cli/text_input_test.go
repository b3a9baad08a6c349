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

// forEachFlag calls visit for every flag of cmd and its subcommands.
func forEachFlag(cmd *cobra.Command, visit func(command string, f *pflag.Flag)) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { visit(cmd.CommandPath(), f) })
	for _, sub := range cmd.Commands() {
		forEachFlag(sub, visit)
	}
}

// Flags must normalize valid input in the same way as the API fields that they set. Invalid input is passed on
// unchanged, so that the API can explain why it is invalid.
func TestFlags_normalizeTextInput(t *testing.T) {
	t.Parallel()
	flags, choices, times := 0, 0, 0
	forEachFlag(New("test"), func(command string, f *pflag.Flag) {
		switch value := f.Value.(type) {
		case *durationValue:
			times++
			if err := f.Value.Set("1 day, 12 hours"); err != nil || time.Duration(*value) != 36*time.Hour {
				t.Errorf("%s --%s: 1 day, 12 hours is %s, %v", command, f.Name, value, err)
			}
		case *expiryValue:
			times++
			if err := f.Value.Set("30 days"); err != nil || time.Until(value.Time).Round(time.Hour) != 30*24*time.Hour {
				t.Errorf("%s --%s: 30 days is %s, %v", command, f.Name, value.Time, err)
			}
			if err := f.Value.Set("2030-01-31"); err != nil || value.Format(time.RFC3339) != "2030-02-01T00:00:00Z" {
				t.Errorf("%s --%s: 2030-01-31 is %s, %v", command, f.Name, value.Time, err)
			}
		case *stringsValue:
			if value.allowed != nil {
				choices++
				word := value.allowed[len(value.allowed)-1]
				if _ = f.Value.Set(" " + strings.ToUpper(word) + " "); f.Value.String() != word {
					t.Errorf("%s --%s: %s in upper case was parsed as %q", command, f.Name, word, value)
				}
				return
			}
			flags++
			spellings := texttest.Spellings[value.kindName]
			if len(spellings) == 0 {
				t.Errorf("%s --%s has no known text kind", command, f.Name)
			}
			for input, want := range spellings {
				if want == texttest.Rejected || !value.isList && strings.Contains(want, " | ") {
					want = input
				}
				*value.values = nil
				if err := f.Value.Set(input); err != nil || strings.Join(*value.values, " | ") != want {
					t.Errorf("%s --%s: %q was read as %q, %v; want %q", command, f.Name, input, *value.values, err, want)
				}
			}
		}
	})
	if flags < 60 || choices < 15 || times < 10 {
		t.Errorf("found only %d text flags, %d enum flags and %d time flags", flags, choices, times)
	}
}

// Arguments must be normalized in the same way as flags, because users often paste them.
func TestArguments_normalizePastedText(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "rep", "--name", "Rep", "--domain", "https://Rep.example/, @bücher.example", "--root-email",
		"Root <root@rep.example>")
	var org api.Organization
	if s.runJSON(&org, "org", "get", " Rep "); strings.Join(org.Domains, " ") != "rep.example xn--bcher-kva.example" ||
		org.Root.Email != "root@rep.example" {
		t.Errorf("created %+v", org)
	}
	s.run("user", "invite", "rep", "kim@bücher.example", "--name", "Kim\u00a0Lee")
	for _, name := range []string{
		"kim@bücher.example", "KIM@Bücher.example", "Kim <kim@xn--bcher-kva.example>", ` "kim@xn--bcher-kva.example" `,
	} {
		var user api.UserWithGroups
		if s.runJSON(&user, "user", "get", "rep", name); user.UserName != "kim@xn--bcher-kva.example" ||
			user.DisplayName != "Kim Lee" {
			t.Errorf("%s is %+v", name, user)
		}
	}
	s.run("team", "create", "rep", "--name", "Site\u00a0A ")
	for _, name := range []string{"Site A", "site\u00a0a", " Site A ", "“Site A”"} {
		s.run("team", "add", "rep", name, "kim@bücher.example")
	}
	s.run("domain", "claim", "rep", "https://Hopper.example/")
	if out := s.run("domain", "get", "rep", "@hopper.example."); !strings.Contains(out, "_domicile-challenge.hopper.example") {
		t.Errorf("the domain is\n%s", out)
	}
	s.run("webhook", "create", "--name", "Product", "--to", "Https://127.0.0.1:1/events", "--type", "user., team.")
	if list := s.run("webhook", "list"); !strings.Contains(list, "https://127.0.0.1:1/events") ||
		!strings.Contains(list, "user.,team.") {
		t.Errorf("webhooks\n%s", list)
	}
	s.assertError(1, `"hopper" is not a domain name; use a format like`, "org", "create", "bad", "--domain", "hopper")
}

// If an API key is not allowed to look up organizations by slug, the error names the missing permission. Using the
// organization ID still works.
func TestAPIKey_needsReadPermissionForSlugLookup(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme")
	var region, own api.CreatedKey
	s.runJSON(&region, "key", "create", "--name", "Payroll", "--right", "people:read")
	s.runJSON(&own, "key", "create", "--of", "acme", "--name", "HR", "--right", "people:read")
	for name, key := range map[string]api.CreatedKey{"the region's": region, "acme's": own} {
		file := writeFile(t, "key", string(key.Secret)+"\n")
		if _, stderr, code := s.runRaw("", "user", "list", "acme", "--url", s.url, "--token-file", file); code != 1 ||
			!strings.Contains(stderr, "organizations:read") {
			t.Errorf("%s key, by slug: exit %d: %s", name, code, stderr)
		}
		if _, stderr, code := s.runRaw("", "user", "list", org.ID, "--url", s.url, "--token-file", file); code != 0 {
			t.Errorf("%s key, by ID: exit %d: %s", name, code, stderr)
		}
	}
}
