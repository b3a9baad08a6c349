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
	boxFormat    = 1 // first byte of what Box.Seal makes
	streamFormat = 2 // first byte of what a stream writer makes

	saltSize   = 32
	nonceSize  = 12
	tagSize    = 16
	headerSize = 1 + len(keyID{}) + saltSize

	// Overhead is how many bytes Box.Seal adds to a plaintext.
	Overhead = headerSize + nonceSize + tagSize

	// messagesPerSalt is how many messages share a salt, and so a key. Random 96-bit nonces under one key then collide with
	// a probability of 2^-49; a salt costs 32 random bytes and a derivation, a few microseconds.
	messagesPerSalt = 1 << 24

	// maxOpeners bounds the derived keys that a Box remembers for opening. Each is about 1 KB.
	maxOpeners = 256
)

// header is format, key id and salt: all that is needed to derive the key of a message or stream.
type header [headerSize]byte

// Box encrypts and authenticates bytes for one purpose and identity (AES-256-GCM). What one Box seals, another opens only
// if it has the same purpose and identity and a ring that holds the key. Safe for concurrent use. A Box lives as long as
// its owner: it draws a random salt when it is made, and remembers the keys it derived. It follows Keyring.Replace.
type Box struct {
	roots   *atomic.Pointer[rootKeys] // of the ring
	info    string                    // purpose and identity
	limit   int64                     // messages per salt
	derived atomic.Pointer[boxKeys]
}

// boxKeys is everything that a Box has derived from one set of root keys. It is replaced as a whole, so that a key
// that has left the ring does not live on in the cache.
type boxKeys struct {
	from    *rootKeys
	keys    map[keyID][]byte
	sealing atomic.Pointer[sealer]

	mu      sync.RWMutex
	openers map[header]cipher.AEAD // keys of messages that were authentic; guarded by mu
}

// sealer is the key under one salt.
type sealer struct {
	header header
	aead   cipher.AEAD
	used   atomic.Int64
}

// Box returns a Box for a purpose ("log", "cookie", "snapshot") and an identity, such as cluster and region: both go
// into the derived key.
func (k *Keyring) Box(purpose string, aad ...string) *Box {
	info := string(joinParts(append([]string{"domicile box", purpose}, aad...)...))
	b := &Box{roots: k.roots, info: info, limit: messagesPerSalt}
	b.rederive()
	return b
}

// currentKeys returns the keys that belong to the ring's current root keys. It takes no lock.
func (b *Box) currentKeys() *boxKeys {
	if k := b.derived.Load(); k.from == b.roots.Load() {
		return k
	}
	return b.rederive()
}

// rederive may race with itself. If a stale result is stored last, the next call of current replaces it.
func (b *Box) rederive() *boxKeys {
	roots := b.roots.Load()
	k := &boxKeys{from: roots, keys: make(map[keyID][]byte, len(roots.keys)), openers: map[header]cipher.AEAD{}}
	for id, key := range roots.keys {
		k.keys[id] = expand(key[:], b.info, keySize)
	}
	k.sealing.Store(k.newSealer(boxFormat))
	b.derived.Store(k)
	return k
}

// Seal appends the sealed plaintext to dst and returns the longer slice. It allocates only if dst lacks room for
// len(plaintext) + Overhead bytes. aad is not stored: Open must be given the same. dst and plaintext must not overlap.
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

// SealDeterministic is a deterministic Seal, for values that must be identical on every node: the same plaintext and aad give the same bytes
// under the same active key, so an observer can tell whether two messages are equal. The salt is derived from the message, which
// therefore has its own key and needs no nonce. It costs two derivations.
func (b *Box) SealDeterministic(dst, plaintext, aad []byte) []byte {
	info := joinParts("domicile salt", string(aad), string(plaintext))
	k := b.currentKeys()
	s := k.newSealerWithSalt(boxFormat, expand(k.keys[k.from.active], string(info), saltSize))
	var nonce [nonceSize]byte
	return s.aead.Seal(append(append(dst, s.header[:]...), nonce[:]...), nonce[:], plaintext, aad)
}

// Open appends the plaintext to dst and returns the longer slice. Errors: ErrUnknownKey, ErrNotAuthentic. dst and sealed
// must not overlap.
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
		k.cacheOpener(head, aead)
	}
	return plaintext, nil
}

// Format hides the keys, for every verb.
func (b *Box) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "[box]") }

// LogValue hides the keys.
func (b *Box) LogValue() slog.Value { return slog.StringValue("[box]") }

// renewSealer replaces an exhausted sealer. If several callers race, one wins and the others use its salt.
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
		panic(err) // the active key is always in the ring
	}
	s.aead = aead
	return s
}

// deriveCipher makes the cipher for a header. The whole header enters the derivation, so none of it can be altered.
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

// cacheOpener caches a derived key only after its message was authenticated, so that forged salts cannot evict good keys.
func (k *boxKeys) cacheOpener(head header, aead cipher.AEAD) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for old := range k.openers {
		if len(k.openers) < maxOpeners {
			break
		}
		delete(k.openers, old) // map order is random enough: a key that is missed is derived again
	}
	k.openers[head] = aead
}

// splitHeader takes sealed data apart without any key.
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
