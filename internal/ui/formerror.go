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

// FormError is a validation error in a submitted form.
type FormError struct {
	Field     string // field name in the API; empty if the error is about the whole form
	Text      string // complete sentence
	ElementID string // HTML ID of the field, set by Render; empty if the page has no such field
}

// populateForms post-processes a rendered page to add form data that the templates do not have. Each form gets a digest
// of its field values. A rejected form also gets the submitted input, and an error message next to each invalid field.
func (c *Console) populateForms(l *Language, page []byte) []byte {
	return rewriteForms(page, func(f *Form, before []byte, openDetails []int) []byte {
		added := make(map[int]string) // maps a part's index to the markup to insert after that part
		if len(f.Fields()) > 0 && !f.hasDynamicRows() {
			added[0] = hiddenField(FieldWas, f.encodeFieldDigests())
		}
		if c.Submitted != nil && f.Matches(c.Submitted) {
			if !f.hasDynamicRows() {
				f.restoreInput(c.Submitted, added)
				f.retainHiddenInput(l, c, added)
			}
			if f.showErrors(c.Errors, added); c.HasErrors() {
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

// expandDetails expands the <details> elements at the given offsets by adding the "open" attribute.
func expandDetails(page []byte, offsets []int) []byte {
	for _, offset := range slices.Backward(offsets) {
		page = slices.Insert(page, offset+len("<details"), []byte(" open")...)
	}
	return page
}

// restoreInput fills the fields with the submitted values.
func (f *Form) restoreInput(submitted url.Values, added map[int]string) {
	filled := make(map[string]int) // number of fields filled so far, by name
	for _, c := range f.controls {
		values, tag := submitted[c.name], &f.parts[c.start]
		if c.kind == "checkbox" || c.kind == "radio" {
			tag.removeAttr("checked")
			if value, _ := f.controlValue(c); slices.Contains(values, value) {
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
			f.setTextarea(c, values[i], added)
		default:
			tag.setAttr("value", values[i])
		}
	}
}

func (f *Form) selectOption(c *control, value string) {
	if !slices.ContainsFunc(c.options, func(option int) bool { return f.optionValue(option) == value }) {
		return // the value is not among the current options
	}
	for _, option := range c.options {
		if f.parts[option].removeAttr("selected"); f.optionValue(option) == value {
			f.parts[option].setAttr("selected", "")
		}
	}
}

// setTextarea replaces the content of a textarea. It prepends a newline, because browsers strip one leading newline.
func (f *Form) setTextarea(c *control, text string, added map[int]string) {
	text = "\n" + html.EscapeString(strings.ReplaceAll(text, "\r\n", "\n"))
	if next := &f.parts[c.start+1]; next.kind == html.TextToken {
		next.raw = []byte(text)
		return
	}
	added[c.start] += text
}

// retainHiddenInput stores submitted secrets and files in encrypted hidden fields, because a page cannot fill in those
// controls. The user then does not have to enter them again after a form is rejected. A rejected file is not kept.
func (f *Form) retainHiddenInput(l *Language, page *Console, added map[int]string) {
	for _, c := range f.controls {
		value, tag := page.Submitted.Get(c.name), &f.parts[c.start]
		if value == "" || page.SealSecret == nil {
			continue
		}
		switch {
		case c.kind == "password":
			tag.setAttr("placeholder", l.Text("Leave blank to keep the value you entered"))
		case c.kind == "file" && !slices.ContainsFunc(page.Errors, func(e FormError) bool { return e.Field == c.name }):
			added[c.start] += `<span class="hint">` + html.EscapeString(l.Text("The file that you chose is still attached.")) + `</span>`
		default:
			continue
		}
		tag.removeAttr("required")
		added[c.start] += hiddenField(FieldKept, c.name+" "+page.SealSecret(c.name, value))
	}
}

// showErrors shows each error next to its field, and gives focus to the field with the first error.
func (f *Form) showErrors(errs []FormError, added map[int]string) {
	found := false
	for i := range errs {
		formErr := &errs[i]
		c := f.findControl(formErr)
		if c == nil || formErr.ElementID != "" {
			continue
		}
		tag, id := &f.parts[c.start], fmt.Sprintf("fault-%d", i+1)
		if formErr.ElementID = tag.getAttr("id"); formErr.ElementID == "" {
			formErr.ElementID = id + "-at"
			tag.setAttr("id", formErr.ElementID)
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

// findControl returns the visible control for the field that an error refers to, or nil if there is none. For an error
// in a list item, it prefers that item's control. For an error in an object or a table, it prefers the control whose
// value is quoted in the error message, and falls back to the first control.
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
			if value, _ := f.controlValue(c); value != "" && quoted == nil &&
				strings.Contains(formErr.Text, strconv.Quote(value)) {
				quoted = c
			}
		}
	}
	return cmp.Or(exact, quoted, near)
}
