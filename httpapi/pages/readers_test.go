package pages

import (
	"go/ast"
	"go/token"
	"testing"

	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

// What the readers of texts say about one that means nothing is told in every language.
func TestReaders_areTranslated(t *testing.T) {
	found := 0
	uitest.Inspect(t, func(n ast.Node, at token.Position) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 {
			return true
		}
		said, ok := constants(call.Args[0])
		if f, isMethod := call.Fun.(*ast.SelectorExpr); !ok || !isMethod || f.Sel.Name != "Errorf" {
			return true
		}
		if found++; said[0] != '%' { // it follows the name of its field
			said = "%s " + said
		}
		for _, l := range ui.New().Languages()[1:] {
			if !l.Has(said) {
				t.Errorf("%s: translations/%s/api.json has no %q", at, l.Code, said)
			}
		}
		return true
	}, "../../text/*.go")
	if found < 12 {
		t.Errorf("%d texts found", found)
	}
}
