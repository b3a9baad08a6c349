package ui

import (
	"html/template"
	"strings"
)

// Navigation holds the links around a page's content. A page has tabs or breadcrumbs, but not both.
type Navigation struct {
	Menu        []Link
	Tabs        []Link
	Breadcrumbs []Link // the pages above a detail page
	SearchURL   string
}

// Link is a link in the navigation.
type Link struct {
	Title   string // English title
	Icon    string // name of an icon; only in the menu
	URL     string
	Current bool
}

// renderLinks returns the markup of navigation links. The current link gets the given value for aria-current. Templates call
// it as "links". Every page has about a dozen of these links, and a loop in the template is much slower.
func (l *Language) renderLinks(links []Link, current string) (template.HTML, error) {
	var b strings.Builder
	for _, link := range links {
		b.WriteString(`<a href="` + template.HTMLEscapeString(link.URL))
		if link.Current {
			b.WriteString(`" aria-current="` + current)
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
