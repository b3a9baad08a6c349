package manual

import (
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"domicile/internal/ui"
)

var sample = fstest.MapFS{
	"docs/README.md":           {Data: []byte("# Manual\n\n[Customers](customers/README.md), [restore](operate/restore.md)")},
	"docs/operate/restore.md":  {Data: []byte("# Restore\n\nSee [the file](../../deploy/a.yaml) and [`DESIGN.md`](../../fsm/DESIGN.md).")},
	"docs/benchmarks.md":       {Data: []byte("# Unlisted")},
	"docs/screens/a.png":       {Data: []byte("picture")},
	"deploy/a.yaml":            {Data: []byte("a: <b>")},
	"docs/customers/README.md": {Data: []byte("# Guides\n\n[Teams](teams.md#whats-new)")},
	"docs/customers/teams.md": {Data: []byte("# Teams in Domicile\n\n![A](../screens/a.png)\n\n## What's `new`?\n\n" +
		"Domicile sends `Domicile-Id`. See [*restores*](../operate/restore.md).\n\n## Twice\n\n## Twice\n\n| a | b | c |\n|---|---|---|\n| 1<br>2 | 3 |\n\n<script>alert(1)</script>")},
}

func get(site *Site, name string, brand *ui.Brand) (*httptest.ResponseRecorder, error) {
	response := httptest.NewRecorder()
	return response, site.Serve(response, httptest.NewRequest(http.MethodGet, "/", nil), name, brand)
}

func wantContents(t *testing.T, site *Site, name string, brand *ui.Brand, parts ...string) string {
	t.Helper()
	response, err := get(site, name, brand)
	for _, part := range parts {
		if err != nil || !strings.Contains(response.Body.String(), part) {
			t.Errorf("%s lacks %s: %v\n%s", name, part, err, response.Body)
		}
	}
	return response.Body.String()
}

func TestManual_linksPagesPicturesAndListings(t *testing.T) {
	site := NewManual(sample)
	page := wantContents(t, site, "customers/teams.html", ui.Domicile,
		`<img src="../screens/a.png"`, `<a href="../operate/restore.html"><em>restores</em></a>`,
		`<td data-label="a">1<br>2</td>`, `id="whats-new"`, `id="twice"`, `id="twice-1"`, `<a href="teams.html" aria-current="page">`)
	if strings.Contains(page, "<script") || strings.Contains(page, "Unlisted") {
		t.Errorf("the page has a script, or lists a page that no index lists:\n%s", page)
	}
	wantContents(t, site, "operate/restore.html", ui.Domicile, `href="../project/deploy/a.yaml.html"`, ` and <code>DESIGN.md</code>.`)
	wantContents(t, site, "project/deploy/a.yaml.html", ui.Domicile, "a: &lt;b&gt;", `<a href="a.yaml" download>`)
	wantContents(t, site, "project/deploy/a.yaml", ui.Domicile, "a: <b>")
}

func TestGuides_showBrandAsText(t *testing.T) {
	brand, err := ui.NewBrand(ui.BrandSettings{Name: `<b>"Domicile" & Co`, Color: "#7a1fa2", Support: "mailto:help@harbour.example"})
	if err != nil {
		t.Fatal(err)
	}
	const name = "&lt;b&gt;&#34;Domicile&#34; &amp; Co"
	wantContents(t, NewGuides(sample), "teams.html", brand, "<title>Teams in "+name+" · "+name+"</title>",
		"<p>"+name+" sends <code>Domicile-Id</code>. See <em>restores</em>.</p>", `<img src="screens/a.png"`,
		`href="`+brand.StyleSheetURL+`"`, `<a href="mailto:help@harbour.example">Help</a>`)
}

func TestGuides_nameTheProductIfAnOrganizationHasOnlyALogo(t *testing.T) {
	region, err := ui.NewBrand(ui.BrandSettings{Name: "Harbour"})
	if err != nil {
		t.Fatal(err)
	}
	brand, site := region.ForOrganization("1", "Acme", ui.BrandSettings{Logo: `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1 1"/>`}), NewGuides(sample)
	wantContents(t, site, "teams.html", brand, "<title>Teams in Harbour · Acme</title>", "<p>Harbour sends")
	wantContents(t, site, searchPath, brand, `data-name="Harbour"`)
}

func TestGuides_haveNoOtherPageOfManual(t *testing.T) {
	site := NewGuides(sample)
	for _, name := range []string{
		"operate/restore.html", "../operate/restore.md", "docs/operate/restore.md", "project/deploy/a.yaml.html", "project/deploy/a.yaml",
		"../../deploy/a.yaml", "benchmarks.md",
	} {
		if _, err := get(site, name, ui.Domicile); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if index := wantContents(t, site, searchIndexPath, ui.Domicile, `"id":"whats-new"`); strings.Contains(index, "the file") {
		t.Errorf("the search index has another page: %s", index)
	}
}

func TestServe_redirectsSourcesAndDirectories(t *testing.T) {
	for name, want := range map[string]string{
		"operate/restore.md": "./restore.html", "operate/restore.md/": "./../restore.html", "docs/operate/restore.md": "./../../operate/restore.html",
		"customers": "./customers/index.html", "README.md": "./index.html",
	} {
		if response, err := get(NewManual(sample), name, ui.Domicile); err != nil || response.Header().Get("Location") != want {
			t.Errorf("%s leads to %q, want %q: %v", name, response.Header().Get("Location"), want, err)
		}
	}
}

func TestServe_allowsScriptsOnlyForSearch(t *testing.T) {
	for name, want := range map[string]bool{"": false, "icon.svg": false, searchPath: true} {
		response, _ := get(NewManual(sample), name, ui.Domicile)
		policy := response.Header().Get("Content-Security-Policy")
		if !strings.HasPrefix(policy, "default-src 'none';") || strings.Contains(policy, "script-src") != want {
			t.Errorf("%q has the policy %q", name, policy)
		}
	}
}

// unreadable fails the test if a file is opened.
type unreadable struct{ *testing.T }

func (u unreadable) Open(name string) (fs.File, error) {
	u.Errorf("%s was opened", name)
	return nil, fs.ErrNotExist
}

func TestNewGuides_readsNothingBeforeFirstRequest(t *testing.T) { NewGuides(unreadable{t}) }

func TestWrite_replacesEarlierCopyButNoOtherFiles(t *testing.T) {
	dir, other := filepath.Join(t.TempDir(), "new"), t.TempDir()
	for range 2 {
		if pages, err := NewManual(sample).Write(dir); err != nil || pages != 6 {
			t.Fatalf("wrote %d pages: %v", pages, err)
		}
	}
	if err := os.WriteFile(filepath.Join(other, indexPage), []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := NewManual(sample).Write(other)
	if content, _ := os.ReadFile(filepath.Join(other, indexPage)); err == nil || string(content) != "mine" {
		t.Errorf("another site's page is now %.20q: %v", content, err)
	}
}

func FuzzServe(f *testing.F) {
	for _, name := range []string{"", "teams.md", "//host/../teams.md", "../operate/restore.html", `\\host/../README.md`} {
		f.Add(name)
	}
	site := NewGuides(sample)
	f.Fuzz(func(t *testing.T, name string) {
		response, err := get(site, name, ui.Domicile)
		if location := response.Header().Get("Location"); err != nil && !errors.Is(err, fs.ErrNotExist) ||
			location != "" && !strings.HasPrefix(location, "./") || strings.Contains(response.Body.String(), "the file") {
			t.Errorf("the response is %d %q: %v", response.Code, location, err)
		}
	})
}
