package importfile

import (
	"strings"
	"testing"
)

func TestKeycloak_disablesAConnectionThatLosesACheck(t *testing.T) {
	const plain = `"config":{"issuer":"https://idp.example","filteredByClaim":"false"}`
	for provider, wantNote := range map[string]string{
		plain: "",
		strings.Replace(plain, "false", "true", 1):  "the claim that Keycloak required",
		plain + `,"postBrokerLoginFlowAlias":"otp"`: `post-login flow "otp"`,
	} {
		c := mustRead(t, acme, buildRealmJSON(provider, standardFlows)).Organizations[0].Connections[0]
		if c.isEnabled() != (wantNote == "") || !strings.Contains(strings.Join(c.Notes, "\n"), wantNote) {
			t.Errorf("%s: enabled is %t, and the notes are %q", provider, c.isEnabled(), c.Notes)
		}
	}
}

func TestTable_linksAnAccountOnlyIfTheVerificationIsStated(t *testing.T) {
	const linked = "id,email,issuer,subject\n1,ann@acme.example,https://idp.example,00u1\n"
	for name, test := range map[string]struct {
		files       []string
		trustEmails bool
		wantRefusal bool
	}{
		"not stated":        {[]string{linked}, false, true},
		"in two files":      {[]string{"id,email\n1,ann@acme.example\n", "id,issuer,subject,organization\n1,https://idp.example,00u1,acme\n"}, false, true},
		"trusted":           {[]string{linked}, true, false},
		"stated":            {[]string{linked, "id,email,email_verified\n1,ann@acme.example,true\n"}, false, false},
		"from SCIM":         {[]string{linked, "id,email,scim_id\n1,ann@acme.example,7\n"}, false, false},
		"no linked account": {[]string{"id,email\n1,ann@acme.example\n"}, false, false},
	} {
		_, err := tryRead(Options{Organization: "acme", TrustEmails: test.trustEmails}, test.files...)
		if (err != nil) != test.wantRefusal || err != nil && !strings.Contains(err.Error(), "--trust-emails") {
			t.Errorf("%s: %v; want a refusal: %t", name, err, test.wantRefusal)
		}
	}
}
