package state

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// timeCorrections holds the latest jump and the latest repair of the ledger's time. Both are zero before v0.42.
type timeCorrections struct {
	jump   directory.TimeJump
	repair directory.TimeRepair
}

func timeCorrectionFields(f wire.Fields, c *timeCorrections) {
	wire.Int(f, &c.jump.From)
	wire.Int(f, &c.jump.Until)
	wire.Uint(f, &c.repair.Seq)
	wire.Int(f, &c.repair.From)
	wire.Int(f, &c.repair.To)
}

var timeCorrectionsPart = customPart[*View]{
	frame: frameTimeCorrections,
	write: func(f frameWriter, v *View) {
		if v.corrections != (timeCorrections{}) {
			writeRecord(f, frameTimeCorrections, timeCorrectionFields, &v.corrections)
		}
	},
	read: func(l *loader, r *wire.Reader) error {
		timeCorrectionFields(wire.ForReader(r), &l.state.corrections)
		return nil
	},
	onErase:   noopErasure("This part contains only timestamps."),
	lifeCycle: regionData,
}

// DelayDeletions stops users and log rows from aging until the given time.
func (s *State) DelayDeletions(until directory.Time) {
	s.corrections.jump = directory.TimeJump{From: s.retentionTime(s.at), Until: until}
}

// DeletionsDelayedUntil returns when the delay that follows a jump of the ledger's time ends, or 0 if there is none at the given time.
func (t *tables) DeletionsDelayedUntil(now directory.Time) directory.Time {
	if until := t.corrections.jump.Until; max(now, t.at) < until {
		return until
	}
	return 0
}

// IsTimeJump reports whether an entry with the given timestamp would delay deletions.
func (t *tables) IsTimeJump(at directory.Time) bool {
	return t.level >= levels.V0_42 && at-t.at > directory.MaxTimeJump
}

// MayDeleteBackups reports whether a clock that shows the given time may decide which backups have expired.
func (t *tables) MayDeleteBackups(now directory.Time) bool {
	return !t.IsTimeJump(now) && t.DeletionsDelayedUntil(now) == 0
}

// retentionTime returns the time that decides which records are old enough to be deleted. Access ends by the ledger's time instead.
func (t *tables) retentionTime(now directory.Time) directory.Time {
	if jump := t.corrections.jump; max(now, t.at) < jump.Until {
		return min(now, jump.From)
	}
	return now
}

// LatestTimeRepair returns the latest repair of the ledger's time, or the zero value.
func (t *tables) LatestTimeRepair() directory.TimeRepair { return t.corrections.repair }

// Era returns the current era.
func (t *tables) Era() directory.Era { return directory.Era(t.corrections.repair.Seq) }

// LookupEra returns the era for a new single-use value. A node that has no view returns 0, which is correct unless the time was repaired.
func LookupEra(ctx context.Context, viewer Viewer) directory.Era {
	view, err := viewer.View(ctx, Local())
	if err != nil {
		return 0
	}
	return view.Era()
}

// EarliestTimeAfter returns a time that no change after an earlier view precedes. That is the earlier view's timestamp, unless the
// time has been repaired since.
func (t *tables) EarliestTimeAfter(earlier *View) directory.Time {
	if repair := t.corrections.repair; repair.Seq > earlier.seq {
		return min(earlier.at, repair.To)
	}
	return earlier.at
}
