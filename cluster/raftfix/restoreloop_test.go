package raftfix

import "testing"

func TestRestoreLoop(t *testing.T) {
	tests := []struct {
		name  string
		steps [][2]uint64 // restores, index
		want  bool
	}{
		{"at rest", [][2]uint64{{1, 5}, {1, 5}, {1, 5}}, false},
		{"one install", [][2]uint64{{1, 5}, {2, 5}, {2, 9}}, false},
		{"installs with entries between", [][2]uint64{{1, 5}, {3, 6}, {5, 7}, {7, 8}}, false},
		{"the same snapshot again and again", [][2]uint64{{1, 5}, {2, 5}, {3, 5}, {4, 5}}, true},
		{"thousands a second", [][2]uint64{{1, 5}, {9000, 5}}, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			loop := RestoreLoop{Restores: 1, Index: 5}
			caught := false
			for _, step := range test.steps {
				caught = loop.Detect(step[0], step[1])
			}
			if caught != test.want {
				t.Errorf("caught is %v, want %v", caught, test.want)
			}
		})
	}
}
