package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file keeps the history of what was taken away from people, for 30 days. A loss has steps (directory.Taking), one for each command, and
// a step has facts (directory.LossFact), one for each person. The history gives no access: restored.go does.

// losses has the trees of this file, of restored.go and of guard.go.
type losses struct {
	all   tree.Of[*directory.Loss] // by seq
	steps tree.Of[*directory.LossStep]
	facts tree.Of[lossFact]

	restored        tree.Of[restoredMembership] // by (user, group)
	restoredByGroup tree.Of[groupMember]        // (group, user)
	restoredGrants  int                         // grants that give back a team or a role

	guard
}

// lossFact is a directory.LossFact with its loss. It has no pointers: there may be many.
type lossFact struct {
	loss uint64
	directory.LossFact
}

func newLosses() losses {
	return losses{
		all:             tree.New(func(a, b *directory.Loss) bool { return a.Seq < b.Seq }),
		steps:           tree.New(lessLossStep),
		facts:           tree.New(lessLossFact),
		restored:        tree.New(lessRestored),
		restoredByGroup: tree.New(lessGroupMember),
		guard:           newGuard(),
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

// Loss finds a loss by its seq.
func (o *Organization) Loss(seq uint64) (*directory.Loss, bool) {
	return o.losses.all.Get(&directory.Loss{Seq: seq})
}

// OpenLoss finds the loss that an actor continues by taking something away now.
func (o *Organization) OpenLoss(now directory.Time, actor string) (*directory.Loss, bool) {
	for loss := range o.Losses() {
		if loss.IsContinuedBy(now, actor) {
			return loss, true
		}
		if loss.IsClosed(now) {
			break // those before it, too
		}
	}
	return nil, false
}

// LossSteps iterates over the steps of a loss, oldest first.
func (o *Organization) LossSteps(loss uint64) iter.Seq[*directory.LossStep] {
	return tree.While(tree.From(o.losses.steps, &directory.LossStep{Loss: loss}), func(t *directory.LossStep) bool { return t.Loss == loss })
}

// LossStep finds a step of a loss. Before the sixth level no steps were kept.
func (o *Organization) LossStep(loss uint64, number uint32) (*directory.LossStep, bool) {
	return o.losses.steps.Get(&directory.LossStep{Loss: loss, Number: number})
}

// LossFacts iterates over the facts of a loss by user, from the first above n.
func (o *Organization) LossFacts(loss uint64, n directory.Number) iter.Seq[directory.LossFact] {
	return tree.MapWhile(tree.From(o.losses.facts, lossFact{loss, directory.LossFact{User: n + 1}}), func(row lossFact) (directory.LossFact, bool) { return row.LossFact, row.loss == loss })
}

// LossFactsOf iterates over the facts of a loss that are about one person.
func (o *Organization) LossFactsOf(loss uint64, user directory.Number) iter.Seq[directory.LossFact] {
	return tree.While(o.LossFacts(loss, user-1), func(fact directory.LossFact) bool { return fact.User == user })
}

// PutLoss adds or replaces a loss. Lose adds its facts.
func (o *Organization) PutLoss(loss *directory.Loss) { tree.Set(&o.losses.all, loss) }

// UpdateLoss changes what is known of a loss, if it is still there.
func (o *Organization) UpdateLoss(seq uint64, change func(*directory.Loss)) {
	if loss, ok := o.Loss(seq); ok {
		next := *loss
		change(&next)
		o.PutLoss(&next)
	}
}

// AddLossStep adds a step to a loss. Lose adds a fact for each of its people.
func (o *Organization) AddLossStep(loss *directory.Loss, step *directory.LossStep, people int) {
	loss.Steps++
	step.Loss, step.Number, step.People = loss.Seq, loss.Steps, people
	tree.Set(&o.losses.steps, step)
}

// AddLossFact adds a fact to a loss, and counts it there.
func (o *Organization) AddLossFact(loss *directory.Loss, fact directory.LossFact) {
	known := false
	for range o.LossFactsOf(loss.Seq, fact.User) {
		known = true
		break
	}
	if _, had := tree.Set(&o.losses.facts, lossFact{loss.Seq, fact}); had {
		return
	}
	if !known {
		loss.People++
	}
	if fact.IsMembership() {
		loss.Memberships++
	}
}

// SweepLosses drops at most limit facts: those that have expired, and the oldest if there are too many. An expired loss goes once it has no
// facts, and nothing that was restored from it is left.
func (o *Organization) SweepLosses(limit int, now directory.Time) {
	for range limit {
		oldest, ok := o.losses.facts.Min()
		if !ok {
			break
		}
		loss, _ := o.Loss(oldest.loss)
		expired := loss.Expired(now)
		if !expired && o.losses.facts.Len() <= directory.MaxLossFacts && o.losses.steps.Len() <= directory.MaxLossSteps {
			break
		}
		o.losses.dropFact(oldest)
		if !expired && !loss.Partial {
			o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.Partial = true })
		}
	}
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

// dropFact drops a fact, and its step if that has no other facts.
func (l *losses) dropFact(fact lossFact) {
	tree.Delete(&l.facts, fact)
	step, ok := l.steps.Get(&directory.LossStep{Loss: fact.loss, Number: fact.Step})
	switch {
	case !ok:
	case step.People > 1:
		next := *step
		next.People--
		tree.Set(&l.steps, &next)
	default:
		tree.Delete(&l.steps, step)
	}
}

func (c *checker) checkLosses(v *View, o *Organization) {
	c.checkLossSteps(o)
	c.checkRestored(o)
	c.checkGuard(&o.losses.guard)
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
		c.assert(loss.Seq <= v.seq, "loss %d is of the future", loss.Seq)
		complete := !loss.Partial && !loss.Expired(v.at)
		c.assert(!complete || loss.People == people[loss.Seq] && loss.Memberships == memberships[loss.Seq], "loss %d has other counts than facts", loss.Seq)
		delete(people, loss.Seq)
	}
	c.assertCount("facts of no loss", len(people), 0)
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
		c.assert(ok && step.Number <= loss.Steps, "step %d is of no loss, or not counted there", step.Number)
		c.assertCount("people of a step", step.People, people[directory.LossStep{Loss: step.Loss, Number: step.Number}])
	}
	c.assertCount("steps with people", o.losses.steps.Len(), len(people))
}
