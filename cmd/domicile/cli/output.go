package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/spf13/cobra"
)

// usageError is an invalid command line: exit status 2.
type usageError struct{ error }

// Unwrap returns the cause.
func (e usageError) Unwrap() error { return e.error }

func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// ExitCode is the exit status for the error of a command: 0 for none, 2 for an invalid command line, else 1.
func ExitCode(err error) int {
	if err == nil {
		return 0
	}
	if _, ok := errors.AsType[usageError](err); ok {
		return 2
	}
	return 1
}

// Arguments turns cobra's errors about arguments and required flags into usage errors. Every command gets its Args from here.
func Arguments(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		err := check(cmd, args)
		if err == nil {
			err = cmd.ValidateRequiredFlags()
		}
		if err != nil {
			return usageError{fmt.Errorf("%w; usage: %s", err, cmd.UseLine())}
		}
		return nil
	}
}

// Parent creates a command that only has subcommands.
func Parent(use, short string, children ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return Usagef("%s has no command %q; see %s --help", cmd.CommandPath(), args[0], cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(children...)
	return cmd
}

// group is a parent of commands that talk to a region.
func group(use, short string, t *target, children ...*cobra.Command) *cobra.Command {
	cmd := Parent(use, short, children...)
	t.flags(cmd)
	return cmd
}

// table is how an answer looks to people: rows under headers, or without headers a list of names and values.
type table struct {
	headers []string
	rows    [][]string
	none    string // printed instead of an empty table
}

// Output is a command's output format: text for people (the zero value), or JSON. Every command has the flag for it.
type Output string

const asJSON Output = "json"

// Flag adds the flag to a command and to those below it.
func (o *Output) Flag(cmd *cobra.Command) {
	cmd.PersistentFlags().VarP(o, "output", "o", "table or json")
}

// IsJSON reports whether the output is JSON.
func (o *Output) IsJSON() bool { return *o == asJSON }

// Set implements pflag.Value.
func (o *Output) Set(text string) error {
	switch text {
	case "table":
		*o = ""
	case string(asJSON):
		*o = asJSON
	default:
		return errors.New("it must be table or json")
	}
	return nil
}

// String implements pflag.Value.
func (o *Output) String() string { return cmp.Or(string(*o), "table") }

// Type implements pflag.Value.
func (o *Output) Type() string { return "string" }

// visible makes untrusted text safe to print on one line: it escapes characters that control the terminal, end the line or change the
// text direction. Joiners stay, because some languages and emoji need them.
func visible(text string) string {
	if !strings.ContainsFunc(text, steers) && utf8.ValidString(text) {
		return text
	}
	var shown strings.Builder
	for i, r := range text {
		switch _, size := utf8.DecodeRuneInString(text[i:]); {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&shown, `\x%02x`, text[i])
		case steers(r):
			shown.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		default:
			shown.WriteRune(r)
		}
	}
	return shown.String()
}

// steers reports whether a character controls the display instead of being displayed.
func steers(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) && r != nonJoiner && r != joiner
}

// visibleLines is visible for a text whose line breaks are trusted.
func visibleLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = visible(lines[i])
	}
	return strings.Join(lines, "\n")
}

// Complaint is the message that a command prints for its error.
func Complaint(err error) string { return visibleLines(err.Error()) }

// print writes a response in the chosen format.
func (o *Output) print(w io.Writer, answer any, t table) error {
	if o.IsJSON() {
		return printJSON(w, answer)
	}
	if len(t.rows) == 0 {
		_, err := fmt.Fprintln(w, visible(t.none))
		return err
	}
	tab := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if t.headers != nil {
		fmt.Fprintln(tab, strings.Join(t.headers, "\t"))
	}
	for _, row := range t.rows {
		cells := make([]string, len(row))
		for i := range row {
			cells[i] = visible(row[i])
		}
		fmt.Fprintln(tab, strings.Join(cells, "\t"))
	}
	return tab.Flush()
}

func printJSON(w io.Writer, answer any) error {
	text, err := legible(answer, "")
	if err != nil {
		return err
	}
	_, err = w.Write(append(text, '\n'))
	return err
}

// unescaped undoes the HTML escapes of the JSON encoder. It skips an escaped backslash, and the text after it.
var unescaped = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&")

// legible writes a value as JSON that people can read. Its lines after the first begin with a margin.
func legible(value any, margin string) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, visibleJSON([]byte(unescaped.Replace(string(text)))), margin, "  ")
	return indented.Bytes(), err
}

// visibleJSON escapes the same characters as visible in JSON, without changing its value.
func visibleJSON(text []byte) []byte {
	var shown []byte
	for _, r := range string(text) {
		switch {
		case r < ' ' || !steers(r): // the encoder escapes control characters in strings
			shown = utf8.AppendRune(shown, r)
		case r > 0xffff:
			high, low := utf16.EncodeRune(r)
			shown = fmt.Appendf(shown, `\u%04x\u%04x`, high, low)
		default:
			shown = fmt.Appendf(shown, `\u%04x`, r)
		}
	}
	return shown
}

// Done prints the result of a command in one line.
func (o *Output) Done(w io.Writer, format string, args ...any) error {
	text := fmt.Sprintf(format, args...)
	if !o.IsJSON() {
		text = visible(text)
	}
	return o.tell(w, text)
}

// tell is Done for a text of several lines.
func (o *Output) tell(w io.Writer, text string) error {
	if o.IsJSON() {
		return printJSON(w, struct {
			Message string `json:"message"`
		}{text})
	}
	_, err := fmt.Fprintln(w, visibleLines(text))
	return err
}

// day formats a time for lists. The Z marks it as UTC.
func day(t time.Time) string { return t.UTC().Format("2006-01-02 15:04Z") }

// second is day with seconds, for events in quick succession.
func second(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

// dayOrNever formats an optional time.
func dayOrNever(t *time.Time) string {
	if t == nil {
		return "never"
	}
	return day(*t)
}

// orDash shows a dash for an empty cell.
func orDash(s string) string { return cmp.Or(s, "-") }

// yesOrNo shows a boolean in a cell.
func yesOrNo(truth bool) string {
	if truth {
		return "yes"
	}
	return "no"
}
