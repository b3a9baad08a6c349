package connection

import (
	"errors"
	"slices"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Setting prompt=login produces a warning if the identity provider does not support it.
func TestCollectWarnings_reportsUnsupportedPromptLogin(t *testing.T) {
	for _, test := range []struct {
		issuer, prompt string
		want           bool
	}{
		{"https://accounts.google.com", "login", true},
		{"https://accounts.google.com", "select_account", false},
		{"https://acme.okta.com", "login", false},
	} {
		m := discoveryDocument{Metadata: api.Metadata{Issuer: test.issuer}}
		warnings := m.collectWarnings(test.issuer, &directory.ConnectionSettings{
			AuthMethod: directory.AuthBasic, Prompt: test.prompt,
		})
		warned := slices.ContainsFunc(warnings, func(w api.Warning) bool { return w.Code == "prompt_login_not_taken" })
		if warned != test.want {
			t.Errorf("%s with %q: %v", test.issuer, test.prompt, warnings)
		}
	}
}

// A multi-tenant issuer is rejected before any network request is made.
func TestRegistration_rejectsMultiTenantIssuer(t *testing.T) {
	r := registration{Issuer: "https://login.microsoftonline.com/common/v2.0", ClientID: "client"}
	if e, ok := errors.AsType[*directory.Error](r.normalizeAndValidate(time.Now())); !ok ||
		e.Kind != directory.KindInvalid || e.Field != "issuer" {
		t.Errorf("got error %v", e)
	}
}

func TestNormalizeIssuerURL(t *testing.T) {
	for text, want := range map[string]string{
		"https://a.example": "https://a.example", " https://a.example/ ": "https://a.example",
		"https://a.example/.well-known/openid-configuration":         "https://a.example",
		"https://a.example/tenant/.well-known/openid-configuration/": "https://a.example/tenant",
		"": "",
	} {
		if got := NormalizeIssuerURL(text); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}
