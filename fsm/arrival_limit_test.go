package fsm

import (
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// fillerPart stands in for real content. Parts that share it take no memory.
var fillerPart = strings.Repeat("x", 1<<20)

func newForkAtLevel(level uint64) *state.State {
	s := state.New(state.Identity{})
	s.SetLevel(level)
	return s
}

func applyToFork(s *state.State, p command.Payload) *directory.Error {
	c := command.Command{Organization: "acme", Payload: p}
	_, refusal := newTxn(s, &c).apply(&c)
	return refusal
}

func TestStagePart_limitsGrowAtLevel17(t *testing.T) {
	for _, test := range []struct {
		level   uint64
		content string
		want    int
	}{
		{command.Level16, fillerPart, 1 << 10}, {command.Level17, fillerPart, 9 << 10},
		{command.Level16, "x", 32_768}, {command.Level17, "x", 65_536},
	} {
		s := newForkAtLevel(test.level)
		stage := func(n int) *directory.Error {
			return applyToFork(s, &command.StagePart{ID: directory.PartID{byte(n >> 16), byte(n >> 8), byte(n)}, Content: test.content})
		}
		staged := 0
		for staged <= test.want && stage(staged) == nil {
			staged++
		}
		full := s.Publish()
		if refusal := stage(0); refusal != nil || staged != test.want || s.PendingArchiveBytes() != staged*len(test.content) {
			t.Errorf("level %d accepted %d parts with %d bytes, want %d parts; a repeated part: %v", test.level, staged,
				s.PendingArchiveBytes(), test.want, refusal)
		}
		if s.DropArchiveParts("acme"); s.PendingArchiveBytes() != 0 || full.PendingArchiveBytes() != staged*len(test.content) {
			t.Errorf("%d bytes are pending after discarding, and %d in an earlier view", s.PendingArchiveBytes(), full.PendingArchiveBytes())
		}
	}
}

func TestImportArchive_limitsDataThatIsNotHistory(t *testing.T) {
	for _, level := range []uint64{command.Level16, command.Level17} {
		source := newForkAtLevel(level)
		if refusal := applyToFork(source, &command.CreateOrganization{
			OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"},
		}); refusal != nil {
			t.Fatal(refusal)
		}
		o, _ := source.Organization("acme")
		archive := encodeArchive(t, source.Publish(), o)
		for fillers, accepted := range map[int]bool{511: true, 513: false, 4608: false} {
			s := newForkAtLevel(level)
			_ = applyToFork(s, &command.StagePart{Content: string(archive)})
			_ = applyToFork(s, &command.StagePart{ID: directory.PartID{1}, Content: fillerPart})
			refusal := applyToFork(s, &command.Arrive{
				Reason: directory.ArrivalMoved, Parts: append([]directory.PartID{{}}, slices.Repeat([]directory.PartID{{1}}, fillers)...),
			})
			if (refusal == nil) != accepted || refusal != nil && refusal.Kind != directory.KindTooLarge {
				t.Errorf("at level %d, an archive of %d MiB: %v", level, fillers, refusal)
			}
		}
	}
}
