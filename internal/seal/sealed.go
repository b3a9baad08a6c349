package seal

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Scope says where a secret lives. A sealed secret opens only at the place it was sealed for, so a ciphertext that is
// copied into another row, organization or region is worthless there. Organization is empty for what belongs to the
// platform itself; all other parts are required.
type Scope struct{ Region, Cluster, Organization, Row, Field string }

// Sealed is an encrypted Secret, safe to store and replicate: version, key id, salt, nonce, ciphertext, tag.
type Sealed []byte

// Seal encrypts a secret for one place with the active key.
func (k *Keyring) Seal(scope Scope, s Secret) (Sealed, error) {
	if err := scope.validate(); err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	return k.rows.Seal(nil, []byte(s.Reveal()), scope.associatedData()), nil
}

// Open decrypts what Seal made for the same place. Errors: ErrUnknownKey, ErrNotAuthentic.
func (k *Keyring) Open(scope Scope, s Sealed) (Secret, error) {
	if err := scope.validate(); err != nil {
		return Secret{}, fmt.Errorf("open: %w", err)
	}
	plaintext, err := k.rows.Open(nil, s, scope.associatedData())
	if err != nil {
		return Secret{}, fmt.Errorf("open %s of row %s: %w", scope.Field, scope.Row, err)
	}
	return NewSecret(string(plaintext)), nil
}

// KeyID returns the id of the key that sealed s, or "" if s is not in our format. It finds the secrets that still need an old key.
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

// LogValue logs "[sealed N bytes]".
func (s Sealed) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText writes "[sealed N bytes]".
func (s Sealed) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// MarshalJSON writes "[sealed N bytes]" as a JSON string: sealed secrets are in no answer.
func (s Sealed) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

func (s Scope) validate() error {
	if s.Region == "" || s.Cluster == "" || s.Row == "" || s.Field == "" {
		return errors.New("the place lacks a region, cluster, row or field")
	}
	return nil
}

// associatedData is the place as associated data.
func (s Scope) associatedData() []byte {
	return joinParts("domicile place", s.Region, s.Cluster, s.Organization, s.Row, s.Field)
}

// joinParts writes each part after its length, so that no two lists of parts give the same bytes.
func joinParts(parts ...string) []byte {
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
