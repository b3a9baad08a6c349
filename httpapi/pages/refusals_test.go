package pages

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"testing"

	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

// Every API error or warning that a form can trigger is translated into every language.
func TestAPIErrors_areTranslated(t *testing.T) {
	found, unused := 0, slices.Clone(unreachableFromForms)
	uitest.Inspect(t, func(n ast.Node, pos token.Position) bool {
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
			if !l.Has(format) {
				t.Errorf("%s: translations/%s/api.json has no %q", pos, l.Code, format)
			}
		}
		return true
	}, "*.go", "../../admin/access/*.go", "../../admin/*.go", "../../admin/ledger/*.go",
		"../../admin/paging/*.go", "../../admin/disclosure/*.go", "../../admin/connection/*.go", "../../admin/input/*.go",
		"../../fsm/directory/*.go", "../../admin/webhook/*.go",
		"../../fsm/access.go", "../../fsm/invitation.go", "../../fsm/lifecycle.go", "../../fsm/lossrestore.go", "../../fsm/owner.go", "../../fsm/role.go", "../../fsm/root.go",
		"../../fsm/settings.go", "../../fsm/team.go", "../../fsm/user.go", "../../fsm/webhook.go")
	if found < 200 {
		t.Errorf("%d refusals found", found)
	}
	for _, format := range unused {
		if format != "" {
			t.Errorf("nothing says %q any more", format)
		}
	}
}

// extractMessageFormat returns the user-facing message of a call to Errorf or message.New, of a Detail field, or of one
// of the error fields in the ledger's rules for storing a record.
func extractMessageFormat(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.CallExpr:
		name, _ := n.Fun.(*ast.Ident)
		if selector, ok := n.Fun.(*ast.SelectorExpr); ok {
			name = selector.Sel
		}
		if name != nil && name.Name == "Errorf" && len(n.Args) > 2 {
			return formatFromExpr(n.Args[2])
		}
		if types.ExprString(n.Fun) == "message.New" {
			return formatFromExpr(n.Args[0])
		}
	case *ast.KeyValueExpr:
		if name, ok := n.Key.(*ast.Ident); ok && slices.Contains([]string{"Detail", "missing", "exists", "tooMany"}, name.Name) {
			return formatFromExpr(n.Value)
		}
	}
	return "", false
}

// formatFromExpr converts a string expression to a format, with %s in place of each part that is not constant. It
// returns false if there are no constant parts.
func formatFromExpr(n ast.Expr) (string, bool) {
	if text, ok := uitest.StringConstant(n); ok {
		return text, text != ""
	}
	if sum, ok := n.(*ast.BinaryExpr); ok {
		left, leftOK := formatFromExpr(sum.X)
		right, rightOK := formatFromExpr(sum.Y)
		return left + right, leftOK || rightOK
	}
	return "%s", false
}

// unreachableFromForms lists the errors that no form in the console can trigger, because the form either offers only
// valid values or has no such field.
var unreachableFromForms = []string{
	"%s", // passes on a message from another package
	"%s belongs to the SCIM standard",
	"a right has 1 to %d characters",
	"a schema has at most %d bytes",
	"auth_method must be client_secret_basic, client_secret_post or private_key_jwt",
	"delete_policy must be delete or deactivate",
	"expires_at must not be after the end of the key that asks",
	"id %s is taken",
	"id must be %q, as in the address",
	"id must be a URN of at most %d characters",
	"mode must be auto or manual",
	"new_scim must be off, requested, approved or active",
	"only a role in a team can be overridden",
	"only the operator may open the console, and no key",
	"page_token must be the next_page_token of an earlier answer",
	"prompt must be empty, login, consent or select_account",
	"resource must be User or Group",
	"response_mode must be query or form_post",
	"say one change: require_sso, disable_request, disable_connection, delete_domain or suspended",
	"say which version of the request was reviewed",
	"scim must be off, requested, approved or active",
	"scim_profile must be interop, strict or entra",
	"team %s exists",
	"the default role is member, administrator or owner",
	"the key that asks has not the right %s, and cannot give it",
	"the organization has no credentials %q",
	"the role in a team is member or administrator",
	"the schema cannot be read",
	"there is no SCIM state %d",
	"there is no key of kind %d",
	"there is no source %d",
	"this is no key of the region, or it was revoked, or its time is over",
	"this key has not the right %s",
	"this key is limited to some organizations, and this is about the region",
	"this would create or change an owner: the key needs the right owners:write",
	"to must name a node",
	"users cannot be converted to source %d",
}
