package ui

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// saying is an English message of the API, as listed in a language's api.json.
type saying struct {
	english string
	pattern *regexp.Regexp
	verbs   []string // of its values
	words   int      // the number of literal bytes: of two matches, the one with more wins
}

// written has the patterns of values in a message.
var written = strings.NewReplacer("%d", `(-?\d+)`, "%q", `("(?:[^"\\]|\\.)*")`, "%s", `(.+)`)

var verb = regexp.MustCompile(`%[dqs]`)

// sayingsOf compiles messages, and orders them as they are tried.
func sayingsOf(messages []string) (all []saying) {
	for _, english := range messages {
		pattern := regexp.MustCompile(`^(?s:` + written.Replace(regexp.QuoteMeta(english)) + `)$`)
		all = append(all, saying{english, pattern, verb.FindAllString(english, -1), len(verb.ReplaceAllString(english, ""))})
	}
	slices.SortStableFunc(all, func(a, b saying) int { return b.words - a.words })
	return all
}

// Told translates an English message of the API. A message without a translation stays as it is.
func (l *Language) Told(said string) string {
	for _, s := range l.sayings() {
		found := s.pattern.FindStringSubmatch(said)
		if found == nil {
			continue
		}
		values := make([]any, len(s.verbs))
		for i, text := range found[1:] {
			switch s.verbs[i] {
			case "%d":
				values[i], _ = strconv.Atoi(text)
			case "%q":
				values[i], _ = strconv.Unquote(text)
			default:
				if words, ok := labels[text]; ok { // a field, a noun or a state
					text = l.Text(words)
				}
				values[i] = text
			}
		}
		return l.Text(s.english, values...)
	}
	return said
}

// Sentence gives a message of the API a capital letter and a full stop. The name of a parameter stays as it is written.
func Sentence(said string) string {
	if said == "" {
		return ""
	}
	if !strings.HasSuffix(said, ".") {
		said += "."
	}
	if first, _, _ := strings.Cut(said, " "); strings.Contains(first, "_") {
		return said
	}
	_, size := utf8.DecodeRuneInString(said)
	return strings.ToUpper(said[:size]) + said[size:]
}
