package mail

import (
	"bytes"
	"fmt"
	"net/mail"
	"strings"
	"time"
	"unicode"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// Message is one mail to one person. It is sent as text and as HTML; both have its parts in order, and omit empty ones. Each text may be
// untrusted, such as a name that a user chose: it always stays on one line.
type Message struct {
	// ID becomes the left side of the Message-ID. A letter that is sent again has the ID that it had, so that mail programs
	// show it once. Letters, digits, '.' and '-' only.
	ID       string
	To       string       // an address without a name
	Language *ui.Language // of all the texts
	Subject  string

	Organization directory.OrganizationID // whose brand it has; empty: the region's

	Name   string   // of the recipient, for the greeting
	Text   []string // paragraphs: what happened, and what to do
	Code   string   // to be typed somewhere
	Facts  []Fact
	Button Button
	After  []string // paragraphs of secondary importance
	Why    string   // the person gets this mail
}

// Fact is a line with a title, such as a role or a date.
type Fact struct{ Title, Text string }

// Button leads to a page for people.
type Button struct{ Title, URL string }

// maxSubject bounds a subject, in characters. The longest name of an organization leaves room for a sentence around it.
const maxSubject = 400

// compose returns the message in the form of RFC 5322. to is checked by the caller.
func (m *Message) compose(from *mail.Address, to string, date time.Time, f *frame) ([]byte, error) {
	if m.ID == "" || strings.Trim(m.ID, idCharacters) != "" {
		return nil, fmt.Errorf("%q cannot be part of a Message-ID", m.ID)
	}
	var message bytes.Buffer
	for _, field := range [][2]string{
		{"From", encodeAddress(from)},
		{"To", encodeAddress(&mail.Address{Address: to})},
		{"Subject", encodeText(strings.TrimSpace(sanitizeLine(m.Subject, maxSubject)))},
		{"Date", date.Format(time.RFC1123Z)},
		{"Message-ID", "<" + m.ID + "@" + domainOf(from.Address) + ">"},
		{"Auto-Submitted", "auto-generated"}, // RFC 3834: suppresses out-of-office replies
		{"MIME-Version", "1.0"},
		{"Content-Type", `multipart/alternative; boundary="` + boundary + `"`},
	} {
		message.WriteString(foldHeader(field[0], field[1]))
	}
	message.WriteString("\r\n")
	html, err := m.renderHTML(f)
	if err != nil {
		return nil, err
	}
	html = textPart("text/html", html)
	if logo := f.Picture(); logo != nil {
		html = withLogo(html, logo)
	}
	message.WriteString(joinParts(boundary, textPart("text/plain", m.renderText(f)), html)) // the best is last (RFC 2046 §5.1.4)
	return message.Bytes(), nil
}

const idCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"

// sanitizeLine returns at most n characters of a text on one line.
func sanitizeLine(text string, n int) string {
	var line strings.Builder
	for _, c := range text { // what is not UTF-8 comes as U+FFFD
		if n--; n < 0 {
			break
		}
		if unicode.IsControl(c) || c == '\u2028' || c == '\u2029' || isBidiControl(c) {
			c = ' '
		}
		line.WriteRune(c)
	}
	return line.String()
}

// isBidiControl reports whether a character changes the direction of the following text: a name must not reverse our text around it.
func isBidiControl(c rune) bool {
	return c >= '\u202a' && c <= '\u202e' || c >= '\u2066' && c <= '\u2069'
}

// maxAddress is above what SMTP has to carry: 64 octets before the @ and 255 after it (RFC 5321 §4.5.3.1).
const maxAddress = 320

// ParseAddress reads one bare address that is safe in an SMTP command: no name, no white space, no brackets.
func ParseAddress(address string) (string, error) {
	parsed, err := mail.ParseAddress(address)
	if err != nil || parsed.Address != address || len(address) > maxAddress || strings.ContainsFunc(address, isUnsafeInAddress) ||
		domainOf(address) == "" {
		return "", fmt.Errorf("this is not a plain mail address")
	}
	return address, nil
}

func isUnsafeInAddress(c rune) bool {
	return unicode.IsControl(c) || unicode.IsSpace(c) || c == '<' || c == '>' || c == unicode.ReplacementChar
}

func domainOf(address string) string {
	return address[strings.LastIndexByte(address, '@')+1:]
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool { return c > unicode.MaxASCII })
}
