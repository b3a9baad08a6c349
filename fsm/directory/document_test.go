package directory

import (
	"strings"
	"testing"
	"unsafe"
)

const sampleDocument = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],` +
	`"externalId":"00u1","userName":"bjensen@acme.example","name":{"formatted":"Barbara Jensen","familyName":"Jensen","givenName":"Barbara"},` +
	`"displayName":"Babs Jensen","title":"Tour Guide","locale":"en-US","active":true,` +
	`"emails":[{"value":"bjensen@acme.example","type":"work","primary":true},{"value":"babs@jensen.example","type":"home"}],` +
	`"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"employeeNumber":"701984","department":"Tour Operations"}}`

func FuzzPackDocument(f *testing.F) {
	for _, text := range []string{
		"", "{}", sampleDocument, `"`, `""""""""`, `{"userName":"","title":"\",\"title\":\"`, "\x01\x02", "\xff\xfe",
		"Grüße, 世界", "{\n}", strings.Repeat("x", 300), "\x00",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d := PackDocument(text); d.Text() != text || d.Len() != len(text) || d != PackDocument(text) {
			t.Errorf("%q is unpacked as %q of %d bytes", text, d.Text(), d.Len())
		}
	})
}

// Every fragment must have a unique code and survive a round trip.
func TestDocument_fragmentsHaveUniqueCodes(t *testing.T) {
	seen := make(map[string]string)
	for _, fragment := range fragments {
		d := PackDocument(fragment)
		if d.Text() != fragment || len(d.packed) > 3 || seen[d.packed] != "" {
			t.Errorf("%s is packed into %d bytes; fragment with the same code: %q", fragment, len(d.packed), seen[d.packed])
		}
		seen[d.packed] = fragment
	}
	if len(fragments) > 256 {
		t.Errorf("%d fragments", len(fragments))
	}
}

// A user's strings must share memory with the packed document. The packed document must be much smaller than the JSON.
func TestUser_SetDocumentSharesMemory(t *testing.T) {
	u := &User{
		ID: "2819c223", UserName: "BJensen@acme.example", UserNameKey: "bjensen@acme.example",
		DisplayName: "Babs Jensen", Emails: []string{"bjensen@acme.example"},
	}
	before := *u
	u.SetDocument(sampleDocument)
	if u.ID != before.ID || u.UserName != before.UserName || u.UserNameKey != before.UserNameKey ||
		u.DisplayName != before.DisplayName || u.Email() != before.Email() ||
		u.ExternalID != "" || u.Attributes.Text() != sampleDocument {
		t.Errorf("the user's fields changed: %+v", u)
	}
	first := uintptr(unsafe.Pointer(unsafe.StringData(u.Attributes.packed)))
	for _, text := range []string{string(u.ID), u.UserNameKey, u.DisplayName, u.Emails[0]} {
		if addr := uintptr(unsafe.Pointer(unsafe.StringData(text))); addr < first || addr > first+400 {
			t.Errorf("%q does not share the document's memory", text)
		}
	}
	if n := len(u.Attributes.packed); n > len(sampleDocument)*45/100 {
		t.Errorf("a document of %d bytes is packed into %d", len(sampleDocument), n)
	}
}

func TestDocument_LookupString(t *testing.T) {
	inner := `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"a","emails":[{"value":"b","displayName":"c"}]}`
	for name, c := range map[string]struct {
		document, member, want string
		ok, certain            bool
	}{
		"early attribute":       {sampleDocument, "userName", "bjensen@acme.example", true, true},
		"after the name object": {sampleDocument, "displayName", "Babs Jensen", true, true},
		"after another string":  {sampleDocument, "title", "Tour Guide", true, true},
		"missing":               {sampleDocument, "nickName", "", false, true},
		"in a nested object":    {inner, "displayName", "", false, false},
		"with an escape":        {`{"userName":"a\"b"}`, "userName", "", false, false},
		"unknown attribute":     {sampleDocument, "shoeSize", "", false, false},
		"empty document":        {"", "userName", "", false, false},
		"truncated document":    {`{"userName":"a`, "userName", "", false, false},
	} {
		if text, ok, certain := PackDocument(c.document).LookupString(c.member); text != c.want || ok != c.ok ||
			certain != c.certain {
			t.Errorf("%s: %q, %v, %v", name, text, ok, certain)
		}
	}
}

func BenchmarkDocument(b *testing.B) {
	b.Run("pack", func(b *testing.B) {
		u := &User{
			ID: "2819c223", UserName: "bjensen@acme.example", UserNameKey: "bjensen@acme.example",
			DisplayName: "Babs Jensen", Emails: []string{"bjensen@acme.example"},
		}
		b.ReportAllocs()
		for b.Loop() {
			u.SetDocument(sampleDocument)
		}
	})
	b.Run("member", func(b *testing.B) {
		d := PackDocument(sampleDocument)
		b.ReportAllocs()
		for b.Loop() {
			d.LookupString("displayName")
		}
	})
	b.Run("unpack", func(b *testing.B) {
		d := PackDocument(sampleDocument)
		out := make([]byte, 0, len(sampleDocument))
		b.ReportAllocs()
		for b.Loop() {
			d.Append(out)
		}
	})
}
