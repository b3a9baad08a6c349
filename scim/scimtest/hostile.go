package scimtest

import (
	"fmt"
	"strings"
)

// Input is an unusual or malicious test input, with a descriptive name. A server must either reject the input or
// process it quickly and with little memory.
type Input struct{ Name, Text string }

// HostileFilters returns filters on users that a parser must reject. For example, they are too long or too deeply
// nested, have too many terms, or have unbalanced quotes or brackets.
func HostileFilters() []Input {
	return []Input{
		{"10,000 terms", `title eq "a"` + strings.Repeat(` or title eq "a"`, 9_999)},
		{"10,000 ands", `title pr` + strings.Repeat(` and title pr`, 9_999)},
		{"101 terms", `title pr` + strings.Repeat(` or title pr`, 100)},
		{"32 levels", strings.Repeat("(", 32) + `title pr` + strings.Repeat(")", 32)},
		{"100,000 levels", strings.Repeat("(", 100_000)},
		{"10,000 negations", strings.Repeat("not (", 10_000) + `title pr` + strings.Repeat(")", 10_000)},
		{"brackets within brackets", `emails[emails[emails[type eq "work"]]]`},
		{"an open bracket", `emails[type eq "work"`},
		{"a closing bracket", `emails type] eq "work"`},
		{"an open quote", `userName eq "jo`},
		{"an escaped closing quote", `userName eq "jo\"`},
		{"a lone quote", `"`},
		{"quotes within quotes", `userName eq "a"b"`},
		{"single quotes", `userName eq 'jo'`},
		{"an open parenthesis", `(userName eq "jo"`},
		{"a closing parenthesis", `userName eq "jo")`},
		{"invalid UTF-8", "userName eq \"\xff\xfe\""},
		{"invalid UTF-8 in a name", "user\xc3Name eq \"jo\""},
		{"NUL", "userName eq \"a\x00b\""},
		{"a lone surrogate", `userName eq "\ud800"`},
		{"an unknown escape", `userName eq "\q"`},
		{"a line break", "userName eq\n\"jo\""},
		{"a deep path", `name` + strings.Repeat(`.givenName`, 500) + ` pr`},
		{"a long name", strings.Repeat("a", 8_000) + ` pr`},
		{"a long value", `userName eq "` + strings.Repeat("a", 100_000) + `"`},
		{"a repeated operator", `userName eq eq "jo"`},
		{"an unknown operator", `userName like "jo%"`},
		{"an unknown attribute", `shoeSize eq 43`},
		{"a secret", `password eq "secret"`},
		{"gt on a boolean", `active gt true`},
		{"gt with null", `userName gt null`},
		{"an invalid date", `meta.created gt "yesterday"`},
		{"a URN and no attribute", `urn:ietf:params:scim:schemas:core:2.0:User: eq "x"`},
		{"a foreign URN", `urn:example:1.0:Thing:name eq "x"`},
		{"only blanks", "   "},
		{"nothing", ""},
		{"only a keyword", "and"},
		{"dangling and", `userName pr and`},
		{"SQL injection", `userName eq "x" or 1=1 --`},
		{"right-to-left", "userName eq \u202e\"jo\""},
	}
}

// EdgeCaseFilters returns valid filters that resemble attacks. A server must evaluate them quickly.
func EdgeCaseFilters() []Input {
	return []Input{
		{"a nested quantifier", `userName co "` + strings.Repeat("(a+)+", 1_000) + `$"`},
		{"a long needle", `userName co "` + strings.Repeat("a", 4_000) + `b"`},
		{"a huge number", `title eq ` + strings.Repeat("9", 5_000)},
		{"a huge exponent", `title eq 1e999999999`},
		{"100 terms", `title pr` + strings.Repeat(` or title pr`, 99)},
		{"16 levels", strings.Repeat("(", 16) + `title pr` + strings.Repeat(")", 16)},
		{"SQL injection", `userName eq "'; DROP TABLE users; --"`},
	}
}

// HostilePaths returns paths that a server must reject in a PATCH operation on a user.
func HostilePaths() []Input {
	return []Input{
		{"nothing but a bracket", `[`},
		{"an open bracket", `emails[type eq "work"`},
		{"an empty filter", `emails[].value`},
		{"two filters", `emails[type eq "work"][primary eq true].value`},
		{"brackets within brackets", strings.Repeat(`emails[`, 100) + `value pr` + strings.Repeat(`]`, 100)},
		{"an open quote", `emails[type eq "work].value`},
		{"a deep path", `name` + strings.Repeat(`.givenName`, 1_000)},
		{"dots", `....`},
		{"colons", `::::`},
		{"a dangling dot", `name.`},
		{"a misspelled name", `memebers`},
		{"a long name", strings.Repeat("a", 100_000)},
		{"10,000 terms", `emails[type eq "a"` + strings.Repeat(` or type eq "a"`, 9_999) + `].value`},
		{"invalid UTF-8", "emails[type eq \"\xff\"].value"},
		{"a pointer", `/emails/0/value`},
		{"an index", `emails[0].value`},
		{"a wildcard", `emails[*].value`},
		{"a filter on a single value", `userName[value eq "a"]`},
		{"readOnly", `id`},
		{"readOnly, deep", `meta.version`},
		{"a foreign URN", `urn:example:1.0:Thing:name`},
	}
}

// HostileJSON returns request bodies that are invalid or malicious JSON. None of them is a valid resource, PATCH
// document or bulk request.
func HostileJSON() []Input {
	return []Input{
		{"nothing", ""},
		{"blanks", " \n\t"},
		{"null", "null"},
		{"a number", "1"},
		{"a text", `"{}"`},
		{"an array", "[]"},
		{"33 arrays", strings.Repeat("[", 33) + strings.Repeat("]", 33)},
		{"33 objects", strings.Repeat(`{"a":`, 33) + "1" + strings.Repeat("}", 33)},
		{"300,000 open arrays", strings.Repeat("[", 300_000)},
		{"100,000 open objects", strings.Repeat(`{"a":`, 100_000)},
		{"200,000 empty objects", "[" + strings.Repeat("{},", 200_000) + "{}]"},
		{"200,000 numbers", "[" + strings.Repeat("0,", 200_000) + "0]"},
		{"50,000 names", "{" + generateJSONFields(50_000) + "}"},
		{"a repeated name", `{"schemas":[],"userName":"a","userName":"b"}`},
		{"a repeated name, deep", `{"name":{"givenName":"a","givenName":"b"}}`},
		{"an unclosed object", `{"userName":"a"`},
		{"an unterminated string", `{"userName":"a`},
		{"two bodies", `{"userName":"a"}{"userName":"b"}`},
		{"a trailing comma", `{"userName":"a",}`},
		{"a comment", `{"userName":"a"/* b */}`},
		{"single quotes", `{'userName':'a'}`},
		{"no quotes", `{userName:"a"}`},
		{"NaN", `{"userName":NaN}`},
		{"a leading zero", `{"userName":01}`},
		{"a bare minus", `{"userName":-}`},
		{"invalid UTF-8", "{\"userName\":\"\xff\xfe\"}"},
		{"a cut rune", "{\"userName\":\"\xe2\x82\"}"},
		{"an overlong NUL", "{\"userName\":\"\xc0\x80\"}"},
		{"an encoded surrogate", "{\"userName\":\"\xed\xa0\x80\"}"},
		{"a lone surrogate", `{"userName":"\ud800"}`},
		{"swapped surrogates", `{"userName":"\udc00\ud800"}`},
		{"an escaped NUL", `{"userName":"a\u0000b"}`},
		{"a NUL", "{\"userName\":\"a\x00b\"}"},
		{"a line break in a string", "{\"userName\":\"a\nb\"}"},
		{"UTF-16", "{\x00\"\x00u\x00\"\x00:\x001\x00}\x00"},
		{"XML", `<?xml version="1.0"?><!DOCTYPE x [<!ENTITY a "a">]><x>&a;</x>`},
	}
}

func generateJSONFields(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, `"a%d":0,`, i)
	}
	return b.String() + `"z":0`
}

// FuzzSeeds returns the text of each input that is small enough to use as a fuzz seed.
func FuzzSeeds(inputs []Input) []string {
	var texts []string
	for _, in := range inputs {
		if len(in.Text) <= 4<<10 {
			texts = append(texts, in.Text)
		}
	}
	return texts
}
