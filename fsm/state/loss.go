package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file keeps the history of what was taken away from people, for 30 days. A loss has steps (directory.Taking), one for each command, and
// a step has facts (directory.Lost), one for each person. The history gives no access: restored.go does.

// losses has the trees of this file, of restored.go and of guard.go.
type losses struct {
	all     tree.Of[*directory.Loss] // by seq
	takings tree.Of[*directory.Taking]
	facts   tree.Of[lost]

	restored   tree.Of[restored] // by (user, group)
	restoredIn tree.Of[pair]     // (group, user)
	given      int               // grants that give back a team or a role

	guard
}

// lost is a directory.Lost with its loss. It has no pointers: there may be many.
type lost struct {
	loss uint64
	directory.Lost
}

func newLosses() losses {
	return losses{
		all:        tree.New(func(a, b *directory.Loss) bool { return a.Seq < b.Seq }),
		takings:    tree.New(lessTaking),
		facts:      tree.New(lessLost),
		restored:   tree.New(lessRestored),
		restoredIn: tree.New(lessPair),
		guard:      newGuard(),
	}
}

func lessTaking(a, b *directory.Taking) bool {
	return a.Loss < b.Loss || a.Loss == b.Loss && a.Number < b.Number
}

func lessLost(a, b lost) bool {
	if a.loss != b.loss {
		return a.loss < b.loss
	}
	if a.User != b.User {
		return a.User < b.User
	}
	return a.Group < b.Group || a.Group == b.Group && a.Taking < b.Taking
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
		if loss.GoesOn(now, actor) {
			return loss, true
		}
		if loss.Closed(now) {
			break // those before it, too
		}
	}
	return nil, false
}

// Takings iterates over the steps of a loss, oldest first.
func (o *Organization) Takings(loss uint64) iter.Seq[*directory.Taking] {
	return tree.While(tree.From(o.losses.takings, &directory.Taking{Loss: loss}), func(t *directory.Taking) bool { return t.Loss == loss })
}

// Taking finds a step of a loss. Before the sixth level no steps were kept.
func (o *Organization) Taking(loss uint64, number uint32) (*directory.Taking, bool) {
	return o.losses.takings.Get(&directory.Taking{Loss: loss, Number: number})
}

// Lost iterates over the facts of a loss by user, from the first above n.
func (o *Organization) Lost(loss uint64, n directory.Number) iter.Seq[directory.Lost] {
	return tree.Pick(tree.From(o.losses.facts, lost{loss, directory.Lost{User: n + 1}}), func(row lost) (directory.Lost, bool) { return row.Lost, row.loss == loss })
}

// LostBy iterates over the facts of a loss that are about one person.
func (o *Organization) LostBy(loss uint64, user directory.Number) iter.Seq[directory.Lost] {
	return tree.While(o.Lost(loss, user-1), func(fact directory.Lost) bool { return fact.User == user })
}

// PutLoss adds or replaces a loss. Lose adds its facts.
func (o *Organization) PutLoss(loss *directory.Loss) { tree.Set(&o.losses.all, loss) }

// ChangeLoss changes what is known of a loss, if it is still there.
func (o *Organization) ChangeLoss(seq uint64, change func(*directory.Loss)) {
	if loss, ok := o.Loss(seq); ok {
		next := *loss
		change(&next)
		o.PutLoss(&next)
	}
}

// PutTaking adds a step to a loss. Lose adds a fact for each of its people.
func (o *Organization) PutTaking(loss *directory.Loss, taking *directory.Taking, people int) {
	loss.Takings++
	taking.Loss, taking.Number, taking.People = loss.Seq, loss.Takings, people
	tree.Set(&o.losses.takings, taking)
}

// Lose adds a fact to a loss, and counts it there.
func (o *Organization) Lose(loss *directory.Loss, fact directory.Lost) {
	known := false
	for range o.LostBy(loss.Seq, fact.User) {
		known = true
		break
	}
	if _, had := tree.Set(&o.losses.facts, lost{loss.Seq, fact}); had {
		return
	}
	if !known {
		loss.People++
	}
	if fact.OfGroup() {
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
		over := loss.Expired(now)
		if !over && o.losses.facts.Len() <= directory.MaxLost && o.losses.takings.Len() <= directory.MaxTakings {
			break
		}
		o.losses.forgetFact(oldest)
		if !over && !loss.Partial {
			o.ChangeLoss(loss.Seq, func(l *directory.Loss) { l.Partial = true })
		}
	}
	var over []*directory.Loss
	for loss := range o.losses.all.All() {
		if !loss.Expired(now) {
			break
		}
		if fact, ok := o.losses.facts.Min(); loss.Restored+loss.Given == 0 && (!ok || fact.loss > loss.Seq) {
			over = append(over, loss)
		}
	}
	for _, loss := range over {
		tree.Delete(&o.losses.all, loss)
	}
}

// forgetFact drops a fact, and its step if that has no other facts.
func (l *losses) forgetFact(fact lost) {
	tree.Delete(&l.facts, fact)
	taking, ok := l.takings.Get(&directory.Taking{Loss: fact.loss, Number: fact.Taking})
	switch {
	case !ok:
	case taking.People > 1:
		next := *taking
		next.People--
		tree.Set(&l.takings, &next)
	default:
		tree.Delete(&l.takings, taking)
	}
}

func (c *checker) losses(v *View, o *Organization) {
	c.takings(o)
	c.restored(o)
	c.guard(&o.losses.guard)
	people, memberships := make(map[uint64]int), make(map[uint64]int)
	var last lost
	for row := range o.losses.facts.All() {
		if row.loss != last.loss || row.User != last.User {
			people[row.loss]++
		}
		if row.OfGroup() {
			memberships[row.loss]++
		}
		last = row
	}
	for loss := range o.Losses() {
		c.holds(loss.Seq <= v.seq, "loss %d is of the future", loss.Seq)
		whole := !loss.Partial && !loss.Expired(v.at)
		c.holds(!whole || loss.People == people[loss.Seq] && loss.Memberships == memberships[loss.Seq], "loss %d has other counts than facts", loss.Seq)
		delete(people, loss.Seq)
	}
	c.equal("facts of no loss", len(people), 0)
}

func (c *checker) takings(o *Organization) {
	people := make(map[directory.Taking]int)
	for row := range o.losses.facts.All() {
		if row.Taking != 0 {
			people[directory.Taking{Loss: row.loss, Number: row.Taking}]++
		}
	}
	for taking := range o.losses.takings.All() {
		loss, ok := o.Loss(taking.Loss)
		c.holds(ok && taking.Number <= loss.Takings, "step %d is of no loss, or not counted there", taking.Number)
		c.equal("people of a step", taking.People, people[directory.Taking{Loss: taking.Loss, Number: taking.Number}])
	}
	c.equal("steps with people", o.losses.takings.Len(), len(people))
}
