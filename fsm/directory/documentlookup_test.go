package directory

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestLookupEnterpriseString_isNeverCertainOfAWrongValue(t *testing.T) {
	const urn = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"
	names := []string{"employeeNumber", "costCenter", "organization", "division", "department"}
	texts := []string{"a", "b", "é", "}", "{", ":{", `\`, `"`, `","department":"x`, urn, `"` + urn + `":{`}
	random := rand.New(rand.NewPCG(1, 1))
	// Every object uses the same names, as custom schemas can.
	object := func(key string) (text string, values map[string]string) {
		var fields []string
		values = map[string]string{}
		for _, name := range names {
			if random.IntN(2) == 0 {
				values[name] = texts[random.IntN(len(texts))]
				fields = append(fields, fmt.Sprintf("%q:%q", name, values[name]))
			}
		}
		if random.IntN(3) == 0 {
			fields = append(fields, `"manager":{"value":"m"}`)
		}
		if len(fields) == 0 || random.IntN(4) == 0 {
			return "", nil
		}
		return fmt.Sprintf(",%q:{%s}", key, strings.Join(fields, ",")), values
	}
	found := 0
	for range 2000 {
		before, _ := object("urn:example:before")
		enterprise, want := object(urn)
		after, _ := object("urn:example:after")
		text := fmt.Sprintf(`{"schemas":[%q],"title":%q%s}`, urn, texts[random.IntN(len(texts))], before+enterprise+after)
		for _, name := range names {
			got, ok, certain := PackDocument(text).LookupEnterpriseString(name)
			if certain && (got != want[name] || ok != (got != "")) {
				t.Fatalf("%s: %s is %q (%t)", text, name, got, ok)
			}
			if ok {
				found++
			}
		}
	}
	if found == 0 {
		t.Error("no value was found without unpacking")
	}
}
