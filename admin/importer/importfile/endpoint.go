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

// ParseSCIMPath returns the base path of a SCIM endpoint, given either the path or the full URL. It returns "" for
// empty input.
func ParseSCIMPath(input string) (string, error) {
	path, err := text.ParseURI(input)
	if path == "" || err != nil {
		return "", err
	}
	if _, rest, isURL := strings.Cut(path, "://"); isURL {
		_, path, _ = strings.Cut(rest, "/")
	}
	path, _, _ = strings.Cut(path, "?")
	path = "/" + strings.Trim(path, "/")
	if invalid, ok := errors.AsType[*directory.Error](directory.ValidateSCIMPath(path)); ok {
		return "", errors.New(invalid.Detail)
	}
	return path, nil
}

// ParseTokenHash parses a SHA-256 hash, as printed by databases or sha256sum, and returns the hash in hex. It returns
// "" for empty input. The error never includes the input.
func ParseTokenHash(input string) (string, error) {
	parts := strings.Fields(input)
	if len(parts) == 0 {
		return "", nil
	}
	encoded := strings.TrimPrefix(strings.TrimPrefix(parts[0], "sha256:"), `\x`)
	for _, decode := range []func(string) ([]byte, error){
		hex.DecodeString, base64.RawStdEncoding.DecodeString, base64.RawURLEncoding.DecodeString,
	} {
		if hash, err := decode(strings.TrimRight(encoded, "=")); err == nil && len(hash) == sha256.Size {
			return hex.EncodeToString(hash), nil
		}
	}
	return "", errors.New("the token hash must be an unsalted SHA-256 hash in hex or base64")
}
