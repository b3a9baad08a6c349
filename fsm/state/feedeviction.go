package state

import "domicile/fsm/tree"

// feedEviction holds the feeds without an organization's oldest events, which prepared events are going to evict.
type feedEviction struct {
	source        *Organization
	last          *event // the newest of the evicted events
	size          int    // of all evicted events
	before, after feedTrees
}

// feedTrees are the trees that contain an organization's events.
type feedTrees [4]tree.Of[*event]

func (s *State) feedTreesOf(o *Organization) [len(feedTrees{})]*tree.Of[*event] {
	return [...]*tree.Of[*event]{&s.events.rows, &o.events.rows, &o.feed.deletions, &o.feed.byUser}
}

// evictionMargin is the inverse of the share of the excess that a preparation leaves to the command, because the excess may shrink.
const evictionMargin = 32

// PrepareEviction finds the events that p will evict. It must be called on a fork that has added no events, with the published
// version of the organization.
func (s *State) PrepareEviction(source *Organization, p *PreparedUpdates) {
	excess := source.feed.size + p.size() - s.feedLimits(source).Size
	excess -= excess / evictionMargin
	ev, count := &feedEviction{source: source}, 0
	for i, t := range s.feedTreesOf(source) {
		ev.before[i], ev.after[i] = *t, *t
	}
	for e := range source.events.rows.All() {
		if ev.size+e.size() >= excess {
			break
		}
		ev.last, ev.size, count = e, ev.size+e.size(), count+1
		for i := range ev.after {
			tree.Delete(&ev.after[i], e)
		}
	}
	if count > 0 && count*comparedPerReplaced >= s.events.rows.Len() {
		p.eviction = ev
	}
}

// evictPrepared drops the events that trimEvents would be certain to drop after p is added. It does nothing if an erasure has changed
// the feed since the preparation, or if a log stream must count the events.
func (s *State) evictPrepared(o *Organization, p *PreparedUpdates) {
	ev := p.eviction
	if ev == nil || o.feed.indexedUpTo != ev.source.feed.indexedUpTo || s.earliestStreamCursor(o).Before(ev.last.lastPosition()) {
		return
	}
	size, isReplaced := ev.size, false
	tree.Diff(ev.source.events.rows, o.events.rows, func(old, next **event) {
		if old != nil && !lessEvent(ev.last, *old) {
			size, isReplaced = size-(*old).size(), isReplaced || next != nil
		}
	})
	if isReplaced || size == 0 || o.feed.size-size+p.size() <= s.feedLimits(o).Size {
		return
	}
	for i, t := range s.feedTreesOf(o) {
		tree.RepeatChanges(&ev.after[i], ev.before[i], *t)
		*t = ev.after[i]
	}
	o.feed.size -= size
	o.feed.droppedUpTo = ev.last.lastPosition()
}
