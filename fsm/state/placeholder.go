package state

import (
	"cmp"
	"iter"

	"domicile/fsm/levels"
	"domicile/fsm/tree"
)

// replaceEventsWithPlaceholders replaces the events of a deleted organization with one empty row per command. A
// consumer can then resume even if its cursor points to one of those events.
func (s *State) replaceEventsWithPlaceholders(o *Organization) {
	if dropped := o.feed.droppedUpTo; s.level >= levels.V0_41 && s.retentionTime(s.at) >= dropped.At+s.feedLimits(o).Age {
		s.eventsSwept = laterOf(s.eventsSwept, dropped) // A reader of an idle region may still be at the last expired event.
	}
	putPlaceholders(&s.events.rows, o.events.rows.All())
}

// putPlaceholders replaces some events in a region's feed. They must be in order, and include all of their commands' events.
func putPlaceholders(feed *tree.Of[*event], events iter.Seq[*event]) {
	last := uint64(0)
	for e := range events {
		if e.seq == last {
			tree.Delete(feed, e)
		} else {
			tree.Set(feed, eventAt(e.position())) // The placeholder has the row's key, and replaces it.
			last = e.seq
		}
	}
}

// Placeholders is a region's feed in which the events of one organization were replaced in advance.
type Placeholders struct {
	region, organization tree.Of[*event] // the feeds from which it was made
	replaced             tree.Of[*event]
}

// comparedPerReplaced is about how many events of two versions of a feed can be compared in the time that replacing one takes.
const comparedPerReplaced = 64

// PreparePlaceholders returns nil if the organization has so small a share of the feed that a preparation would save no time.
// It must be called on a fork that has not been written to.
func (s *State) PreparePlaceholders(o *Organization) *Placeholders {
	if o.FeedRowCount()*comparedPerReplaced < s.events.rows.Len() {
		return nil
	}
	p := &Placeholders{s.events.rows, o.events.rows, s.events.rows}
	putPlaceholders(&p.replaced, o.events.rows.All())
	return p
}

// UsePlaceholders replaces the events of an organization that the same command must then delete. It brings the prepared feed up to
// date, so its cost depends on what has changed since. It modifies p.
func (s *State) UsePlaceholders(o *Organization, p *Placeholders) {
	tree.RepeatChanges(&p.replaced, p.region, s.events.rows)
	last := uint64(0)
	tree.Diff(p.organization, o.events.rows, func(old, next **event) {
		if seq := (*cmp.Or(old, next)).seq; seq != last {
			last = seq
			putPlaceholders(&p.replaced, tree.TakeWhile(tree.From(o.events.rows, &event{seq: seq}), func(e *event) bool { return e.seq == seq }))
		}
	})
	s.events.rows, o.events.rows = p.replaced, tree.New(lessEvent)
}
