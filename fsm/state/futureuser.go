package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// futureUser records that a user has a change with a time after a repair's. Applications ignore a user's event that seems older than
// the previous one, so the user's later events must not show an earlier time.
type futureUser struct {
	ID  directory.ResourceID
	At  directory.Time // of the user's latest change before the repair
	Seq uint64         // of the repair
}

const longestEventRetention directory.Time = directory.MaxEventDays * 24 * 3_600_000_000

var futureUsers = declareTable(table[*futureUser]{
	frame: frameFutureUser,
	fields: func(f wire.Fields, u *futureUser) {
		wire.Text(f, &u.ID)
		wire.Int(f, &u.At)
		wire.Uint(f, &u.Seq)
	},
	newTree:        tree.New[*futureUser],
	order:          func(a, b *futureUser) bool { return a.ID < b.ID },
	expiry:         func(u *futureUser) directory.Time { return u.At + longestEventRetention },
	isRetention:    true,
	nothingToErase: "The table contains only IDs and times.",
	lifeCycle:      regionData,
})

func recordFutureUsers(r *timeRepairer, _ writableStore) {
	for e := range r.state.events.rows.All() {
		if e.at > r.To && e.common.Kind.IsAboutUserRecord() {
			r.recordFutureUser(e.row().ID, e.at)
		}
	}
}

func (r *timeRepairer) recordFutureUser(id directory.ResourceID, at directory.Time) {
	next := &futureUser{id, at, r.Seq}
	if old, ok := futureUsers.get(r.state, next); !ok || old.At < at {
		futureUsers.Put(r.state, next)
	}
}

// EventTime returns the time that an event shows to applications. The events about a user's record after a repair show later times
// than those before it.
func (t *tables) EventTime(row *directory.EventRow) directory.Time {
	if t.Era() == 0 || !row.Kind.IsAboutUserRecord() {
		return row.At
	}
	if u, ok := futureUsers.get(t, &futureUser{ID: row.ID}); ok && row.Seq >= u.Seq {
		return max(row.At, u.At+directory.Time(row.Seq-u.Seq)+1)
	}
	return row.At
}
