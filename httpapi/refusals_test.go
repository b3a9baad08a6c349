package httpapi

import (
	"go/ast"
	"go/token"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

// sentenceLike matches strings that look like user-facing text. It is applied to notices and to the text fields of
// pages.
var sentenceLike = regexp.MustCompile(`^[“%A-Z][^_/]*$`)

// Every user-facing string in this package must be translated into every language.
func TestPageStrings_areTranslated(t *testing.T) {
	found := 0
	uitest.InspectGoFiles(t, func(n ast.Node, at token.Position) bool {
		check := func(e ast.Expr) {
			if text, ok := uitest.StringConstant(e); ok && sentenceLike.MatchString(text) {
				found++
				uitest.CheckTextTranslated(t, at, text)
			}
		}
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok &&
				regexp.MustCompile("^(Heading|Text|Advice|Action|title)$").MatchString(key.Name) {
				check(n.Value)
			}
			if _, ok := n.Key.(*ast.SelectorExpr); ok { // an entry in emailChangeNotices
				check(n.Value)
			}
		case *ast.ValueSpec:
			for i, value := range n.Values {
				if strings.HasPrefix(n.Names[i].Name, "notice") {
					check(value)
				}
			}
		case *ast.CallExpr:
			if f, ok := n.Fun.(*ast.SelectorExpr); ok && (f.Sel.Name == "frame" || f.Sel.Name == "showSignedOut") {
				check(n.Args[len(n.Args)-1])
			}
		}
		return true
	}, "*.go", "refusals/*.go")
	if found < 100 {
		t.Errorf("found only %d strings", found)
	}
}

// The title and the detail of every error page must be translated.
func TestErrorPages_areTranslated(t *testing.T) {
	all := []*httpError{routingError(http.StatusNotFound), routingError(http.StatusMethodNotAllowed)}
	for kind := range statusByKind {
		all = append(all, toHTTPError(directory.Errorf(kind, "", "team %q not found", "x")))
	}
	for _, httpErr := range all {
		uitest.CheckTextTranslated(t, token.Position{Filename: "problem.go"}, httpErr.title)
		if german := ui.New().LanguageFor("de", ""); httpErr.translate(german) == ui.ToSentence(httpErr.detail) {
			t.Errorf("translations/de/api.json has no %q", httpErr.detail)
		}
	}
}
