package manual

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"domicile/internal/ui"
)

const (
	searchPath      = "search.html"
	searchIndexPath = "search-index.js"
)

// generatedFiles lists a site's files that have no source in the manual.
var generatedFiles = map[string]func(*Site, *ui.Brand) ([]byte, error){
	searchPath:      func(s *Site, brand *ui.Brand) ([]byte, error) { return s.layOutSearch(brand).render() },
	searchIndexPath: func(s *Site, _ *ui.Brand) ([]byte, error) { return s.searchIndex(), nil },
	"search.js":     func(*Site, *ui.Brand) ([]byte, error) { return assets.ReadFile("assets/search.js") },
	"icon.svg":      func(*Site, *ui.Brand) ([]byte, error) { return []byte(ui.Icon), nil },
	"manual.css": func(*Site, *ui.Brand) ([]byte, error) {
		style, err := assets.ReadFile("assets/manual.css")
		return append([]byte(ui.Colors), style...), err
	},
}

// readFile returns a file of the site. The error is fs.ErrNotExist if there is no such file.
func (s *Site) readFile(name string, brand *ui.Brand) ([]byte, error) {
	if generate, ok := generatedFiles[name]; ok {
		return generate(s, brand)
	}
	if source, ok := s.contents().files[name]; ok {
		return fs.ReadFile(s.sources, source)
	}
	if p, ok := s.contents().pages[name]; ok {
		return s.layOutPage(p, brand).render()
	}
	return nil, fs.ErrNotExist
}

// Write saves the site in a directory that is new, is empty, or holds an earlier copy. It returns the number of pages.
//
// Alerts and error messages name a page by its source, such as operate/restore.md. Each page therefore has a copy in a directory with
// that name, which any web server finds. A redirect without a script would lose the link's fragment.
func (s *Site) Write(dir string) (pages int, err error) {
	entries, _ := os.ReadDir(dir)
	if _, err := os.Stat(filepath.Join(dir, searchIndexPath)); len(entries) > 0 && err != nil {
		return 0, fmt.Errorf("%s contains other files; choose a new or empty directory", dir)
	}
	c := s.contents()
	for _, name := range slices.Concat(
		slices.Sorted(maps.Keys(generatedFiles)), slices.Sorted(maps.Keys(c.files)), slices.Sorted(maps.Keys(c.pages)),
	) {
		if err := writeFile(dir, name, func() ([]byte, error) { return s.readFile(name, ui.Domicile) }); err != nil {
			return 0, err
		}
	}
	for _, p := range c.pages {
		if source, ok := strings.CutPrefix(p.source, s.root+"/"); ok {
			l := s.layOutPage(p, ui.Domicile)
			l.Base = "../" + path.Base(p.path)
			if err := writeFile(dir, path.Join(source, indexPage), l.render); err != nil {
				return 0, err
			}
		}
	}
	return len(c.pages), nil
}

func writeFile(dir, name string, read func() ([]byte, error)) error {
	content, err := read()
	if err != nil {
		return fmt.Errorf("render %s: %w", name, err)
	}
	target := filepath.Join(dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	return os.WriteFile(target, content, 0o644)
}
