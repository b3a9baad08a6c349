package oidc

import (
	"testing"

	"domicile/internal/idp"
)

func TestIdentityFromClaims(t *testing.T) {
	entra := idp.ByIssuer("https://login.microsoftonline.com/7a9b1c1e-0000-0000-0000-000000000000/v2.0")
	claims, err := parseClaims([]byte(`{"iss":"i","sub":"pairwise","oid":"O1","email":"a@acme.example","preferred_username":"a@acme.example"}`))
	if err != nil {
		t.Fatal(err)
	}
	if id := identityFromClaims(claims, entra); id.ExternalID != "O1" || !id.EmailVerified || id.SharedIssuer {
		t.Errorf("entra: %+v", id)
	}
	if id := identityFromClaims(claims,
		idp.ByIssuer("https://idp.example/login.microsoftonline.com")); id.ExternalID != "pairwise" || id.EmailVerified {
		t.Errorf("generic: %+v", id)
	}
	if id := identityFromClaims(claims, idp.ByIssuer("https://accounts.google.com")); !id.SharedIssuer || id.Domain != "" {
		t.Errorf("google: %+v", id)
	}
}
