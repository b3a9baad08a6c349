package seal

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Scope identifies where a secret is stored. A secret can be opened only with the scope that it was sealed for, so a
// ciphertext that is copied to another row, organization or region cannot be decrypted. The Organization field is empty
// for region-wide secrets. All other fields are required.
type Scope struct{ Region, Cluster, Organization, Row, Field string }

// Sealed is an encrypted Secret that is safe to store and replicate. It consists of the format version, key ID, salt,
// nonce, ciphertext and tag.
type Sealed []byte

// Seal encrypts a secret with the active key and binds it to the given scope.
func (k *Keyring) Seal(scope Scope, s Secret) (Sealed, error) {
	if err := scope.validate(); err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	return k.rows.Seal(nil, []byte(s.Reveal()), scope.associatedData()), nil
}

// Open decrypts a secret that was sealed for the same scope. It returns ErrUnknownKey if the key is not in the keyring,
// and ErrNotAuthentic if the data was modified or sealed for another scope.
func (k *Keyring) Open(scope Scope, s Sealed) (Secret, error) {
	if err := scope.validate(); err != nil {
		return Secret{}, fmt.Errorf("open: %w", err)
	}
	plaintext, err := k.rows.Open(nil, s, scope.associatedData())
	if err != nil {
		return Secret{}, fmt.Errorf("cannot decrypt %s of row %s: %w", scope.Field, scope.Row, err)
	}
	return NewSecret(string(plaintext)), nil
}

// KeyID returns the ID of the key that sealed s, or "" if s has no valid header. Callers use it to find secrets that
// still depend on an old key.
func (s Sealed) KeyID() string {
	id, _, _, err := splitHeader(s, boxFormat)
	if err != nil {
		return ""
	}
	return id.String()
}

// String returns "[sealed N bytes]".
func (s Sealed) String() string { return fmt.Sprintf("[sealed %d bytes]", len(s)) }

// GoString returns "[sealed N bytes]".
func (s Sealed) GoString() string { return s.String() }

// Format writes "[sealed N bytes]" for every verb and flag.
func (s Sealed) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, s.String()) }

// LogValue returns "[sealed N bytes]".
func (s Sealed) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText returns "[sealed N bytes]".
func (s Sealed) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// MarshalJSON returns "[sealed N bytes]" as a JSON string, so that sealed secrets never appear in a response.
func (s Sealed) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

func (s Scope) validate() error {
	if s.Region == "" || s.Cluster == "" || s.Row == "" || s.Field == "" {
		return errors.New("the scope must have a region, cluster, row and field")
	}
	return nil
}

// associatedData encodes the scope as associated data for the AEAD.
func (s Scope) associatedData() []byte {
	return joinLengthPrefixed("domicile place", s.Region, s.Cluster, s.Organization, s.Row, s.Field)
}

// joinLengthPrefixed concatenates the parts and prefixes each with its length, so that different lists never have the same
// encoding.
func joinLengthPrefixed(parts ...string) []byte {
	size := 0
	for _, part := range parts {
		size += 4 + len(part)
	}
	out := make([]byte, 0, size)
	for _, part := range parts {
		out = binary.BigEndian.AppendUint32(out, uint32(len(part)))
		out = append(out, part...)
	}
	return out
}
