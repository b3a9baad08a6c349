package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// This file has the snapshot formats of losses: a frame for each loss, and one more for the organization.

// lossFrame is a loss with its facts, in order.
type lossFrame struct {
	directory.Loss
	users, groups []directory.Number
	by            []uint32 // Taking of each fact
	takings       []directory.Taking
}

func newLossFrame(o *Organization, loss *directory.Loss) *lossFrame {
	frame := &lossFrame{Loss: *loss}
	for fact := range o.Lost(loss.Seq, 0) {
		frame.users, frame.groups, frame.by = append(frame.users, fact.User), append(frame.groups, fact.Group), append(frame.by, fact.Taking)
	}
	for taking := range o.Takings(loss.Seq) {
		frame.takings = append(frame.takings, *taking)
	}
	if len(frame.takings) == 0 {
		frame.by = nil // an older release's bytes
	}
	return frame
}

func lossFields(f wire.Fields, l *lossFrame) {
	wire.Uint(f, &l.Seq)
	wire.Int(f, &l.Begun)
	wire.Int(f, &l.Last)
	wire.Text(f, &l.Actor)
	wire.Uint(f, &l.People)
	wire.Uint(f, &l.Memberships)
	f.Bool(&l.Told)
	f.Bool(&l.Partial)
	wire.Text(f, &l.RestoredBy)
	wire.Steps(f, &l.users)
	wire.Uints(f, &l.groups)
	f.Later(wire.SixthLevel, func(f wire.Fields) {
		wire.Uint(f, &l.Given)
		wire.Uint(f, &l.Takings)
		wire.Uints(f, &l.by)
		wire.List(f, &l.takings, takingFields)
	})
}

func takingFields(f wire.Fields, t *directory.Taking) {
	wire.Uint(f, &t.Number)
	wire.Int(f, &t.At)
	wire.Text(f, &t.Actor)
	wire.Text(f, &t.Request)
	wire.Uint(f, &t.Cause)
	wire.Uint(f, &t.Group)
	wire.Text(f, &t.GroupName)
	wire.Text(f, &t.Now)
	wire.Text(f, &t.Filter)
	wire.Text(f, &t.Team)
	wire.Text(f, &t.TeamName)
	wire.Text(f, &t.TeamKey)
	wire.Text(f, &t.Role)
}

// put adds the loss that was read, with its facts.
func (l *lossFrame) put(o *Organization) {
	o.PutLoss(&l.Loss)
	people := make(map[uint32]int)
	for i, user := range l.users {
		fact := directory.Lost{User: user, Group: l.groups[i]}
		if len(l.by) > 0 {
			fact.Taking = l.by[i]
			people[fact.Taking]++
		}
		tree.Set(&o.losses.facts, lost{l.Seq, fact})
	}
	for i := range l.takings {
		taking := &l.takings[i]
		taking.Loss, taking.People = l.Seq, people[taking.Number]
		tree.Set(&o.losses.takings, taking)
	}
}

// guardFrame has the restored memberships and the guard's count.
type guardFrame struct {
	restored []restored
	lately   []lately
}

func newGuardFrame(o *Organization) *guardFrame {
	return &guardFrame{slices.Collect(o.losses.restored.All()), slices.Collect(o.losses.lately.All())}
}

func guardFields(f wire.Fields, g *guardFrame) {
	wire.List(f, &g.restored, func(f wire.Fields, r *restored) {
		wire.Uint(f, &r.user)
		wire.Uint(f, &r.group)
		wire.Uint(f, &r.loss)
		wire.Uint(f, &r.since)
	})
	wire.List(f, &g.lately, func(f wire.Fields, l *lately) {
		wire.Uint(f, &l.user)
		wire.Int(f, &l.at)
		f.Bool(&l.gone)
	})
}
