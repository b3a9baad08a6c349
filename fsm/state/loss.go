package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file stores a 30-day history of the access that users lost. Each loss consists of steps (directory.LossStep),
// which record the causes, and facts (directory.LossFact), which record what each user lost. The history itself grants
// no access. See restored.go for how lost access is restored.

// lossHistory records an organization's losses and the memberships restored from them. It also counts recent losses.
type lossHistory struct {
	all   tree.Of[*directory.Loss] // ordered by seq
	steps tree.Of[*directory.LossStep]
	facts tree.Of[lossFact]

	restored        tree.Of[restoredMembership] // ordered by (user, group)
	restoredByGroup tree.Of[groupMember]        // ordered by (group, user)
	restoredGrants  int                         // number of team and role grants that were restored from a loss

	lossGuard
}

// lossFact is a directory.LossFact together with the seq of its loss. It contains no pointers, because the number of
// facts can be very large.
type lossFact struct {
	loss uint64
	directory.LossFact
}

func newLossHistory() lossHistory {
	return lossHistory{
		all:             tree.New(func(a, b *directory.Loss) bool { return a.Seq < b.Seq }),
		steps:           tree.New(lessLossStep),
		facts:           tree.New(lessLossFact),
		restored:        tree.New(lessRestoredMembership),
		restoredByGroup: tree.New(lessGroupMember),
		lossGuard:       newLossGuard(),
	}
}

func lessLossStep(a, b *directory.LossStep) bool {
	return a.Loss < b.Loss || a.Loss == b.Loss && a.Number < b.Number
}

func lessLossFact(a, b lossFact) bool {
	if a.loss != b.loss {
		return a.loss < b.loss
	}
	if a.User != b.User {
		return a.User < b.User
	}
	return a.Group < b.Group || a.Group == b.Group && a.Step < b.Step
}

// Losses iterates over the losses, newest first. Some may have expired.
func (o *Organization) Losses() iter.Seq[*directory.Loss] { return o.losses.all.Backwards() }

// Loss returns the loss with the given seq.
func (o *Organization) Loss(seq uint64) (*directory.Loss, bool) {
	return o.losses.all.Get(&directory.Loss{Seq: seq})
}

// OngoingLoss returns the actor's loss that is still open at the given time, if there is one. New revocations by that
// actor are added to this loss.
func (o *Organization) OngoingLoss(now directory.Time, actor string) (*directory.Loss, bool) {
	for loss := range o.Losses() {
		if loss.CanIncludeRevocation(now, actor) {
			return loss, true
		}
		if loss.IsClosed(now) {
			break // all earlier losses are closed too
		}
	}
	return nil, false
}

// LossSteps iterates over the steps of a loss, oldest first.
func (o *Organization) LossSteps(loss uint64) iter.Seq[*directory.LossStep] {
	return tree.TakeWhile(tree.From(o.losses.steps, &directory.LossStep{Loss: loss}),
		func(s *directory.LossStep) bool { return s.Loss == loss })
}

// LossStep returns a step of a loss. Steps were not stored before v0.11.
func (o *Organization) LossStep(loss uint64, number uint32) (*directory.LossStep, bool) {
	return o.losses.steps.Get(&directory.LossStep{Loss: loss, Number: number})
}

// LossFacts iterates over the facts of a loss, ordered by user number. It starts after user number n.
func (o *Organization) LossFacts(loss uint64, n directory.Number) iter.Seq[directory.LossFact] {
	return tree.MapWhile(tree.From(o.losses.facts, lossFact{loss, directory.LossFact{User: n + 1}}),
		func(row lossFact) (directory.LossFact, bool) { return row.LossFact, row.loss == loss })
}

// LossFactsOf iterates over one user's facts in the given loss.
func (o *Organization) LossFactsOf(loss uint64, user directory.Number) iter.Seq[directory.LossFact] {
	return tree.TakeWhile(o.LossFacts(loss, user-1), func(fact directory.LossFact) bool { return fact.User == user })
}

// PutLoss adds or replaces a loss. Use AddLossFact to add its facts.
func (o *Organization) PutLoss(loss *directory.Loss) { tree.Set(&o.losses.all, loss) }

// UpdateLoss calls the change function on a copy of a loss and stores the copy. It does nothing if the loss no longer
// exists.
func (o *Organization) UpdateLoss(seq uint64, change func(*directory.Loss)) {
	if loss, ok := o.Loss(seq); ok {
		next := *loss
		change(&next)
		o.PutLoss(&next)
	}
}

// AddLossStep adds a step to a loss. The caller must then call AddLossFact for each affected user.
func (o *Organization) AddLossStep(loss *directory.Loss, step *directory.LossStep, people int) {
	loss.Steps++
	step.Loss = loss.Seq
	step.Number = loss.Steps
	step.People = people
	tree.Set(&o.losses.steps, step)
}

// AddLossFact adds a fact to a loss and updates the loss's counters.
func (o *Organization) AddLossFact(loss *directory.Loss, fact directory.LossFact) {
	row, known := lossFact{loss.Seq, fact}, false
	if last, ok := o.losses.facts.Max(); !ok || lessLossFact(last, lossFact{loss.Seq, directory.LossFact{User: fact.User}}) {
		tree.Append(&o.losses.facts, row) // A large loss lists its users in order.
	} else {
		for range o.LossFactsOf(loss.Seq, fact.User) {
			known = true
			break
		}
		if _, had := tree.Set(&o.losses.facts, row); had {
			return
		}
	}
	if !known {
		loss.People++
	}
	if fact.IsMembership() {
		loss.Memberships++
	}
}

// SettleLosses marks those of a user's facts, in any loss, that the function selects.
func (o *Organization) SettleLosses(user directory.Number, selects func(loss uint64, fact directory.LossFact) bool) {
	var rows []lossFact
	for loss := range o.Losses() {
		for fact := range o.LossFactsOf(loss.Seq, user) {
			if !fact.Settled && selects(loss.Seq, fact) {
				fact.Settled = true
				rows = append(rows, lossFact{loss.Seq, fact})
			}
		}
	}
	for _, row := range rows {
		tree.Set(&o.losses.facts, row)
	}
}

// HasRoomForLosses reports whether the given numbers of steps and facts can be added without evicting others.
func (o *Organization) HasRoomForLosses(steps, facts int) bool {
	return o.losses.steps.Len()+steps <= directory.MaxLossSteps && o.losses.facts.Len()+facts <= directory.MaxLossFacts
}

// AddToLossStep adds users to a step that has recorded a lost team or role. It returns a copy of the step's loss, which the caller
// must store, or false if there is no such step.
func (o *Organization) AddToLossStep(seq uint64, number uint32, users []directory.Number) (*directory.Loss, bool) {
	step, ok := o.LossStep(seq, number)
	if !ok {
		return nil, false
	}
	loss, _ := o.Loss(seq)
	loss, step = new(*loss), new(*step)
	before := o.losses.facts.Len()
	for _, user := range users {
		o.AddLossFact(loss, directory.LossFact{User: user, Group: directory.LostAccess, Step: number})
	}
	step.People += o.losses.facts.Len() - before
	tree.Set(&o.losses.steps, step)
	return loss, true
}

// AddLossFacts is a bulk version of AddLossFact, for facts with the given group. It takes a list of users for each of the loss's
// last steps.
func (o *Organization) AddLossFacts(loss *directory.Loss, group directory.Number, steps [][]directory.Number) {
	count := 0
	for _, users := range steps {
		count += len(users)
	}
	rows, step := make([]lossFact, 0, count), loss.Steps-uint32(len(steps))
	for _, users := range steps {
		step++
		for _, user := range users {
			rows = append(rows, lossFact{loss.Seq, directory.LossFact{User: user, Group: group, Step: step}})
		}
	}
	before := o.countUsersInLoss(loss.Seq)
	tree.Fill(&o.losses.facts, rows, func(row lossFact) uint64 { return uint64(row.User)<<32 | uint64(row.Step) })
	loss.People += o.countUsersInLoss(loss.Seq) - before
	if (directory.LossFact{Group: group}).IsMembership() {
		loss.Memberships += count
	}
}

func (o *Organization) countUsersInLoss(loss uint64) (count int) {
	var last directory.Number
	for row := range o.losses.facts.BackwardsFrom(lossFact{loss: loss + 1}) {
		if row.loss != loss {
			break
		}
		if row.User != last {
			last, count = row.User, count+1
		}
	}
	return count
}

// SweepLosses deletes expired LossFact records. It also deletes the oldest unexpired records if there are too many
// facts or steps. Each call deletes at most the given number of records. An expired loss is deleted once it has no
// facts left, unless restored access still refers to it.
func (o *Organization) SweepLosses(limit int, now directory.Time) {
	for limit > 0 {
		oldest, ok := o.losses.facts.Min()
		if !ok {
			break
		}
		loss, _ := o.Loss(oldest.loss)
		expired := loss.Expired(now)
		dropped := o.losses.dropFacts(loss.Seq, limit, expired)
		if limit -= dropped; dropped == 0 {
			break
		}
		if !expired && !loss.Partial {
			o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.Partial = true })
		}
	}
	o.sweepLostGrants()
	var finished []*directory.Loss
	for loss := range o.losses.all.All() {
		if !loss.Expired(now) {
			break
		}
		if fact, ok := o.losses.facts.Min(); loss.Restored+loss.Regranted == 0 && (!ok || fact.loss > loss.Seq) {
			finished = append(finished, loss)
		}
	}
	for _, loss := range finished {
		tree.Delete(&o.losses.all, loss)
	}
}

func (l *lossHistory) isOverfull() bool {
	return l.facts.Len() > directory.MaxLossFacts || l.steps.Len() > directory.MaxLossSteps
}

// dropFacts removes up to limit facts of the oldest loss, and returns their number. Unless the loss has expired, it stops once the
// history fits. A step is removed with its last fact.
func (l *lossHistory) dropFacts(loss uint64, limit int, expired bool) (dropped int) {
	copies := make(map[uint32]*directory.LossStep) // Views share a step, so it is copied before its first change.
	for ; dropped < limit && (expired || l.isOverfull()); dropped++ {
		fact, ok := l.facts.Min()
		if !ok || fact.loss != loss {
			break
		}
		tree.DeleteMin(&l.facts)
		step := copies[fact.Step]
		if step == nil {
			if step, ok = l.steps.Get(&directory.LossStep{Loss: loss, Number: fact.Step}); !ok {
				continue
			}
			step = new(*step)
			copies[fact.Step] = step
			tree.Set(&l.steps, step)
		}
		if step.People--; step.People <= 0 {
			tree.Delete(&l.steps, step)
		}
	}
	return dropped
}

func (c *checker) checkLosses(v *View, o *Organization) {
	c.checkLossSteps(o)
	c.checkRestoredAccess(o)
	c.checkRecentLosses(&o.losses.lossGuard)
	people, memberships := make(map[uint64]int), make(map[uint64]int)
	var last lossFact
	for row := range o.losses.facts.All() {
		if row.loss != last.loss || row.User != last.User {
			people[row.loss]++
		}
		if row.IsMembership() {
			memberships[row.loss]++
		}
		last = row
	}
	for loss := range o.Losses() {
		c.assert(loss.Seq <= v.seq, "loss %d is ahead of the ledger's seq", loss.Seq)
		complete := !loss.Partial && !loss.Expired(v.at)
		c.assert(!complete || loss.People == people[loss.Seq] && loss.Memberships == memberships[loss.Seq],
			"loss %d has user or membership counts that do not match its records", loss.Seq)
		delete(people, loss.Seq)
	}
	c.assertCount("losses that are referenced but do not exist", len(people), 0)
}

func (c *checker) checkLossSteps(o *Organization) {
	people := make(map[directory.LossStep]int)
	for row := range o.losses.facts.All() {
		if row.Step != 0 {
			people[directory.LossStep{Loss: row.loss, Number: row.Step}]++
		}
	}
	for step := range o.losses.steps.All() {
		loss, ok := o.Loss(step.Loss)
		c.assert(ok && step.Number <= loss.Steps, "loss step %d is out of range or refers to a missing loss",
			step.Number)
		c.assertCount("users in a loss step", step.People, people[directory.LossStep{Loss: step.Loss, Number: step.Number}])
	}
	c.assertCount("loss steps", o.losses.steps.Len(), len(people))
}
