package uitest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"domicile/internal/ui"
)

// userFacingText matches strings that are shown to users. Unlike identifiers and URLs, they start with a capital letter
// or a placeholder.
var userFacingText = regexp.MustCompile(`^(%[sd] |\{[a-z]+\} |[A-Z][a-z])`)

// CheckTranslated checks that every user-facing string is translated into every language. It scans the non-test files
// that match the pattern.
func CheckTranslated(t *testing.T, pattern string) {
	t.Helper()
	found := 0
	InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		text, isConstant := StringConstant(n)
		if !userFacingText.MatchString(text) {
			return !isConstant
		}
		found++
		CheckTextTranslated(t, pos, text)
		return false
	}, pattern)
	if found == 0 {
		t.Error("no user-facing strings found")
	}
}

// InspectGoFiles walks the syntax trees of the non-test Go files that match the patterns, like ast.Inspect.
func InspectGoFiles(t *testing.T, visit func(n ast.Node, pos token.Position) bool, patterns ...string) {
	t.Helper()
	files := token.NewFileSet()
	for _, pattern := range patterns {
		names, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(files, name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, func(n ast.Node) bool { return n != nil && visit(n, files.Position(n.Pos())) })
		}
	}
}

// CheckTextTranslated checks that a string is translated into every language. A failure is reported at the given
// position.
func CheckTextTranslated(t *testing.T, pos token.Position, text string) {
	t.Helper()
	for _, l := range ui.New().Languages()[1:] {
		if !l.Has(text) {
			t.Errorf("%s: translations/%s has no %q", pos, l.Code, text)
		}
	}
}

// StringConstant returns the value of a string literal, or of a concatenation of string literals.
func StringConstant(n ast.Node) (text string, ok bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, n.Kind == token.STRING && err == nil
	case *ast.BinaryExpr:
		left, ok := StringConstant(n.X)
		right, rightOK := StringConstant(n.Y)
		return left + right, ok && rightOK
	}
	return "", false
}
