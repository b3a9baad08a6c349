package state

import (
	"bufio"
	"bytes"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func (t *tablePart[P]) canDelete() bool   { return t.organization != nil || t.onDelete != nil }
func (p customPart[P]) canDelete() bool   { return p.onDelete != nil }
func (t *tablePart[P]) canArchive() bool  { return t.organization != nil }
func (t *tablePart[P]) holdsHashes() bool { return t.hashes != nil }

func TestSnapshotParts_declareLifeCycle(t *testing.T) {
	for _, p := range allParts {
		if c := p.rules(); c.move == 0 || c.testCopy == 0 || c.restore == 0 || c.deletion == 0 {
			t.Errorf("frame %d must declare what a move, a test copy, a restore and a deletion do with it", p.tag())
		}
	}
}

func TestSnapshotParts_canFollowTheirLifeCycle(t *testing.T) {
	for _, p := range organizationParts {
		if p.rules().deletion == kept {
			t.Errorf("frame %d is stored in its organization, so it cannot be kept; make it a region table", p.tag())
		}
	}
	for _, p := range slices.Concat(regionParts, lastParts) {
		if p.rules().deletion == deleted && !p.(interface{ canDelete() bool }).canDelete() {
			t.Errorf("frame %d is declared as deleted, but has neither an organization field nor onDelete", p.tag())
		}
		table, isTable := p.(interface{ canArchive() bool })
		if p.rules().canArrive() && (!isTable || !table.canArchive() || frameTable[p.tag()].last) {
			t.Errorf("frame %d is declared as archived, so it must be a table in regionParts with an organization field", p.tag())
		}
	}
}

// countFrames returns the number of frames of each tag in a snapshot or an archive.
func countFrames(t *testing.T, data *bytes.Buffer) map[byte]int {
	t.Helper()
	counts, r := make(map[byte]int), bufio.NewReader(data)
	for counts[frameEnd] == 0 {
		tag, _, err := wire.ReadFrame(r, new([]byte))
		if err != nil {
			t.Fatal(err)
		}
		counts[tag]++
	}
	return counts
}

func TestWriteArchive_includesCredentialsOnlyWhereTheyWork(t *testing.T) {
	s, o := newSampleState(t)
	view := s.Publish()
	for purpose, want := range map[ArchivePurpose][]byte{
		ForTestCopy:      {frameUser},
		ForAnotherRegion: {frameUser, frameConnection},
		ForAnotherHost:   {frameUser, frameConnection, frameToken},
		ForSameHost:      {frameUser, frameConnection, frameToken, frameCredentials},
		ForRestore:       {frameUser, frameConnection, frameToken, frameCredentials},
	} {
		var archive bytes.Buffer
		if err := view.WriteArchive(&archive, o, purpose); err != nil {
			t.Fatal(err)
		}
		counts := countFrames(t, &archive)
		for _, tag := range []byte{frameUser, frameConnection, frameToken, frameCredentials, frameSession} {
			if got := counts[tag] > 0; got != slices.Contains(want, tag) {
				t.Errorf("an archive for purpose %d has %d frames with tag %d", purpose, counts[tag], tag)
			}
		}
	}
}

func TestDeleteOrganization_followsTheDeclarations(t *testing.T) {
	s, _ := newSampleState(t)
	erasedUsers.Put(s, &directory.ErasedUser{Organization: "acme", User: "erased", At: 900})
	Moves.Put(s, &directory.Move{Organization: "acme", State: directory.MoveRequested})
	Freezes.Put(s, &directory.Freeze{Organization: "acme", Expires: 9999})
	s.AddMessage(directory.Message{Kind: directory.MessageSetup, Organization: "acme"})
	o, _ := s.WritableOrganization("acme")
	s.DeleteOrganization(o)
	for _, p := range slices.Concat(regionParts, lastParts) {
		var frames bytes.Buffer
		f := frameWriter{FrameWriter: wire.NewFrameWriter(&frames)}
		p.snapshot(f, s.Publish())
		if err := f.Flush(); err != nil {
			t.Fatal(err)
		}
		if p.rules().deletion == deleted && bytes.Contains(frames.Bytes(), []byte("acme")) {
			t.Errorf("frame %d still refers to the deleted organization", p.tag())
		}
	}
	if !s.IsErased("acme", "erased") {
		t.Error("the record of an erasure was deleted with its organization")
	}
}

// A table that is searched by hash holds credentials, so a backup must not bring them back.
func TestLockEarlierCopy_coversEveryRestoredTableOfCredentials(t *testing.T) {
	s, _ := newSampleState(t)
	o, _ := s.WritableOrganization("acme")
	s.LockEarlierCopy(o, new(directory.Tombstone))
	var archive bytes.Buffer
	if err := s.Publish().WriteArchive(&archive, o, ForRestore); err != nil {
		t.Fatal(err)
	}
	counts := countFrames(t, &archive)
	for _, p := range allParts {
		if table, ok := p.(interface{ holdsHashes() bool }); ok && table.holdsHashes() && counts[p.tag()] > 0 {
			t.Errorf("frame %d keeps %d credentials", p.tag(), counts[p.tag()])
		}
	}
}
