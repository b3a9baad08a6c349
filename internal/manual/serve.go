package manual

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"

	"domicile/internal/ui"
)

const pagePolicy = "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'"

// Serve responds with the file at a path of the site, which has no leading slash. If there is no such file, it writes nothing and
// returns fs.ErrNotExist.
func (s *Site) Serve(w http.ResponseWriter, r *http.Request, name string, brand *ui.Brand) error {
	if name == "" || strings.HasSuffix(name, "/") && !strings.HasSuffix(name, ".md/") {
		name += indexPage
	}
	content, err := s.readFile(name, brand)
	if errors.Is(err, fs.ErrNotExist) {
		return s.redirect(w, name)
	}
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Security-Policy", policyFor(name))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "private, no-cache") // An upgrade or a new brand changes the files, but not their names.
	h.Set("ETag", fmt.Sprintf(`"%.12x"`, sha256.Sum256(content)))
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	return nil
}

func policyFor(name string) string {
	switch {
	case name == searchPath:
		return pagePolicy + "; script-src 'self'"
	case path.Ext(name) == ".svg":
		return "default-src 'none'; style-src 'unsafe-inline'; sandbox"
	}
	return pagePolicy
}

// redirect sends the browser to a page that was named by its source, or to the index of a directory.
func (s *Site) redirect(w http.ResponseWriter, name string) error {
	for _, source := range []string{path.Join(s.root, name), path.Join(s.root, name, indexSource), path.Clean(name)} {
		if target, ok := s.pathOf(source); ok && s.contents().pages[target] != nil {
			w.Header().Set("Location", "./"+relativeURL(name, target))
			w.WriteHeader(http.StatusFound)
			return nil
		}
	}
	return fs.ErrNotExist
}

// ServeHTTP serves the site at the root of a host, with Domicile's brand.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "The manual can only be read.", http.StatusMethodNotAllowed)
		return
	}
	switch err := s.Serve(w, r, strings.TrimPrefix(r.URL.Path, "/"), ui.Domicile); {
	case errors.Is(err, fs.ErrNotExist):
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte(notFoundPage))
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

const notFoundPage = `<!doctype html>
<html lang="en"><meta name="viewport" content="width=device-width, initial-scale=1"><title>Page not found</title>
<link rel="stylesheet" href="/manual.css"><main><h1>Page not found</h1><p>The manual has no such page.
<a href="/search.html">Search it</a>, or start at its <a href="/">first page</a>.</p></main></html>
`
