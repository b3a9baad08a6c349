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
	const maxHeight, maxWidth = 40, 220 // pixels at most
	logo := f.Logo
	if !f.Own || logo.Width == 0 || logo.Height == 0 {
		return nil
	}
	scale := min(1, maxHeight/float64(logo.Height), maxWidth/float64(logo.Width))
	logo.Width, logo.Height = max(1, int(scale*float64(logo.Width))), max(1, int(scale*float64(logo.Height)))
	return &logo
}

// htmlSource is the HTML of a letter. Its styles stand where they count, because mail programs read no style sheets; it sets no colours but the
// button's, so that each mail program can show it in its own, dark ones too.
//
//go:embed letter.html
var htmlSource string

var htmlTemplate = template.Must(template.New("letter").Funcs(template.FuncMap{
	"line": singleLine, "logo": func() template.URL { return "cid:" + logoID },
}).Parse(htmlSource))

// singleLine is a text as the body has it.
func singleLine(text string) string { return sanitizeLine(text, len(text)) }

// renderHTML returns the letter as HTML.
func (m *Message) renderHTML(f *frame) (string, error) {
	var text strings.Builder
	err := htmlTemplate.Execute(&text, struct {
		*Message
		Frame    *frame
		Greeting string
		Foot     []string
	}{m, f, m.greeting(), m.footer(f)})
	return text.String(), err
}

// renderText returns the letter as plain text.
func (m *Message) renderText(f *frame) string {
	var text strings.Builder
	m.writeContent(&text)
	text.WriteString("\n-- \n") // mail programs show what follows in small print, and leave it out of answers
	for _, entry := range append(m.footer(f), f.Support) {
		if entry != "" {
			fmt.Fprintln(&text, singleLine(entry))
		}
	}
	return text.String()
}

// String returns the letter's own text, without the frame.
func (m *Message) String() string {
	var text strings.Builder
	m.writeContent(&text)
	return text.String()
}

func (m *Message) writeContent(text *strings.Builder) {
	fmt.Fprintln(text, m.greeting())
	paragraphs := func(all []string) {
		for _, paragraph := range all {
			fmt.Fprintf(text, "\n%s\n", singleLine(paragraph))
		}
	}
	paragraphs(m.Text)
	if m.Code != "" {
		fmt.Fprintf(text, "\n    %s\n", singleLine(m.Code))
	}
	for i, fact := range m.Facts {
		if i == 0 {
			fmt.Fprintln(text)
		}
		fmt.Fprintf(text, "%s: %s\n", singleLine(fact.Title), singleLine(fact.Text))
	}
	if m.Button.URL != "" {
		fmt.Fprintf(text, "\n%s:\n    %s\n", singleLine(m.Button.Title), singleLine(m.Button.URL))
	}
	paragraphs(m.After)
}

func (m *Message) greeting() string {
	if m.Name == "" {
		return m.Language.Text("Hello,")
	}
	return m.Language.Text("Hello %s,", singleLine(m.Name))
}

// footer says why the letter came, and from where.
func (m *Message) footer(f *frame) []string {
	from := f.Name
	if f.Region != "" {
		from += " · " + m.Language.Text("Hosted in %s.", f.Region)
	}
	return []string{m.Why, from}
}
