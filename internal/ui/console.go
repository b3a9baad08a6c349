package ui

import (
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"time"
)

// Console is a page of the console: its content, and the navigation around it.
type Console struct {
	Frame
	File         string                 // of its template, below templates/console
	Home         string                 // address of the first page
	Organization string                 // its name; empty: a page about the region
	Suspended    bool                   // the organization is
	Person       string                 // who is signed in
	Guest        bool                   // who has no account
	Operator     bool                   // the visitor can also open the region's pages
	Closed       func(path string) bool // whether the visitor may not open a page; nil: they may open all
	Menu         []Menu
	Done         string                            // the result of the previous form; empty: there was none
	Undo         string                            // address of the page that undoes it; empty: none
	Faults       []FormError                       // why a form was refused; empty: none was
	There        string                            // address of the page of the conflicting resource; empty: none
	Typed        url.Values                        // of a form that was sent and is shown again
	Keep         func(field, secret string) string // seals a secret that was typed, so that it stays with a refused form
	Call         string                            // the equivalent API call, such as "GET /api/v1/…"
	Data         any                               // one of the structs of package httpapi/pages
	Content      template.HTML                     // the output of Render
}

// Menu is one group of the navigation.
type Menu struct {
	Title string // empty for the first
	Items []MenuItem
}

// MenuItem leads to a page.
type MenuItem struct {
	Title   string
	URL     string
	Current bool
}

func (c Console) template() string { return "console/" + c.File + ".html" }

// Problem reports whether a form was refused.
func (c Console) Problem() bool { return len(c.Faults) > 0 }

// Value returns the initial value of a field. Typed input is restored automatically.
func (Console) Value(_, initial string) string { return initial }

// fieldArgs describes a form field for the template of that name: its name in the API and, by key, "type", "begins" (the initial value),
// "hint", "example" and "required".
func fieldArgs(page Console, name, label string, options ...any) map[string]any {
	args := map[string]any{"name": name, "label": label, "type": "text", "begins": ""}
	for i := 0; i+1 < len(options); i += 2 {
		args[options[i].(string)] = options[i+1]
	}
	args["value"] = page.Value(name, fmt.Sprint(args["begins"]))
	return args
}

// lastDay returns the last day before a time of the API: in a form, a day counts to its end.
func lastDay(timestamp string) string {
	end, err := time.Parse(time.RFC3339, timestamp)
	if err != nil {
		return ""
	}
	return end.UTC().Add(-time.Second).Format(time.DateOnly)
}

// formatBytes writes a number of bytes with three digits at most.
func formatBytes(n uint64) string {
	size, unit := float64(n), 0
	for ; size >= 999.5 && unit < len(sizeUnits)-1; unit++ { // which would be written as 1e+03
		size /= 1000
	}
	return fmt.Sprintf("%.3g %s", size, sizeUnits[unit])
}

var sizeUnits = []string{"B", "kB", "MB", "GB", "TB"}

// isSecret reports whether a form field holds a value that must not appear in a page.
func isSecret(field string) bool {
	return strings.HasSuffix(field, "secret") || strings.Contains(field, "password")
}

// templateFuncs are what templates write values with.
var templateFuncs = map[string]any{
	"field":    fieldArgs,
	"join":     strings.Join,
	"add":      func(a, b int) int { return a + b },
	"list":     func(texts ...string) []string { return texts },
	"date":     lastDay,
	"secret":   isSecret,
	"sentence": ToSentence,
	"iso":      func(t time.Time) string { return t.UTC().Format(time.RFC3339) },
	"bytes":    formatBytes,
	// lines is a list as a field of several lines has it.
	"lines": func(lines []string) string { return strings.Join(lines, "\n") },
}
