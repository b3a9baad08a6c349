package state

import "testing"

func TestSnapshotParts_declareTimeRule(t *testing.T) {
	for _, p := range allParts {
		if _, ok := timeRules[p.tag()]; !ok {
			t.Errorf("frame %d must say in timeRules what a repair of the time does with it", p.tag())
		}
	}
}
