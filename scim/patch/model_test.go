package patch

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"domicile/scim/schema"
	"domicile/test/tier"
)

// model is a simplified user with a few simple attributes and a list of emails.
type model struct {
	simple map[string]string
	emails []email
}

type email struct {
	value, label string
	primary      string // "", "true" or "false"
}

// normalize removes duplicate emails and ensures that only one is primary, as the RFCs require after every operation.
// The email at the given index stays primary. If the index is negative, the primary flags are left unchanged.
func (m *model) normalize(winner int) {
	for i := range m.emails {
		if winner >= 0 && i != winner && m.emails[i].primary == "true" {
			m.emails[i].primary = "false"
		}
	}
	var kept []email
	for _, e := range m.emails {
		if e == (email{}) {
			continue
		}
		at := slices.IndexFunc(kept, func(k email) bool { return isSameEmail(k, e) })
		if at < 0 {
			kept = append(kept, e)
		} else if e.primary == "true" {
			kept[at].primary = "true"
		}
	}
	m.emails = kept
}

func isSameEmail(a, b email) bool {
	if a.value == "" && b.value == "" {
		return a == b
	}
	return a.value == b.value && a.label == b.label
}

func (m *model) String() string {
	var b strings.Builder
	for _, name := range []string{"title", "nickName", "displayName"} {
		if v := m.simple[name]; v != "" {
			fmt.Fprintf(&b, "%s=%s ", name, v)
		}
	}
	for _, e := range m.emails {
		fmt.Fprintf(&b, "<%s %s %s>", e.value, e.label, e.primary)
	}
	return b.String()
}

// formatAsModel formats a resource in the same way as model.String.
func formatAsModel(o schema.Object) string {
	m := model{simple: map[string]string{}}
	for _, name := range []string{"title", "nickName", "displayName"} {
		m.simple[name] = schema.GetString(o, name)
	}
	list, _ := o["emails"].([]any)
	for _, element := range list {
		e := element.(schema.Object)
		primary := ""
		if p, ok := e["primary"].(bool); ok {
			primary = fmt.Sprint(p)
		}
		m.emails = append(m.emails, email{schema.GetString(e, "value"), schema.GetString(e, "type"), primary})
	}
	return m.String()
}

func TestApply_matchesModel(t *testing.T) {
	rt := schema.User()
	rng := rand.New(rand.NewPCG(7, 11))
	for round := range tier.Count(300, 3000) {
		m := model{simple: map[string]string{}}
		o := mustParseResource(t, rt, `{"userName":"u"}`)
		for range 4 {
			var operations []string
			for range 1 + rng.IntN(3) {
				operations = append(operations, m.applyRandomOperation(rng))
			}
			change, err := Compile(rt, patchBody(strings.Join(operations, ",")), o, schema.Interop())
			if err != nil {
				t.Fatalf("round %d: %v: %v", round, operations, err)
			}
			if got, want := formatAsModel(change.Attributes), m.String(); got != want {
				t.Fatalf("round %d: %v\ngot  %s\nwant %s", round, operations, got, want)
			}
			stored := schema.Encode(rt, change.Attributes)
			if o, err = schema.Decode(rt, stored); err != nil {
				t.Fatal(err)
			}
			if reencoded := schema.Encode(rt, o); string(reencoded) != string(stored) {
				t.Fatalf("stored %s, then %s", stored, reencoded)
			}
		}
	}
}

// applyRandomOperation applies a random operation to the model and returns the operation as JSON.
func (m *model) applyRandomOperation(rng *rand.Rand) string {
	pick := func(from ...string) string { return from[rng.IntN(len(from))] }
	name := pick("title", "nickName", "displayName")
	text := pick("x", "y")
	label := pick("work", "home")
	newEmail := email{value: pick("1", "2", "3"), label: label, primary: pick("", "true")}
	emailJSON := fmt.Sprintf(`{"value":%q,"type":%q`, newEmail.value, newEmail.label)
	if newEmail.primary != "" {
		emailJSON += `,"primary":true`
	}
	emailJSON += "}"
	switch rng.IntN(8) {
	case 0:
		m.simple[name] = text
		return fmt.Sprintf(`{"op":%q,"path":%q,"value":%q}`, pick("add", "Replace"), name, text)
	case 1:
		m.simple[name] = ""
		return fmt.Sprintf(`{"op":"remove","path":%q}`, name)
	case 2:
		m.simple[name] = ""
		return fmt.Sprintf(`{"op":"replace","value":{%q:null}}`, name)
	case 3:
		m.addEmail(newEmail)
		return `{"op":"add","path":"emails","value":[` + emailJSON + `]}`
	case 4:
		m.emails = []email{newEmail}
		return `{"op":"replace","value":{"emails":` + emailJSON + `}}`
	case 5:
		m.emails = slices.DeleteFunc(m.emails, func(e email) bool { return e.label == label })
		return fmt.Sprintf(`{"op":"remove","path":"emails[type eq \"%s\"]"}`, label)
	case 6:
		m.setEmailValue(label, newEmail.value)
		return fmt.Sprintf(`{"op":"Replace","path":"emails[type eq \"%s\"].value","value":%q}`, label, newEmail.value)
	default:
		m.emails = slices.DeleteFunc(m.emails, func(e email) bool { return e.value == newEmail.value && e.label == label })
		return fmt.Sprintf(`{"op":"remove","path":"emails","value":[{"value":%q,"type":%q}]}`, newEmail.value, label)
	}
}

func (m *model) addEmail(newEmail email) {
	at := slices.IndexFunc(m.emails, func(e email) bool { return isSameEmail(e, newEmail) })
	if at < 0 {
		at = len(m.emails)
		m.emails = append(m.emails, newEmail)
	} else if newEmail.primary != "" {
		m.emails[at].primary = newEmail.primary
	}
	if newEmail.primary == "true" {
		m.normalize(at)
	}
}

// setEmailValue models a replace operation on emails[type eq label].value. It updates every matching email, or adds one if
// none matches.
func (m *model) setEmailValue(label, value string) {
	found := false
	for i := range m.emails {
		if m.emails[i].label == label {
			m.emails[i].value = value
			found = true
		}
	}
	if !found {
		m.emails = append(m.emails, email{value: value, label: label})
	}
	m.normalize(-1)
}
