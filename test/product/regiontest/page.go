package regiontest

import (
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var returnToFieldPattern = regexp.MustCompile(`name="return_to" value="([^"]*)"`)

// ExtractReturnTo returns the value of the page's return_to field, or the default "/" if the page has none.
func ExtractReturnTo(page Reply) string {
	if found := returnToFieldPattern.FindStringSubmatch(page.Body); found != nil {
		return html.UnescapeString(found[1])
	}
	return "/"
}

// MainText returns the text of a page's <main> element, with single spaces between its parts.
func MainText(page Reply) string {
	_, main, _ := strings.Cut(page.Body, "<main")
	main, _, _ = strings.Cut(main, "</main>")
	return strings.Join(strings.Fields(html.UnescapeString(HTMLTagPattern.ReplaceAllString(main, " "))), " ")
}

// WantMainText checks that a page contains each text, and none of the texts that start with "!".
func WantMainText(t *testing.T, page Reply, texts ...string) {
	t.Helper()
	got := MainText(page)
	for _, text := range texts {
		if text, unwanted := strings.CutPrefix(text, "!"); strings.Contains(got, text) == unwanted {
			t.Errorf("status %d, contains %q: %t\n%s", page.Status, text, unwanted, got)
		}
	}
}

// HTMLTagPattern matches an HTML tag.
var HTMLTagPattern = regexp.MustCompile(`(?s)<[^>]*>`)

// ExtractHiddenFields returns the values of a page's hidden form fields.
func ExtractHiddenFields(page string) url.Values {
	values := make(url.Values)
	for _, field := range regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]*)"`).FindAllStringSubmatch(page,
		-1) {
		values.Set(field[1], html.UnescapeString(field[2]))
	}
	return values
}

// WantTexts checks that a page contains each text. A text that starts with "!" must be absent instead.
func WantTexts(t testing.TB, page string, texts ...string) {
	t.Helper()
	page = html.UnescapeString(page)
	for _, text := range texts {
		if absent, negated := strings.CutPrefix(text, "!"); strings.Contains(page, absent) == negated {
			_, main, _ := strings.Cut(page, "<main")
			t.Errorf("the page does not satisfy %q:\n%s", text, main[:min(len(main), 3000)])
		}
	}
}

// FindHiddenFormFields finds the first form that contains the named field, and returns that form's hidden fields.
func FindHiddenFormFields(t *testing.T, page, field string) url.Values {
	t.Helper()
	for _, form := range strings.Split(page, "<form")[1:] {
		form, _, _ = strings.Cut(form, "</form>")
		if !strings.Contains(form, `name="`+field+`"`) {
			continue
		}
		values := url.Values{}
		for _, input := range strings.Split(form, `type="hidden" name="`)[1:] {
			name, rest, _ := strings.Cut(input, `" value="`)
			value, _, _ := strings.Cut(rest, `"`)
			values.Set(name, strings.ReplaceAll(strings.ReplaceAll(value, "&amp;", "&"), "&#43;", "+"))
		}
		return values
	}
	t.Fatalf("no form with %s in\n%s", field, page)
	return nil
}
