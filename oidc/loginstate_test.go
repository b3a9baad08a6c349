package oidc

import (
	"testing"

	"domicile/internal/seal"
)

// FuzzLoginState checks that a state parameter can be decrypted only if this region sealed it.
func FuzzLoginState(f *testing.F) {
	s := &Service{box: seal.GenerateKeyring().Box("login transaction", "eu", "c")}
	want := loginState{Connection: "c", ReturnTo: "/a", Started: 1}
	sealed, err := s.sealState(want)
	if err != nil {
		f.Fatal(err)
	}
	if state, ok := s.openState(sealed); !ok || state != want {
		f.Fatalf("%+v, %v", state, ok)
	}
	for _, seed := range []string{sealed, sealed[:len(sealed)-1], sealed + "A", "", "=", "AAAA"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if state, ok := s.openState(text); ok && state != want {
			t.Errorf("%q decrypts to %+v", text, state)
		}
	})
}
