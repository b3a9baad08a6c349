package textfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// expectations maps the end of a decoder's error to what the JSON needs there.
var expectations = []struct{ words, want string }{
	{"after top-level value", "nothing more, as the JSON is complete before it"},
	{"looking for beginning of object key string", `a name in "double quotes"`},
	{"looking for beginning of value", "a value"},
	{"after object key:value pair", "a comma or } behind the value before it"},
	{"after object key", "a colon behind the name"},
	{"after array element", "a comma or ] behind the value before it"},
	{"in string literal", `\n or \t in place of a line end or tab within "…"`},
	{"in string escape code", `one of " \ / b f n r t u behind a backslash`},
	{`in \u hexadecimal character escape`, `four hexadecimal digits behind \u`},
}

// CheckJSON reports where a text is not valid JSON, and what is expected there. The message follows the file's name: "is no JSON: …".
func CheckJSON(text []byte) error {
	if !utf8.Valid(text) { // characters would be lost silently
		valid := strings.ToValidUTF8(string(text), "\x00")
		return fmt.Errorf("is in another encoding from %s: save it as UTF-8", place(text, strings.IndexByte(valid, 0)))
	}
	if len(bytes.TrimSpace(text)) == 0 {
		return errors.New("is empty")
	}
	var whole json.RawMessage
	err := json.Unmarshal(text, &whole)
	fault, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return cmp.Or(err, doubled(json.NewDecoder(bytes.NewReader(text)), text))
	}
	if fault.Error() == "unexpected end of JSON input" {
		return fmt.Errorf("is no JSON: it ends in the middle, at %s", place(text, len(text)))
	}
	at := int(fault.Offset) - 1
	want := "a number, true, false, null or a text in \"double quotes\""
	for _, row := range expectations {
		if strings.HasSuffix(fault.Error(), row.words) {
			want = row.want
			break
		}
	}
	return fmt.Errorf("is no JSON at %s: it needs %s%s", place(text, at), want, culprit(text[at:]))
}

// doubled finds a duplicate name in an object: the last value would win silently.
func doubled(decoder *json.Decoder, text []byte) error {
	type object struct {
		names map[string]bool // nil: it is a list
		value bool            // the next token is the value of a name
	}
	var open []*object
	for {
		token, err := decoder.Token()
		if err != nil {
			return nil //nolint:nilerr // the text is JSON, and this is its end
		}
		delimiter, _ := token.(json.Delim)
		if delimiter == '}' || delimiter == ']' {
			open = open[:len(open)-1]
			continue
		}
		if len(open) > 0 && open[len(open)-1].names != nil {
			inside := open[len(open)-1]
			if name, isText := token.(string); isText && !inside.value {
				if inside.names[name] {
					return fmt.Errorf("has %q twice in one object, at %s: delete one", name, place(text, int(decoder.InputOffset())))
				}
				inside.names[name] = true
			}
			inside.value = !inside.value
		}
		switch delimiter {
		case '{':
			open = append(open, &object{names: make(map[string]bool)})
		case '[':
			open = append(open, new(object))
		}
	}
}

// place returns the line and column of a byte, as editors count them.
func place(text []byte, at int) string {
	before := text[:at]
	line := bytes.LastIndexByte(before, '\n') + 1
	return fmt.Sprintf("line %d, column %d", bytes.Count(before, []byte("\n"))+1, utf8.RuneCount(before[line:])+1)
}

// culprit names the first character of a text, if it is invisible or easy to mistake.
func culprit(text []byte) string {
	r, _ := utf8.DecodeRune(text)
	switch {
	case r == '}' || r == ']':
		return ", or no comma before the bracket"
	case r == '/' || r == '#':
		return "; JSON has no comments"
	case r == '`':
		return "; delete the ``` around the text"
	case r == '\'':
		return ", not in single ones"
	case unicode.In(r, unicode.Pi, unicode.Pf) || r == '„' || r == '‚':
		return fmt.Sprintf(", and there is a typographic quote (%c)", r)
	case r > ' ' && isBlank(r):
		return fmt.Sprintf(", and there is %s", nameOf(r))
	}
	return ""
}

// isBlank reports whether a character is invisible.
func isBlank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

func nameOf(r rune) string {
	switch r {
	case '\t':
		return "a tab"
	case '\u00a0', '\u202f':
		return fmt.Sprintf("a no-break space (%U)", r)
	}
	return fmt.Sprintf("an invisible character (%U)", r)
}

// ExplainYAML extends a YAML error if the text is indented or separated with a character that only looks like a space. The parser's own
// message then names another cause, or two names that look alike.
func ExplainYAML(text []byte, err error) error {
	if err == nil {
		return nil
	}
	number := 0
	for line := range strings.SplitSeq(string(text), "\n") {
		number++
		if !utf8.ValidString(line) {
			return fmt.Errorf("%w; line %d is in another encoding: save the file as UTF-8", err, number)
		}
		if strings.HasPrefix(line, "```") {
			return fmt.Errorf("%w; delete the ``` in line %d", err, number)
		}
		if r := oddBlank(line); r != 0 {
			return fmt.Errorf("%w; line %d has %s where YAML needs a space", err, number, nameOf(r))
		}
	}
	return err
}

// oddBlank returns the first look-alike of a space in a position where YAML needs a real one: before the text of a line, around its
// first colon, after its dash or at its end. 0: there is none.
func oddBlank(line string) rune {
	line = strings.TrimSuffix(line, "\r")
	said := strings.TrimLeftFunc(line, isBlank)
	if said == "" || said[0] == '#' {
		return 0
	}
	spaces := line[:len(line)-len(said)]
	if rest, listed := strings.CutPrefix(said, "-"); listed {
		said = strings.TrimLeftFunc(rest, isBlank)
		spaces += rest[:len(rest)-len(said)]
	}
	tabs := strings.ContainsRune(spaces, '\t')
	name, value, _ := strings.Cut(said, ":")
	for _, text := range []string{name, value} {
		inner := strings.TrimLeftFunc(text, isBlank)
		spaces += text[:len(text)-len(inner)] + inner[len(strings.TrimRightFunc(inner, isBlank)):]
	}
	for _, r := range spaces {
		if r != ' ' && (r != '\t' || tabs) { // a tab also separates a name from its value
			return r
		}
	}
	return 0
}

// Line returns the text of a one-line file, such as a token, without surrounding invisible characters.
func Line(text []byte) (string, error) {
	line := strings.TrimFunc(string(text), isBlank)
	if lines := strings.Count(line, "\n") + 1; lines > 1 {
		return "", fmt.Errorf("has %d lines: it must hold one, and nothing else", lines)
	}
	if i := strings.IndexFunc(line, func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Cf, r) }); i >= 0 {
		r, _ := utf8.DecodeRuneInString(line[i:])
		return "", fmt.Errorf("has %s in the middle", nameOf(r))
	}
	return line, nil
}
