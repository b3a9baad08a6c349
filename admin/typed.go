package admin

import (
	"encoding/binary"
	"strings"
	"time"
)

// keptFor is how long a secret that was typed stays good in a form that was refused.
const keptFor = time.Hour

// KeepTyped seals a secret that somebody typed into a form, so that a page can have it until the form is sent again. Only for the same words, which
// name the visitor, the page and the field, it can be opened.
func (s *Service) KeepTyped(secret string, about ...string) string {
	end := binary.BigEndian.AppendUint64(nil, uint64(s.deps.Now().Add(keptFor).Unix())) //nolint:gosec // after 1970
	return s.typed.SealText(append(end, secret...), aboutOf(about))
}

// TypedBefore opens what KeepTyped made; empty: it is over, or was made for something else.
func (s *Service) TypedBefore(kept string, about ...string) string {
	text, err := s.typed.OpenText(kept, aboutOf(about))
	if err != nil || len(text) < 8 || uint64(s.deps.Now().Unix()) >= binary.BigEndian.Uint64(text) { //nolint:gosec // after 1970
		return ""
	}
	return string(text[8:])
}

func aboutOf(words []string) []byte { return []byte(strings.Join(words, "\x00")) }
