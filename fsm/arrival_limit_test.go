package fsm

import (
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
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

func TestStagePart_limitsGrowWithV0_41(t *testing.T) {
	for _, test := range []struct {
		level   uint64
		content string
		want    int
	}{
		{levels.V0_19, fillerPart, 1 << 10}, {levels.V0_41, fillerPart, 9 << 10},
		{levels.V0_19, "x", 32_768}, {levels.V0_41, "x", 65_536},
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
	for _, level := range []uint64{levels.V0_19, levels.V0_41} {
		source := newForkAtLevel(level)
		if refusal := applyToFork(source, &command.CreateOrganization{
			OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme"},
		}); refusal != nil {
			t.Fatal(refusal)
		}
		o, _ := source.Organization("acme")
		archive := encodeArchive(t, source.Publish(), o)
		if (o.HistoryBytes() > 0) != (level >= levels.V0_41) {
			t.Fatalf("at level %d, the organization has %d bytes of history", level, o.HistoryBytes())
		}
		limit := directory.MaxArchiveBytes + o.HistoryBytes()
		for _, size := range []int{limit, limit + 1, directory.MaxArchiveBytes + directory.MaxArchiveHistoryBytes + 1} {
			s, padding := newForkAtLevel(level), size-len(archive)
			for i, content := range []string{string(archive), fillerPart[:padding%len(fillerPart)], fillerPart} {
				_ = applyToFork(s, &command.StagePart{ID: directory.PartID{byte(i)}, Content: content})
			}
			refusal := applyToFork(s, &command.Arrive{
				Reason: directory.ArrivalMoved,
				Parts:  append([]directory.PartID{{0}, {1}}, slices.Repeat([]directory.PartID{{2}}, padding/len(fillerPart))...),
			})
			if (refusal == nil) != (size == limit) || refusal != nil && refusal.Kind != directory.KindTooLarge {
				t.Errorf("at level %d, an archive of %d bytes with a limit of %d: %v", level, size, limit, refusal)
			}
		}
	}
}
