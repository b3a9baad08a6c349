package ui

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// Form is a form of the console that posts to its own page, as a browser sees it. Templates write plain HTML; this file and fault.go
// add the behaviour that all forms share, so that no template can forget it.
//
// Its hidden fields identify the resource, and the other fields hold its values.
type Form struct {
	parts    []part // its markup, from <form> to </form>
	controls []*control
	about    url.Values // hidden fields
	buttons  url.Values
}

// Hidden fields that forms use internally. No operation knows them.
const (
	fieldWas  = "_was"  // a digest of each field's value when the form was shown
	FieldKept = "_kept" // a secret that was typed into a refused form: the name of its field, a space, and the result of Console.Keep
)

// control is an element of a form field: an input, a select or a textarea.
type control struct {
	name    string
	kind    string // the type of an input, or "select", "textarea"
	at      int    // its tag among the parts
	end     int    // the part after which a message about it can be inserted
	options []int  // of a select
	details []int  // around it
	label   string // around it
}

// value returns what a browser sends for the control as it stands in the page; not ok: nothing.
func (f *Form) value(c *control) (string, bool) {
	tag := &f.parts[c.at]
	switch c.kind {
	case "checkbox", "radio":
		value, given := tag.lookUp("value")
		if !given {
			value = "on"
		}
		return value, tag.has("checked")
	case "textarea":
		if next := &f.parts[c.at+1]; next.kind == html.TextToken {
			return strings.TrimPrefix(next.text(), "\n"), true
		}
		return "", true
	case "select":
		option := f.chosen(c)
		if option < 0 {
			return "", false
		}
		return f.optionValue(option), true
	default:
		return tag.get("value"), true
	}
}

// chosen returns the part of the option that is chosen; less than 0: there is none.
func (f *Form) chosen(c *control) int {
	for _, option := range slices.Backward(c.options) {
		if f.parts[option].has("selected") {
			return option
		}
	}
	if len(c.options) == 0 {
		return -1
	}
	return c.options[0]
}

func (f *Form) optionValue(option int) string {
	if value, given := f.parts[option].lookUp("value"); given {
		return value
	}
	return f.optionText(option)
}

func (f *Form) optionText(option int) string {
	if next := &f.parts[option+1]; next.kind == html.TextToken {
		return strings.TrimSpace(next.text())
	}
	return ""
}

// Fields lists what people can change, in the order of the page.
func (f *Form) Fields() []string {
	var names []string
	for _, c := range f.controls {
		if c.kind != "hidden" && !slices.Contains(names, c.name) {
			names = append(names, c.name)
		}
	}
	return names
}

// Values returns what a browser sends for an untouched field.
func (f *Form) Values(name string) (values []string) {
	for _, c := range f.controls {
		if c.name == name {
			if value, sent := f.value(c); sent {
				values = append(values, value)
			}
		}
	}
	return values
}

// Words returns what people read in a field; empty: there is nothing in it.
func (f *Form) Words(name string) string {
	var words []string
	for _, c := range f.controls {
		value, sent := f.value(c)
		switch {
		case c.name != name || !sent || c.kind == "hidden":
			continue
		case c.kind == "checkbox" || c.kind == "radio":
			value = strings.Join(strings.Fields(cmp.Or(c.label, f.parts[c.at].get("aria-label"))), " ")
		case c.kind == "select":
			value = f.optionText(f.chosen(c))
		case c.kind == "textarea":
			value = strings.Join(strings.FieldsFunc(value, func(r rune) bool { return r == '\n' || r == '\r' }), ", ")
		}
		if value = strings.TrimSpace(value); value != "" {
			words = append(words, value)
		}
	}
	return strings.Join(words, ", ")
}

// Is reports whether this is the form that was submitted.
func (f *Form) Is(sent url.Values) bool {
	do := sent.Get("do")
	if do != f.about.Get("do") && !slices.Contains(f.buttons["do"], do) {
		return false
	}
	for name, values := range f.about {
		if name != "do" && name != "version" && !slices.Equal(sent[name], values) {
			return false
		}
	}
	for name := range sent {
		known := f.about.Has(name) || f.buttons.Has(name) || name == "sure" || strings.HasPrefix(name, "_")
		if !known && !slices.ContainsFunc(f.controls, func(c *control) bool { return c.name == name }) {
			return false
		}
	}
	return true
}

// ofRows reports whether the page itself compares and shows the typed input, as a form with a variable number of rows does.
func (f *Form) ofRows() bool { return f.parts[0].has("data-rows") }

// was returns a digest of each field's value.
func (f *Form) was() string {
	digests := url.Values{}
	for _, name := range f.Fields() {
		digests.Set(name, digestOf(f.Values(name)))
	}
	return digests.Encode()
}

func digestOf(values []string) string {
	sum := sha256.New()
	for _, value := range values {
		sum.Write([]byte(strings.TrimSpace(strings.ReplaceAll(value, "\r\n", "\n"))))
		sum.Write([]byte{0})
	}
	return base64.RawURLEncoding.EncodeToString(sum.Sum(nil)[:6])
}

// Merge compares a submitted form with its current state. Fields that the sender did not touch get their current values; both lists the
// fields that the sender and somebody else changed differently.
func (f *Form) Merge(sent url.Values) (untouched, both []string) {
	was, err := url.ParseQuery(sent.Get(fieldWas))
	if err != nil || f.ofRows() {
		return nil, nil
	}
	for _, name := range f.Fields() {
		now := f.Values(name)
		before, typed, present := was.Get(name), digestOf(sent[name]), digestOf(now)
		switch {
		case before == "" || typed == present && typed != before:
		case typed == before:
			untouched = append(untouched, name)
			sent[name] = now
		case present != before:
			both = append(both, name)
		}
	}
	return untouched, both
}

// eachForm copies a page and lets a callback change each of its forms. The callback gets the page so far, and the positions of the collapsible
// elements around the form.
func eachForm(page []byte, change func(f *Form, before []byte, folds []int) []byte) []byte {
	out := make([]byte, 0, len(page)+len(page)/8)
	var folds []int
	for parts := split(page, "button", "details", "form", "input", "label", "option", "select", "textarea"); len(parts) > 0; {
		next, length := &parts[0], 1
		switch {
		case next.tag == "form" && next.get("method") == "post" && (!next.has("action") || next.has("data-rows")):
			for length < len(parts) && (parts[length-1].tag != "form" || parts[length-1].kind != html.EndTagToken) {
				length++
			}
			form := &Form{parts: parts[:length:length], about: url.Values{}, buttons: url.Values{}}
			form.read()
			out, parts = change(form, out, folds), parts[length:]
			continue
		case next.tag == "details" && next.kind == html.StartTagToken:
			folds = append(folds, len(out))
		case next.tag == "details" && len(folds) > 0:
			folds = folds[:len(folds)-1]
		}
		out, parts = append(out, next.raw...), parts[1:]
	}
	return out
}

// read finds the fields of the form.
func (f *Form) read() {
	var list *control      // a select that is open
	var inLabel []*control // controls of a label that is open
	var label strings.Builder
	var folds []int
	labelled := false
	for i := range f.parts {
		p := &f.parts[i]
		begins := p.kind == html.StartTagToken || p.kind == html.SelfClosingTagToken
		switch {
		case p.kind == html.TextToken && labelled && list == nil:
			label.WriteString(p.text())
		case begins && p.tag == "details":
			folds = append(folds, i)
		case p.tag == "details" && len(folds) > 0:
			folds = folds[:len(folds)-1]
		case begins && p.tag == "label":
			labelled, inLabel = true, nil
			label.Reset()
		case p.tag == "label":
			for _, c := range inLabel {
				c.label, c.end = label.String(), i
			}
			labelled = false
		case begins && p.tag == "button" && p.has("name"):
			f.buttons.Add(p.get("name"), p.get("value"))
		case begins && p.tag == "option" && list != nil:
			list.options = append(list.options, i)
		case p.kind == html.EndTagToken && p.tag == "select":
			list = nil
		case begins && (p.tag == "input" || p.tag == "select" || p.tag == "textarea") && p.has("name") && !p.has("disabled"):
			c := &control{name: p.get("name"), kind: p.tag, at: i, end: i, details: slices.Clone(folds)}
			if f.controls = append(f.controls, c); labelled {
				inLabel = append(inLabel, c)
			}
			switch p.tag {
			case "input":
				c.kind = strings.ToLower(p.get("type"))
			case "select":
				list = c
			}
		}
		if p.kind == html.EndTagToken && (p.tag == "select" || p.tag == "textarea") && len(f.controls) > 0 {
			f.controls[len(f.controls)-1].end = i
		}
	}
	f.sortOut()
}

// sortOut finds the hidden fields that identify the resource. Other hidden fields belong to a visible one: the value of an unticked box, or
// a read-only cell of a table.
func (f *Form) sortOut() {
	seen := f.Fields()
	f.controls = slices.DeleteFunc(f.controls, func(c *control) bool {
		about := c.kind == "hidden" && !slices.Contains(seen, c.name)
		if about {
			f.about.Add(c.name, f.parts[c.at].get("value"))
		}
		return about
	})
}
