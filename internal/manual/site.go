package manual

import (
	"io/fs"
	"path"
	"strings"
	"sync"

	"domicile/internal/ui"
)

// Site is a website with all or a part of the manual. It is safe for concurrent use.
type Site struct {
	sources fs.FS
	root    string // the source directory that holds the home page
	title   string
	isWhole bool // the site also has the files outside of root

	contents    func() *contents
	searchIndex func() []byte
}

const docsDirectory = "docs"

// NewManual returns the whole manual. The sources must have their paths in the repository.
func NewManual(sources fs.FS) *Site {
	return newSite(&Site{sources: sources, root: docsDirectory, title: "Manual", isWhole: true})
}

// NewGuides returns only the guides for customers. Their links to other pages become plain text.
func NewGuides(sources fs.FS) *Site {
	return newSite(&Site{sources: sources, root: ui.GuidesDirectory, title: "Guides"})
}

func newSite(s *Site) *Site {
	s.contents, s.searchIndex = sync.OnceValue(s.readContents), sync.OnceValue(s.buildSearchIndex)
	return s
}

// contents lists a site's files.
type contents struct {
	pages map[string]*page  // by path in the site
	files map[string]string // the sources of pictures and downloads, by path in the site
	home  *page
}

// page is a Markdown file, or another text file that is shown as a listing.
type page struct {
	source, path string
	title        string
	parent       *page   // nil if no index lists the page
	children     []*page // in the order of the page's links
	body         func() *body
}

// pathOf returns the path in the site of a source file, or false if the site leaves out such files.
func (s *Site) pathOf(source string) (string, bool) {
	name, inRoot := strings.CutPrefix(source, s.root+"/")
	switch {
	case isPicture(source):
		return strings.CutPrefix(source, docsDirectory+"/")
	case !inRoot && !s.isWhole:
		return "", false
	case !inRoot:
		name = "project/" + source
	}
	if path.Base(name) == indexSource {
		return path.Join(path.Dir(name), indexPage), true
	}
	return strings.TrimSuffix(name, ".md") + ".html", true
}

const (
	indexSource = "README.md"
	indexPage   = "index.html"
)

func isPicture(name string) bool { return path.Ext(name) == ".png" || path.Ext(name) == ".svg" }

func (s *Site) readContents() *contents {
	c := &contents{pages: make(map[string]*page), files: make(map[string]string)}
	_ = fs.WalkDir(s.sources, ".", func(source string, entry fs.DirEntry, err error) error { // Embedded files are always readable.
		name, isIncluded := s.pathOf(source)
		switch {
		case err != nil || entry.IsDir() || !isIncluded:
		case isPicture(source):
			c.files[name] = source
		default:
			p := &page{source: source, path: name, title: readTitle(source, s.read(source))}
			p.body = sync.OnceValue(func() *body { return s.renderBody(p) })
			c.pages[name] = p
			if !isMarkdown(source) {
				c.files[strings.TrimSuffix(name, ".html")] = source
			}
		}
		return nil
	})
	c.home = c.pages[indexPage]
	s.addChildren(c, c.home)
	return c
}

func (s *Site) read(source string) []byte {
	content, _ := fs.ReadFile(s.sources, source)
	return content
}

// addChildren builds the navigation below an index. The index of a directory is its README.md, or the page that is named after it. An
// index's children are the pages to which it links, if they have no nearer index.
func (s *Site) addChildren(c *contents, index *page) {
	for _, source := range listLinkedFiles(index.source, s.read(index.source)) {
		name, _ := s.pathOf(source)
		if child := c.pages[name]; child != nil && child.parent == nil && c.findIndexOf(child) == index {
			child.parent, index.children = index, append(index.children, child)
		}
	}
	for _, child := range index.children {
		if c.isIndex(child) {
			s.addChildren(c, child)
		}
	}
}

// findIndexOf returns the nearest index above a page, or nil for the home page.
func (c *contents) findIndexOf(p *page) *page {
	for dir := p.path; dir != "."; {
		dir = path.Dir(dir)
		for _, name := range []string{path.Join(dir, indexPage), dir + ".html"} {
			if index := c.pages[name]; index != nil && index != p {
				return index
			}
		}
	}
	return nil
}

func (c *contents) isIndex(p *page) bool {
	for _, other := range c.pages {
		if c.findIndexOf(other) == p {
			return true
		}
	}
	return false
}

// relativeURL returns the link from one file of a site to another.
func relativeURL(from, to string) string {
	dirs := strings.Split(from, "/")
	dirs = dirs[:len(dirs)-1]
	for len(dirs) > 0 && strings.HasPrefix(to, dirs[0]+"/") {
		dirs, to = dirs[1:], to[len(dirs[0])+1:]
	}
	return strings.Repeat("../", len(dirs)) + to
}
