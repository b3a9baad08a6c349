package state

import "testing"

func (t *tablePart[P]) declaresErasure() bool { return (t.onErase != nil) != (t.nothingToErase != "") }
func (t customTable) declaresErasure() bool   { return t.onErase != nil }
func (p customPart[P]) declaresErasure() bool { return p.onErase != nil }

func TestSnapshotParts_declareErasureBehavior(t *testing.T) {
	for _, p := range allParts {
		if !p.(interface{ declaresErasure() bool }).declaresErasure() {
			t.Errorf("frame %d must declare either how it erases a person or why it has nothing to erase", p.tag())
		}
	}
}
