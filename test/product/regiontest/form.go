package regiontest

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// DefaultFormValues returns the values that a browser would submit for an unedited form. It selects the form that has a
// button for the given action. If several forms match, it selects the form whose hidden fields match the given
// name-value pairs.
func DefaultFormValues(t testing.TB, page Reply, action string, hiddenFields ...string) url.Values {
	t.Helper()
	root, err := html.Parse(strings.NewReader(page.Body))
	if err != nil {
		t.Fatal(err)
	}
	for node := range root.Descendants() {
		if node.DataAtom != atom.Form || htmlAttr(node, "method") != "post" {
			continue
		}
		values, actions := parseFormControls(node)
		if values.Get("do") != action && !slices.Contains(actions, action) {
			continue
		}
		values.Set("do", action)
		matches := true
		for i := 0; i < len(hiddenFields); i += 2 {
			matches = matches && values.Get(hiddenFields[i]) == hiddenFields[i+1]
		}
		if matches {
			return values
		}
	}
	t.Fatalf("no form with action %q and hidden fields %v in\n%s", action, hiddenFields, page.Body)
	return nil
}

// parseFormControls returns the values that a browser would submit for a form (HTML §4.10.21.4). It also returns the
// actions of the form's buttons.
func parseFormControls(form *html.Node) (values url.Values, actions []string) {
	values = url.Values{}
	for node := range form.Descendants() {
		name := htmlAttr(node, "name")
		switch {
		case name == "" || hasHTMLAttr(node, "disabled"):
		case node.DataAtom == atom.Button:
			if name == "do" {
				actions = append(actions, htmlAttr(node, "value"))
			}
		case node.DataAtom == atom.Textarea:
			values.Add(name, strings.ReplaceAll(textContent(node), "\n", "\r\n"))
		case node.DataAtom == atom.Select:
			var options []*html.Node
			selected := 0
			for option := range node.Descendants() {
				if option.DataAtom == atom.Option {
					if hasHTMLAttr(option, "selected") {
						selected = len(options)
					}
					options = append(options, option)
				}
			}
			if value := htmlAttr(options[selected], "value"); hasHTMLAttr(options[selected], "value") {
				values.Add(name, value)
			} else {
				values.Add(name, textContent(options[selected]))
			}
		case node.DataAtom == atom.Input:
			if kind := htmlAttr(node, "type"); kind != "checkbox" && kind != "radio" || hasHTMLAttr(node, "checked") {
				values.Add(name, htmlAttr(node, "value"))
			}
		}
	}
	return values, actions
}

func htmlAttr(node *html.Node, name string) string {
	for _, a := range node.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func hasHTMLAttr(node *html.Node, name string) bool {
	return slices.ContainsFunc(node.Attr, func(a html.Attribute) bool { return a.Key == name })
}

func textContent(node *html.Node) string {
	var text strings.Builder
	for child := range node.Descendants() {
		if child.Type == html.TextNode {
			text.WriteString(child.Data)
		}
	}
	return text.String()
}

// WithFormValues copies a form and sets the given name-value pairs in the copy.
func WithFormValues(form url.Values, fields ...string) url.Values {
	filled := maps.Clone(form)
	for i := 0; i < len(fields); i += 2 {
		filled[fields[i]] = []string{fields[i+1]}
	}
	return filled
}
