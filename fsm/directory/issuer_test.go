package directory_test

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
)

const tenant = "7a9b1c1e-0000-4000-8000-000000000001"

func TestCheckAuthority(t *testing.T) {
	const entra = "https://login.microsoftonline.com/"
	for authority, ok := range map[string]bool{
		entra + tenant + "/v2.0": true, entra + tenant: true, entra + "acme.example/v2.0": true,
		"https://sts.windows.net/" + tenant + "/": true, "https://idp.example/common": true, "https://idp.example": true,
		entra + "common/v2.0": false, entra + "Common/v2.0": false, entra + "organizations/v2.0": false,
		entra + "consumers":     false,
		entra + "//common/v2.0": false, entra: false, "https://login.microsoftonline.com": false,
		entra + "9188040d-6c67-4c5b-b112-36a304b66dad/v2.0": false, "https://LOGIN.microsoftonline.com/common": false,
		entra + "{tenantid}/v2.0": false, "https://sts.windows.net/{tenantid}/": false, "https://idp.example/{tenant}": false,
		entra + "%7Btenantid%7D/v2.0": false, entra + "%63ommon/v2.0": false, "http://[": false,
	} {
		err := directory.CheckAuthority(authority)
		if (err == nil) != ok || err != nil && directory.KindOf(err) != directory.KindInvalid {
			t.Errorf("%q: %v", authority, err)
		}
	}
}

func TestResolveIssuer(t *testing.T) {
	const entra = "https://login.microsoftonline.com/"
	const other = "7a9b1c1e-0000-4000-8000-000000000002"
	for _, test := range []struct {
		authority, issuer string
		ok                bool
	}{
		{"https://idp.example", "https://idp.example", true},
		{"https://idp.example", "https://idp.example/", true},
		{"https://idp.example/", "https://idp.example", true},
		{"https://idp.example", "https://idp.example/tenant", false},
		{"https://idp.example", "https://evil.example", false},
		{"https://idp.example", "http://idp.example", false},
		{entra + tenant + "/v2.0", entra + tenant + "/v2.0", true},
		{entra + tenant, "https://sts.windows.net/" + tenant + "/", true},
		{entra + tenant + "/", "https://sts.windows.net/" + tenant + "/", true},
		{entra + tenant, "https://sts.windows.net/" + other + "/", false},
		{entra + tenant + "/v2.0", "https://sts.windows.net/" + tenant + "/", false},
		{entra + "acme.example", "https://sts.windows.net/" + tenant + "/", false},
		{entra + tenant, "http://sts.windows.net/" + tenant + "/", false},
		{"https://idp.example/" + tenant, "https://sts.windows.net/" + tenant + "/", false},
		{entra + "acme.example/v2.0", entra + tenant + "/v2.0", true},
		{entra + other + "/v2.0", entra + tenant + "/v2.0", false},
		{entra + "common/v2.0", entra + "{tenantid}/v2.0", false},
		{entra + "organizations/v2.0", entra + tenant + "/v2.0", false},
		{"https://idp.example", "https://idp.example/{tenantid}", false},
	} {
		got, err := directory.ResolveIssuer(test.authority, test.issuer)
		if (err == nil) != test.ok || test.ok && got != test.issuer {
			t.Errorf("%s with %s: %q, %v", test.authority, test.issuer, got, err)
		}
	}
}

func TestDiscoveryURL(t *testing.T) {
	for issuer, want := range map[string]string{
		"https://idp.example":    "https://idp.example/.well-known/openid-configuration",
		"https://idp.example/t/": "https://idp.example/t/.well-known/openid-configuration",
		"https://sts.windows.net/" + tenant + "/": "https://login.microsoftonline.com/" + tenant +
			"/.well-known/openid-configuration",
		"https://sts.windows.net/../" + tenant + "/": "https://sts.windows.net/../" + tenant +
			"/.well-known/openid-configuration",
	} {
		if got := directory.DiscoveryURL(issuer); got != want {
			t.Errorf("%s: %s", issuer, got)
		}
	}
}

// FuzzResolveIssuer checks that ResolveIssuer accepts an issuer only if it matches the configured URL or is hosted by
// Microsoft.
func FuzzResolveIssuer(f *testing.F) {
	f.Add("https://login.microsoftonline.com/"+tenant, "https://sts.windows.net/"+tenant+"/")
	f.Add("https://login.microsoftonline.com/acme.example/v2.0", "https://login.microsoftonline.com/"+tenant+"/v2.0")
	f.Add("https://idp.example", "https://idp.example/")
	f.Fuzz(func(t *testing.T, authority, issuer string) {
		adopted, err := directory.ResolveIssuer(authority, issuer)
		if err != nil {
			return
		}
		matches := strings.TrimSuffix(authority, "/") == strings.TrimSuffix(adopted, "/")
		microsoft := strings.HasPrefix(adopted, "https://login.microsoftonline.com/") ||
			strings.HasPrefix(adopted, "https://sts.windows.net/")
		if adopted != issuer || !matches && !microsoft || strings.Contains(strings.ToLower(adopted), "{tenantid}") {
			t.Errorf("authority %q and issuer %q resolve to %q", authority, issuer, adopted)
		}
	})
}
