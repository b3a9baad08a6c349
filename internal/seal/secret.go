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

// redacted replaces the value of a Secret in all formatted output.
const redacted = "[redacted]"

// Secret is a string that must not be printed, such as a client secret, a token or a private key. Only Reveal returns
// the value. In fmt, slog, JSON and YAML output, a Secret appears as "[redacted]". The zero value means that there is
// no secret. Secrets cannot be compared with ==; use Equal.
type Secret struct {
	_ [0]func() // disallows ==, which would compare pointers; Equal compares the values in constant time

	// The value is stored behind a pointer so that it cannot leak. When a Secret is an unexported field of another
	// struct, fmt bypasses the Secret's methods and prints its fields. For a pointer field, fmt prints only the memory
	// address.
	text *string
}

// NewSecret wraps s in a Secret. It returns the zero Secret if s is empty.
func NewSecret(s string) Secret {
	if s == "" {
		return Secret{}
	}
	return Secret{text: &s}
}

// Reveal returns the value of the secret, or "" for the zero Secret. Call it only when the value is about to be
// encrypted or sent out of the process.
func (s Secret) Reveal() string {
	if s.text == nil {
		return ""
	}
	return *s.text
}

// IsZero reports whether the secret is empty.
func (s Secret) IsZero() bool { return s.text == nil }

// Equal reports whether two secrets are equal. The time taken depends only on their lengths.
func (s Secret) Equal(other Secret) bool {
	return subtle.ConstantTimeCompare([]byte(s.Reveal()), []byte(other.Reveal())) == 1
}

// String returns "[redacted]", even for the zero Secret.
func (Secret) String() string { return redacted }

// GoString returns "[redacted]".
func (Secret) GoString() string { return redacted }

// Format writes "[redacted]" for every verb and flag.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// LogValue returns "[redacted]".
func (Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText returns "[redacted]".
func (Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// MarshalJSON returns "[redacted]" as a JSON string.
func (Secret) MarshalJSON() ([]byte, error) { return []byte(`"` + redacted + `"`), nil }

// UnmarshalText decodes a secret from a request body or a form. It rejects the placeholder "[redacted]", so that a
// submitted form cannot overwrite the real secret with the placeholder.
func (s *Secret) UnmarshalText(text []byte) error {
	if string(text) == redacted {
		return errors.New("the value is a redacted placeholder; provide the actual secret")
	}
	*s = NewSecret(string(text))
	return nil
}

// ReadSecretFile reads a single-line secret, such as a password, from a file. Leading and trailing spaces are
// preserved. The file must not be empty or too large, and must be accessible only to its owner and group. Errors
// include the path but never the content.
func ReadSecretFile(path string) (Secret, error) {
	return readSecret(path, func(text []byte) (string, error) {
		secret := bytes.TrimRight(text, "\r\n")
		if _, err := textfile.ParseSingleLine(secret); bytes.IndexByte(secret, '\n') >= 0 {
			return "", err
		}
		return string(secret), nil
	})
}

// ReadTokenFile is like ReadSecretFile but trims surrounding white space. Use it for tokens, not for passwords.
func ReadTokenFile(path string) (Secret, error) { return readSecret(path, textfile.ParseSingleLine) }

// ReadKeyFile is like ReadSecretFile but reads a PEM or base64 key, which may span several lines.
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
		return Secret{}, fmt.Errorf("cannot read secret: %s is empty", path)
	}
	return NewSecret(text), nil
}
