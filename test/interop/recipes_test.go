package interop

import (
	"bytes"
	"html"
	"mime/multipart"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"domicile/oidc/oidctest"
	"domicile/test/example"
	"domicile/test/region"
)

// recipe is an example application that runs once for each region, both with the same users table.
type recipe struct{ name, us, eu string }

// TestRecipes runs the applications of docs/recipes against `domicile dev`. In their tables Acme is customer 1. Ada has row 1, Alan row 2
// with an old address, and row 3 has an address that is in none of Acme's domains.
func TestRecipes(t *testing.T) {
	l := newLaptop(t)
	l.command(t, "org", "update", "acme", "--reference-id", "1")
	acme := "/organizations/" + l.Regions[0].Organizations[0].ID
	refer(t, l.operator(0), acme, l.person(t, "alan"), "2")
	var recipes []recipe
	for _, a := range []example.Application{
		{Name: "nextjs", Callback: "/api/auth/callback/domicile", Command: []string{"npm", "start"}},
		{Name: "flask", Callback: "/callback", Command: []string{"python3", "app.py"}},
		{Name: "express", Callback: "/callback", Command: []string{"npm", "start"}},
		example.Go(t),
	} {
		database := example.Database(t, "INSERT INTO users VALUES (3, 1, 'bob@elsewhere.example')")
		recipes = append(recipes, recipe{a.Name, a.Start(t, l.operator(0), database), a.Start(t, l.operator(1), database)})
	}
	each := func(what string, test func(*testing.T, recipe)) {
		for _, r := range recipes {
			t.Run(what+"/"+r.name, func(t *testing.T) { test(t, r) })
		}
	}
	// everywhere returns a browser that is signed in to all of them.
	everywhere := func(t *testing.T, login, row string) *visitor {
		v := l.visitor(login)
		for _, r := range recipes {
			v.press(t, r.us, "Sign in").shows(t, row)
		}
		return v
	}

	// The rows are not linked yet, which is when they could be taken.
	impostors(t, l)
	each("the other region takes no row", func(t *testing.T, r recipe) {
		l.visitor("ada").press(t, r.eu, "Sign in").shows(t, "User 100: ada@acme.example", "Organization: Impostors")
		l.visitor("eve").press(t, r.eu, "Sign in").shows(t, "User 101: eve@acme.example", "Organization: Impostors")
	})
	provision(t, l.scim(), "mallory", "bob@elsewhere.example")
	each("an address that is not verified takes no row", func(t *testing.T, r recipe) {
		l.visitor("mallory").press(t, r.us, "Sign in").shows(t, "User 102: bob@elsewhere.example", "Organization: Acme")
	})

	ada, alan := l.visitor("ada"), l.visitor("alan")
	each("linked by address and organization", func(t *testing.T, r recipe) {
		ada.press(t, r.us, "Sign in").shows(t, "User 1: ada@acme.example", "Organization: Acme", "Roles: owner", "Engineering: member", "IT: member")
	})
	each("linked by reference id", func(t *testing.T, r recipe) {
		alan.press(t, r.us, "Sign in").shows(t, "User 2: alan@acme.example", "Roles: member", "Payments: member")
	})

	check(t, l.operator(0).Do(t.Context(), http.MethodPost, "/roles", map[string]any{"id": "auditor", "name": "Auditor"}, nil))
	check(t, l.operator(0).Do(t.Context(), http.MethodPut, acme+"/users/"+l.person(t, "alan")+"/roles/auditor", map[string]any{}, nil))
	replace(t, l, "alan", "emails", []map[string]any{{"value": "turing@acme.example", "primary": true}})
	refer(t, l.operator(0), acme, l.person(t, "alan"), "3")
	each("the next page has a new role, and the same row", func(t *testing.T, r recipe) {
		alan.walk(t, r.us).shows(t, "User 2: turing@acme.example", "Roles: member, auditor")
	})

	replace(t, l, "alan", "active", false)
	each("the next page after a deactivation", func(t *testing.T, r recipe) {
		alan.walk(t, r.us).isSignedOut(t)
		ada.walk(t, r.us).shows(t, "User 1:")
	})

	each("signing out is everywhere", func(t *testing.T, r recipe) {
		v := everywhere(t, "ada", "User 1:")
		end := v.press(t, r.us, "Sign out")
		if end.isSignedOut(t); end.url.String() != r.us+"/" {
			t.Errorf("the browser ends at %s", end.url)
		}
		for _, other := range recipes {
			v.walk(t, other.us).isSignedOut(t)
		}
	})

	t.Run("TypeScript signs somebody out", func(t *testing.T) {
		browsers := []*visitor{everywhere(t, "mallory", "User 102:"), everywhere(t, "mallory", "User 102:")}
		var made struct{ Key string }
		rights := []string{"organizations:read", "sessions:write"}
		check(t, l.operator(0).Do(t.Context(), http.MethodPost, "/keys", map[string]any{"name": "support", "rights": rights}, &made))
		env := []string{"REGION_URL=" + l.Regions[0].URL, "API_KEY=" + made.Key}
		npm(t, "typescript", env, "run", "build")
		npm(t, "typescript", env, "start", "1", l.person(t, "mallory"))
		for _, r := range recipes {
			browsers[0].walk(t, r.us).isSignedOut(t)
			browsers[1].walk(t, r.us).isSignedOut(t)
			ada.walk(t, r.us).shows(t, "User 1:")
		}
	})

	l.stop()
	each("nobody gets in while the region is away", func(t *testing.T, r recipe) {
		if text := ada.walk(t, r.us).text(); strings.Contains(text, "User 1:") {
			t.Error(text)
		}
	})
	l.start(t)
	each("sessions go on afterwards", func(t *testing.T, r recipe) { ada.walk(t, r.us).shows(t, "User 1:") })
}

// impostors makes an organization in eu that is another customer and has Acme's domain. One of its people has Ada's address, verified,
// and one has the reference id of Alan's row.
func impostors(t *testing.T, l *laptop) {
	t.Helper()
	var users []oidctest.User
	for _, login := range []string{"ada", "eve"} {
		users = append(users, oidctest.User{Subject: login, Email: login + "@acme.example", EmailVerified: true, Password: l.IdP.Users[0].Password})
	}
	idp, err := oidctest.New(oidctest.Config{Users: users, Clients: []oidctest.Client{{ID: "impostors", Secret: secret}}})
	check(t, err)
	t.Cleanup(idp.Close)
	eu := l.operator(1)
	var made struct{ ID, Token string }
	check(t, eu.Do(t.Context(), http.MethodPost, "/organizations", map[string]any{
		"slug": "impostors", "name": "Impostors", "domains": []string{"acme.example"}, "reference_id": "2",
	}, &made))
	path, scim := "/organizations/"+made.ID, region.API{Client: eu.Client, Base: l.Regions[1].URL + "/scim/v2/" + made.ID}
	check(t, eu.Do(t.Context(), http.MethodPost, path+"/scim-tokens", map[string]any{"name": "test"}, &made))
	scim.Token = made.Token
	check(t, eu.Do(t.Context(), http.MethodPost, path+"/connections", map[string]any{
		"issuer": idp.Issuer(), "client_id": "impostors", "client_secret": secret,
	}, nil))
	provision(t, scim, "ada", "ada@acme.example")
	refer(t, eu, path, provision(t, scim, "eve", "eve@acme.example"), "2")
}

// refer gives a person a reference id.
func refer(t *testing.T, operator region.API, organization, person, id string) {
	t.Helper()
	users := []map[string]any{{"id": person, "reference_id": id}}
	check(t, operator.Do(t.Context(), http.MethodPut, organization+"/reference-ids", map[string]any{"users": users}, nil))
}

// replace changes an attribute of one of Acme's people, as the identity provider does.
func replace(t *testing.T, l *laptop, login, attribute string, value any) {
	t.Helper()
	check(t, l.scim().Do(t.Context(), http.MethodPatch, "/Users/"+l.person(t, login), map[string]any{
		"schemas":    []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
		"Operations": []map[string]any{{"op": "replace", "path": attribute, "value": value}},
	}, nil))
}

// npm runs a script of an example to its end.
func npm(t *testing.T, name string, env []string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "npm", args...)
	command.Dir, command.Env = filepath.Join(example.Dir, name), append(os.Environ(), env...)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("npm %s in %s: %v\n%s", args, name, err, out)
	}
}

var (
	linkTag = regexp.MustCompile(`<a href="([^"]*)">([^<]*)</a>`)
	markup  = regexp.MustCompile(`(?s)<script.*?</script>|<[^>]*>`)
)

// press opens a page, and walks on from its link or button with a label.
func (v *visitor) press(t *testing.T, address, label string) page {
	t.Helper()
	at := v.walk(t, address)
	if link := linkTag.FindStringSubmatch(at.body); link != nil && link[2] == label {
		return v.walk(t, resolve(t, at.url, link[1]))
	}
	form := formTag.FindStringSubmatch(at.body)
	if form == nil || !strings.Contains(form[2], label) {
		t.Fatalf("no %q at %s: %s", label, at.url, at.text())
	}
	var body bytes.Buffer
	parts := multipart.NewWriter(&body) // the actions of Next.js take nothing else
	for _, input := range inputTag.FindAllStringSubmatch(form[2], -1) {
		if a := attributes(input[1]); a["name"] != "" {
			check(t, parts.WriteField(a["name"], a["value"]))
		}
	}
	check(t, parts.Close())
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, resolve(t, at.url, attributes(form[1])["action"]), &body)
	check(t, err)
	request.Header.Set("Content-Type", parts.FormDataContentType())
	request.Header.Set("Origin", address)
	return v.send(t, request)
}

func (p page) text() string {
	return strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(p.body, ""))), " ")
}

func (p page) shows(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(p.text(), text) {
			t.Fatalf("no %q at %s: %d %s", text, p.url, p.status, p.text())
		}
	}
}

func (p page) isSignedOut(t *testing.T) {
	t.Helper()
	if p.shows(t, "Example", "Sign in"); p.status != http.StatusOK || strings.Contains(p.text(), "User") {
		t.Fatalf("%s is not the page for strangers: %d %s", p.url, p.status, p.text())
	}
}
