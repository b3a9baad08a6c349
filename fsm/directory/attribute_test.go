package directory_test

import (
	"encoding/json"
	"maps"
	"testing"

	"domicile/fsm/directory"
)

const (
	enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	ada        = `{"schemas":["urn:acme:hr"],"userName":"ada","name":{"formatted":"Ada, \"the\" }{","familyName":"Lovelace","givenName":"Ada"},` +
		`"title":"Analyst","preferredLanguage":"de","locale":"en_GB","timezone":"Europe/London","active":true,"emails":[{"value":"a@b.example","title":"no"}],` +
		`"` + enterprise +
		`":{"employeeNumber":"7","costCenter":"C1","organization":"Acme","division":"North","department":"R\u0026D","manager":{"value":"m1"}},` +
		`"urn:acme:hr":{"level":3,"skills":["go","a,b"],"desk":{"floor":2}}}`
)

func newUserWithDocument(document string) *directory.User {
	return &directory.User{Attributes: directory.PackDocument(document)}
}

func TestAllAttributes(t *testing.T) {
	for document, want := range map[string]map[string]string{
		ada: {
			"given_name": `"Ada"`, "family_name": `"Lovelace"`, "title": `"Analyst"`, "locale": `"en-GB"`,
			"zoneinfo":        `"Europe/London"`,
			"employee_number": `"7"`, "cost_center": `"C1"`, "division": `"North"`, "department": `"R\u0026D"`,
			"manager":           `"m1"`,
			"urn:acme:hr:level": "3", "urn:acme:hr:skills": `["go","a,b"]`, "urn:acme:hr:desk": `{"floor":2}`,
		},
		`{"userName":"title","preferredLanguage":"da, en;q=0.8"}`: {"locale": `"da"`},
		`{}`: {},
	} {
		if got := maps.Collect(newUserWithDocument(document).AllAttributes()); !maps.Equal(got, want) {
			t.Errorf("%s has %v, want %v", document, got, want)
		}
	}
}

func TestDisclosedAttributes(t *testing.T) {
	for _, c := range []struct {
		listed, withheld []string
		want             string
	}{
		{nil, nil, `null`},
		{[]string{"Title", "manager", "urn:other:x"}, []string{"MANAGER"}, `{"title":"Analyst"}`},
		{[]string{"custom"}, []string{"urn:ACME:hr:desk", "urn:acme:hr:skills"}, `{"urn:acme:hr:level":3}`},
		{[]string{"urn:acme:hr:level"}, []string{"custom"}, `null`},
	} {
		org := directory.Organization{OrganizationFields: directory.OrganizationFields{Withheld: c.withheld}}
		if got, _ := json.Marshal(org.DisclosedAttributes(newUserWithDocument(ada), c.listed)); string(got) != c.want {
			t.Errorf("list %q, withheld %q: got %s, want %s", c.listed, c.withheld, got, c.want)
		}
	}
}

// A standard attribute must have only one valid name. Otherwise, an alias could be used to request an attribute that
// the organization withholds.
func TestValidateAttributes(t *testing.T) {
	for name, valid := range map[string]bool{
		"department": true, "custom": true, "urn:acme:hr:level": true,
		"": false, "password": false, "costCenter": false, "urn:acme:hr:": false, "urn:x": false,
		enterprise + ":department": false,
	} {
		if err := directory.ValidateAttributes("attributes", []string{name}); (err == nil) != valid {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func FuzzAttributes(f *testing.F) {
	f.Add(ada)
	f.Add(`{"locale":"\\","name":{"givenName"`)
	f.Fuzz(func(t *testing.T, document string) {
		var object map[string]any
		canonical := json.Unmarshal([]byte(document), &object) == nil
		if canonical {
			compact, _ := json.Marshal(object)
			document = string(compact)
		}
		for name, value := range newUserWithDocument(document).AllAttributes() {
			if canonical && !json.Valid([]byte(value)) {
				t.Errorf("%s is %s", name, value)
			}
		}
	})
}
