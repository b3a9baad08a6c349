package schema

import "testing"

// FuzzIsCanonical checks that the fast path accepts only values that a Reader would return unchanged, without using any
// quirk.
func FuzzIsCanonical(f *testing.F) {
	for _, seed := range []string{
		`"Ada"`, `""`, `true`, `"true"`, `7`, `null`, `{}`, `["a"]`, `{"givenName":"Ada"}`, `{"GivenName":"Ada"}`,
		`{"givenName":""}`,
		`{"value":"a@example.com","type":"work","primary":true}`, `{"value":"{\"value\":\"admin\"}"}`,
		`{"value":"1","displayName":"Boss"}`,
		`{"value":{"value":"a"}}`, `{"value":"no base64!"}`, `{"unknown":"a"}`,
	} {
		f.Add(seed)
	}
	rt := User()
	f.Fuzz(func(t *testing.T, text string) {
		v, err := DecodeJSON([]byte(text))
		if err != nil {
			return
		}
		for _, s := range []*Schema{rt.Core, rt.Schema(EnterpriseURN)} {
			for i := range s.Attributes {
				a, reader := &s.Attributes[i], Reader{Lenience: Lenience{Dialect: Interop()}, Partial: true}
				if !a.isCanonical(v) {
					continue
				}
				if read, err := reader.ReadElement(a, a.Name, v); err != nil || !Equal(read, v) || len(reader.Quirks) > 0 {
					t.Errorf("%s: %s is considered canonical, but is read as %v with quirks %v: %v", a.Name, text, read,
						reader.Quirks, err)
				}
			}
		}
	})
}

func TestIsCanonical_acceptsTypicalValue(t *testing.T) {
	if !User().Attribute("emails").isCanonical(Object{"value": "a@example.com", "type": "work", "primary": true}) {
		t.Error("a typical email address is not considered canonical")
	}
}
