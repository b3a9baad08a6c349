package schema_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"domicile/scim/filter"
	"domicile/scim/patch"
	"domicile/scim/schema"
	"domicile/scim/scimtest"
)

// serviceQuirks lists the quirks that the SCIM service applies itself, because they depend on the stored users and
// groups. They are tested by the scripts in package scimtest.
var serviceQuirks = []schema.Quirk{schema.RestoreInactive, schema.KeepExternalID, schema.UnknownMember}

// Every entry in the quirk table is complete. The conversations listed for a quirk must actually use that quirk.
func TestQuirkTable_isComplete(t *testing.T) {
	conversations, err := scimtest.Conversations()
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range schema.QuirkTable() {
		quirk := schema.Quirk(i)
		if named, ok := schema.ParseQuirk(row.Name); !ok || named != quirk {
			t.Errorf("%d: the name %q does not resolve to this quirk", i, row.Name)
		}
		if row.Description == "" || row.NeededBy == "" || row.Source == "" || len(row.Fixtures) == 0 {
			t.Errorf("%s: the table entry is incomplete", row.Name)
		}
		for _, id := range row.Fixtures {
			at := slices.IndexFunc(conversations, func(c scimtest.Conversation) bool { return c.ID == id })
			if at < 0 {
				t.Errorf("%s: conversation %s not found", row.Name, id)
			} else if !slices.Contains(serviceQuirks, quirk) && !quirksUsedBy(conversations[at])[quirk] {
				t.Errorf("%s: conversation %s does not use the quirk", row.Name, id)
			}
		}
	}
	if _, ok := schema.ParseQuirk("nothing"); ok {
		t.Error("an unknown name resolves to a quirk")
	}
}

// quirksUsedBy returns the quirks that a conversation's requests use. It detects only quirks that do not depend on the
// stored users and groups.
func quirksUsedBy(c scimtest.Conversation) map[schema.Quirk]bool {
	seeds := scimtest.ReadSeeds([]scimtest.Conversation{c})
	var inputs []clientInput
	for _, body := range seeds.Users {
		inputs = append(inputs, clientInput{parseUserBody, body})
	}
	for _, body := range seeds.Groups {
		inputs = append(inputs, clientInput{parseGroupBody, body})
	}
	for _, text := range seeds.Filters {
		inputs = append(inputs, clientInput{parseFilter, text})
	}
	for _, body := range seeds.Patches {
		inputs = append(inputs, clientInput{patchUser, body}, clientInput{patchGroup, body})
	}
	used := map[schema.Quirk]bool{}
	for _, a := range inputs {
		_, quirks, _ := a.parse(a.text, schema.Interop()) // some requests are invalid on purpose
		for _, quirk := range quirks {
			used[quirk.Quirk] = true
		}
	}
	return used
}

// clientInput pairs a request body or filter with a function that parses it. The function returns the result as a
// string, along with the quirks used.
type clientInput struct {
	parse func(text string, d schema.Dialect) (string, []schema.QuirkUse, error)
	text  string
}

func parseUserBody(body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	return parseResourceBody(schema.User(), body, d)
}

func parseGroupBody(body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	return parseResourceBody(schema.Group(), body, d)
}

func parseResourceBody(rt *schema.ResourceType, body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	v, err := schema.DecodeJSON([]byte(body))
	if err != nil {
		return "", nil, err
	}
	o, list, err := patch.ReadResource(rt, v, d)
	return string(schema.Marshal(rt, o)), list, err
}

func parseFilter(text string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	n, list, err := filter.Parse(schema.User(), text, d)
	return fmt.Sprint(n), list, err
}

func patchUser(body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	return patchResource(schema.User(), body, schema.Object{"userName": "u", "title": "T", "emails": []any{
		schema.Object{"value": "a", "type": "first"}, schema.Object{"value": "b", "type": "second"}}}, d)
}

func patchGroup(body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	return patchResource(schema.Group(), body, schema.Object{"displayName": "g"}, d)
}

// patchBadge is like patchUser, but for a user type that also has the custom badge schema.
func patchBadge(body string, d schema.Dialect) (string, []schema.QuirkUse, error) {
	custom, err := schema.ParseExtension([]byte(badge))
	if err != nil {
		return "", nil, err
	}
	return patchResource(schema.User().With(schema.Extension{Schema: custom}), body, schema.Object{"userName": "u"}, d)
}

func patchResource(
	rt *schema.ResourceType, body string, current schema.Object, d schema.Dialect,
) (string, []schema.QuirkUse, error) {
	change, err := patch.Compile(rt, []byte(body), current, d)
	if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("%s %v", schema.Encode(rt, change.Attributes), change.Members), change.Quirks, nil
}

// Each quirk has an example input. A dialect that allows only that quirk must accept the input and record the quirk. A
// dialect that allows every quirk except that one must reject the input or give a different result.
func TestQuirks_affectParsing(t *testing.T) {
	const (
		userHead  = `{"schemas":["` + schema.UserURN + `"],"userName":"u"`
		patchHead = `{"schemas":["` + patch.URN + `"],"Operations":[`
	)
	examples := map[schema.Quirk][]clientInput{
		schema.MissingSchemas: {
			{parseUserBody, `{"userName":"u"}`},
			{patchUser, `{"Operations":[{"op":"remove","path":"title"}]}`},
			{patchUser, `{"schemas":["x"],"Operations":[{"op":"remove","path":"title"}]}`},
		},
		schema.ForeignSchemas: {{parseUserBody, `{"schemas":["urn:scim:schemas:core:2.0"],"userName":"u"}`}},
		schema.TextForBoolean: {{parseUserBody, userHead + `,"active":"False"}`}, {parseFilter, `active eq "True"`}},
		schema.NumberForText:  {{parseUserBody, userHead + `,"title":7}`}},
		schema.SingleForList: {
			{parseUserBody, userHead + `,"emails":{"value":"x"}}`},
			{patchUser, `{"schemas":["` + patch.URN + `"],"Operations":{"op":"remove","path":"title"}}`},
		},
		schema.ListForSingle: {{parseUserBody, userHead + `,"title":["x"]}`}},
		schema.ObjectForText: {{parseUserBody, userHead + `,"title":{"value":"x"}}`}},
		schema.TextForObject: {{parseUserBody, userHead + `,"emails":["x"]}`}},
		schema.JSONText:      {{parseUserBody, userHead + `,"name":"{\"givenName\":\"x\"}"}`}},
		schema.RootExtensionName: {
			{parseUserBody, userHead + `,"department":"x"}`},
			{patchUser, patchHead + `{"op":"add","value":{"department":"x"}}]}`},
		},
		schema.UnquotedLiteral: {
			{parseFilter, `userName eq J`},
			{parseFilter, `title eq 7`},
			{patchUser, patchHead + `{"op":"remove","path":"emails[type eq work]"}]}`},
		},
		schema.SubAttributeAfterFilter: {{parseFilter, `emails[type eq "work"].value eq "x"`}},
		schema.OperationCase: {
			{patchUser, patchHead + `{"op":"Remove","path":"title"}]}`},
			{patchUser, `{"schemas":["` + patch.URN + `"],"operations":[{"op":"remove","path":"title"}]}`},
		},
		schema.ExtraMember: {
			{patchUser, `{"schemas":["` + patch.URN + `"],"id":"x","Operations":[{"op":"remove","path":"title"}]}`},
		},
		schema.QualifiedKey: {{patchUser, patchHead + `{"op":"replace","value":{"name.givenName":"x"}}]}`},
			{parseUserBody, userHead + `,"name.givenName":"x"}`},
			{parseUserBody, userHead + `,"` + schema.UserURN + `":{"title":"x"}}`}},
		schema.UpsertOnAdd:     {{patchUser, patchHead + `{"op":"add","path":"ims[type eq \"x\"].value","value":"y"}]}`}},
		schema.UpsertOnReplace: {{patchUser, patchHead + `{"op":"replace","path":"ims[type eq \"x\"].value","value":"y"}]}`}},
		schema.RemoveByValue: {
			{patchUser, patchHead + `{"op":"remove","path":"emails","value":[{"value":"a"}]}]}`},
			{patchGroup, patchHead + `{"op":"remove","path":"members","value":[{"value":"a"}]}]}`},
		},
		schema.UnknownAttribute: {
			{parseUserBody, userHead + `,"colour":"red"}`},
			{parseUserBody, userHead + `,"emails":[{"value":"x","colour":"red"}]}`},
			{patchUser, patchHead + `{"op":"add","value":{"colour":"red"}}]}`},
		},
		schema.LooseURN: {
			{parseFilter, schema.UserURN + `.title eq "x"`},
			{patchUser, patchHead + `{"op":"add","path":"` + schema.EnterpriseURN + `.department","value":"x"}]}`},
		},
		schema.TypographicQuotes: {
			{parseFilter, `userName eq “J”`}, {parseFilter, `userName eq ‘J’`}, {parseFilter, `userName eq « J »`},
		},
		schema.LabelsOnly: {
			{parseUserBody, userHead + `,"emails":[{"type":"work"}]}`},
			{patchUser, patchHead + `{"op":"replace","path":"emails","value":[{"type":"work"}]}]}`},
		},
		schema.LooseTime: {
			{patchBadge, patchHead + `{"op":"add","path":"urn:example:scim:Badge:since","value":"2026-01-31"}]}`},
		},
		schema.DuplicateValue: {{parseUserBody, userHead + `,"emails":[{"value":"x"},{"value":"X"}]}`}},
	}
	for i, row := range schema.QuirkTable() {
		quirk := schema.Quirk(i)
		if len(examples[quirk]) == 0 && !slices.Contains(serviceQuirks, quirk) {
			t.Errorf("%s has no example", row.Name)
		}
		for _, example := range examples[quirk] {
			alone, quirks, err := example.parse(example.text, schema.Dialect{}.With(quirk))
			if err != nil || len(quirks) != 1 || quirks[0].Quirk != quirk || quirks[0].Path == "" {
				t.Errorf("%s alone: %s: %v, %v", row.Name, example.text, quirks, err)
			}
			others, quirks, err := example.parse(example.text, schema.Interop().Without(quirk))
			if err == nil && others == alone {
				t.Errorf("%s makes no difference to %s", row.Name, example.text)
			}
			if slices.ContainsFunc(quirks, func(u schema.QuirkUse) bool { return u.Quirk == quirk }) {
				t.Errorf("%s was recorded although it is not allowed: %s", row.Name, example.text)
			}
		}
	}
}

// Every quirk in the table is used by the code, and the code has no special case for a particular identity provider.
func TestQuirks_areImplemented(t *testing.T) {
	constants := exportedConstants(t, "quirk.go")
	if len(constants) != len(schema.QuirkTable()) {
		t.Fatalf("%d constants, %d rows", len(constants), len(schema.QuirkTable()))
	}
	for i, row := range schema.QuirkTable() {
		if !strings.EqualFold(constants[i], row.Name) {
			t.Errorf("%s is called %s in the table", constants[i], row.Name)
		}
	}
	used := map[string]bool{}
	for _, dir := range []string{".", "../filter", "../patch", ".."} {
		files, err := filepath.Glob(dir + "/*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") || name == "quirk.go" {
				continue
			}
			for _, word := range listIdentifiers(t, name) {
				used[word] = true
				for _, provider := range []string{"entra", "okta", "onelogin", "jumpcloud", "keycloak", "authentik", "azure"} {
					if strings.Contains(strings.ToLower(word), provider) && !slices.Contains([]string{"ProfileEntra"}, word) {
						t.Errorf("%s: %s looks like a special case for one identity provider; make it a quirk", name, word)
					}
				}
			}
		}
	}
	for _, name := range constants {
		if !used[name] {
			t.Errorf("no code uses %s", name)
		}
	}
}

// exportedConstants returns the exported names in the first constant declaration of a file.
func exportedConstants(t *testing.T, name string) []string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, declaration := range file.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		for _, spec := range group.Specs {
			for _, ident := range spec.(*ast.ValueSpec).Names {
				if ident.IsExported() {
					names = append(names, ident.Name)
				}
			}
		}
		break
	}
	return names
}

func listIdentifiers(t *testing.T, name string) []string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	ast.Inspect(file, func(n ast.Node) bool {
		if ident, ok := n.(*ast.Ident); ok {
			names = append(names, ident.Name)
		}
		return true
	})
	return names
}

func TestDialect_Allows(t *testing.T) {
	interop, strict := schema.Interop(), schema.Strict()
	for i, row := range schema.QuirkTable() {
		quirk := schema.Quirk(i)
		if !interop.Allows(quirk) || strict.Allows(quirk) != row.Strict {
			t.Errorf("%s: %t in interop, %t in strict", row.Name, interop.Allows(quirk), strict.Allows(quirk))
		}
		if (schema.Dialect{}).Allows(quirk) || interop.Without(quirk).Allows(quirk) ||
			interop.Without(quirk).With(quirk) != interop {
			t.Errorf("%s: With and Without", row.Name)
		}
	}
	if got := (schema.Dialect{}).With(schema.JSONText).With(schema.MissingSchemas).String(); got != "missingSchemas jsonText" {
		t.Errorf("got %q", got)
	}
}

// A quirk is recorded only once for each path.
func TestQuirks_areRecordedOncePerPath(t *testing.T) {
	var l schema.Lenience
	if l.Tolerate(schema.JSONText, "x") || len(l.Quirks) != 0 {
		t.Error("the zero dialect tolerates a quirk")
	}
	l.Dialect = schema.Interop()
	for range 2 {
		if !l.Tolerate(schema.JSONText, "x") {
			t.Error("the interop dialect does not tolerate the quirk")
		}
	}
	l.Quirks.RecordAll([]schema.QuirkUse{{Quirk: schema.JSONText, Path: "x"}, {Quirk: schema.JSONText, Path: "y"}})
	if len(l.Quirks) != 2 || l.Quirks[1] != (schema.QuirkUse{Quirk: schema.JSONText, Path: "y"}) {
		t.Errorf("got %v", l.Quirks)
	}
}
