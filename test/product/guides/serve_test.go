package guides_test

import (
	"io/fs"
	"net/http"
	"path"
	"strings"
	"testing"

	"domicile"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/test/product/regiontest"
)

// addBrandedTenant adds the organization acme, and returns the path of the guides with its brand.
func addBrandedTenant(e *regiontest.Env) (*regiontest.Tenant, string) {
	acme := e.AddTenant("acme", "acme.example")
	setBrand(acme)
	return acme, "/guides/for/" + string(acme.ID) + "/"
}

func setBrand(tn *regiontest.Tenant) {
	tn.Propose(&command.PutBrand{BrandFields: directory.BrandFields{Name: "Acme <ID>", Color: "#7a1fa2"}})
}

// listPages returns the manual's Markdown files, either those of the customers' guides or all others.
func listPages(t *testing.T, areGuides bool) (sources []string) {
	t.Helper()
	err := fs.WalkDir(domicile.Manual, ".", func(source string, _ fs.DirEntry, err error) error {
		if path.Ext(source) == ".md" && strings.HasPrefix(source, ui.GuidesDirectory+"/") == areGuides {
			sources = append(sources, source)
		}
		return err
	})
	if err != nil || len(sources) < 40 {
		t.Fatalf("found %d pages: %v", len(sources), err)
	}
	return sources
}

// The crawler reports any link that leaves its root, and so would lose the brand.
func TestGuides_keepTheirBrandFromLinkToLink(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	e.SetRegionBrand(ui.BrandSettings{Name: "Harbour", Support: "mailto:help@saas.example"}, true)
	_, branded := addBrandedTenant(e)
	unbranded := e.AddTenant("plain", "plain.example")
	for root, name := range map[string]string{
		"/guides/": "Harbour", branded: "Acme <ID>", "/guides/for/unknown/": "Harbour", "/guides/for/" + string(unbranded.ID) + "/": "Harbour",
	} {
		crawler, sources := e.NewGuideCrawler(root), listPages(t, true)
		if crawler.Follow("the test", root); crawler.Files() < len(sources) {
			t.Errorf("%s leads to %d files, but there are %d guides", root, crawler.Files(), len(sources))
		}
		for _, source := range sources {
			page := e.Get(e.NewBrowser(), strings.Replace(ui.Domicile.GuideURL(ui.Guide(source)), "/guides/", root, 1))
			regiontest.WantTexts(t, page.Body, " · "+name+"</title>", `<a href="mailto:help@saas.example">Help</a>`, `!href="/guides`)
		}
	}
}

func TestGuides_returnNotFoundIfHidden(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	e.SetRegionBrand(ui.BrandSettings{}, false)
	_, branded := addBrandedTenant(e)
	for _, address := range []string{
		"/guides", "/guides/", "/guides/teams.html", "/guides/teams.md", "/guides/search-index.js", "/guides/screens/acme.png", branded,
		branded + "teams.html", strings.TrimSuffix(branded, "/"),
	} {
		if got := e.Get(e.NewBrowser(), address); got.Status != http.StatusNotFound {
			t.Errorf("%s: status %d", address, got.Status)
		}
	}
}

func TestGuides_addTheMissingSlash(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	for _, address := range []string{"/guides", "/guides/for/acme", "/guides/for/a%0d%0a%3Fb"} {
		if got := e.Do(e.NewBrowser(), "GET", address, nil); got.Status != http.StatusSeeOther || got.Header.Get("Location") != address+"/" {
			t.Errorf("%s: status %d to %q", address, got.Status, got.Header.Get("Location"))
		}
	}
}

func TestGuides_includeNoOtherPageOfTheManual(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	for _, source := range listPages(t, false) {
		name := strings.TrimPrefix(source, "docs/")
		if path.Dir(name) == "." { // A guide may have the same name as a page at the top.
			name = "../" + name
		}
		page := strings.TrimSuffix(name, ".md") + ".html"
		for _, address := range []string{name, page, "../" + page, "%2e%2e/" + name, "../../" + source, "project/" + page, "for/x/../" + name} {
			if got := e.Get(e.NewBrowser(), "/guides/"+address); got.Status != http.StatusNotFound {
				t.Errorf("/guides/%s: status %d to %q", address, got.Status, got.Header.Get("Location"))
			}
		}
	}
	index := e.Get(e.NewBrowser(), "/guides/search-index.js")
	regiontest.WantTexts(t, index.Body, "teams.html", "!operate/", "!reference/", "!domicile org")
}

func TestGuides_handleUnusualRequests(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	long := strings.Repeat("a", 8000)
	for _, c := range []struct {
		method, path string
		status       int
	}{
		{"GET", "/guides/teams.md", http.StatusFound},
		{"GET", "/guides/idp", http.StatusFound},
		{"HEAD", "/guides/teams.html", http.StatusOK},
		{"HEAD", "/guides/missing.html", http.StatusNotFound},
		{"POST", "/guides/teams.html", http.StatusMethodNotAllowed},
		{"DELETE", "/guides/", http.StatusMethodNotAllowed},
		{"GET", "/guides/" + long, http.StatusNotFound},
		{"GET", "/guides/" + strings.Repeat("../", 2000), http.StatusNotFound},
		{"GET", "/guides/for/" + long + "/", http.StatusOK},
		{"GET", "/guides/for/%3Cb%3E%ff/teams.html", http.StatusOK},
		{"GET", "/guides/for/", http.StatusNotFound},
		{"GET", "/guides/for/x/for/y/", http.StatusNotFound},
		{"GET", "/guides/teams.html%00", http.StatusNotFound},
		{"GET", "/guides/%ff%0d%0a", http.StatusNotFound},
		{"GET", "/guides/..%5cteams.html", http.StatusNotFound},
		{"GET", "/guides/screens/", http.StatusNotFound},
	} {
		got := e.Do(e.NewBrowser(), c.method, c.path, nil)
		if got.Status != c.status || strings.Contains(got.Body, "<b>") {
			t.Errorf("%s %.60s: status %d, want %d", c.method, c.path, got.Status, c.status)
		}
	}
}

func TestGuides_allowNoOtherHostAndScriptsOnlyForTheSearch(t *testing.T) {
	t.Parallel()
	e := regiontest.NewEnv(t, true)
	_, branded := addBrandedTenant(e)
	addresses := []string{"/guides/search.html", branded + "search.html", branded, "/guides/missing.html"}
	for _, source := range listPages(t, true) {
		addresses = append(addresses, ui.Domicile.GuideURL(ui.Guide(source)))
	}
	for _, address := range addresses {
		page := e.Get(e.NewBrowser(), address)
		policy, isSearch := page.Header.Get("Content-Security-Policy"), path.Base(address) == "search.html"
		if !strings.HasPrefix(policy, "default-src 'none';") || strings.Contains(policy, "script-src") != isSearch ||
			strings.Contains(page.Body, "<script") != isSearch {
			t.Errorf("%s has the policy %q", address, policy)
		}
		for directive := range strings.SplitSeq(policy, "; ") {
			_, sources, _ := strings.Cut(directive, " ")
			if page.Status == http.StatusOK && sources != "'self'" && sources != "'none'" {
				t.Errorf("%s allows %s", address, directive)
			}
		}
	}
}
