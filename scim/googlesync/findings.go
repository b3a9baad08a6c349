package googlesync

import (
	"slices"

	"domicile/fsm/directory"
)

var noSubject directory.GoogleSubject

// subjectOf returns the subject of a finding about an account.
func (s snapshot) subjectOf(account string) directory.GoogleSubject {
	return directory.GoogleSubject{Account: directory.GoogleKey(s.sync.Organization, account)}
}

// finding identifies a user or group by its ID, and anything else by its subject.
type finding struct {
	kind    directory.GoogleFinding
	id      string
	subject directory.GoogleSubject
}

func newFinding(kind directory.GoogleFinding, id string, subject directory.GoogleSubject) finding {
	if id != "" {
		subject = noSubject
	}
	return finding{kind, id, subject}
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
		t.byKind[kind] = directory.GoogleFindings{Count: earlier.Count, IDs: slices.Clone(earlier.IDs), Subjects: slices.Clone(earlier.Subjects)}
		t.isClosed[kind] = len(earlier.IDs) == directory.MaxGoogleFindings && earlier.Count > directory.MaxGoogleFindings
		for i, id := range earlier.IDs {
			t.seen[newFinding(kind, id, earlier.Subject(i))] = true
		}
	}
	return t
}

// add counts a finding. The ID is empty for an account that has no user.
func (t *tally) add(kind directory.GoogleFinding, id string, subject directory.GoogleSubject) {
	if f := newFinding(kind, id, subject); !t.isClosed[kind] && !t.seen[f] {
		t.seen[f] = true
		t.byKind[kind].Add(id, subject)
	}
}
