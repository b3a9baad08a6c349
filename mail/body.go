package mail

import (
	_ "embed"
	"fmt"
	"html/template"
	"strings"

	"domicile/internal/ui"
)

// frame is the layout that all letters share.
type frame struct {
	*ui.Brand
	Region string // its name
}

// Picture returns the logo for letters in its display size, or nil. Few mail programs show SVG, and some ignore sizes in styles.
func (f *frame) Picture() *ui.Logo {
	const high, wide = 40, 220 // pixels at most
	logo := f.Logo
	if !f.Own || logo.Width == 0 || logo.Height == 0 {
		return nil
	}
	scale := min(1, high/float64(logo.Height), wide/float64(logo.Width))
	logo.Width, logo.Height = max(1, int(scale*float64(logo.Width))), max(1, int(scale*float64(logo.Height)))
	return &logo
}

// page is the HTML of a letter. Its styles stand where they count, because mail programs read no style sheets; it sets no colours but the
// button's, so that each mail program can show it in its own, dark ones too.
//
//go:embed letter.html
var page string

var pageTemplate = template.Must(template.New("letter").Funcs(template.FuncMap{
	"line": line, "logo": func() template.URL { return "cid:" + logoID },
}).Parse(page))

// line is a text as the body has it.
func line(text string) string { return clean(text, len(text)) }

// html returns the letter as HTML.
func (l *Letter) html(around *frame) (string, error) {
	var text strings.Builder
	err := pageTemplate.Execute(&text, struct {
		*Letter
		Frame    *frame
		Greeting string
		Foot     []string
	}{l, around, l.greeting(), l.foot(around)})
	return text.String(), err
}

// plain returns the letter as plain text.
func (l *Letter) plain(around *frame) string {
	var text strings.Builder
	l.write(&text)
	text.WriteString("\n-- \n") // mail programs show what follows in small print, and leave it out of answers
	for _, said := range append(l.foot(around), around.Support) {
		if said != "" {
			fmt.Fprintln(&text, line(said))
		}
	}
	return text.String()
}

// String returns the letter's own text, without the frame.
func (l *Letter) String() string {
	var text strings.Builder
	l.write(&text)
	return text.String()
}

func (l *Letter) write(text *strings.Builder) {
	fmt.Fprintln(text, l.greeting())
	paragraphs := func(all []string) {
		for _, said := range all {
			fmt.Fprintf(text, "\n%s\n", line(said))
		}
	}
	paragraphs(l.Text)
	if l.Code != "" {
		fmt.Fprintf(text, "\n    %s\n", line(l.Code))
	}
	for i, fact := range l.Facts {
		if i == 0 {
			fmt.Fprintln(text)
		}
		fmt.Fprintf(text, "%s: %s\n", line(fact.Title), line(fact.Text))
	}
	if l.Button.URL != "" {
		fmt.Fprintf(text, "\n%s:\n    %s\n", line(l.Button.Title), line(l.Button.URL))
	}
	paragraphs(l.After)
}

func (l *Letter) greeting() string {
	if l.Name == "" {
		return l.Language.Text("Hello,")
	}
	return l.Language.Text("Hello %s,", line(l.Name))
}

// foot says why the letter came, and from where.
func (l *Letter) foot(around *frame) []string {
	from := around.Name
	if around.Region != "" {
		from += " · " + l.Language.Text("Hosted in %s.", around.Region)
	}
	return []string{l.Why, from}
}
