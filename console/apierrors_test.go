package console

import (
	"cmp"
	"encoding/json"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

// Every API error or warning that a form can trigger is translated into every language.
func TestAPIErrors_areTranslated(t *testing.T) {
	found, unused := 0, slices.Clone(unreachableFromForms)
	uitest.InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		format, ok := extractMessageFormat(n)
		if !ok {
			return true
		}
		found++
		if i := slices.Index(unreachableFromForms, format); i >= 0 {
			unused[i] = ""
			return true
		}
		for _, l := range ui.New().Languages()[1:] {
			// The ledger's errors can arrive as plain text, which is matched only against api.json.
			isFromLedger := filepath.Dir(pos.Filename) == "../fsm"
			if !l.Has(format) || isFromLedger && readAPITranslations(t, l.Code)[format] == nil {
				t.Errorf("%s: translations/%s/api.json has no %q", pos, l.Code, format)
			}
		}
		return true
	}, "*.go", "../admin/access/*.go", "../admin/*.go", "../service/ledger/*.go",
		"../service/paging/*.go", "../service/disclosure/*.go", "../admin/connection/*.go", "../admin/input/*.go",
		"../fsm/directory/*.go", "../events/webhook/*.go", "../internal/saml/metadata.go",
		"../internal/saml/certificate.go", "../internal/saml/der.go",
		"../fsm/access.go", "../fsm/invitation.go", "../fsm/lifecycle.go", "../fsm/lossrestore.go",
		"../fsm/hold.go", "../fsm/linkaccount.go", "../fsm/restriction.go", "../fsm/owner.go", "../fsm/role.go", "../fsm/root.go",
		"../fsm/googlesync.go", "../scim/googlesync/*.go", "../httpapi/googleconsent.go",
		"../fsm/replacement.go", "../fsm/state/replacement.go",
		"../fsm/settings.go", "../fsm/setuplink.go", "../fsm/team.go", "../fsm/user.go", "../fsm/webhook.go")
	if found < 200 {
		t.Errorf("found only %d error messages", found)
	}
	for _, format := range unused {
		if format != "" {
			t.Errorf("%q is no longer used; remove it from unreachableFromForms", format)
		}
	}
}

func readAPITranslations(t *testing.T, language string) (texts map[string]any) {
	data, err := os.ReadFile("../internal/ui/translations/" + language + "/api.json")
	if err = cmp.Or(err, json.Unmarshal(data, &texts)); err != nil {
		t.Fatal(err)
	}
	return texts
}

// The restore page gets its reasons as plain text, and finds their translations only in api.json.
func TestRestoreReasons_areTranslated(t *testing.T) {
	found, isReason := 0, regexp.MustCompile(`^(this|these|the identity provider|a user|team members) [^%]+$`)
	uitest.InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		if text, ok := uitest.StringConstant(n); ok && isReason.MatchString(text) {
			found++
			for _, l := range ui.New().Languages()[1:] {
				if l.TranslateText(text) == text {
					t.Errorf("%s: translations/%s/api.json has no %q", pos, l.Code, text)
				}
			}
		}
		return true
	}, "../admin/recovery/*.go")
	if found < 15 {
		t.Errorf("found only %d reasons", found)
	}
}

// extractMessageFormat returns the user-facing message in an AST node. It recognizes Detail fields, calls to Errorf or
// message.New, and the error messages that the ledger declares for each record type.
func extractMessageFormat(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.CallExpr:
		name, _ := n.Fun.(*ast.Ident)
		if selector, ok := n.Fun.(*ast.SelectorExpr); ok {
			name = selector.Sel
		}
		if slices.Contains([]string{"message.New", "message.Errorf"}, types.ExprString(n.Fun)) {
			return exprToFormatString(n.Args[0])
		}
		if name != nil && name.Name == "Errorf" && len(n.Args) > 2 {
			return exprToFormatString(n.Args[2])
		}
	case *ast.KeyValueExpr:
		if name, ok := n.Key.(*ast.Ident); ok &&
			slices.Contains([]string{"Detail", "missing", "exists", "tooMany"}, name.Name) {
			return exprToFormatString(n.Value)
		}
	}
	return "", false
}

// exprToFormatString converts a string expression to a format string, replacing each non-constant part with %s. It returns
// false if there are no constant parts.
func exprToFormatString(n ast.Expr) (string, bool) {
	if text, ok := uitest.StringConstant(n); ok {
		return text, text != ""
	}
	if sum, ok := n.(*ast.BinaryExpr); ok {
		left, leftOK := exprToFormatString(sum.X)
		right, rightOK := exprToFormatString(sum.Y)
		return left + right, leftOK || rightOK
	}
	return "%s", false
}

// unreachableFromForms lists the errors that console forms cannot trigger. In each case, the form either offers only
// valid values or does not have the field.
var unreachableFromForms = []string{
	"%s", // forwards a message from another package
	"%s is reserved by the SCIM standard",
	"a permission name must be 1 to %d characters long",
	"a schema must be at most %d bytes",
	"auth_method must be client_secret_basic, client_secret_post or private_key_jwt",
	"delete_policy must be delete or deactivate",
	"the new key cannot expire later than the API key that creates it; set an earlier expires_at",
	"ID %s is already used by another user or group",
	"id must be %q to match the URL",
	"id must be a URN of at most %d characters",
	"mode must be auto or manual",
	"new_scim must be off, requested, approved or active",
	"only team roles can be overridden",
	"the link cannot last longer than the API key that creates it",
	"an API key must give the link a name",
	"use a handle instead of an email address, because the name stays in customers' audit logs",
	"give the link a set, or at least one permission",
	"list at least one organization, or omit the field",
	"the lifetime must be from one minute to 12 hours",
	"%q is not a permission that a link can have",
	"a named console link cannot manage console links",
	"this API key has no access to the organization %q",
	"page_token must be a next_page_token value from a previous response",
	"prompt must be empty, login, consent or select_account",
	"resource must be User or Group",
	"response_mode must be query or form_post",
	"specify exactly one of disable_request, disable_connection, delete_domain or suspended, or any of require_sso, session_lifetime and session_idle",
	"version is required; specify the version of the connection request that you reviewed",
	"scim must be off, requested, approved or active",
	"scim_profile must be interop, strict or entra",
	"team %s already exists",
	"the default role must be member, administrator or owner",
	"this API key lacks the %s permission and cannot grant it",
	"credentials %q not found",
	"a team role must be member or administrator",
	"cannot parse the schema",
	"unknown SCIM state %d",
	"unknown key kind %d",
	"invalid source %d",
	"the API key or link is invalid, has expired, was revoked, or belongs to another region",
	"this API key lacks the %s permission",
	"this API key is limited to specific organizations and cannot perform region-wide operations",
	"the API key must have the owners:write permission to create or change an owner",
	"the API key must have the owners:write permission, because a certificate can sign in as any user",
	"the \"to\" field must be the ID or name of a node",
	"cannot convert users to source %d; users can be converted only to SCIM users or invited users",
}
