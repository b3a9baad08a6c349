package seal

import (
	"bytes"
	"errors"
	"sync"
	"testing"
)

func TestBox_roundTrip(t *testing.T) {
	ring := GenerateKeyring()
	box := ring.Box("log", "us", "c1")
	other := ring.Box("log", "us", "c1") // simulates a restart
	prefix := []byte("prefix")
	for _, size := range []int{0, 1, 15, 16, 17, 1024, 128 << 10} {
		plain := bytes.Repeat([]byte{7}, size)
		sealed := box.Seal(bytes.Clone(prefix), plain, []byte("entry 1"))
		if len(sealed) != len(prefix)+size+Overhead || !bytes.HasPrefix(sealed, prefix) {
			t.Fatalf("sealed %d bytes into %d", size, len(sealed))
		}
		for _, opener := range []*Box{box, other} {
			got, err := opener.Open(bytes.Clone(prefix), sealed[len(prefix):], []byte("entry 1"))
			if err != nil || !bytes.Equal(got, append(bytes.Clone(prefix), plain...)) {
				t.Fatalf("%d bytes: %v", size, err)
			}
		}
	}
}

func TestBox_rejectsDataFromOtherBoxes(t *testing.T) {
	ring := GenerateKeyring()
	sealed := ring.Box("log", "us", "c1").Seal(nil, []byte("x"), []byte("a"))
	for name, box := range map[string]*Box{
		"purpose":          ring.Box("cookie", "us", "c1"),
		"identity":         ring.Box("log", "eu", "c1"),
		"less identity":    ring.Box("log", "us"),
		"no identity":      ring.Box("log"),
		"identity cut":     ring.Box("log", "us", "c", "1"),
		"identity shifted": ring.Box("logus", "c1"),
	} {
		if _, err := box.Open(nil, sealed, []byte("a")); !errors.Is(err, ErrNotAuthentic) {
			t.Errorf("another %s: %v", name, err)
		}
	}
	if _, err := ring.Box("log", "us", "c1").Open(nil, sealed, []byte("b")); !errors.Is(err, ErrNotAuthentic) {
		t.Errorf("another aad: %v", err)
	}
	if _, err := GenerateKeyring().Box("log", "us", "c1").Open(nil, sealed, []byte("a")); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("another ring: %v", err)
	}
}

func TestBox_detectsEveryModifiedByte(t *testing.T) {
	box := GenerateKeyring().Box("log")
	sealed := box.Seal(nil, []byte("some log entry"), nil)
	for i := range sealed {
		altered := bytes.Clone(sealed)
		altered[i]++
		if _, err := box.Open(nil, altered, nil); err == nil {
			t.Errorf("Open succeeded after byte %d was modified", i)
		}
	}
	if len(box.currentKeys().openers) != 0 {
		t.Errorf("cached %d keys for messages that failed authentication", len(box.currentKeys().openers))
	}
}

func TestBox_changesSaltAtMessageLimit(t *testing.T) {
	box := GenerateKeyring().Box("log")
	box.limit = 10
	salts := map[header]int{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 250 {
				sealed := box.Seal(nil, []byte("x"), nil)
				if _, err := box.Open(nil, sealed, nil); err != nil {
					t.Error(err)
				}
				mu.Lock()
				salts[header(sealed)]++
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	// Concurrent callers race to replace a salt, so it may be used a few more times than the limit allows.
	for _, n := range salts {
		if n > int(box.limit)+4 {
			t.Errorf("%d messages under one salt, want at most %d", n, box.limit)
		}
	}
	if len(salts) < 1000/14 {
		t.Errorf("only %d salts for 1000 messages", len(salts))
	}
}

func TestBox_limitsKeyCacheSize(t *testing.T) {
	ring := GenerateKeyring()
	box := ring.Box("cookie")
	for range maxOpeners + 50 {
		sealed := ring.Box("cookie").Seal(nil, []byte("x"), nil)
		if _, err := box.Open(nil, sealed, nil); err != nil {
			t.Fatal(err)
		}
	}
	if len(box.currentKeys().openers) != maxOpeners {
		t.Errorf("cached %d keys, want %d", len(box.currentKeys().openers), maxOpeners)
	}
}

func TestBox_doesNotAllocate(t *testing.T) {
	box := GenerateKeyring().Box("log")
	plain, aad := make([]byte, 1024), []byte("entry 1")
	sealed := make([]byte, 0, len(plain)+Overhead)
	opened := make([]byte, 0, len(plain))
	allocs := testing.AllocsPerRun(100, func() {
		sealed = box.Seal(sealed[:0], plain, aad)
		if _, err := box.Open(opened, sealed, aad); err != nil {
			t.Error(err)
		}
	})
	if allocs != 0 {
		t.Errorf("%v allocations for sealing and opening, want 0", allocs)
	}
}

func FuzzBoxOpen(f *testing.F) {
	ring := GenerateKeyring()
	box := ring.Box("cookie", "us")
	f.Add(box.Seal(nil, []byte("cookie"), nil))
	f.Add([]byte{boxFormat})
	f.Add(make([]byte, Overhead))
	f.Fuzz(func(t *testing.T, sealed []byte) {
		// Each process generates its own keys, so the only valid input is the seed message added above. Any other input
		// that decrypts is a forgery.
		got, err := box.Open(nil, sealed, nil)
		if err == nil && string(got) != "cookie" {
			t.Fatalf("opened a forgery: %q", got)
		}
		if _, err := ring.Open(testScope, sealed); err == nil {
			t.Fatal("opened a cookie as a row")
		}
	})
}

func BenchmarkBox_Seal1KB(b *testing.B) {
	box := GenerateKeyring().Box("log")
	plain, dst := make([]byte, 1024), make([]byte, 0, 1024+Overhead)
	b.SetBytes(1024)
	b.ReportAllocs()
	for b.Loop() {
		dst = box.Seal(dst[:0], plain, nil)
	}
}

func BenchmarkBox_Open1KB(b *testing.B) {
	box := GenerateKeyring().Box("log")
	sealed := box.Seal(nil, make([]byte, 1024), nil)
	dst := make([]byte, 0, 1024)
	b.SetBytes(1024)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := box.Open(dst, sealed, nil); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkBox_OpenUnknownSalt(b *testing.B) {
	box := GenerateKeyring().Box("log")
	sealed := box.Seal(nil, make([]byte, 1024), nil)
	sealed[headerSize-1] ^= 1
	b.ReportAllocs()
	for b.Loop() {
		_, _ = box.Open(nil, sealed, nil)
	}
}

func BenchmarkKeyring_Open(b *testing.B) {
	ring := GenerateKeyring()
	sealed := mustSeal(b, ring, testSecret)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := ring.Open(testScope, sealed); err != nil {
			b.Fatal(err)
		}
	}
}

func TestBox_SealDeterministic(t *testing.T) {
	ring := GenerateKeyring()
	one, other := ring.Box("token"), ring.Box("token")
	sealed := one.SealDeterministic(nil, []byte("ab"), []byte("c"))
	if plain, err := other.Open(nil, sealed, []byte("c")); err != nil || string(plain) != "ab" {
		t.Errorf("opened %q, %v", plain, err)
	}
	if !bytes.Equal(sealed, other.SealDeterministic(nil, []byte("ab"), []byte("c"))) {
		t.Error("two boxes sealed the same input differently")
	}
	const headerLen = 1 + 4 + 32 // each message needs its own header, and thus its own key, because the nonce is constant
	for name, variant := range map[string][]byte{
		"plaintext": one.SealDeterministic(nil, []byte("ax"), []byte("c")),
		"aad":       one.SealDeterministic(nil, []byte("ab"), []byte("x")),
		"border":    one.SealDeterministic(nil, []byte("b"), []byte("ca")),
		"purpose":   ring.Box("other").SealDeterministic(nil, []byte("ab"), []byte("c")),
	} {
		if bytes.Equal(variant[:headerLen], sealed[:headerLen]) {
			t.Errorf("a different %s produced the same salt", name)
		}
	}
}
