package directory_test

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestSCIMClient_Validate(t *testing.T) {
	for uri, good := range map[string]bool{
		"https://system-admin.okta.com/admin/app/cpc/oauth/callback": true,
		"https://idp.example":                              true,
		"https://idp.example:8443/a?b=c":                   true,
		"http://localhost:3000/callback":                   true,
		"http://127.0.0.1/":                                true,
		"http://127.8.9.1:1/":                              true,
		"http://[::1]:8080/callback":                       true,
		"http://idp.example/callback":                      false,
		"http://localhost.example/":                        false,
		"http://127.0.0.1.example/":                        false,
		"http://10.0.0.1/":                                 false,
		"https://idp.example/#fragment":                    false,
		"https://idp.example/#":                            false,
		"https://me@idp.example/":                          false,
		"https:///callback":                                false,
		"https://:443/callback":                            false,
		"/callback":                                        false,
		"":                                                 false,
		"com.example.app:/callback":                        false,
		"javascript:alert(1)":                              false,
		"https://idp example/":                             false,
		"https://idp.example/" + strings.Repeat("a", 1980): true,
		"https://idp.example/" + strings.Repeat("a", 1981): false,
	} {
		client := directory.SCIMClient{Name: "IdP", RedirectURIs: []string{uri}}
		if err := client.Validate(); (err == nil) != good {
			t.Errorf("redirect URI %.60q: %v", uri, err)
		}
		if !client.HasRedirectURI(uri) || client.HasRedirectURI(uri+"/") {
			t.Errorf("redirect URI %.60q is not compared exactly", uri)
		}
	}
	assertInvalidField(t, (&directory.SCIMClient{}).Validate(), "name")
	assertInvalidField(t, (&directory.SCIMClient{Name: strings.Repeat("n", 201)}).Validate(), "name")
	twice := directory.SCIMClient{Name: "IdP", RedirectURIs: []string{"https://a.example/", "https://a.example/"}}
	assertInvalidField(t, twice.Validate(), "redirect_uris")
	full := directory.SCIMClient{Name: "IdP"}
	for i := range directory.MaxRedirectURIs {
		full.RedirectURIs = append(full.RedirectURIs, fmt.Sprint("https://idp.example/", i))
	}
	if err := full.Validate(); err != nil {
		t.Error(err)
	}
	full.RedirectURIs = append(full.RedirectURIs, "https://idp.example/more")
	if err := full.Validate(); directory.KindOf(err) != directory.KindTooLarge {
		t.Errorf("too many redirect URIs: %v", err)
	}
}

func TestToken_CanAuthenticate(t *testing.T) {
	for kind, want := range map[directory.TokenKind]bool{
		directory.TokenBearer: true, directory.TokenAccess: true, directory.TokenRefresh: false,
	} {
		token := directory.Token{Kind: kind, Expires: 100}
		if token.CanAuthenticate(99) != want || token.CanAuthenticate(100) || !kind.Valid() {
			t.Errorf("token of kind %d: CanAuthenticate = %v before expiry, %v after", kind, token.CanAuthenticate(99),
				token.CanAuthenticate(100))
		}
	}
	if directory.TokenKind(3).Valid() {
		t.Error("token kind 3 is valid, want unknown")
	}
}
