package ui

import (
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"golang.org/x/text/feature/plural"
	"golang.org/x/text/language"
	textmessage "golang.org/x/text/message"

	"domicile/internal/message"
)

// The texts of the pages in each language: the files of translations/de have the German one of each English text. A language is added by its
// folder.
//
//go:embed translations
var textFiles embed.FS

// Language is one that pages are shown in.
type Language struct {
	Code    string // "en", as HTML and the cookie have it
	Name    string // as its speakers call it
	tag     language.Tag
	texts   map[string]pluralForms  // by the English text
	catalog func() *message.Catalog // of the formats in api.json
	printer *textmessage.Printer    // writes numbers as the language does
}

// pluralForms are those of a text that depend on its first number: "one", "few", "other" …, as of Unicode's plural rules.
type pluralForms map[string]string

// UnmarshalJSON reads a text that is the same for every number, or an object with its forms.
func (f *pluralForms) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil {
		*f = pluralForms{"other": text}
		return nil
	}
	return json.Unmarshal(data, (*map[string]string)(f))
}

// languageName is the text under which a language says what it is called.
const languageName = "English"

func readLanguages() []*Language {
	english := readLanguage("en")
	all := []*Language{english} // untranslated texts stay English
	for _, folder := range must(textFiles.ReadDir("translations")) {
		if folder.Name() != english.Code {
			all = append(all, readLanguage(folder.Name()))
		}
	}
	return all
}

func readLanguage(code string) *Language {
	tag := language.MustParse(code)
	l := &Language{Code: code, tag: tag, texts: map[string]pluralForms{}, printer: textmessage.NewPrinter(tag)}
	var formats []string
	for _, file := range must(fs.Glob(textFiles, "translations/"+code+"/*.json")) {
		texts := make(map[string]pluralForms)
		if err := json.Unmarshal(must(textFiles.ReadFile(file)), &texts); err != nil {
			panic(fmt.Errorf("%s: %w", file, err))
		}
		maps.Copy(l.texts, texts)
		if path.Base(file) == "api.json" {
			formats = slices.Sorted(maps.Keys(texts))
		}
	}
	l.catalog = sync.OnceValue(func() *message.Catalog { return message.NewCatalog(formats) })
	l.Name = l.Text(languageName)
	return l
}

// Has reports whether the language has an English text.
func (l *Language) Has(english string) bool { return l.texts[english] != nil }

// Text returns an English text in the language. With values it is a format as of fmt, and the first whole number among them chooses
// the form.
func (l *Language) Text(english string, values ...any) string {
	format := english
	if forms, ok := l.texts[english]; ok {
		format = forms["other"]
		if form, ok := forms[l.pluralCategory(values)]; ok {
			format = form
		}
	}
	if len(values) == 0 {
		return format
	}
	return l.printer.Sprintf(format, values...)
}

// FormatTime writes a time for people; console.js shows them their own zone in its place.
func (l *Language) FormatTime(t time.Time) string {
	return t.UTC().Format(l.Text("Jan 2, 2006, 3:04 PM UTC"))
}

// FormatDate writes the day of a time.
func (l *Language) FormatDate(t time.Time) string { return t.UTC().Format(l.Text("Jan 2, 2006")) }

// FormatLastDay writes the last day before an end.
func (l *Language) FormatLastDay(end time.Time) string { return l.FormatDate(end.Add(-time.Second)) }

// FormatDuration formats a duration in the largest unit that divides it.
func (l *Language) FormatDuration(seconds int64) string {
	for _, unit := range []struct {
		text    string
		seconds int64
	}{{"%d days", 24 * 3600}, {"%d hours", 3600}, {"%d minutes", 60}} {
		if seconds%unit.seconds == 0 {
			return l.Text(unit.text, int(seconds/unit.seconds))
		}
	}
	return l.Text("%d seconds", int(seconds))
}

// TextWithArgs is Text for values in a list.
func (l *Language) TextWithArgs(english string, values []any) string {
	return l.Text(english, values...)
}

// Bold is Text as HTML, with bold values.
func (l *Language) Bold(english string, values ...any) template.HTML {
	bold := make([]any, len(values))
	for i, value := range values {
		bold[i] = "<strong>" + template.HTMLEscapeString(fmt.Sprint(value)) + "</strong>"
	}
	return template.HTML(fmt.Sprintf(template.HTMLEscapeString(l.Text(english)), bold...))
}

var formNames = map[plural.Form]string{
	plural.Zero: "zero", plural.One: "one", plural.Two: "two", plural.Few: "few", plural.Many: "many", plural.Other: "other",
}

func (l *Language) pluralCategory(values []any) string {
	for _, value := range values {
		if n, ok := value.(int); ok {
			return formNames[plural.Cardinal.MatchPlural(l.tag, max(n, -n), 0, 0, 0, 0)]
		}
	}
	return "other"
}

// Languages lists all languages, English first.
func (p *Pages) Languages() []*Language { return p.languages }

// LanguageFor returns the language that somebody chose, or else the one that suits the browser best (RFC 9110 §12.5.4).
func (p *Pages) LanguageFor(chosen, accept string) *Language {
	for _, l := range p.languages {
		if l.Code == chosen {
			return l
		}
	}
	wanted, _, _ := language.ParseAcceptLanguage(accept) // an invalid header is ignored
	_, i, _ := p.matcher.Match(wanted...)
	return p.languages[i]
}
