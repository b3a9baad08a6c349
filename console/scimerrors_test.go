package console

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"

	"domicile/internal/ui/uitest"
)

// The sync log stores SCIM errors in English, and the console translates them when it shows them.
func TestSCIMErrors_areTranslated(t *testing.T) {
	formatPositions := map[string]int{"NewError": 2, "badRequest": 1, "errorf": 0, "errorfAt": 1, "syntaxError": 0}
	// These formats are translated in the forms that their arguments give them.
	completed := []string{"%s", "%s must be %s, not %s", "members: no user or group found with the ID %s%s"}
	found := 0
	uitest.InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return !strings.HasSuffix(pos.Filename, "schema/extension.go") // An identity provider cannot define schemas.
		}
		name, _ := call.Fun.(*ast.Ident)
		if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
			name = selector.Sel
		}
		if i, ok := formatPositions[name.String()]; ok {
			if format, ok := uitest.StringConstant(call.Args[i]); ok && !slices.Contains(completed, format) {
				found++
				uitest.CheckTextTranslated(t, pos, format)
			}
		}
		return true
	}, "../scim/*.go", "../scim/schema/*.go", "../scim/patch/*.go", "../scim/filter/*.go")
	if found < 100 {
		t.Errorf("found only %d error messages", found)
	}
}
