package ui

import (
	"html/template"
	"strings"
)

// Navigation holds the links around a page's content.
type Navigation struct {
	Menu        []Link // the sections; the current one is followed by its pages
	Breadcrumbs []Link // the pages above a detail page
	SearchURL   string
}

// Link is a link in the navigation.
type Link struct {
	Title   string // English title
	Icon    string // name of an icon; only for a section
	URL     string
	Current string // value of aria-current: "page", or "true" for a link above the current page
}

// renderLinks returns the markup of navigation links. Templates call it as "links". Every page has about a dozen of these links,
// and a loop in the template is much slower.
func (l *Language) renderLinks(links []Link) (template.HTML, error) {
	var b strings.Builder
	for _, link := range links {
		b.WriteString(`<a href="` + template.HTMLEscapeString(link.URL))
		if link.Current != "" {
			b.WriteString(`" aria-current="` + link.Current)
		}
		b.WriteString(`">`)
		if link.Icon != "" {
			icon, err := renderIcon(link.Icon)
			if err != nil {
				return "", err
			}
			b.WriteString(string(icon))
		}
		b.WriteString(template.HTMLEscapeString(l.Text(link.Title)) + "</a>")
	}
	return template.HTML(b.String()), nil
}
