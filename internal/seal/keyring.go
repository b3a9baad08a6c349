package seal

import (
	"bytes"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"

	"domicile/internal/textfile"
)

const (
	keySize = 32 // size in bytes of root keys and derived keys

	// maxKeys limits the size of a keyring. It allows for eight years of monthly rotations.
	maxKeys = 100
)

var (
	// ErrUnknownKey is returned if data was sealed with a key that is not in the keyring. The error message includes
	// the key ID.
	ErrUnknownKey = errors.New("sealed with an unknown key")

	// ErrNotAuthentic is returned if data was modified or truncated, or was sealed for a different context.
	ErrNotAuthentic = errors.New("sealed data failed authentication")
)

// keyID identifies a root key and is stored with every ciphertext. Because the ID is derived from the key, a corrupt or
// mismatched key file is detected at load time rather than during decryption.
type keyID [4]byte

func (id keyID) String() string { return hex.EncodeToString(id[:]) }

// Keyring holds a region's root keys. The active key seals new data, and any of the keys can open existing data. Root
// keys never encrypt data directly. Instead, a separate key is derived for each purpose.
//
// A Keyring is safe for concurrent use. Only Replace modifies it.
type Keyring struct {
	roots *atomic.Pointer[rootKeys] // shared with every Box created from this keyring
	rows  *Box                      // encrypts stored Secrets; see Seal
}

// rootKeys is an immutable snapshot of the keys in a Keyring.
type rootKeys struct {
	active keyID
	keys   map[keyID][keySize]byte
}

// keyringFile is the file format: {"active":"1f3c5a77","keys":{"1f3c5a77":"<32 bytes in base64>"}}.
type keyringFile struct {
	Active string            `json:"active"`
	Keys   map[string]string `json:"keys"`
}

// GenerateKeyring returns a keyring with one random key.
func GenerateKeyring() *Keyring { return addActiveKey(map[keyID][keySize]byte{}) }

// Replace switches k to the keys in the given keyring. Existing Boxes start using the new keys immediately, but a
// stream in progress keeps its key. The caller must ensure that the new keyring has every key that is still needed.
func (k *Keyring) Replace(next *Keyring) { k.roots.Store(next.roots.Load()) }

// Clone returns a keyring with the current keys of k. Later calls to k.Replace do not affect the clone.
func (k *Keyring) Clone() *Keyring {
	roots := k.roots.Load()
	return newKeyring(roots.active, roots.keys)
}

// Equal reports whether two keyrings have the same keys and the same active key.
func (k *Keyring) Equal(other *Keyring) bool {
	a, b := k.roots.Load(), other.roots.Load()
	return a.active == b.active && maps.Equal(a.keys, b.keys)
}

// WithNewActiveKey returns a keyring with all the keys in k and a new active key. A node that lacks the new key cannot
// decrypt data that was sealed with it. To rotate safely, first distribute the new keyring with the old key still
// active (see WithActiveKey). Then activate the new key.
func (k *Keyring) WithNewActiveKey() *Keyring { return addActiveKey(maps.Clone(k.roots.Load().keys)) }

// addActiveKey adds a random key to keys and returns a keyring in which that key is active.
func addActiveKey(keys map[keyID][keySize]byte) *Keyring {
	for {
		var key [keySize]byte
		_, _ = rand.Read(key[:])
		id := deriveKeyID(key)
		if _, taken := keys[id]; taken {
			continue
		}
		keys[id] = key
		return newKeyring(id, keys)
	}
}

// WithActiveKey returns a copy of the keyring in which the key with the given ID is active.
func (k *Keyring) WithActiveKey(id string) (*Keyring, error) {
	keys := k.roots.Load().keys
	for known := range keys {
		if known.String() == id {
			return newKeyring(known, keys), nil
		}
	}
	return nil, fmt.Errorf("cannot activate key %q: not found in the keyring", id)
}

// WithoutKey returns a copy of the keyring that omits the key with the given ID. The active key cannot be removed.
func (k *Keyring) WithoutKey(id string) (*Keyring, error) {
	roots := k.roots.Load()
	keys := maps.Clone(roots.keys)
	maps.DeleteFunc(keys, func(known keyID, _ [keySize]byte) bool { return known.String() == id && known != roots.active })
	if len(keys) == len(roots.keys) {
		return nil, fmt.Errorf("cannot remove key %q because it is the active key or does not exist", id)
	}
	return newKeyring(roots.active, keys), nil
}

// IDs returns the IDs of all keys in sorted order.
func (k *Keyring) IDs() (ids []string) {
	for id := range k.roots.Load().keys {
		ids = append(ids, id.String())
	}
	slices.Sort(ids)
	return ids
}

// ActiveID returns the ID of the active key as 8 hex digits.
func (k *Keyring) ActiveID() string { return k.roots.Load().active.String() }

// ParseKeyring parses the output of Encode. It rejects unknown fields, trailing data, a missing active key, keys that
// are not 32 base64-encoded bytes, and IDs that do not match their keys. Error messages contain key IDs but never keys.
func ParseKeyring(raw []byte) (*Keyring, error) {
	if err := textfile.CheckJSON(raw); err != nil {
		return nil, fmt.Errorf("cannot parse keyring: the content %w", err)
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	var file keyringFile
	if err := decoder.Decode(&file); err != nil {
		// The decoder's error is not wrapped, because it may quote the file.
		return nil, errors.New("cannot parse keyring: expected a JSON object of the form {\"active\":…,\"keys\":{…}}")
	}
	if len(file.Keys) > maxKeys {
		return nil, fmt.Errorf("cannot parse keyring: too many keys (the limit is %d)", maxKeys)
	}
	keys := make(map[keyID][keySize]byte, len(file.Keys))
	for name, text := range file.Keys {
		key, err := base64.StdEncoding.Strict().DecodeString(text)
		if err != nil || len(key) != keySize {
			return nil, fmt.Errorf("cannot parse keyring: key %q must be %d bytes long and base64-encoded", name, keySize)
		}
		id := deriveKeyID([keySize]byte(key))
		if id.String() != name {
			return nil, fmt.Errorf("cannot parse keyring: key ID %q does not match its key (expected %q)", name, id)
		}
		keys[id] = [keySize]byte(key)
	}
	for id := range keys {
		if id.String() == file.Active {
			return newKeyring(id, keys), nil
		}
	}
	return nil, fmt.Errorf("cannot parse keyring: active key %q not found", file.Active)
}

// LoadKeyring reads a keyring file. Like ReadSecretFile, it rejects a world-accessible file.
func LoadKeyring(path string) (*Keyring, error) {
	raw, err := textfile.ReadPrivate(path)
	if err != nil {
		return nil, fmt.Errorf("cannot load keyring: %w", err)
	}
	ring, err := ParseKeyring(raw)
	if err != nil {
		return nil, fmt.Errorf("cannot load keyring %s: %w", path, err)
	}
	return ring, nil
}

// Encode returns the keyring in the format that ParseKeyring reads. The result contains the unencrypted keys, so it
// must only be written to a file with mode 0600.
func (k *Keyring) Encode() []byte {
	roots := k.roots.Load()
	file := keyringFile{Active: roots.active.String(), Keys: make(map[string]string, len(roots.keys))}
	for id, key := range roots.keys {
		file.Keys[id.String()] = base64.StdEncoding.EncodeToString(key[:])
	}
	raw, err := json.MarshalIndent(file, "", "  ")
	if err != nil {
		panic(err) // marshaling strings cannot fail
	}
	return append(raw, '\n')
}

// Format prints only the active key's ID and the number of keys, regardless of the verb. Format and LogValue have value
// receivers, so that a copy of a Keyring also hides its keys.
func (k Keyring) Format(f fmt.State, _ rune) {
	roots := k.roots.Load()
	fmt.Fprintf(f, "[keyring: active %s of %d]", roots.active, len(roots.keys))
}

// LogValue returns the same text as Format.
func (k Keyring) LogValue() slog.Value { return slog.StringValue(fmt.Sprint(k)) }

func newKeyring(active keyID, keys map[keyID][keySize]byte) *Keyring {
	k := &Keyring{roots: new(atomic.Pointer[rootKeys])}
	k.roots.Store(&rootKeys{active: active, keys: keys})
	k.rows = k.Box("row")
	return k
}

func deriveKeyID(key [keySize]byte) keyID {
	return keyID(hkdfExpand(key[:], "domicile key id", len(keyID{})))
}

// hkdfExpand derives n bytes from a key that is already uniformly random (HKDF-Expand, RFC 5869).
func hkdfExpand(key []byte, info string, n int) []byte {
	out, err := hkdf.Expand(sha256.New, key, info, n)
	if err != nil {
		panic(err) // happens only if n > 255 × 32
	}
	return out
}
