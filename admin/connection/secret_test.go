package connection

import (
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// The expiry of an uploaded certificate is tracked like that of a client secret. Keys that the identity provider
// fetches have no expiry. Switching from a secret to a certificate clears the old expiry.
func TestResolveSecret_tracksCertificateExpiry(t *testing.T) {
	const entra = "https://login.microsoftonline.com/7a9b1c1e-0000-4000-8000-000000000001/v2.0"
	given := time.UnixMicro(5000)
	newConnection := func(method directory.AuthMethod, issuer string) *directory.Connection {
		return &directory.Connection{
			Issuer: issuer, ClientID: "client", ClientSecret: seal.Sealed("secret"), SecretExpires: 7000,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: method},
		}
	}
	for name, test := range map[string]struct {
		old     *directory.Connection
		issuer  string
		expires *time.Time
		want    directory.Time
	}{
		"given":                            {new(directory.Connection), entra, &given, 5000},
		"kept":                             {newConnection(directory.AuthPrivateKey, entra), entra, nil, 7000},
		"renewed":                          {newConnection(directory.AuthPrivateKey, entra), entra, &given, 5000},
		"previously used a secret":         {newConnection(directory.AuthPost, entra), entra, nil, 0},
		"previously used another provider": {newConnection(directory.AuthPrivateKey, "https://acme.okta.com"), entra, nil, 0},
		"provider fetches keys": {
			newConnection(directory.AuthPrivateKey, "https://acme.okta.com"), "https://acme.okta.com", &given, 0,
		},
	} {
		in := registration{Issuer: test.issuer, ClientID: "client", SecretExpires: test.expires}
		in.AuthMethod = directory.AuthPrivateKey
		secret, expires, err := new(Service).resolveSecret(&in, test.old)
		if err != nil || expires != test.want || len(secret) != 0 {
			t.Errorf("%s: %q until %d, %v; want %d", name, secret, expires, err, test.want)
		}
	}
}
