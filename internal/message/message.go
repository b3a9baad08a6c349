package message

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Message is a fmt format string with its arguments. The format string is also the message's key in the translation
// files.
type Message struct {
	Format string
	Args   []any
}

// Field is a message argument that holds the name of an API field. Console pages replace the name with the field's
// label.
type Field string

// New returns a message. It converts the arguments to the types that Catalog.Parse returns: int for %d, and string for
// %q, %s and %v. If an argument is a Message or has a Message method, it becomes a nested Message.
func New(format string, args ...any) Message {
	m := Message{Format: format, Args: slices.Clone(args)}
	for i, verb := range m.Verbs() {
		if i < len(args) {
			m.Args[i] = normalizeArg(verb, args[i])
		}
	}
	return m
}

// FromText wraps already formatted text in a Message. Use it when the original format is unknown.
func FromText(text string) Message { return Message{Format: "%s", Args: []any{text}} }

// normalizeArg converts arg to a basic type that produces the same output with the given verb.
func normalizeArg(verb byte, arg any) any {
	switch verb {
	case 'd':
		if n, err := strconv.Atoi(fmt.Sprintf("%d", arg)); err == nil {
			return n
		}
	case 'q':
		quoted := fmt.Sprintf("%q", arg)
		if text, err := strconv.Unquote(quoted); err == nil && strconv.Quote(text) == quoted {
			return text
		}
	case 's', 'v':
		text := fmt.Sprintf("%"+string(verb), arg)
		switch arg := arg.(type) {
		case Field, Message:
			return arg
		case interface{ Message() Message }:
			if nested := arg.Message(); nested.String() == text {
				return nested
			}
		}
		return text
	}
	return arg
}

// String returns the message in English.
func (m Message) String() string { return fmt.Sprintf(m.Format, m.Args...) }

// Verbs returns the verb for each argument, such as 'd' for %d.
func (m Message) Verbs() []byte {
	_, verbs := splitFormat(m.Format)
	return verbs
}

// splitFormat returns the verbs of a format and the literal text around them. There is always one more literal than
// there are verbs.
func splitFormat(format string) (literals []string, verbs []byte) {
	literal := ""
	for {
		before, after, _ := strings.Cut(format, "%")
		literal += before
		switch {
		case after == "":
			return append(literals, literal), verbs
		case after[0] == '%':
			literal += "%"
		default:
			literals, verbs, literal = append(literals, literal), append(verbs, after[0]), ""
		}
		format = after[1:]
	}
}

// Errorf is like fmt.Errorf but does not support %w. If the returned error is used as an argument of another message,
// its own format and arguments are preserved.
func Errorf(format string, args ...any) error {
	return &formatError{fmt.Sprintf(format, args...), New(format, args...)}
}

type formatError struct {
	text    string
	message Message
}

// Error implements error.
func (e *formatError) Error() string { return e.text }

// Message returns the error's format and arguments.
func (e *formatError) Message() Message { return e.message }
