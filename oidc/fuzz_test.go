package oidc

import "testing"

func FuzzCheckTokenFormat(f *testing.F) {
	f.Add("eyJhbGciOiJFUzI1NiJ9.e30.AA")
	f.Add("eyJhbGciOiJub25lIn0.e30.")
	f.Add("..")
	f.Fuzz(func(t *testing.T, raw string) {
		alg, _, refusal := checkTokenFormat(raw, []string{"ES256", "RS256"})
		if refusal == nil && alg != "ES256" && alg != "RS256" {
			t.Errorf("%q was accepted with algorithm %q", raw, alg)
		}
	})
}

func FuzzOpenTransaction(f *testing.F) {
	s := newLedger(f).newService()
	want := &transaction{Format: transactionFormat, Region: "eu", ID: "id"}
	good, err := s.sealTransaction("name", want)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add(good[:len(good)-2])
	f.Add("")
	f.Fuzz(func(t *testing.T, value string) {
		// Different base64 strings can decode to the same bytes, so a modified input may still decrypt. If it does, the
		// content must be unchanged.
		if got, err := s.openTransaction("name", value); err == nil && *got != *want {
			t.Errorf("%q gave %v", value, got)
		}
	})
}
