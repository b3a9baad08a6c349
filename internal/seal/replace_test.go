package seal

import (
	"bytes"
	"errors"
	"io"
	"sync"
	"testing"
)

func TestKeyring_Replace_updatesAllDerivedKeys(t *testing.T) {
	ring := GenerateKeyring()
	box := ring.Box("cookie")
	clone := ring.Clone()
	first := ring.ActiveID()
	id := Identity{Region: "eu", Cluster: "c"}
	scope := Scope{Region: "eu", Cluster: "c", Row: "r", Field: "f"}
	old, public := box.Seal(nil, []byte("old"), nil), ring.PublicKey(id)

	next := ring.WithNewActiveKey()
	ring.Replace(next)
	var stream bytes.Buffer
	if _, err := box.NewWriter(&stream, nil); err != nil {
		t.Fatal(err)
	}
	row, err := ring.Seal(scope, NewSecret("secret"))
	if err != nil {
		t.Fatal(err)
	}
	for name, got := range map[string]string{
		"Seal":         Sealed(box.Seal(nil, nil, nil)).KeyID(),
		"SealSame":     Sealed(box.SealDeterministic(nil, nil, nil)).KeyID(),
		"NewWriter":    ReadStreamKeyID(&stream),
		"Keyring.Seal": row.KeyID(),
	} {
		if got != next.ActiveID() {
			t.Errorf("%s used key %s, want %s", name, got, next.ActiveID())
		}
	}
	if ring.PublicKey(id) == public {
		t.Error("the public key did not change")
	}
	if !ring.Equal(next) || ring.Equal(clone) || clone.ActiveID() != first {
		t.Errorf("ring is %v and its clone %v, want %v and active key %s", ring, clone, next, first)
	}

	// Decrypting also caches the old key. The cache entry must be dropped when the key is removed.
	if _, err := box.Open(nil, old, nil); err != nil {
		t.Errorf("open with the older key: %v", err)
	}
	without, err := ring.WithoutKey(first)
	if err != nil {
		t.Fatal(err)
	}
	ring.Replace(without)
	if _, err := box.Open(nil, old, nil); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("open with a removed key: got %v, want ErrUnknownKey", err)
	}
}

func TestKeyring_Replace_isSafeWhileSealing(t *testing.T) {
	ring := GenerateKeyring()
	box := ring.Box("log")
	var stream bytes.Buffer
	w, err := box.NewWriter(&stream, nil)
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 2000 {
				if _, err := box.Open(nil, box.Seal(nil, []byte("entry"), nil), nil); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 50 {
		ring.Replace(ring.WithNewActiveKey())
		_, _ = w.Write(make([]byte, chunkSize/8))
	}
	wg.Wait()
	if got := Sealed(box.Seal(nil, nil, nil)).KeyID(); got != ring.ActiveID() {
		t.Errorf("the box ended with key %s, want %s", got, ring.ActiveID())
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	r, err := box.NewReader(&stream, nil)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	if err != nil {
		t.Errorf("a stream that began before the rotations: %v", err)
	}
}
