package ui

import (
	"bytes"
	"errors"
	"html"
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"
)

const evil = `"><script>alert(1)</script>`

func samplePages() map[string]Page {
	frame := Frame{Title: evil, Region: evil, Dev: true}
	regions := []Region{{Name: evil, Current: true}, {Name: evil, URL: "https://us.example/login"}}
	return map[string]Page{
		"login":        SignIn{Frame: frame, Regions: regions, Notice: evil, ReturnTo: evil, Remembered: true, LocalURL: evil},
		"organization": SignIn{Frame: frame, Regions: regions, Organization: evil, Slug: evil, ReturnTo: evil},
		"home": Home{
			Frame: frame, Name: evil, Email: evil, Organization: evil, ConsoleLinks: []Destination{{evil, evil, "/console/x"}},
			Applications: []Destination{{evil, "Invoices & <more>", "https://app.example/"}, {evil, evil, evil}},
		},
		"account": Account{
			Frame: frame, Sessions: []Session{{ID: evil, Browser: evil, Address: evil}, {Current: true}}, Notice: evil,
			CanManageCredentials: true, CodeSent: true,
			Phone: &Phone{Number: evil, EnteredNumber: evil, MayChange: true},
		},
		"another account": Message{Frame: frame, SwitchConnection: evil, ForceLogin: true, ReturnTo: evil, BackURL: evil},
		"sign out":        SignOut{Frame: frame, Name: evil},
		"message": Message{
			Frame: frame, Tone: ToneTrouble, Heading: evil, Text: evil, Advice: evil, Reference: evil, RetryConnection: evil,
			Action: evil,
		},
		"typed": Message{
			Frame: frame, Action: evil, Link: "/login", Submitted: url.Values{evil: {evil}, "client_secret": {evil}},
		},
		"calm": Message{
			Frame: frame, Tone: ToneCalm, Heading: evil, Text: evil, Action: evil, Link: "/login",
		},
		"form post": FormPost{Frame: frame, Action: evil, Hidden: []Field{{evil, evil}}},
		"leave": ApplicationSignOut{
			Frame: frame, Name: evil, Application: evil, Action: evil, Hidden: []Field{{evil, evil}},
		},
		"who": AccountChooser{
			Frame: frame, Application: evil, ExpectedEmail: evil, CurrentUser: evil, CurrentOrganization: evil,
			SwitchURL: evil, ContinueURL: evil, BackURL: evil,
		},
		"who, other organization": AccountChooser{
			Frame: frame, Application: evil, Organization: evil, CurrentUser: evil, CurrentOrganization: evil,
			SwitchURL: evil, BackURL: evil,
		},
		"connect": OAuthConsent{
			Frame: frame, Client: evil, Organization: evil, Host: evil, Hidden: []Field{{evil, evil}}, Notice: evil,
		},
		"bare": SignIn{},

		"local": LocalSignIn{
			Frame: frame, Action: "/login/local", Options: evil, Organization: evil, ReturnTo: evil, Notice: evil,
		},
		"emergency": LocalSignIn{
			Frame: frame, Action: "/login/emergency", BreakGlass: true, ReturnTo: evil, Notice: evil,
		},
		"code":         EmailCodePrompt{Frame: frame, Action: evil, BackURL: evil, Notice: evil},
		"address code": EmailCodePrompt{Frame: frame, Action: evil, BackURL: evil, Notice: evil, ConfirmsNewEmail: true},
		"organizations": OrganizationChooser{
			Frame: frame, Action: evil, Email: evil, Truncated: true, ReturnTo: evil, BackURL: evil, CancelURL: evil,
			Organizations: []OrganizationChoice{
				{ID: evil, Name: evil, Slug: evil, Pending: true}, {Name: evil, Suspended: true}, {Name: evil, SSOURL: evil},
				{Name: evil, Slug: evil, Excluded: true},
			},
		},
		"no organizations": OrganizationChooser{Frame: frame, Email: evil, BackURL: evil},
		"code offer":       SignIn{Frame: frame, Email: evil, Notice: evil, EmailCodeAction: evil},
		"revert email change": RevertEmailChange{
			Frame: frame, Organization: evil, PreviousEmail: evil, CurrentEmail: evil, Action: evil,
		},
		"set up": Enrollment{
			Frame: frame, Action: "/login/setup/x", Organization: evil, Email: evil, Options: evil, Passkeys: 2,
			CanCreateCodes: true, Notice: evil,
		},
		"set up without passkeys": Enrollment{Frame: frame, Organization: evil, Email: evil, CanCreateCodes: true},
		"codes": RecoveryCodes{
			Frame: frame, Passkey: evil, Email: evil, Codes: []string{evil}, SignInURL: evil, AddPasskeyURL: evil,
			ContinueURL: "/", ContinueLabel: evil,
		},
		"keys": ManageCredentials{
			Frame: frame, Email: evil, Passkeys: []Passkey{{evil, evil, time.Time{}, new(time.Time)}, {}}, Action: "/account/keys",
			Options: evil, CanHaveCodes: true, CodesLeft: 1, RecentSignIn: true, Notice: evil, IsRoot: true,
		},
		"old keys": ManageCredentials{Frame: frame, Email: evil, Passkeys: []Passkey{{}}, CanHaveCodes: true, ReauthURL: evil},
	}
}

// bundledScript matches the only kind of script that a page may load: an embedded file with a content hash in its name.
var bundledScript = regexp.MustCompile(`<script src="(/static/[a-z]+\.[0-9a-f]{12}\.js)" defer></script>`)

// Every page renders without error. It escapes its values, declares its language and has no inline styles. A page may
// load a script only if the script is bundled and UsesScript returns true.
func TestRender(t *testing.T) {
	pages := New()
	asset := regexp.MustCompile(`(?:href|src)="(/static/[^"]*)"`)
	for name, page := range samplePages() {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			if err := pages.Render(&out, pages.Languages()[0], page); err != nil {
				t.Fatal(err)
			}
			body, assets := out.String(), 2
			if UsesScript(page) {
				assets += max(1, len(bundledScript.FindAllString(body, -1)))
				body = bundledScript.ReplaceAllString(body, `<link href="$1">`)
			}
			for _, bad := range []string{"<script", "style=", "javascript:", "onclick", "ZgotmplZ<"} {
				if strings.Contains(body, bad) {
					t.Errorf("%q in\n%s", bad, body)
				}
			}
			for _, wanted := range []string{`<html lang="en">`, `name="viewport"`, "<main", "<h1>", "</html>"} {
				if !strings.Contains(body, wanted) {
					t.Errorf("no %q in\n%s", wanted, body)
				}
			}
			links := asset.FindAllStringSubmatch(body, -1)
			if len(links) != assets {
				t.Errorf("assets %v", links)
			}
			for _, link := range links {
				if a, ok := pages.Asset(path.Base(link[1])); !ok || len(a.Body) == 0 || a.ContentType == "" {
					t.Errorf("asset %s is missing", link[1])
				}
			}
		})
	}
}

// The recovery codes can be downloaded without a script or a request to the server, even if the text contains special
// characters.
func TestRecoveryCodes_DataURL(t *testing.T) {
	codes := RecoveryCodes{
		Email: `o"#%@acme.example`, Codes: []string{"AAAA-BBBB", "CCCC-DDDD"}, SignInURL: "https://eu.example/login/emergency",
	}
	var out bytes.Buffer
	if err := New().Render(&out, New().Languages()[0], codes); err != nil {
		t.Fatal(err)
	}
	file := regexp.MustCompile(`download="recovery-codes.txt" href="data:text/plain;charset=utf-8,([^"]*)"`).FindStringSubmatch(out.String())
	if file == nil {
		t.Fatalf("no file in\n%s", out.String())
	}
	text, err := url.PathUnescape(html.UnescapeString(file[1]))
	if want := "o\"#%@acme.example\nhttps://eu.example/login/emergency\n\nAAAA-BBBB\nCCCC-DDDD\n"; err != nil || text != want {
		t.Errorf("file content = %q, %v", text, err)
	}
}

func TestRender_labelsAllVisibleFields(t *testing.T) {
	pages := New()
	for name, page := range samplePages() {
		var out bytes.Buffer
		if err := pages.Render(&out, pages.Languages()[0], page); err != nil {
			t.Fatal(err)
		}
		for _, id := range regexp.MustCompile(`<input id="([^"]*)"`).FindAllStringSubmatch(out.String(), -1) {
			if !strings.Contains(out.String(), `for="`+id[1]+`"`) {
				t.Errorf("%s: field %s has no label", name, id[1])
			}
		}
	}
}

func TestAsset_isServedOnlyByHashedName(t *testing.T) {
	pages := New()
	for name := range pages.assets.byName {
		if !regexp.MustCompile(`^[a-z]+\.[0-9a-f]{12}\.(css|js|svg)$`).MatchString(name) {
			t.Errorf("name %q", name)
		}
	}
	for _, name := range []string{"style.css", "", "..", "../pages.go"} {
		if _, ok := pages.Asset(name); ok {
			t.Errorf("asset %q exists, want none", name)
		}
	}
	if got, _ := pages.Asset(path.Base(pages.assets.urls["style.css"])); got.ContentType != "text/css; charset=utf-8" {
		t.Errorf("type %q", got.ContentType)
	}
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, errors.New("gone") }

func TestRender_returnsWriteError(t *testing.T) {
	pages := New()
	if err := pages.Render(brokenWriter{}, pages.Languages()[0], SignIn{}); err == nil {
		t.Error("no error")
	}
}

// The lines of a textarea are displayed as a comma-separated list.
func TestForm_DisplayValue(t *testing.T) {
	var got string
	rewriteForms([]byte("<form method=\"post\"><textarea name=\"list\">\na@acme.example\r\nb@acme.example\n</textarea></form>"), func(f *Form, before []byte, _ []int) []byte {
		got = f.DisplayValue("list")
		return before
	})
	if want := "a@acme.example, b@acme.example"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTemplates_parseInEveryLanguage(t *testing.T) {
	for l, templates := range New().byFile {
		for file, parse := range templates() {
			if parse().Lookup(path.Base(file)) == nil {
				t.Errorf("%s was not parsed in %s", file, l.tag)
			}
		}
	}
}
