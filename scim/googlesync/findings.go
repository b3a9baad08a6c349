package googlesync

import (
	"slices"

	"domicile/fsm/directory"
)

type finding struct {
	kind directory.GoogleFinding
	id   string
}

// tally counts each finding once, although several accounts, steps or runs can lead to it.
type tally struct {
	byKind [directory.NumGoogleFindings]directory.GoogleFindings
	seen   map[finding]bool
	// isClosed marks the kinds for which an earlier run counted more than it listed. Any further finding may be among those.
	isClosed [directory.NumGoogleFindings]bool
}

func newTally() *tally { return &tally{seen: map[finding]bool{}} }

// resumeTally continues the findings of an earlier run.
func resumeTally(report *directory.GoogleReport) *tally {
	t := newTally()
	for kind := range directory.NumGoogleFindings {
		earlier := report.Findings[kind]
		t.byKind[kind] = directory.GoogleFindings{Count: earlier.Count, IDs: slices.Clone(earlier.IDs)}
		t.isClosed[kind] = len(earlier.IDs) == directory.MaxGoogleFindings && earlier.Count > directory.MaxGoogleFindings
		for _, id := range earlier.IDs {
			t.seen[finding{kind, id}] = true
		}
	}
	return t
}

// add counts a finding. The ID is empty for a person who has no user.
func (t *tally) add(kind directory.GoogleFinding, id string) {
	if f := (finding{kind, id}); !t.isClosed[kind] && (id == "" || !t.seen[f]) {
		t.seen[f] = true
		t.byKind[kind].Add(id)
	}
}
