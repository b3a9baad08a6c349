package ui

import (
	"slices"
	"strings"
	"unicode/utf8"

	"domicile/internal/message"
)

// Translate translates a message of the API by its format. Arguments that have a label, such as fields and states, and nested messages are
// translated too. A message without a translation stays in English, with the quoted label in place of a field's name.
func (l *Language) Translate(m message.Message) string {
	if (m.Format == "%s" || m.Format == "%v") && len(m.Args) == 1 {
		switch arg := m.Args[0].(type) {
		case message.Message:
			return l.Translate(arg)
		case string:
			return l.TranslateText(arg)
		}
	}
	translated, hasField := l.Has(m.Format), false
	args := slices.Clone(m.Args)
	for i, verb := range m.Verbs() {
		if i >= len(args) || verb == 'q' {
			continue
		}
		switch arg := args[i].(type) {
		case message.Message:
			args[i] = l.Translate(arg)
		case message.Field:
			args[i], hasField = l.labelOrName(string(arg)), true
			if !translated { // Translations have their own quotation marks.
				args[i] = "“" + l.labelOrName(string(arg)) + "”"
			}
		case string:
			args[i] = l.labelOrName(arg)
		}
	}
	if !translated && !hasField {
		return m.String()
	}
	return l.Text(m.Format, args...)
}

// TranslateText translates a finished English sentence by finding its format among the keys of api.json. Use it only for text that was
// stored or came from another node. A sentence in no known format is returned unchanged.
func (l *Language) TranslateText(english string) string {
	if m, ok := l.catalog().Parse(english); ok {
		return l.Translate(m)
	}
	return english
}

func (l *Language) labelOrName(name string) string {
	if label, ok := labels[name]; ok {
		return l.Text(label)
	}
	return name
}

// ToSentence gives a message of the API a capital letter and a full stop. The name of a parameter stays as it is written.
func ToSentence(text string) string {
	if text == "" {
		return ""
	}
	if !strings.HasSuffix(text, ".") {
		text += "."
	}
	if first, _, _ := strings.Cut(text, " "); strings.Contains(first, "_") {
		return text
	}
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}
