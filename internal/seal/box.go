package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	boxFormat    = 1 // first byte of the output of Box.Seal
	streamFormat = 2 // first byte of a sealed stream

	saltSize   = 32
	nonceSize  = 12
	tagSize    = 16
	headerSize = 1 + len(keyID{}) + saltSize

	// Overhead is the number of bytes that Box.Seal adds to a plaintext.
	Overhead = headerSize + nonceSize + tagSize

	// messagesPerSalt is the maximum number of messages that share a salt, and therefore a key. At this limit, random
	// 96-bit nonces collide with a probability of 2^-49. Switching to a new salt requires 32 random bytes and a key
	// derivation, which takes a few microseconds.
	messagesPerSalt = 1 << 24

	// maxOpeners limits the number of derived keys that a Box caches for decryption. Each takes about 1 KB.
	maxOpeners = 256
)

// header holds the format, key ID and salt. The encryption key for a message or stream is derived from these values.
type header [headerSize]byte

// Box encrypts and authenticates data with AES-256-GCM. Each Box is bound to a purpose, such as "cookie", and an
// identity, typically the cluster and region. Another Box can decrypt the data only if it has the same purpose,
// identity and root key.
//
// A Box is safe for concurrent use. Reuse a Box instead of creating one per message, because each Box generates a
// random salt and caches derived keys. After Keyring.Replace, a Box uses the new keys automatically.
type Box struct {
	roots   *atomic.Pointer[rootKeys] // shared with the Keyring
	info    string                    // the purpose and identity, used as input to the key derivation
	limit   int64                     // maximum number of messages per salt
	derived atomic.Pointer[boxKeys]
}

// boxKeys holds all keys that a Box has derived from one set of root keys. When the root keys change, the Box starts
// over with a new boxKeys, so that a removed key does not stay in the cache.
type boxKeys struct {
	from    *rootKeys
	keys    map[keyID][]byte
	sealing atomic.Pointer[sealer]

	mu      sync.RWMutex
	openers map[header]cipher.AEAD // cached ciphers that have successfully decrypted a message; guarded by mu
}

// sealer holds the cipher that was derived from one salt, and counts how many messages it has encrypted.
type sealer struct {
	header header
	aead   cipher.AEAD
	used   atomic.Int64
}

// Box returns a Box for the given purpose and identity, which are both inputs to the key derivation. The purpose is a
// name such as "log", "cookie" or "snapshot". The identity is typically the cluster and region.
func (k *Keyring) Box(purpose string, aad ...string) *Box {
	info := string(joinLengthPrefixed(append([]string{"domicile box", purpose}, aad...)...))
	b := &Box{roots: k.roots, info: info, limit: messagesPerSalt}
	b.rederiveKeys()
	return b
}

// currentKeys returns the keys derived from the keyring's current root keys. It does not take a lock.
func (b *Box) currentKeys() *boxKeys {
	if k := b.derived.Load(); k.from == b.roots.Load() {
		return k
	}
	return b.rederiveKeys()
}

// rederiveKeys derives the Box's keys from the current root keys. Concurrent calls may race and store stale keys. This
// is harmless, because the next call to currentKeys replaces them.
func (b *Box) rederiveKeys() *boxKeys {
	roots := b.roots.Load()
	k := &boxKeys{from: roots, keys: make(map[keyID][]byte, len(roots.keys)), openers: map[header]cipher.AEAD{}}
	for id, key := range roots.keys {
		k.keys[id] = hkdfExpand(key[:], b.info, keySize)
	}
	k.sealing.Store(k.newSealer(boxFormat))
	b.derived.Store(k)
	return k
}

// Seal encrypts plaintext, appends the result to dst and returns the extended slice. It allocates only if dst has no
// room for len(plaintext) + Overhead more bytes. The associated data (aad) is not stored, so pass the same value to
// Open. The dst and plaintext slices must not overlap.
func (b *Box) Seal(dst, plaintext, aad []byte) []byte {
	k := b.currentKeys()
	s := k.sealing.Load()
	if s.used.Add(1) > b.limit {
		s = k.renewSealer(s)
	}
	dst = slices.Grow(dst, len(plaintext)+Overhead)
	dst = append(dst, s.header[:]...)
	nonce := dst[len(dst) : len(dst)+nonceSize]
	_, _ = rand.Read(nonce)
	return s.aead.Seal(dst[:len(dst)+nonceSize], nonce, plaintext, aad)
}

// SealDeterministic is like Seal, but the same plaintext and associated data always produce the same output as long as
// the active key is unchanged. An observer can therefore tell whether two messages are equal. Use it for values that
// must be identical on every node.
//
// The salt is derived from the message, so each message has its own key and needs no random nonce. Each call costs two
// key derivations.
func (b *Box) SealDeterministic(dst, plaintext, aad []byte) []byte {
	info := joinLengthPrefixed("domicile salt", string(aad), string(plaintext))
	k := b.currentKeys()
	s := k.newSealerWithSalt(boxFormat, hkdfExpand(k.keys[k.from.active], string(info), saltSize))
	var nonce [nonceSize]byte
	return s.aead.Seal(append(append(dst, s.header[:]...), nonce[:]...), nonce[:], plaintext, aad)
}

// Open decrypts sealed data, appends the plaintext to dst and returns the extended slice. It returns ErrUnknownKey or
// ErrNotAuthentic if the data cannot be decrypted. The dst and sealed slices must not overlap.
func (b *Box) Open(dst, sealed, aad []byte) ([]byte, error) {
	id, head, rest, err := splitHeader(sealed, boxFormat)
	if err != nil {
		return nil, err
	}
	if len(rest) < nonceSize+tagSize {
		return nil, fmt.Errorf("%w: too short", ErrNotAuthentic)
	}
	k := b.currentKeys()
	k.mu.RLock()
	aead, cached := k.openers[head]
	k.mu.RUnlock()
	if !cached {
		aead, err = k.deriveCipher(id, head)
		if err != nil {
			return nil, err
		}
	}
	plaintext, err := aead.Open(dst, rest[:nonceSize], rest[nonceSize:], aad)
	if err != nil {
		return nil, ErrNotAuthentic
	}
	if !cached {
		k.cacheCipher(head, aead)
	}
	return plaintext, nil
}

// Format implements fmt.Formatter. It prints a placeholder for every verb, so that the keys are never revealed.
func (b *Box) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "[box]") }

// LogValue returns a placeholder, so that the keys are never logged.
func (b *Box) LogValue() slog.Value { return slog.StringValue("[box]") }

// renewSealer replaces a sealer that has reached its limit. If several callers race, one wins and the others use the
// winner's sealer.
func (k *boxKeys) renewSealer(exhausted *sealer) *sealer {
	fresh := k.newSealer(boxFormat)
	if k.sealing.CompareAndSwap(exhausted, fresh) {
		fresh.used.Add(1)
		return fresh
	}
	s := k.sealing.Load()
	s.used.Add(1)
	return s
}

func (k *boxKeys) newSealer(format byte) *sealer {
	var salt [saltSize]byte
	_, _ = rand.Read(salt[:])
	return k.newSealerWithSalt(format, salt[:])
}

func (k *boxKeys) newSealerWithSalt(format byte, salt []byte) *sealer {
	s := &sealer{}
	s.header[0] = format
	copy(s.header[1:], k.from.active[:])
	copy(s.header[1+len(k.from.active):], salt)
	aead, err := k.deriveCipher(k.from.active, s.header)
	if err != nil {
		panic(err) // the active key is always in the keyring
	}
	s.aead = aead
	return s
}

// deriveCipher returns the cipher for a header. The whole header is an input to the key derivation, so decryption fails
// if the header was modified.
func (k *boxKeys) deriveCipher(id keyID, head header) (cipher.AEAD, error) {
	key, ok := k.keys[id]
	if !ok {
		return nil, fmt.Errorf("%w: %s", ErrUnknownKey, id)
	}
	derived, err := hkdf.Key(sha256.New, key, head[:], "domicile message", keySize)
	if err != nil {
		return nil, fmt.Errorf("derive key: %w", err)
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, fmt.Errorf("derive key: %w", err)
	}
	return cipher.NewGCM(block)
}

// cacheCipher caches a derived cipher. Call it only after a message has been authenticated. Otherwise, messages with
// forged salts could evict valid entries.
func (k *boxKeys) cacheCipher(head header, aead cipher.AEAD) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for old := range k.openers {
		if len(k.openers) < maxOpeners {
			break
		}
		delete(k.openers, old) // evict an arbitrary entry; it is derived again if needed
	}
	k.openers[head] = aead
}

// splitHeader splits sealed data into its header and the rest. It does not need a key.
func splitHeader(sealed []byte, format byte) (id keyID, head header, rest []byte, err error) {
	if len(sealed) < headerSize {
		return id, head, nil, fmt.Errorf("%w: too short", ErrNotAuthentic)
	}
	if sealed[0] != format {
		return id, head, nil, fmt.Errorf("%w: format %d, want %d", ErrNotAuthentic, sealed[0], format)
	}
	head = header(sealed)
	return keyID(head[1:]), head, sealed[headerSize:], nil
}
