package ui

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/html"
)

// Fault is a validation error of a form.
type Fault struct {
	Field string // by its name in the API; empty: none in particular
	Text  string // a sentence
	At    string // id of the field in the page; empty: it has none. Render finds it.
}

// complete adds to a page's forms what their template cannot know: the values of their fields and, for a refused form, the typed input and the error
// at each field.
func (c *Console) complete(l *Language, page []byte) []byte {
	return eachForm(page, func(f *Form, before []byte, folds []int) []byte {
		added := make(map[int]string) // markup behind a part
		if len(f.Fields()) > 0 && !f.ofRows() {
			added[0] = hiddenField(fieldWas, f.was())
		}
		if c.Typed != nil && f.Is(c.Typed) {
			if !f.ofRows() {
				f.fill(c.Typed)
				f.keep(l, c.Typed, c.Keep, added)
			}
			if f.blame(c.Faults, added); c.Problem() {
				before = unfold(before, folds)
			}
		}
		for i := range f.parts {
			before = append(append(before, f.parts[i].raw...), added[i]...)
		}
		return before
	})
}

func hiddenField(name, value string) string {
	return fmt.Sprintf(`<input type="hidden" name="%s" value="%s">`, name, html.EscapeString(value))
}

// unfold opens the elements that begin at these positions, so that their content is visible.
func unfold(page []byte, folds []int) []byte {
	for _, at := range slices.Backward(folds) {
		page = slices.Insert(page, at+len("<details"), []byte(" open")...)
	}
	return page
}

// fill restores the typed input in the fields.
func (f *Form) fill(typed url.Values) {
	taken := make(map[string]int) // of several fields of a name, how many are filled
	for _, c := range f.controls {
		values, tag := typed[c.name], &f.parts[c.at]
		if c.kind == "checkbox" || c.kind == "radio" {
			tag.drop("checked")
			if value, _ := f.value(c); slices.Contains(values, value) {
				tag.set("checked", "")
			}
			continue
		}
		i := taken[c.name]
		if taken[c.name]++; i >= len(values) || c.kind == "hidden" || c.kind == "password" || c.kind == "file" {
			continue
		}
		switch c.kind {
		case "select":
			f.choose(c, values[i])
		case "textarea":
			f.write(c, values[i])
		default:
			tag.set("value", values[i])
		}
	}
}

func (f *Form) choose(c *control, value string) {
	if !slices.ContainsFunc(c.options, func(option int) bool { return f.optionValue(option) == value }) {
		return // it was never offered, or is not any more
	}
	for _, option := range c.options {
		if f.parts[option].drop("selected"); f.optionValue(option) == value {
			f.parts[option].set("selected", "")
		}
	}
}

// write replaces the text of a field of several lines. A browser leaves out the first line break.
func (f *Form) write(c *control, text string) {
	text = "\n" + html.EscapeString(text)
	if next := &f.parts[c.at+1]; next.kind == html.TextToken {
		next.raw = []byte(text)
		return
	}
	f.parts[c.at].raw = append(slices.Clip(f.parts[c.at].raw), text...)
}

// keep carries a typed secret along with the form, sealed: it never appears in the page in clear text.
func (f *Form) keep(l *Language, typed url.Values, seal func(field, secret string) string, added map[int]string) {
	for _, c := range f.controls {
		if secret := typed.Get(c.name); c.kind == "password" && secret != "" && seal != nil {
			tag := &f.parts[c.at]
			tag.drop("required")
			tag.set("placeholder", l.Text("As you typed it"))
			added[c.at] += hiddenField(FieldKept, c.name+" "+seal(c.name, secret))
		}
	}
}

// blame shows each error at its field, and focuses the first of these.
func (f *Form) blame(faults []Fault, added map[int]string) {
	found := false
	for i := range faults {
		fault := &faults[i]
		c := f.at(fault)
		if c == nil || fault.At != "" {
			continue
		}
		tag, id := &f.parts[c.at], fmt.Sprintf("fault-%d", i+1)
		if fault.At = tag.get("id"); fault.At == "" {
			fault.At = id + "-at"
			tag.set("id", fault.At)
		}
		tag.set("aria-invalid", "true")
		tag.set("aria-describedby", strings.TrimSpace(id+" "+tag.get("aria-describedby")))
		if !found {
			tag.set("autofocus", "")
		}
		added[c.end] += `<span class="fault" id="` + id + `">` + html.EscapeString(fault.Text) + `</span>`
		for _, fold := range c.details {
			f.parts[fold].set("open", "")
		}
		found = true
	}
}

var place = regexp.MustCompile(`\[(\d+)\]`)

// at finds the visible control of a field by its name in the API. For a list it is the item, if that has its own control. For an object or a table it
// is the control with the value that the error quotes, or else the first.
func (f *Form) at(fault *Fault) *control {
	if fault.Field == "" {
		return nil
	}
	item, seen := 0, 0
	if found := place.FindStringSubmatch(fault.Field); found != nil {
		_, _ = fmt.Sscan(found[1], &item)
	}
	name := place.ReplaceAllString(fault.Field, "")
	var exact, repeated, near *control
	for _, c := range f.controls {
		if c.kind == "hidden" {
			continue
		}
		if c.name == name {
			if seen <= item {
				exact = c
			}
			seen++
		}
		if strings.HasPrefix(c.name, name+".") || strings.HasSuffix(c.name, "."+name) {
			near = cmp.Or(near, c)
			if value, _ := f.value(c); value != "" && repeated == nil && strings.Contains(fault.Text, strconv.Quote(value)) {
				repeated = c
			}
		}
	}
	return cmp.Or(exact, repeated, near)
}
