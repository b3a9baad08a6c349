package console

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/internal/ui/uitest"
)

// A test sign-in through a SAML connection marks the check that has the advice for its reason.
func TestChecks_adviseOnEverySAMLReason(t *testing.T) {
	settings := api.Registration{SAML: new(api.SAMLRegistration), Groups: new(api.GroupClaim)}
	reasons := []string{"too_many_groups", "token_acr", "token_auth_time"}
	uitest.InspectGoFiles(t, func(n ast.Node, _ token.Position) bool {
		if text, ok := uitest.StringConstant(n); ok && strings.HasPrefix(text, "saml_") {
			reasons = append(reasons, text)
		}
		return true
	}, "../oidc/refusal.go")
	if len(reasons) < 15 {
		t.Fatalf("found only the reasons %v", reasons)
	}
	for _, reason := range reasons {
		checks := TestSignInResult{Reason: reason, Settings: settings}.Checks()
		failed := checks[slices.IndexFunc(checks, func(c Check) bool { return c.State == "bad" })]
		if failed.Advice == unexplainedRefusal || strings.HasPrefix(failed.Name, "The account matches") {
			t.Errorf("%s: got %+v", reason, failed)
		}
	}
}
