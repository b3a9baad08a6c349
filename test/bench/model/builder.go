package model

import (
	"cmp"
	"context"
	"io"
	"time"

	"domicile/fsm"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Builder applies the history of a model to a ledger.
type Builder struct {
	*Model
	ledger
	keyring     *seal.Keyring
	present     directory.Time         // the real time at the start of the current day of history
	connections []directory.Connection // by the number of the organization

	backfilledUpTo directory.Time // see Shape.BackfillAge
}

// NewBuilder returns a builder with an empty ledger, which will have the given level. If keyring is nil, secrets are not sealed. No
// node can use such a ledger, but it is the same each time.
func NewBuilder(m *Model, cluster string, level uint64, keyring *seal.Keyring) *Builder {
	identity := state.Identity{Region: Region, Cluster: cluster}
	return &Builder{Model: m, ledger: ledger{FSM: newFSM(identity), identity: identity, level: level}, keyring: keyring}
}

// newFSM returns a state machine that ignores a halt, whose reason is also in the result of each entry.
func newFSM(identity state.Identity) *fsm.FSM { return fsm.New(identity, func(error) {}) }

// Load continues with the snapshot of an earlier builder of the same model.
func (b *Builder) Load(snapshot io.Reader) error {
	if err := b.Restore(io.NopCloser(snapshot)); err != nil {
		return err
	}
	b.now = b.View().Timestamp()
	b.readConnections()
	return b.err
}

// logsOnlyPause is the time without history at the end of a model with Shape.LogsOnly. Sessions and then events expire in it.
const logsOnlyPause = 3 * day

// Advance applies the history up to the present, and returns the ledger's view. It reads the present from clock again and again,
// because a large model takes long to build. It calls progress after each day with the time that is left.
func (b *Builder) Advance(ctx context.Context, clock func() time.Time, progress func(left time.Duration)) (*state.View, error) {
	present := func() directory.Time { return directory.Time(clock().UnixMicro()) }
	if b.present = present(); b.now == 0 {
		b.now = b.present - directory.Time(b.Shape.Age.Microseconds())
		b.createRegion()
		if b.Shape.BackfillAge > 0 {
			b.backfilledUpTo = endOfDayAfter(b.present - directory.Time(b.Shape.BackfillAge.Microseconds()) - day)
		}
	}
	start := b.now
	var actions []action
	for ; b.now < b.present-second; b.present = present() {
		if err := cmp.Or(b.err, ctx.Err()); err != nil {
			return nil, err
		}
		end := min(endOfDayAfter(b.now), b.present)
		if actions = actions[:0]; !b.Shape.LogsOnly || end < b.present-logsOnlyPause {
			actions = b.planDay(actions, end)
		}
		for _, a := range actions {
			b.moveClock(a.at)
			a.do(b, a.user)
		}
		b.moveClock(end)
		b.sweep()
		if end == b.backfilledUpTo && b.err == nil {
			b.err = b.backfillSignIns(ctx, start)
		}
		progress(time.Duration(b.present-end) * time.Microsecond)
	}
	if b.Shape.Disconnected {
		b.disableConnections()
	}
	b.replaceWebhooks()
	return b.flush(), b.err
}

// sweep applies entries until nothing is left to expire. A real leader does the same in an idle region.
func (b *Builder) sweep() {
	// The ledger reports expired sessions, but not expired messages or logs, of which an entry also removes only some.
	for range len(b.Organizations) / 64 {
		b.closeEntry()
	}
	for b.flush().HasExpiredRecords(b.now) && b.err == nil {
		continue
	}
}

// Counts holds the numbers of records in a ledger.
type Counts struct{ Sessions, SignIns, AuditEntries, SyncEntries int }

// Count counts the records in a view.
func Count(view *state.View) Counts {
	c := Counts{Sessions: view.SessionCount()}
	for o := range view.Organizations() {
		signIns, _ := o.SignInCounts()
		c.SignIns += signIns
		for range o.AuditRows() {
			c.AuditEntries++
		}
		for range o.SyncLog() {
			c.SyncEntries++
		}
	}
	return c
}
