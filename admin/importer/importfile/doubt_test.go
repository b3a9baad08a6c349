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
