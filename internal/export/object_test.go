package export

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode"
	"unicode/utf16"

	"domicile/internal/printable"
)

// plainFormat is the definition of printable.MarshalJSON. It uses only the standard library.
func plainFormat(value json.RawMessage, prefix string) string {
	data, _ := json.Marshal(value)
	var safe, indented bytes.Buffer
	for _, r := range strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(string(data)) {
		if !unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) || r == '\u200c' || r == '\u200d' {
			safe.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&safe, `\u%04x`, unit)
		}
	}
	_ = json.Indent(&indented, safe.Bytes(), prefix, "  ")
	return indented.String()
}

// plainMembers decodes an object with the standard library, and encodes its members again.
func plainMembers(object json.RawMessage) (encoded json.RawMessage, texts map[string]string) {
	dec := json.NewDecoder(bytes.NewReader(object))
	_, _ = dec.Token()
	var members []string
	texts = make(map[string]string)
	raw := make(map[string]bool)
	for dec.More() {
		token, _ := dec.Token()
		var value json.RawMessage
		_ = dec.Decode(&value)
		quoted, _ := json.Marshal(token)
		members = append(members, string(quoted)+":"+string(value))
		name := token.(string)
		if text := texts[name]; raw[name] {
			continue
		} else if raw[name] = json.Unmarshal(value, &text) != nil; raw[name] {
			texts[name] = string(value)
		} else {
			texts[name] = text
		}
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}"), texts
}

func FuzzRows_matchPlainImplementation(f *testing.F) {
	for _, seed := range []string{
		`[]`, `null`, `[{}, null]`, `[1]`, `"text"`, ` [ { "a" : [ ] , "b" : { } , "c" : [ [ { } ] , -1.5e3 , true ] } ] `,
		`[{"id":"a","id":null,"":"","n":1,"n":"x"},{"x":{"y":["}",",",":","]"]}}]`,
		`[{"<&>\u003c\u0041\/":"<&>\u003c\u003e\u0026\u003C\\u003c\\\u003c\"\\"}]`,
		"[{\"\u2028\x7f\xff\":\"\u2028\u2029\u00ad\u200c\u200d\u202e\u0085\x7f\U000e0001\U0001f600\u00e9\xff\xe2\x80\\ud800\"}]",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if !json.Valid(data) {
			return
		}
		if got, want := string(printable.AppendJSON(nil, string(data), " ")), plainFormat(data, " "); got != want {
			t.Fatalf("formatted as %q, want %q", got, want)
		}
		rows, err := parseRows(string(bytes.TrimSpace(data)))
		if json.Unmarshal(data, new([]map[string]json.RawMessage)) != nil {
			if err == nil {
				t.Fatalf("accepted %q as a list of objects", data)
			}
			return
		}
		var plain []json.RawMessage
		if _ = json.Unmarshal(data, &plain); err != nil || len(rows) != len(plain) {
			t.Fatalf("got %d rows and %v, want %d rows", len(rows), err, len(plain))
		}
		for i, row := range rows {
			encoded, texts := plainMembers(plain[i])
			if got, want := string(row.appendTo(nil)), plainFormat(encoded, "  "); got != want {
				t.Errorf("row %d is %q, want %q", i, got, want)
			}
			for name, want := range texts {
				if got := row.getString(name); got != want {
					t.Errorf("member %q of row %d is %q, want %q", name, i, got, want)
				}
			}
		}
	})
}
