package state

import (
	"bytes"
	"errors"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// newStateWithSegments returns a state whose only organization has a sealed segment with a hidden row, and an open one.
func newStateWithSegments(t testing.TB, level uint64) *State {
	t.Helper()
	s := New(testIdentity)
	s.SetLevel(level)
	s.BeginEntry(1000)
	s.PutOrganization(&directory.Organization{ID: "acme", OrganizationFields: directory.OrganizationFields{Slug: "acme"}})
	o, _ := s.WritableOrganization("acme")
	for i := range directory.Time(130) {
		s.AppendSignIn(o, &directory.SignIn{Seq: s.NextSeq(), At: 1000 - i%3, Method: directory.SignInLocal, Reason: "code_wrong"})
	}
	refusalLog.of(o).DropFirst()
	return s
}

// The ledger imports archives, so it must keep rejecting what it rejected at a released level.
func TestRestore_rejectsSummariesBelowTheirLevel(t *testing.T) {
	view := newStateWithSegments(t, levels.V0_42).Publish()
	o, _ := view.Organization("acme")
	for _, withSummaries := range []bool{false, true} {
		var data bytes.Buffer
		if err := view.writeFrames(&data, func(f frameWriter) {
			f.withSummaries = withSummaries
			f.writeParts(organizationParts, o)
		}); err != nil {
			t.Fatal(err)
		}
		_, archiveErr := ReadArchive(bytes.NewReader(data.Bytes()), "acme", levels.Max)
		_, snapshotErr := RestoreTrusted(&data, testIdentity, levels.Max, RunInOrder)
		for _, err := range []error{archiveErr, snapshotErr} {
			if errors.Is(err, wire.ErrMalformed) != withSummaries {
				t.Errorf("with summaries %v: got %v", withSummaries, err)
			}
		}
	}
}

func TestRestore_onlyTrustedLoadBelievesASummary(t *testing.T) {
	var forged bytes.Buffer
	view := newStateWithSegments(t, levels.V0_43).Publish()
	if err := view.WriteSnapshot(&forged); err != nil {
		t.Fatal(err)
	}
	data := forged.Bytes()
	data[endOfFrame(t, data, frameLogSegment)-1] += 2 // the lag
	_, snapshotErr := Restore(bytes.NewReader(data), testIdentity, levels.Max)
	_, archiveErr := ReadArchive(bytes.NewReader(data), "acme", levels.Max)
	if !errors.Is(snapshotErr, wire.ErrMalformed) || !errors.Is(archiveErr, wire.ErrMalformed) {
		t.Errorf("as a snapshot: %v; as an archive: %v", snapshotErr, archiveErr)
	}
	if _, err := RestoreTrusted(bytes.NewReader(data), testIdentity, levels.Max, RunInOrder); err != nil {
		t.Errorf("the trusted load has visited the rows: %v", err)
	}
}

// endOfFrame returns the offset that follows the first frame with a tag.
func endOfFrame(t *testing.T, snapshot []byte, tag byte) int {
	t.Helper()
	for end := 0; end < len(snapshot); {
		r, found := wire.NewReader(string(snapshot[end+1:])), snapshot[end]
		r.Text()
		if end = len(snapshot) - r.Len(); found == tag {
			return end
		}
	}
	t.Fatalf("there is no frame %d", tag)
	return 0
}
