package seal

import (
	"bytes"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"domicile/internal/textfile"
)

// redacted is what every printer sees of a Secret.
const redacted = "[redacted]"

// Secret is a text that must not be printed: a client secret, a token, a private key. Only Reveal shows it; fmt, slog,
// JSON and YAML see "[redacted]". The zero value is "no secret". Secrets cannot be compared with ==; use Equal.
type Secret struct {
	_ [0]func() // makes == a compile error: it would compare addresses, and not in constant time

	// A pointer, because fmt skips our methods on unexported fields of other structs: it then prints an address.
	text *string
}

// NewSecret hides s. An empty s gives the zero Secret.
func NewSecret(s string) Secret {
	if s == "" {
		return Secret{}
	}
	return Secret{text: &s}
}

// Reveal returns the hidden text, "" for the zero Secret. Call it only where the text leaves the product or is sealed.
func (s Secret) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// IsZero reports whether there is no secret.
func (s Secret) IsZero() bool { return s.text == nil }

// Equal compares two secrets in a time that depends only on their lengths.
func (s Secret) Equal(other Secret) bool {
	return subtle.ConstantTimeCompare([]byte(s.Reveal()), []byte(other.Reveal())) == 1
}

// String returns "[redacted]", also for the zero Secret.
func (Secret) String() string { return redacted }

// GoString returns "[redacted]".
func (Secret) GoString() string { return redacted }

// Format writes "[redacted]" for every verb and flag.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue logs "[redacted]".
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText writes "[redacted]".
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// MarshalJSON writes "[redacted]" as a JSON string.
func (Secret) MarshalJSON() ([]byte, error) { return []byte(`"` + redacted + `"`), nil }

// UnmarshalText lets a request body or a form carry a secret straight into this type. It refuses the redaction mark, so
// that a masked value that a page sends back cannot overwrite the real one.
func (s *Secret) UnmarshalText(text []byte) error {
	if string(text) == redacted {
		return errors.New("a redacted value is not a secret")
	}
	*s = NewSecret(string(text))
	return nil
}

// ReadSecretFile reads a secret of one line, such as a password, from a file; spaces around it are part of it. It refuses an empty
// file, a large one, and one that other users of the machine may read, write or execute. Errors name the path, never the content.
func ReadSecretFile(path string) (Secret, error) {
	return readSecret(path, func(text []byte) (string, error) {
		secret := bytes.TrimRight(text, "\r\n")
		if _, err := textfile.SingleLine(secret); bytes.IndexByte(secret, '\n') >= 0 {
			return "", err
		}
		return string(secret), nil
	})
}

// ReadTokenFile is ReadSecretFile for what has no white space around it: tokens, but not passwords.
func ReadTokenFile(path string) (Secret, error) { return readSecret(path, textfile.SingleLine) }

// ReadKeyFile is ReadSecretFile for keys as PEM or base64, which may have several lines.
func ReadKeyFile(path string) (Secret, error) {
	return readSecret(path, func(text []byte) (string, error) { return string(bytes.TrimSpace(text)), nil })
}

func readSecret(path string, parse func([]byte) (string, error)) (Secret, error) {
	raw, err := textfile.ReadPrivate(path)
	if err != nil {
		return Secret{}, fmt.Errorf("read secret: %w", err)
	}
	text, err := parse(raw)
	if err != nil {
		return Secret{}, fmt.Errorf("read secret: %s %w", path, err)
	}
	if text == "" {
		return Secret{}, fmt.Errorf("read secret: %s is empty", path)
	}
	return NewSecret(text), nil
}
