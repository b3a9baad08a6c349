package recovery

import (
	"reflect"
	"slices"

	"domicile/fsm/command"
)

// safeguard describes a security-related field of T. If the backup's value is less strict than the current one, the
// field is restored only if the caller selects it.
type safeguard[T any] struct {
	id      string // ID of the step that restores the field
	reason  string
	weakens func(current, old *T) bool
	copy    func(to, from *T)
}

// newSafeguard returns a safeguard for a single field.
func newSafeguard[T, V any](id, reason string, field func(*T) *V, weakens func(current, old V) bool) safeguard[T] {
	return safeguard[T]{
		id: id, reason: reason,
		weakens: func(current, old *T) bool { return weakens(*field(current), *field(old)) },
		copy:    func(to, from *T) { *field(to) = *field(from) },
	}
}

// reasonStricter is the usual reason for holding back a step that would weaken security.
const reasonStricter = "this setting is stricter now than in the backup"

// restoreFields plans the steps that restore a record. If restoring a field would weaken security, the field gets its
// own step, which the caller must select. All other fields are restored in a single step.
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

func wouldTurnOn(current, old bool) bool  { return old && !current }
func wouldTurnOff(current, old bool) bool { return current && !old }

// wouldRaiseLimit reports whether restoring the old value would raise the limit. Zero means no limit.
func wouldRaiseLimit[N ~int64](current, old N) bool {
	return current != 0 && (old == 0 || old > current)
}

// wouldAddItems reports whether the old list contains an item that is not in the current list.
func wouldAddItems(current, old []string) bool {
	return slices.ContainsFunc(old, func(item string) bool { return !slices.Contains(current, item) })
}

// wouldAllowMore reports whether the old allowlist permits anything that the current one does not. An empty list permits
// everything.
func wouldAllowMore(current, old []string) bool {
	return len(current) > 0 && (len(old) == 0 || wouldAddItems(current, old))
}
