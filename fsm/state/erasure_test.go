package state

import "testing"

func (t *table[P]) declaresErasure() bool { return (t.forget != nil) != (t.impersonal != "") }
func (t through) declaresErasure() bool   { return t.forget != nil }
func (o other[P]) declaresErasure() bool  { return o.forget != nil }

func TestParts_declareHowTheyForgetAPerson(t *testing.T) {
	for _, p := range allParts {
		if !p.(interface{ declaresErasure() bool }).declaresErasure() {
			t.Errorf("frame %d must declare either how it forgets a person, or why it is impersonal", p.tag())
		}
	}
}
