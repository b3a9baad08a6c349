package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// This file defines the snapshot format of losses. Each loss has its own frame. Each organization also has one frame
// for its restored memberships and recent losses.

// lossFrame is the snapshot form of a loss and its sorted facts.
type lossFrame struct {
	directory.Loss
	users, groups []directory.Number
	stepNumbers   []uint32 // step number of each fact
	steps         []directory.LossStep
	settled       []uint32 // positions of the settled facts, in ascending order
}

func newLossFrame(o *Organization, loss *directory.Loss) *lossFrame {
	frame := &lossFrame{Loss: *loss}
	for fact := range o.LossFacts(loss.Seq, 0) {
		if fact.Settled {
			frame.settled = append(frame.settled, uint32(len(frame.users)))
		}
		frame.users, frame.groups, frame.stepNumbers = append(frame.users, fact.User), append(frame.groups,
			fact.Group), append(frame.stepNumbers, fact.Step)
	}
	for step := range o.LossSteps(loss.Seq) {
		frame.steps = append(frame.steps, *step)
	}
	if len(frame.steps) == 0 {
		frame.stepNumbers = nil // encode a loss without steps exactly as older releases did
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
	f.Bool(&l.Notified)
	f.Bool(&l.Partial)
	wire.Text(f, &l.RestoredBy)
	wire.DeltaList(f, &l.users)
	wire.UintList(f, &l.groups)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Uint(f, &l.Regranted)
		wire.Uint(f, &l.Steps)
		wire.UintList(f, &l.stepNumbers)
		wire.List(f, &l.steps, lossStepFields)
		f.Later(levels.V0_43, func(f wire.Fields) {
			wire.Int(f, &l.RemindedUntil)
			f.Later(levels.V0_44, func(f wire.Fields) { wire.UintList(f, &l.settled) })
		})
	})
}

func lossStepFields(f wire.Fields, s *directory.LossStep) {
	wire.Uint(f, &s.Number)
	wire.Int(f, &s.At)
	wire.Text(f, &s.Actor)
	wire.Text(f, &s.Request)
	wire.Uint(f, &s.Cause)
	wire.Uint(f, &s.Group)
	wire.Text(f, &s.GroupName)
	wire.Text(f, &s.NewGroupName)
	wire.Text(f, &s.Filter)
	wire.Text(f, &s.Team)
	wire.Text(f, &s.TeamName)
	wire.Text(f, &s.TeamKey)
	wire.Text(f, &s.Role)
}

// addTo adds the decoded loss, with its steps and facts, to an organization.
func (l *lossFrame) addTo(o *Organization) {
	o.PutLoss(&l.Loss)
	people := make(map[uint32]int)
	for i, user := range l.users {
		fact := directory.LossFact{User: user, Group: l.groups[i]}
		_, fact.Settled = slices.BinarySearch(l.settled, uint32(i))
		if len(l.stepNumbers) > 0 {
			fact.Step = l.stepNumbers[i]
			people[fact.Step]++
		}
		tree.Append(&o.losses.facts, lossFact{l.Seq, fact})
	}
	for i := range l.steps {
		step := &l.steps[i]
		step.Loss, step.People = l.Seq, people[step.Number]
		tree.Set(&o.losses.steps, step)
	}
}

// lossTrackingFrame holds an organization's restored memberships and recent losses.
type lossTrackingFrame struct {
	restored []restoredMembership
	recent   []recentLoss
}

func newLossTrackingFrame(o *Organization) *lossTrackingFrame {
	return &lossTrackingFrame{slices.Collect(o.losses.restored.All()), slices.Collect(o.losses.recent.All())}
}

func lossTrackingFields(f wire.Fields, g *lossTrackingFrame) {
	wire.List(f, &g.restored, func(f wire.Fields, r *restoredMembership) {
		wire.Uint(f, &r.user)
		wire.Uint(f, &r.group)
		wire.Uint(f, &r.loss)
		wire.Uint(f, &r.since)
	})
	wire.List(f, &g.recent, func(f wire.Fields, l *recentLoss) {
		wire.Uint(f, &l.user)
		wire.Int(f, &l.at)
		f.Bool(&l.deleted)
	})
}
