package directory_test

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"domicile/fsm/directory"
)

func TestReplaceUserName(t *testing.T) {
	for in, want := range map[string]string{
		`{"userName":"a"}`: `{"userName":"new@x"}`,
		`{"schemas":["urn:a"],"externalId":"e","userName":"a\"b","active":true}`: `{"schemas":["urn:a"],"externalId":"e","userName":"new@x","active":true}`,
		`{"externalId":"\"userName\":","userName":"a"}`:                          `{"externalId":"\"userName\":","userName":"new@x"}`,
		`{"name":{"userName":"inner"},"userName":"a"}`:                           `{"name":{"userName":"inner"},"userName":"new@x"}`,
		`{"a":["userName",{"userName":"inner"}], "userName" : "a" , "b":1}`:      `{"a":["userName",{"userName":"inner"}], "userName" : "new@x" , "b":1}`,
		`{"displayName":"userName","userName":"a"}`:                              `{"displayName":"userName","userName":"new@x"}`,
		`{"x\\":"y","userName":"a\\"}`:                                           `{"x\\":"y","userName":"new@x"}`,
	} {
		got, ok := directory.ReplaceUserName(in, "new@x")
		if !ok || got != want {
			t.Errorf("%s becomes %s (%v), want %s", in, got, ok, want)
		}
	}
	for _, in := range []string{
		``, `{}`, `{"name":{"userName":"inner"}}`, `{"userName":1}`, `{"userName"`, `{"displayName":"userName"}`,
		`"userName":"a"`,
	} {
		if got, ok := directory.ReplaceUserName(in, "new@x"); ok || got != in {
			t.Errorf("%s becomes %s", in, got)
		}
	}
}

func TestWithEmail(t *testing.T) {
	const emails = `"emails":[{"value":"new@x","type":"work","primary":true}]`
	for in, want := range map[string]string{
		`{"userName":"a","active":true}`: `{"userName":"a",` + emails + `,"active":true}`,
		`{"userName":"emails","emails":[{"value":"]a@x"},{"value":"b\"]","x":[1]}],"urn:x":{"emails":[]}}`: `{"userName":"emails",` + emails + `,"urn:x":{"emails":[]}}`,
		`{"urn:x":{"emails":[1]},"emails":[]}`: `{"urn:x":{"emails":[1]},` + emails + `}`,
		`{}`:                                   `{}`,
	} {
		if got := directory.WithEmail(in, "new@x"); got != want {
			t.Errorf("%s becomes %s, want %s", in, got, want)
		}
	}
}

// FuzzReplaceUserName checks that valid JSON stays valid, and that only the user name changes.
func FuzzReplaceUserName(f *testing.F) {
	f.Add(`{"schemas":["urn:a"],"userName":"a","name":{"userName":"b"}}`, "ann@x")
	f.Add(`{"a\"":[{"b":"\\"}],"userName":"a"}`, "a\"\\\x00\n\u2028é")
	f.Fuzz(func(t *testing.T, document, name string) {
		got, ok := directory.ReplaceUserName(document, name)
		var before, after map[string]json.RawMessage
		if !ok && got != document {
			t.Error("nothing was replaced, and the document differs")
		}
		if !ok || !utf8.ValidString(name) || json.Unmarshal([]byte(document), &before) != nil {
			return
		}
		if err := json.Unmarshal([]byte(got), &after); err != nil {
			t.Fatalf("%s is no longer valid JSON: %s: %v", document, got, err)
		}
		if strings.Count(document, `"userName"`) > 1 {
			return // skip documents with duplicate keys, because the decoder keeps only the last one
		}
		var written string
		if err := json.Unmarshal(after["userName"], &written); err != nil || written != name {
			t.Errorf("the name is %q, want %q (%v)", written, name, err)
		}
		for key, value := range before {
			if key != "userName" && string(after[key]) != string(value) {
				t.Errorf("%s was %s and is %s", key, value, after[key])
			}
		}
	})
}

func TestUser_EmailAsUserName(t *testing.T) {
	for name, c := range map[string]struct {
		user    directory.User
		renamed bool
	}{
		"other name": {
			directory.User{Source: directory.SourceSCIM, UserNameKey: "a", Emails: []string{"a@x", "b@x"}}, true,
		},
		"invited":         {directory.User{Source: directory.SourceInvited, UserNameKey: "a", Emails: []string{"a@x"}}, true},
		"root":            {directory.User{Source: directory.SourceRoot, UserNameKey: "a", Emails: []string{"a@x"}}, false},
		"already renamed": {directory.User{Source: directory.SourceSCIM, UserNameKey: "a@x", Emails: []string{"a@x"}}, false},
		"secondary address": {
			directory.User{Source: directory.SourceSCIM, UserNameKey: "b@x", Emails: []string{"a@x", "b@x"}}, true,
		},
		"no address": {directory.User{Source: directory.SourceSCIM, UserNameKey: "a"}, false},
	} {
		if to, renamed := c.user.EmailAsUserName(); renamed != c.renamed || renamed && to != "a@x" {
			t.Errorf("%s: %q %v", name, to, renamed)
		}
	}
}

func TestSyncMethod_namesRoundTrip(t *testing.T) {
	want := []string{"", "GET", "POST", "PUT", "PATCH", "DELETE", "convert", "rename", "restore", "erase", ""}
	for i, name := range want {
		if got := directory.SyncMethod(i).String(); got != name {
			t.Errorf("method %d is %q, want %q", i, got, name)
		}
		if m, ok := directory.ParseSyncMethod(name); ok != (name != "") || ok && m != directory.SyncMethod(i) {
			t.Errorf("%q is parsed as %d, %v", name, m, ok)
		}
	}
}

// Truncate must shrink an oversized row to fit all limits. It must not change a row that already fits.
func TestSyncRow_Truncate(t *testing.T) {
	long := strings.Repeat("é", 5000)
	list := make([]string, 99)
	for i := range list {
		list[i] = long
	}
	row := directory.SyncRow{
		Actor: long, Resource: long, ID: directory.ResourceID(long), Name: long, Detail: long, ScimType: long, Document: long,
		SyncNote: directory.SyncNote{Request: long, Client: long, Operations: long, Changes: list, Quirks: list},
	}
	truncated := row.Truncate()
	for name, c := range map[string]struct {
		text string
		max  int
	}{
		"actor": {truncated.Actor, 200}, "resource": {truncated.Resource, 64}, "id": {string(truncated.ID), 128},
		"name":   {truncated.Name, 200},
		"detail": {truncated.Detail, 500}, "type": {truncated.ScimType, 64}, "request": {truncated.Request, 64},
		"client":     {truncated.Client, 80},
		"operations": {truncated.Operations, 2048}, "change": {truncated.Changes[29], 200},
		"quirk": {truncated.Quirks[19], 200},
	} {
		if len(c.text) > c.max || len(c.text) < c.max-5 || !utf8.ValidString(c.text) || !strings.HasSuffix(c.text, "…") {
			t.Errorf("%s has %d bytes: %q", name, len(c.text), c.text)
		}
	}
	if len(truncated.Changes) != 30 || len(truncated.Quirks) != 20 || truncated.Document != "" || list[0] != long {
		t.Errorf("%d changes, %d quirks, %d bytes of document", len(truncated.Changes), len(truncated.Quirks),
			len(truncated.Document))
	}
	twice := truncated.Truncate()
	if twice.Detail != truncated.Detail || len(twice.Changes) != 30 {
		t.Error("a row within the limits was truncated again")
	}
}
