package importfile

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"

	"domicile/fsm/directory"
	"domicile/text"
)

// SCIMPath reads the base path of a SCIM endpoint, also from its whole address. Empty stays empty.
func SCIMPath(given string) (string, error) {
	path, err := text.URI(given)
	if path == "" || err != nil {
		return "", err
	}
	if _, rest, whole := strings.Cut(path, "://"); whole {
		_, path, _ = strings.Cut(rest, "/")
	}
	path, _, _ = strings.Cut(path, "?")
	path = "/" + strings.Trim(path, "/")
	if wrong, ok := errors.AsType[*directory.Error](directory.ValidateSCIMPath(path)); ok {
		return "", errors.New(wrong.Detail)
	}
	return path, nil
}

// TokenHash reads a SHA-256 as databases and sha256sum print it, and returns it in hex. Empty stays empty. The error never repeats it.
func TokenHash(given string) (string, error) {
	words := strings.Fields(given)
	if len(words) == 0 {
		return "", nil
	}
	word := strings.TrimPrefix(strings.TrimPrefix(words[0], "sha256:"), `\x`)
	for _, decode := range []func(string) ([]byte, error){hex.DecodeString, base64.RawStdEncoding.DecodeString, base64.RawURLEncoding.DecodeString} {
		if hash, err := decode(strings.TrimRight(word, "=")); err == nil && len(hash) == sha256.Size {
			return hex.EncodeToString(hash), nil
		}
	}
	return "", errors.New("the token's hash must be a SHA-256 without salt, in hex or base64")
}
