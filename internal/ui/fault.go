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

// FormError is a validation error of a form.
type FormError struct {
	Field string // by its name in the API; empty: none in particular
	Text  string // a sentence
	At    string // id of the field in the page; empty: it has none. Render finds it.
}

// completeForms adds to a page's forms what their template cannot know: the values of their fields and, for a refused form, the typed input and the error
// at each field.
func (c *Console) completeForms(l *Language, page []byte) []byte {
	return rewriteForms(page, func(f *Form, before []byte, openDetails []int) []byte {
		added := make(map[int]string) // markup behind a part
		if len(f.Fields()) > 0 && !f.hasDynamicRows() {
			added[0] = hiddenField(fieldDigests, f.encodeDigests())
		}
		if c.Typed != nil && f.Matches(c.Typed) {
			if !f.hasDynamicRows() {
				f.restoreInput(c.Typed)
				f.retainSecrets(l, c.Typed, c.Keep, added)
			}
			if f.showErrors(c.Faults, added); c.Problem() {
				before = expandDetails(before, openDetails)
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

// expandDetails opens the elements that begin at these positions, so that their content is visible.
func expandDetails(page []byte, offsets []int) []byte {
	for _, offset := range slices.Backward(offsets) {
		page = slices.Insert(page, offset+len("<details"), []byte(" open")...)
	}
	return page
}

// restoreInput restores the typed input in the fields.
func (f *Form) restoreInput(submitted url.Values) {
	filled := make(map[string]int) // of several fields of a name, how many are filled
	for _, c := range f.controls {
		values, tag := submitted[c.name], &f.parts[c.start]
		if c.kind == "checkbox" || c.kind == "radio" {
			tag.removeAttr("checked")
			if value, _ := f.value(c); slices.Contains(values, value) {
				tag.setAttr("checked", "")
			}
			continue
		}
		i := filled[c.name]
		if filled[c.name]++; i >= len(values) || c.kind == "hidden" || c.kind == "password" || c.kind == "file" {
			continue
		}
		switch c.kind {
		case "select":
			f.selectOption(c, values[i])
		case "textarea":
			f.setTextarea(c, values[i])
		default:
			tag.setAttr("value", values[i])
		}
	}
}

func (f *Form) selectOption(c *control, value string) {
	if !slices.ContainsFunc(c.options, func(option int) bool { return f.optionValue(option) == value }) {
		return // it was never offered, or is not any more
	}
	for _, option := range c.options {
		if f.parts[option].removeAttr("selected"); f.optionValue(option) == value {
			f.parts[option].setAttr("selected", "")
		}
	}
}

// setTextarea replaces the text of a field of several lines. A browser leaves out the first line break.
func (f *Form) setTextarea(c *control, text string) {
	text = "\n" + html.EscapeString(text)
	if next := &f.parts[c.start+1]; next.kind == html.TextToken {
		next.raw = []byte(text)
		return
	}
	f.parts[c.start].raw = append(slices.Clip(f.parts[c.start].raw), text...)
}

// retainSecrets carries a typed secret along with the form, sealed: it never appears in the page in clear text.
func (f *Form) retainSecrets(l *Language, submitted url.Values, seal func(field, secret string) string, added map[int]string) {
	for _, c := range f.controls {
		if secret := submitted.Get(c.name); c.kind == "password" && secret != "" && seal != nil {
			tag := &f.parts[c.start]
			tag.removeAttr("required")
			tag.setAttr("placeholder", l.Text("As you typed it"))
			added[c.start] += hiddenField(FieldKept, c.name+" "+seal(c.name, secret))
		}
	}
}

// showErrors shows each error at its field, and focuses the first of these.
func (f *Form) showErrors(errs []FormError, added map[int]string) {
	found := false
	for i := range errs {
		formErr := &errs[i]
		c := f.findControl(formErr)
		if c == nil || formErr.At != "" {
			continue
		}
		tag, id := &f.parts[c.start], fmt.Sprintf("fault-%d", i+1)
		if formErr.At = tag.getAttr("id"); formErr.At == "" {
			formErr.At = id + "-at"
			tag.setAttr("id", formErr.At)
		}
		tag.setAttr("aria-invalid", "true")
		tag.setAttr("aria-describedby", strings.TrimSpace(id+" "+tag.getAttr("aria-describedby")))
		if !found {
			tag.setAttr("autofocus", "")
		}
		added[c.end] += `<span class="fault" id="` + id + `">` + html.EscapeString(formErr.Text) + `</span>`
		for _, details := range c.details {
			f.parts[details].setAttr("open", "")
		}
		found = true
	}
}

var listIndex = regexp.MustCompile(`\[(\d+)\]`)

// findControl finds the visible control of a field by its name in the API. For a list it is the item, if that has its own control. For an object or a table it
// is the control with the value that the error quotes, or else the first.
func (f *Form) findControl(formErr *FormError) *control {
	if formErr.Field == "" {
		return nil
	}
	item, seen := 0, 0
	if found := listIndex.FindStringSubmatch(formErr.Field); found != nil {
		_, _ = fmt.Sscan(found[1], &item)
	}
	name := listIndex.ReplaceAllString(formErr.Field, "")
	var exact, quoted, near *control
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
			if value, _ := f.value(c); value != "" && quoted == nil && strings.Contains(formErr.Text, strconv.Quote(value)) {
				quoted = c
			}
		}
	}
	return cmp.Or(exact, quoted, near)
}
