package main

import (
	"bytes"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/html"

	"domicile/console"
)

// anyValue stands in a request's name for a value that differs between the regions, such as an ID or a page token.
const anyValue = "…"

// consolePages returns the paths of the operator's pages and those of an organization, as this tree declares them.
func consolePages() (paths []string) {
	add := func(root string, pages []console.Page) {
		for _, page := range pages {
			if paths = append(paths, root+page.Path); page.Download != nil {
				paths = append(paths, root+page.Path+".csv")
			}
		}
	}
	add(console.RootURL(""), console.RegionPages)
	add(path.Dir(console.RootURL("slug"))+"/{slug}", console.OrganizationPages)
	return paths
}

// A crawler finds the IDs, tabs, filters and searches of pages in their links and forms.
type crawler struct {
	patterns []string // the declared paths, in which ":id" stands for an ID
	expand   func(path string) (string, error)
	found    []sweepRequest
	pages    map[string]sweepRequest // those without a query, by their expanded path
	seen     map[string]bool         // the names of the pages, alone and with each single parameter
}

// listPageRequests returns the requests for every page, and for each query parameter and value that a link or a form offers.
func listPageRequests(patterns []string, get getter, expand func(string) (string, error)) []sweepRequest {
	c := &crawler{patterns: patterns, expand: expand, pages: map[string]sweepRequest{}, seen: map[string]bool{}}
	for _, pattern := range patterns {
		if list, rest, hasID := strings.Cut(pattern, "/:id"); !hasID {
			c.addPage(newRequest("GET "+pattern, ""))
		} else {
			for _, id := range sweepIDs[path.Base(list)] {
				c.addPage(newRequest("GET "+list+"/"+id+rest, ""))
			}
		}
	}
	for i := 0; i < len(c.found); i++ { // The list grows.
		if request := c.found[i]; !strings.Contains(request.path, ".csv") {
			if body, err := get(request.path); err == nil { // The page's own row shows an error.
				c.visit(request, body)
			}
		}
	}
	for _, pattern := range patterns {
		if list, _, hasID := strings.Cut(pattern, "/:id"); hasID && sweepIDs[path.Base(list)] == nil && !c.seen["GET "+pattern] {
			c.found = append(c.found, sweepRequest{name: "GET " + pattern, method: "GET", problem: "no page links to it"})
		}
	}
	return c.found
}

// variableValue matches IDs, tokens, times and names.
var variableValue = regexp.MustCompile(`[0-9].*[0-9]|^[0-9]|[A-Z ]`)

func (c *crawler) addPage(page sweepRequest) {
	expanded, _ := c.expand(page.path)
	c.found, c.pages[expanded], c.seen[page.name] = append(c.found, page), page, true
}

// addQuery adds a page with a query, unless each of its parameters has already been found. That bounds the combinations.
func (c *crawler) addQuery(page sweepRequest, query url.Values) {
	isNew, request, separator := false, page, "?"
	for _, key := range slices.Sorted(maps.Keys(query)) {
		shown, sent := generalize(key, query.Get(key))
		pair := c.scopeOf(page) + "?" + key + "=" + shown
		isNew, c.seen[pair] = isNew || !c.seen[pair], true
		request, separator = request.extend(separator+key+"="+shown, separator+key+"="+sent), "&"
	}
	if isNew {
		c.found = append(c.found, request)
	}
}

// scopeOf returns what a page shares its parameters with. The steps of a guided task pass theirs on to each other, so they count as one.
func (c *crawler) scopeOf(page sweepRequest) string {
	if task := path.Dir(page.path); slices.Contains(c.patterns, page.path) && slices.Contains(c.patterns, path.Dir(task)) {
		return task + "/*"
	}
	return page.name
}

// generalize returns a parameter's value as it is named and as it is sent, so that the regions get the same request.
func generalize(key, value string) (shown, sent string) {
	switch {
	case placeholder.MatchString(value):
		return value, value
	case key == "search" && !slices.Contains(sweepTexts, value):
		return sweepTexts[0], sweepTexts[0]
	case key != "page_token" && !variableValue.MatchString(value):
		return value, url.QueryEscape(value)
	case sweepSamples[key] != nil:
		return sweepSamples[key][0], sweepSamples[key][0]
	}
	return anyValue, url.QueryEscape(value)
}

// identify returns the page at a path. Of the pages of one kind of resource, only the chosen ones count, or else the first.
func (c *crawler) identify(target string) (sweepRequest, bool) {
	if page, ok := c.pages[target]; ok {
		return page, true
	}
	for _, pattern := range c.patterns {
		list, rest, hasID := strings.Cut(pattern, "/:id")
		if !hasID || sweepIDs[path.Base(list)] != nil || c.seen["GET "+pattern] {
			continue
		}
		prefix, _ := c.expand(list + "/")
		id, hasPrefix := strings.CutPrefix(target, prefix)
		id, hasSuffix := strings.CutSuffix(id, rest)
		if hasPrefix && hasSuffix && id != "" && !strings.Contains(id, "/") {
			page := sweepRequest{name: "GET " + pattern, method: "GET", path: target}
			c.addPage(page)
			return page, true
		}
	}
	return sweepRequest{}, false
}

// visit adds the pages that a page's links and forms lead to.
func (c *crawler) visit(request sweepRequest, body []byte) {
	expanded, _ := c.expand(request.path)
	base, err := url.Parse(expanded)
	if err != nil {
		return
	}
	document, err := html.Parse(bytes.NewReader(body))
	if err != nil {
		return
	}
	for node := range document.Descendants() {
		isLink, isForm := node.Data == "a", node.Data == "form" && attribute(node, "method") != "post"
		if node.Type != html.ElementNode || !isLink && !isForm {
			continue
		}
		target, err := base.Parse(attribute(node, "href") + attribute(node, "action"))
		if err != nil || target.Host != "" {
			continue
		}
		page, ok := c.identify(target.EscapedPath())
		if ok && isLink {
			c.addQuery(page, target.Query())
		} else if ok {
			for _, query := range listFormQueries(node) {
				c.addQuery(page, query)
			}
		}
	}
}

// listFormQueries returns a query for each choice in a form. Each also has the form's hidden fields.
func listFormQueries(form *html.Node) (queries []url.Values) {
	hidden := url.Values{}
	choose := func(name string, values ...string) {
		for _, value := range values {
			if name != "" && value != "" {
				queries = append(queries, url.Values{name: {value}})
			}
		}
	}
	for node := range form.Descendants() {
		name, value, kind := attribute(node, "name"), attribute(node, "value"), attribute(node, "type")
		switch {
		case node.Type != html.ElementNode:
		case node.Data == "select":
			for option := range node.Descendants() {
				choose(name, attribute(option, "value"))
			}
		case kind == "hidden" && value != "":
			hidden.Set(name, value)
		case kind == "checkbox", kind == "radio", node.Data == "button":
			choose(name, value)
		case node.Data == "input" && kind != "hidden":
			choose(name, listTypedValues(name)...)
		}
	}
	for _, query := range queries {
		for name := range hidden {
			if !query.Has(name) {
				query.Set(name, hidden.Get(name))
			}
		}
	}
	return queries
}

// listTypedValues returns what the sweep enters into a text field. Fields for users also take names.
func listTypedValues(name string) []string {
	return openAPIParameter{Name: name, Description: "name"}.listValues()
}

func attribute(node *html.Node, name string) string {
	for _, a := range node.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}
