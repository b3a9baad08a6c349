//go:build slow

package patch

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/scim/schema"
	"domicile/scim/scimtest"
)

// The time to compile a document grows linearly with its length, not quadratically.
func TestCompile_takesLinearTime(t *testing.T) {
	list := func(n int, format string) string {
		items := make([]string, n)
		for i := range items {
			items[i] = fmt.Sprintf(format, i)
		}
		return strings.Join(items, ",")
	}
	times := func(n int, operation string) []byte {
		return patchBody(strings.Join(slices.Repeat([]string{operation}, n), ","))
	}
	user, group := schema.User(), schema.Group()
	many := mustParseResource(t, user,
		`{"userName":"u","emails":[`+list(schema.MaxValues, `{"value":"a%d","type":"work"}`)+`]}`)
	byFilter := `{"op":"remove","path":"members[display co \"x\"]"}`
	added := `{"op":"add","path":"members","value":[` + list(100_000, `"m%d"`) + `]}`
	for name, c := range map[string]struct {
		rt      *schema.ResourceType
		current schema.Object
		body    []byte
		limit   bool // whether a LimitError is expected
	}{
		"removal by value": {
			user, many, times(60, `{"op":"remove","path":"emails","value":[`+list(900, `"b%d"`)+`]}`), false,
		},
		"filters on values": {
			user, many, times(500,
				`{"op":"replace","path":"emails[not (display co \"q\") and not (type co \"q\")].display","value":"d"}`), false,
		},
		"operations": {user, many, times(MaxOperations+1, `{"op":"remove","path":"title"}`), true},
		"filters on members": {
			group, mustParseResource(t, group, `{"displayName":"g"}`),
			patchBody(added + "," + string(slices.Repeat([]byte(byFilter+","), maxMemberTerms-1)) + byFilter), false,
		},
		"too many member filters": {
			group, mustParseResource(t, group, `{"displayName":"g"}`), times(maxMemberTerms+1, byFilter), true,
		},
		"members selected by ID": {
			group, mustParseResource(t, group, `{"displayName":"g"}`),
			times(MaxOperations, `{"op":"remove","path":"members[value eq \"x\"]"}`), false,
		},
	} {
		done := scimtest.StartCPUTimeCheck(t, name)
		_, err := Compile(c.rt, c.body, c.current, schema.Interop())
		var limit *LimitError
		if errors.As(err, &limit) != c.limit || err != nil && !c.limit {
			t.Errorf("%s: %v", name, err)
		}
		done()
	}
}
