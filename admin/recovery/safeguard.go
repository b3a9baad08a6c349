package recovery

import (
	"reflect"
	"slices"

	"domicile/fsm/command"
)

// safeguard is a field of a T that may have been changed for safety. If the backup's value is weaker, it returns only if it is chosen.
type safeguard[T any] struct {
	id      string // of its step
	reason  string
	weakens func(current, old *T) bool
	copy    func(to, from *T)
}

// newSafeguard returns the safeguard of one field.
func newSafeguard[T, V any](id, reason string, field func(*T) *V, weakens func(current, old V) bool) safeguard[T] {
	return safeguard[T]{
		id: id, reason: reason,
		weakens: func(current, old *T) bool { return weakens(*field(current), *field(old)) },
		copy:    func(to, from *T) { *field(to) = *field(from) },
	}
}

// reasonStricter is why most safeguards wait.
const reasonStricter = "this setting is stricter now"

// restoreFields restores a record in one step for all fields that weaken nothing, and in one step for each safeguard that is chosen.
func restoreFields[T any](p *planner, base step, old T, guards []safeguard[T], current func() T, put func(T) command.Payload) {
	base.item = base.ID
	now, next := current(), old
	guards = slices.DeleteFunc(guards, func(g safeguard[T]) bool { return !g.weakens(&now, &old) })
	for _, g := range guards {
		g.copy(&next, &now)
	}
	if !reflect.DeepEqual(next, now) {
		base.payload = put(next)
		p.applyStep(base)
	}
	for _, g := range guards {
		next = current()
		g.copy(&next, &old)
		s := base
		s.ID, s.payload = g.id, put(next)
		p.applyStep(s.requireOptIn(g.reason))
	}
}

func turnsOn(current, old bool) bool  { return old && !current }
func turnsOff(current, old bool) bool { return current && !old }

// raisesLimit compares limits for which 0 means none.
func raisesLimit[N ~int64](current, old N) bool { return current != 0 && (old == 0 || old > current) }

// addsItems reports whether old has an item that current lacks.
func addsItems(current, old []string) bool {
	return slices.ContainsFunc(old, func(item string) bool { return !slices.Contains(current, item) })
}

// allowsMore compares lists of what is allowed, for which an empty list allows everything.
func allowsMore(current, old []string) bool {
	return len(current) > 0 && (len(old) == 0 || addsItems(current, old))
}
