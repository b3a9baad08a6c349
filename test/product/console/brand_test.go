package console_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

const (
	brandName = "Harbour <Cloud>"
	brandLogo = `<svg xmlns="http://www.w3.org/2000/svg"><circle r="1"/></svg>`
)

func setBrand(tn *regiontest.Tenant) {
	tn.Propose(&command.PutBrand{BrandFields: directory.BrandFields{Name: brandName, Color: "#7a1fa2", Logo: brandLogo}})
}

// wantBrand checks a page's branding. If want is true, the page must show the brand that setBrand configured. Otherwise
// the page must not show any part of that brand.
func wantBrand(t *testing.T, what string, page regiontest.Reply, want bool) {
	t.Helper()
	for _, part := range []*regexp.Regexp{brandNamePattern, brandLogoPattern, brandColorsPattern} {
		if !strings.Contains(page.Body, "<main") || part.MatchString(page.Body) != want {
			t.Fatalf("%s (%d): contains %q, want %t\n%s", what, page.Status, part, want, page.Body)
		}
	}
}

var (
	brandNamePattern   = regexp.MustCompile(`Harbour &lt;Cloud&gt;`)
	brandAssetPattern  = regexp.MustCompile(`/static/brands/[^"]+`)
	brandLogoPattern   = regexp.MustCompile(`/static/brands/[^"]*/logo\.`)
	brandColorsPattern = regexp.MustCompile(`/static/brands/[^"]*/brand\.`)
)

func TestBrand_appearsDuringSSOSignIn(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	acme := e.AddTenant("acme", "acme.example")
	other := e.AddTenant("other", "other.example")
	acme.AddProvisionedUser("ann", "ann@acme.example")
	acme.AddIdPUser("stranger", "stranger@acme.example", nil)
	other.AddProvisionedUser("bob", "bob@other.example")
	b := e.NewBrowser()
	plain := e.Get(b, "/login/acme")
	setBrand(acme)
	page := e.Get(b, "/login/acme")
	wantBrand(t, "organization's sign-in page", page, true)
	if got, want := page.Header.Get("Content-Security-Policy"), plain.Header.Get("Content-Security-Policy"); got != want {
		t.Errorf("Content-Security-Policy = %s, want %s", got, want)
	}
	for _, address := range brandAssetPattern.FindAllString(page.Body, -1) {
		got := e.Get(b, address)
		if got.Status != http.StatusOK || !strings.Contains(got.Header.Get("Cache-Control"), "immutable") ||
			strings.HasSuffix(address, ".svg") &&
				(got.Body != brandLogo || !strings.HasSuffix(got.Header.Get("Content-Security-Policy"), "; sandbox")) {
			t.Errorf("%s: %d %v\n%s", address, got.Status, got.Header, got.Body)
		}
		if got := e.Get(b, strings.Replace(address, string(acme.ID), string(other.ID), 1)); got.Status != http.StatusNotFound {
			t.Errorf("%s of another organization: %d", address, got.Status)
		}
	}
	wantBrand(t, "a refusal", e.SignIn(b, "stranger@acme.example"), true)

	b = e.NewBrowser()
	e.SignIn(b, "ann@acme.example")
	for path, want := range map[string]bool{
		"/": true, "/account": true, "/logout": true, "/login": false, "/login/other": false, "/login/local": false,
	} {
		wantBrand(t, path, e.Get(b, path), want)
	}
	e.Do(b, http.MethodPost, "/logout", url.Values{})
	for _, path := range []string{"/logout", "/logout/done"} {
		page = e.Get(b, path)
		if wantBrand(t, "signed out", page, true); !strings.Contains(page.Body, `href="/login/acme"`) {
			t.Errorf("%s does not link to the organization's sign-in page:\n%s", path, page.Body)
		}
	}
	e.SignIn(b, "bob@other.example")
	wantBrand(t, "home page of another organization", e.Get(b, "/"), false)
	e.Do(b, http.MethodPost, "/logout", url.Values{})
	wantBrand(t, "signed out of another organization", e.Get(b, "/logout"), false)
}

func TestStyleSheet_isCompressedOnlyForClientsThatAskForIt(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	b := e.NewBrowser()
	address := regexp.MustCompile(`/static/style\.[^"]+`).FindString(e.Get(b, "/login").Body)
	plain := e.Do(b, http.MethodGet, address, nil, "Accept-Encoding", "gzip;q=0, identity")
	compressed := e.Do(b, http.MethodGet, address, nil, "Accept-Encoding", "br, gzip")
	if plain.Header.Get("Content-Encoding") != "" || compressed.Header.Get("Content-Encoding") != "gzip" ||
		plain.Header.Get("Vary") != "Accept-Encoding" {
		t.Fatalf("the headers are %v and %v", plain.Header, compressed.Header)
	}
	reader, err := gzip.NewReader(strings.NewReader(compressed.Body))
	if err != nil {
		t.Fatal(err)
	}
	if body, err := io.ReadAll(reader); err != nil || string(body) != plain.Body {
		t.Errorf("the compressed style sheet differs: %v", err)
	}
}

func TestBrand_appearsDuringLocalSignIn(t *testing.T) {
	t.Parallel()
	env := regiontest.NewLocalEnv(t)
	setBrand(env.Tenant)
	b, link := env.NewBrowser(), env.SendEnrollmentLink(regiontest.InvitedEmail)
	for path, want := range map[string]bool{
		link: true, "/login/local?organization=acme": true, "/login/emergency?organization=acme": true,
		"/login/local": false, "/login/acme": false, "/login/setup/none": false,
	} {
		wantBrand(t, path, env.GetPage(b, path), want)
	}
	refused := env.Post(b, "/login/local/passkey", url.Values{"response": {"{}"}, "organization": {"acme"}})
	if wantBrand(t, "a refused passkey", refused, true); !strings.Contains(refused.Body,
		`href="/login/local?organization=acme"`) {
		t.Errorf("the retry link does not name the organization:\n%s", refused.Body)
	}
	env.Post(b, link+"/mail", nil)
	wantBrand(t, "the code of an invitation", env.GetPage(b, "/login/local/code"), true)
	if emails := env.TakeEmails(); len(emails) != 1 || emails[0].Organization != env.ID {
		t.Errorf("want one email for the organization, got %+v", emails)
	}
	for _, c := range []struct{ email, organization string }{
		{regiontest.InvitedEmail, "acme"}, {regiontest.InvitedEmail, ""}, {"nobody@contractor.org", "acme"},
	} {
		// the brand must not reveal which organization invited the user
		env.Post(b, "/login/local/mail", url.Values{"email": {c.email}, "organization": {c.organization}})
		wantBrand(t, fmt.Sprint("the code for ", c), env.GetPage(b, "/login/local/code"), c.organization != "")
		wantBrand(t, fmt.Sprint("a wrong code for ", c),
			env.Post(b, "/login/local/code", url.Values{"code": {"00000000"}}), c.organization != "")
	}
	env.TakeEmails()
	if _, err := env.Nodes[0].Services().Local.MailSetup(t.Context(), api.Call{Organization: string(env.ID)},
		api.SetupMail{Email: regiontest.RootEmail}); err != nil {
		t.Fatal(err)
	}
	if emails := env.TakeEmails(); len(emails) != 1 ||
		!strings.Contains(emails[0].String(), "/login/emergency?organization=acme") {
		t.Errorf("the break-glass link in the email does not name the organization: %v", emails)
	}
	env.SendEnrollmentLink(regiontest.InvitedEmail)
	wantBrand(t, "a link that was replaced", env.GetPage(b, link), true)
}

func TestBrandAPI_validatesAndAuditsChanges(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	path, logo := f.Path+"/brand", base64.StdEncoding.EncodeToString([]byte(brandLogo))
	patch := func(body string) regiontest.AdminRequest {
		return regiontest.AdminRequest{Method: "PATCH", Path: path, Body: body}
	}
	var wg sync.WaitGroup
	for _, body := range []string{
		`{"name":" Harbour "}`, `{"color":"FC0"}`, `{"support_url":"it@harbour.example"}`,
		`{"logo":"data:image/png;base64,` + logo + `"}`,
	} {
		wg.Go(func() { env.Do(patch(body)) })
	}
	wg.Wait()
	want := api.BrandFields{
		Name: "Harbour", Color: "#ffcc00", Support: "mailto:it@harbour.example", Logo: "data:image/svg+xml;base64," + logo,
	}
	for body, field := range map[string]string{
		`{"name":"` + strings.Repeat("x", 61) + `"}`: "name", `{"name":"a\r\nb"}`: "name", `{"color":"#12"}`: "color",
		`{"support_url":"http://harbour.example"}`:    "support_url",
		`{"logo":"https://harbour.example/logo.png"}`: "logo", `{"logo":"R0lGODlh"}`: "logo",
		`{"logo":"` + strings.Repeat("A", 400_000) + `"}`: "logo",
	} {
		env.WantProblem(patch(body), http.StatusBadRequest, field)
	}
	var got api.Brand
	if err := json.Unmarshal([]byte(env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Session: f.Owner}).Body),
		&got); err != nil || got.BrandFields != want {
		t.Errorf("the owner reads %+v: %v", got, err)
	}
	env.MustDo(http.StatusOK, patch(`{"logo":"`+logo+`"}`)) // no change
	for range 2 {
		env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path})
	}
	audit := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit"}).Body
	if strings.Count(audit, "brand.changed") != 4 || strings.Count(audit, "brand.deleted") != 1 ||
		strings.Count(audit, "sha256:") != 2 || strings.Count(audit, "#ffcc00") != 2 {
		t.Errorf("the audit log has %s", audit)
	}
}

func TestBrand_isEditableInConsole(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	const page = "/console/acme/brand"
	resubmit := func(shown regiontest.Reply, file string, typed ...string) regiontest.Reply {
		var body bytes.Buffer
		parts := multipart.NewWriter(&body)
		form := regiontest.WithFormValues(regiontest.DefaultFormValues(t, shown, "save"), typed...)
		form.Del("logo")
		for name := range form {
			_ = parts.WriteField(name, form.Get(name))
		}
		// if no file is selected, browsers send a part with an empty file name
		to, _ := parts.CreateFormFile("logo", strings.Repeat("x", min(len(file), 1)))
		_, _ = to.Write([]byte(file))
		_ = parts.Close()
		return env.Do(regiontest.AdminRequest{
			Method: "POST", Path: page, Body: body.String(), ContentType: parts.FormDataContentType(),
		})
	}
	save := func(file string, typed ...string) regiontest.Reply {
		return resubmit(env.Do(regiontest.AdminRequest{Method: "GET", Path: page}), file, typed...)
	}
	largeLogo := brandLogo + strings.Repeat(" ", 250<<10)
	rejected := save(largeLogo, "name", brandName, "color", "#12")
	if rejected = resubmit(rejected, "", "color", "#13"); rejected.Status != http.StatusBadRequest {
		t.Fatalf("invalid color: status %d", rejected.Status)
	}
	if got := resubmit(rejected, "", "color", "red"); !strings.Contains(got.Body, "/logo.") {
		t.Errorf("the logo was lost when the color was corrected: %d\n%.5000s", got.Status, got.Body)
	}
	save(brandLogo)
	wantBrand(t, "saved without a file", save("", "color", "navy"), true)
	if got := f.OpenPage(""); len(brandAssetPattern.FindAllString(got.Body, -1)) != 3 { // icon, colors and logo
		t.Errorf("the owner's console:\n%s", got.Body)
	}
	wantBrand(t, "the region's console", env.Do(regiontest.AdminRequest{Method: "GET", Path: "/region"}), false)
	for file, reason := range map[string]string{"GIF89a": "is not a PNG", strings.Repeat("x", 300<<10): "at most 256 KiB"} {
		got := save(file, "name", "Typed")
		if got.Status != http.StatusBadRequest || !strings.Contains(got.Body, reason) ||
			regiontest.DefaultFormValues(t, got, "save").Get("name") != "Typed" || len(got.Body) > 50_000 {
			t.Errorf("%s: %d\n%.50000s", reason, got.Status, got.Body)
		}
	}
	do := func(form string) regiontest.Reply {
		return env.Do(regiontest.AdminRequest{
			Method: "POST", Path: page, Body: form, ContentType: "application/x-www-form-urlencoded",
		})
	}
	if got := do("do=remove-logo"); brandLogoPattern.MatchString(got.Body) || !brandColorsPattern.MatchString(got.Body) {
		t.Errorf("without the logo:\n%s", got.Body)
	}
	wantBrand(t, "removed", do("do=remove&sure=yes"), false)
}

// The stored logo is not validated again, because an older logo might fail checks that were added after it was
// uploaded.
func TestBrand_skipsValidationOfStoredLogo(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	const logo = `<svg xmlns="http://www.w3.org/2000/svg"><style>@import "fonts.css";</style></svg>`
	patch := func(body string) regiontest.AdminRequest {
		return regiontest.AdminRequest{Method: "PATCH", Path: f.Path + "/brand", Body: body}
	}
	env.WantProblem(patch(`{"logo":"`+base64.StdEncoding.EncodeToString([]byte(logo))+`"}`), http.StatusBadRequest, "logo")
	id := directory.OrganizationID(f.Path[strings.LastIndexByte(f.Path, '/')+1:])
	env.Ledger.MustApply(id, &command.PutBrand{BrandFields: directory.BrandFields{Logo: logo}})
	env.MustDo(http.StatusOK, patch(`{"color":"navy"}`))
	if org, _ := env.Ledger.FSM.View().Organization(id); org.Brand().Logo != logo || org.Brand().Color != "#000080" {
		t.Errorf("the brand is %+v", org.Brand())
	}
}
