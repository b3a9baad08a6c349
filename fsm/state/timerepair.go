package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
)

// RepairTime sets the ledger's time back, ends any delay of deletions, and applies each part's rule in timeRules.
func (s *State) RepairTime(to directory.Time) {
	r := &timeRepairer{state: s, TimeRepair: directory.TimeRepair{Seq: s.seq, From: s.at, To: to}}
	s.at, s.corrections = to, timeCorrections{repair: r.TimeRepair}
	repairParts := func(parts []snapshotPart, st writableStore) {
		for _, p := range parts {
			if rule := timeRules[p.tag()]; rule != nil {
				rule(r, st)
			}
		}
	}
	repairParts(regionParts, s)
	for _, o := range slices.Collect(s.Organizations()) {
		writable, _ := s.WritableOrganization(o.record.ID)
		repairParts(organizationParts, writable)
	}
	repairParts(lastParts, s)
}

// timeRepairer holds one repair while it is applied. A time after To is called a future time.
type timeRepairer struct {
	directory.TimeRepair
	state *State
}

// clamp replaces future times with To, and reports whether there were any.
func (r *timeRepairer) clamp(times ...*directory.Time) (changed bool) {
	for _, at := range times {
		changed = limit(at, r.To) || changed
	}
	return changed
}

// limit lowers a time to the latest allowed one, and reports whether that changed it.
func limit(at *directory.Time, latest directory.Time) bool {
	isLater := *at > latest
	*at = min(*at, latest)
	return isLater
}

// keepRemainingLifetime moves an expiry back as far as the ledger's time. An expiry of 0 stays.
func (r *timeRepairer) keepRemainingLifetime(expires *directory.Time) bool {
	return limit(expires, max(*expires-(r.From-r.To), r.To))
}

// A timeRule repairs the records of one snapshot part in one store.
type timeRule func(*timeRepairer, writableStore)

// editRecords returns a rule that passes a shallow copy of each record to edit, and stores the copy if edit returns true.
//
//go:noinline
func editRecords[P any](t *table[P], edit func(*timeRepairer, P) bool) timeRule {
	return func(r *timeRepairer, st writableStore) {
		for _, old := range slices.Collect(t.all(st)) {
			if next := t.clone(old); edit(r, next) {
				t.Delete(st, old)
				t.Put(st, next)
			}
		}
	}
}

// clampInOrder is for tables in which the order of creation decides something. It gives future records distinct times just before To.
//
//go:noinline
func clampInOrder[P any](t *table[P], created func(P) *directory.Time) timeRule {
	return func(r *timeRepairer, st writableStore) {
		records := slices.SortedStableFunc(t.all(st), func(a, b P) int { return cmp.Compare(*created(a), *created(b)) })
		var previous directory.Time
		for i, record := range records {
			if *created(record) > r.To {
				t.Delete(st, record)
				record = t.clone(record)
				*created(record) = max(previous+1, r.To-directory.Time(len(records)-i))
				t.Put(st, record)
			}
			previous = *created(record)
		}
	}
}

// clampEach clamps one time in each item of a list. It copies the list first, because views share it.
func clampEach[T any](r *timeRepairer, list *[]T, at func(*T) *directory.Time) (changed bool) {
	*list = slices.Clone(*list)
	for i := range *list {
		changed = r.clamp(at(&(*list)[i])) || changed
	}
	return changed
}

func inOrganization(repair func(*timeRepairer, *Organization)) timeRule {
	return func(r *timeRepairer, st writableStore) { repair(r, st.(*Organization)) }
}

func allOf(rules ...timeRule) timeRule {
	return func(r *timeRepairer, st writableStore) {
		for _, rule := range rules {
			rule(r, st)
		}
	}
}
