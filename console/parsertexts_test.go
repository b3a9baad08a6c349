package console

import (
	"go/ast"
	"go/token"
	"testing"

	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

// The parsers in package text return errors for invalid input. These errors are translated into every language.
func TestParserErrors_areTranslated(t *testing.T) {
	found := 0
	uitest.InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 {
			return true
		}
		format, ok := exprToFormatString(call.Args[0])
		if f, isMethod := call.Fun.(*ast.SelectorExpr); !ok || !isMethod || f.Sel.Name != "Errorf" {
			return true
		}
		if found++; format[0] != '%' { // the message will be shown after the field name
			format = "%s " + format
		}
		for _, l := range ui.New().Languages()[1:] {
			if !l.Has(format) {
				t.Errorf("%s: translations/%s/api.json has no %q", pos, l.Code, format)
			}
		}
		return true
	}, "../text/*.go")
	if found < 12 {
		t.Errorf("found only %d messages", found)
	}
}
