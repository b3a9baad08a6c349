package mail

import (
	"mime"
	"net/mail"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"domicile/internal/ui"
)

// roundTripHeaders composes an email and returns its decoded sender name and subject. It also checks that every header line
// is well formed and within the length limit.
func roundTripHeaders(t *testing.T, name, subject string) (readName, readSubject string) {
	t.Helper()
	l := Message{ID: "a", To: "a@b.example", Subject: subject, Language: ui.New().Languages()[0], Text: []string{"x"}}
	message, err := l.compose(&mail.Address{Name: name, Address: "no-reply@us.example.com"}, l.To, time.Now(),
		&frame{Brand: ui.Domicile})
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(message), "\r\n\r\n")
	for line := range strings.SplitSeq(head, "\r\n") {
		if len(line) > maxLine || strings.TrimSpace(line) == "" || strings.ContainsAny(line, "\r\n") || !isASCII(line) {
			t.Errorf("a line of %d octets: %q", len(line), line)
		}
		for word := range strings.FieldsSeq(line) { // each word must decode on its own (RFC 2047 §5)
			text, err := new(mime.WordDecoder).Decode(word)
			if err == nil && !utf8.ValidString(text) {
				t.Errorf("%q ends in the middle of a character", word)
			}
		}
	}
	read, err := mail.ReadMessage(strings.NewReader(string(message)))
	if err != nil {
		t.Fatal(err)
	}
	from, err := read.Header.AddressList("From")
	if err != nil || len(from) != 1 {
		t.Fatalf("From is %q: %v", read.Header.Get("From"), err)
	}
	text, err := new(mime.WordDecoder).DecodeHeader(read.Header.Get("Subject"))
	if err != nil {
		t.Fatal(err)
	}
	return from[0].Name, text
}

// For any organization name, headers are folded and can be decoded back to the original text.
func TestMessage_headersAreFolded(t *testing.T) {
	for name, text := range map[string]string{
		"short":              "Acme",
		"Japanese":           "Break-glass access to " + strings.Repeat("株式会社", 30) + " was used",
		"four octets each":   strings.Repeat("👩‍🚀", 60),
		"many words":         strings.Repeat("Break-glass access to Acme ", 12) + "was used",
		"one long word":      strings.Repeat("x", 200),
		"an encoded word":    "=?utf-8?q?Your_bank?= of Acme",
		"two spaces":         "Acme  &  Sons",
		"quotation marks":    `The "Acme" \ (Sons), <x@y.example>; ` + strings.Repeat("and others ", 12) + "too",
		"accents, and words": "Société générale des eaux et forêts de la région " + strings.Repeat("de l’Île ", 10) + "du Nord",
	} {
		t.Run(name, func(t *testing.T) {
			if from, subject := roundTripHeaders(t, text, text); from != text || subject != text {
				t.Errorf("read\n%q and\n%q, want\n%q", from, subject, text)
			}
		})
	}
}

// FuzzMessage_headerEncoding checks that any subject survives encoding, and that header lines stay within the length limit.
func FuzzMessage_headerEncoding(f *testing.F) {
	f.Add("Break-glass access to 株式会社")
	f.Add("  a  " + strings.Repeat("b ", 100) + strings.Repeat("c", 100))
	f.Add(strings.Repeat("a", 57) + "  " + strings.Repeat("b", 39))
	f.Fuzz(func(t *testing.T, text string) {
		_, got := roundTripHeaders(t, "Domicile", text)
		if want := strings.TrimSpace(sanitizeLine(text, maxSubject)); got != want {
			t.Errorf("read %q, want %q", got, want)
		}
	})
}
