package filter

import (
	"strings"
	"testing"

	"domicile/scim/schema"
	"domicile/scim/scimtest"
)

// sampleUsers returns resources to match filters against.
func sampleUsers(t testing.TB) []schema.Object {
	t.Helper()
	list := []schema.Object{{}}
	for _, body := range []string{
		`{"userName":"jo","externalId":"X","active":true,"name":{"givenName":"Jo"},"emails":[{"value":"jo@x","type":"work","primary":true},{"value":"b"}]}`,
		`{"userName":"Straße","active":false,"title":"T","phoneNumbers":[{"value":"1","type":"home"}],
		  "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"manager":{"value":"m"},"department":"D"}}`,
	} {
		o, _, err := schema.Parse(schema.User(), []byte(body), schema.Interop())
		if err != nil {
			t.Fatal(err)
		}
		o["meta"] = schema.Object{"created": "2026-01-31T12:00:00.5Z", "version": `W/"1"`}
		list = append(list, o)
	}
	return list
}

// FuzzFilter checks that every input either parses or causes a SCIM error. It also checks that parsing a filter's
// canonical form yields an equivalent filter with the same canonical form.
func FuzzFilter(f *testing.F) {
	for _, text := range append(scimtest.EmbeddedSeeds(f).Filters, scimtest.FuzzSeeds(scimtest.HostileFilters())...) {
		f.Add(text)
	}
	for _, text := range scimtest.FuzzSeeds(scimtest.EdgeCaseFilters()) {
		f.Add(text)
	}
	for _, text := range []string{
		`userName eq "a" and not (emails[type eq "work"].value co "x" or active eq true)`,
		`roles[primary eq "True"] or title eq null`,
		`urn:ietf:params:scim:schemas:core:2.0:User:name.givenName sw J`, `meta.created gt "2011-05-13T04:42:34Z"`, `((((a`,
	} {
		f.Add(text)
	}
	user := schema.User()
	group := schema.Group()
	objects := sampleUsers(f)
	f.Fuzz(func(t *testing.T, text string) {
		defer scimtest.StartCPUTimeCheck(t, text)()
		if _, _, err := ParseRoot([]*schema.ResourceType{user, group}, text, schema.Strict()); !isNilOrFilterError(err) {
			t.Fatalf("%q at the root: %v", text, err)
		}
		n, _, err := Parse(user, text, schema.Interop())
		if !isNilOrFilterError(err) {
			t.Fatalf("%q: %v", text, err)
		}
		if err == nil {
			checkRoundTrip(t, user, n, objects)
		}
	})
}

// isNestingDepthError reports whether err is the error for too many levels of nesting.
func isNestingDepthError(err error) bool { return strings.Contains(err.Error(), "levels") }

func isNilOrFilterError(err error) bool {
	return err == nil || scimErrorType(err) == schema.InvalidFilter || scimErrorType(err) == schema.Sensitive
}

// checkRoundTrip formats a filter, parses it again, and compares the results. It bypasses the length and depth limits.
// The canonical form may exceed those limits, because it uses full names and explicit parentheses.
func checkRoundTrip(t *testing.T, rt *schema.ResourceType, n Node, objects []schema.Object) {
	t.Helper()
	text := n.String()
	lax := parser{types: []*schema.ResourceType{rt}, Lenience: schema.Lenience{Dialect: schema.Strict()}, depth: -1 << 20,
		lexer: lexer{text: text, scimType: schema.InvalidFilter, label: "filter"}}
	reparsed, err := lax.parseOr()
	if err != nil || !lax.isAtEnd() {
		t.Fatalf("cannot parse the canonical form %s: %v", text, err)
	}
	if reparsed.String() != text {
		t.Fatalf("%s became %s", text, reparsed)
	}
	for _, o := range objects {
		if Match(n, o) != Match(reparsed, o) {
			t.Fatalf("%s matches differently after a round trip, on %v", text, o)
		}
	}
}

// FuzzPath checks that every input either parses or causes a SCIM error, and that the canonical form of a path is
// stable.
func FuzzPath(f *testing.F) {
	for _, text := range append(scimtest.EmbeddedSeeds(f).Paths, scimtest.FuzzSeeds(scimtest.HostilePaths())...) {
		f.Add(text)
	}
	f.Add(`urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager.value`)
	f.Add(`urn:ietf:params:scim:schemas:core:2.0:User:emails[type eq "work" and not (primary eq true)].displayName`)
	user := schema.User()
	f.Fuzz(func(t *testing.T, text string) {
		defer scimtest.StartCPUTimeCheck(t, text)()
		p, _, err := ParsePath(user, text, schema.Interop())
		if err != nil {
			if scimErrorType(err) != schema.InvalidPath && scimErrorType(err) != schema.InvalidFilter {
				t.Fatalf("%q: %v", text, err)
			}
			return
		}
		canonical := p.String()
		reparsed, _, err := ParsePath(user, canonical, schema.Strict())
		if err != nil && len(canonical) <= MaxLength && len(text) < MaxLength/2 && !isNestingDepthError(err) {
			t.Fatalf("%q gives %s, which fails: %v", text, canonical, err)
		}
		if err == nil &&
			(reparsed.String() != canonical || reparsed.Attr != p.Attr || reparsed.URN != p.URN || reparsed.Sub != p.Sub) {
			t.Fatalf("%q gives %s, then %s", text, canonical, reparsed)
		}
	})
}

// TestParse_rejectsMaliciousInput checks that the parsers reject malicious input, and accept harmless filters that look
// suspicious.
func TestParse_rejectsMaliciousInput(t *testing.T) {
	user := schema.User()
	for _, d := range []schema.Dialect{schema.Interop(), schema.Strict()} {
		for _, in := range scimtest.HostileFilters() {
			done := scimtest.StartCPUTimeCheck(t, in.Name)
			if _, _, err := Parse(user, in.Text, d); err == nil || !isNilOrFilterError(err) {
				t.Errorf("filter, %s: %v", in.Name, err)
			}
			done()
		}
		for _, in := range scimtest.HostilePaths() {
			done := scimtest.StartCPUTimeCheck(t, in.Name)
			_, _, err := ParsePath(user, in.Text, d)
			if readOnly := in.Name == "readOnly" || in.Name == "readOnly, deep"; (err == nil) != readOnly {
				t.Errorf("path, %s: %v", in.Name, err)
			}
			done()
		}
	}
	for _, in := range scimtest.EdgeCaseFilters() {
		if _, _, err := Parse(user, in.Text, schema.Interop()); err != nil {
			t.Errorf("filter, %s: %v", in.Name, err)
		}
	}
}
