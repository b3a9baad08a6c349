package console

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/ui"
	"domicile/internal/ui/uitest"
)

func TestUIStrings_areTranslated(t *testing.T) { uitest.CheckTranslated(t, "*.go") }

// The notes in the setup guides are translated into every language, and every field in a guide has a URL.
func TestProviderGuides_areCompleteAndTranslated(t *testing.T) {
	setup := api.ConnectionSetup{
		RedirectURI: "r", PostLogoutURI: "p", InitiateURI: "i", BackChannelURI: "b", FrontChannelURI: "f",
	}
	for _, p := range slices.Concat(idp.All, idp.SAML) {
		optional := []string{p.SAMLGuide.AttributeNote, p.SAMLGuide.EncryptionNote, p.GroupGuide.Note}
		for _, text := range slices.Concat(p.SignIn.Notes, p.SignIn.CredentialNotes, p.Sync.Notes, p.Sync.Steps, optional) {
			for _, l := range ui.New().Languages()[1:] {
				if text != "" && !l.Has(text) {
					t.Errorf("%s: translations/%s has no %q", p.ID, l.Code, text)
				}
			}
		}
		for _, field := range p.SignIn.Fields {
			if !p.UsesSAML() && setup.Address(field.Value) == "" { // the tests of the setup render the SAML guides
				t.Errorf("%s: field %q has no URL", p.ID, field.Field)
			}
		}
		if _, err := time.Parse(time.DateOnly, p.Checked); err != nil || p.SignIn.MenuPath == "" || p.Sync.BaseURLLabel == "" ||
			p.Sync.TokenLabel == "" {
			t.Errorf("%s: guide is incomplete: %v", p.ID, err)
		}
	}
}

// Every audit event that the ledger writes has a description, and every changed field has a label.
func TestAudit_eventsAndFieldsHaveLabels(t *testing.T) {
	event := regexp.MustCompile(`^[a-z]+\.[a-z_]+$`)
	english := ui.New().LanguageFor("en", "")
	found := 0
	uitest.InspectGoFiles(t, func(n ast.Node, pos token.Position) bool {
		for _, expr := range findAuditEventCandidates(n) {
			if text, ok := uitest.StringConstant(expr); ok && event.MatchString(text) {
				if found++; auditEvents[text] == "" {
					t.Errorf("%s: audit event %s has no description", pos, text)
				}
			}
		}
		if list, ok := n.(*ast.CompositeLit); ok {
			if name, ok := list.Type.(*ast.Ident); ok && name.Name == "fieldChanges" {
				for _, change := range list.Elts {
					field, _ := uitest.StringConstant(change.(*ast.CompositeLit).Elts[0])
					if found++; english.Label(field) == field {
						t.Errorf("%s: field %s has no label", pos, field)
					}
				}
			}
		}
		return true
	}, "../fsm/*.go")
	if found < 60 {
		t.Errorf("found only %d audit events and fields", found)
	}
}

// findAuditEventCandidates returns the expressions in n that may name an audit event. These are the first arguments of
// calls that write to the audit log, and the values assigned to event variables or constants.
func findAuditEventCandidates(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.CallExpr:
		if f, ok := n.Fun.(*ast.SelectorExpr); ok && strings.HasPrefix(f.Sel.Name, "audit") && len(n.Args) > 0 {
			return n.Args[:1]
		}
	case *ast.ValueSpec:
		if strings.HasPrefix(n.Names[0].Name, "event") {
			return n.Values
		}
	case *ast.AssignStmt:
		if name, ok := n.Lhs[0].(*ast.Ident); ok && name.Name == "event" {
			return n.Rhs[:1]
		}
	}
	return nil
}

func TestEvents_haveTranslatedSentences(t *testing.T) {
	languages := ui.New().Languages()[1:]
	for kind := range directory.EventKind(255) {
		for _, l := range languages {
			if name := kind.String(); name != "" && !l.Has(eventSentences[name]) {
				t.Errorf("the event %s has no sentence in %s", name, l.Code)
			}
		}
	}
}
