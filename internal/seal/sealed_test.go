package seal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

var testScope = Scope{Region: "us", Cluster: "c1", Organization: "o1", Row: "r1", Field: "client_secret"}

func TestSeal_bindsSecretToScope(t *testing.T) {
	ring := GenerateKeyring()
	sealed := mustSeal(t, ring, testSecret)
	if got, err := ring.Open(testScope, sealed); err != nil || got.Reveal() != testSecret {
		t.Fatalf("got %q, %v", got.Reveal(), err)
	}

	changes := map[string]func(p *Scope){
		"region":       func(p *Scope) { p.Region = "eu" },
		"cluster":      func(p *Scope) { p.Cluster = "c2" },
		"organization": func(p *Scope) { p.Organization = "o2" },
		"platform":     func(p *Scope) { p.Organization = "" },
		"row":          func(p *Scope) { p.Row = "r2" },
		"field":        func(p *Scope) { p.Field = "token" },
		// Concatenated, these two fields are the same as in the original scope. Only the boundary between them differs.
		"organization and row": func(p *Scope) { p.Organization, p.Row = "o1r", "1" },
		"row and field":        func(p *Scope) { p.Row, p.Field = "r1client", "_secret" },
		"swapped":              func(p *Scope) { p.Organization, p.Row = p.Row, p.Organization },
	}
	for name, change := range changes {
		scope := testScope
		change(&scope)
		got, err := ring.Open(scope, sealed)
		if !errors.Is(err, ErrNotAuthentic) || !got.IsZero() {
			t.Errorf("another %s: got %v", name, err)
		}
	}
}

func TestSeal_rejectsIncompleteScope(t *testing.T) {
	ring := GenerateKeyring()
	for _, scope := range []Scope{
		{},
		{Cluster: "c", Row: "r", Field: "f"},
		{Region: "us", Row: "r", Field: "f"},
		{Region: "us", Cluster: "c", Field: "f"},
		{Region: "us", Cluster: "c", Row: "r"},
	} {
		if _, err := ring.Seal(scope, NewSecret("x")); err == nil {
			t.Errorf("sealed for %+v", scope)
		}
		if _, err := ring.Open(scope, mustSeal(t, ring, "x")); err == nil {
			t.Errorf("opened at %+v", scope)
		}
	}
}

func TestOpen_detectsEveryModifiedByte(t *testing.T) {
	ring := GenerateKeyring()
	sealed := mustSeal(t, ring, "s")
	for i := range sealed {
		altered := bytes.Clone(sealed)
		altered[i] ^= 0x40
		_, err := ring.Open(testScope, altered)
		inKeyID := i >= 1 && i < 1+len(keyID{})
		if inKeyID != errors.Is(err, ErrUnknownKey) || inKeyID == errors.Is(err, ErrNotAuthentic) {
			t.Errorf("byte %d altered: %v", i, err)
		}
	}
	for n := range sealed {
		if _, err := ring.Open(testScope, sealed[:n]); !errors.Is(err, ErrNotAuthentic) {
			t.Errorf("truncated to %d bytes: %v", n, err)
		}
	}
	if _, err := ring.Open(testScope, append(bytes.Clone(sealed), 0)); !errors.Is(err, ErrNotAuthentic) {
		t.Errorf("one byte longer: %v", err)
	}
}

func TestSeal_isRandomized(t *testing.T) {
	ring := GenerateKeyring()
	if bytes.Equal(mustSeal(t, ring, "s"), mustSeal(t, ring, "s")) {
		t.Error("sealing a secret twice produced the same ciphertext")
	}
}

func TestSealed_printsOnlyLength(t *testing.T) {
	sealed := mustSeal(t, GenerateKeyring(), testSecret)
	want := fmt.Sprintf("[sealed %d bytes]", Overhead+len(testSecret))
	raw, err := json.Marshal(map[string]any{"s": sealed})
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	slog.New(slog.NewTextHandler(&log, nil)).Info("m", "s", sealed)
	for _, got := range []string{
		fmt.Sprintf("%v", sealed), fmt.Sprintf("%+v", sealed), fmt.Sprintf("%#v", sealed), fmt.Sprintf("%x", sealed),
		string(raw), log.String(),
	} {
		if !strings.Contains(got, want) || len(got) > 120 {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestJoinLengthPrefixed_isUnambiguous(t *testing.T) {
	lists := [][]string{{}, {""}, {"", ""}, {"a"}, {"a", ""}, {"", "a"}, {"a", "b"}, {"ab"}, {"a\x00\x00\x00\x01b"}}
	seen := map[string]int{}
	for i, list := range lists {
		key := string(joinLengthPrefixed(list...))
		if j, ok := seen[key]; ok {
			t.Errorf("%q and %q give the same bytes", list, lists[j])
		}
		seen[key] = i
	}
}

func mustSeal(t testing.TB, ring *Keyring, text string) Sealed {
	t.Helper()
	sealed, err := ring.Seal(testScope, NewSecret(text))
	if err != nil {
		t.Fatal(err)
	}
	return sealed
}
