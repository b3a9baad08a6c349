package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// Settings returns the region's settings, never nil.
func (t *tables) Settings() *directory.Settings { return t.settings }

// PutSettings replaces the region's settings.
func (s *State) PutSettings(settings *directory.Settings) { s.settings = settings }

// Backup returns the newest backup of the region, never nil.
func (t *tables) Backup() *directory.Backup { return t.backup }

// PutBackup replaces it.
func (s *State) PutBackup(backup *directory.Backup) { s.backup = backup }

// Founded returns when the ledger was bootstrapped, or 0 if that was before level 9. It never changes, and a restore keeps it. So it
// distinguishes two ledgers with the same cluster id, such as a lost one and the empty one that its nodes bootstrapped afterwards.
func (t *tables) Founded() directory.Time { return t.founded }

// SetFounded records when the ledger was bootstrapped.
func (s *State) SetFounded(at directory.Time) { s.founded = at }

// QuietSince is when the region was restored, if nobody has said since that it is the real one: until then it sends nothing to anybody.
// 0: it is not quiet.
func (t *tables) QuietSince() directory.Time { return t.quiet }

// WithQuiet returns the view as that of a region which was restored at a time, or with 0 as that of one which is not quiet. Backups and
// digests are of the latter: a region that was restored whole has the digest of the lost one.
func (v *View) WithQuiet(since directory.Time) *View {
	clone := *v
	clone.quiet = since
	return &clone
}

// EndQuiet lets the region send again.
func (s *State) EndQuiet() { s.quiet = 0 }

// DropMessages removes everything that waits for delivery, and returns how much that was.
func (s *State) DropMessages() int {
	dropped := messages.Count(s)
	s.sets[frameMessage] = nil
	return dropped
}

var knownNodes = declareTable(table[*directory.KnownNode]{
	frame: frameKnownNode, fields: record.KnownNode,
	order: func(a, b *directory.KnownNode) bool { return a.Name < b.Name },

	nothingToErase: "It has the names of nodes.",
})

// KnownNode finds a node that is or was a member of the region, by its name.
func (t *tables) KnownNode(name string) (*directory.KnownNode, bool) {
	return knownNodes.get(t, &directory.KnownNode{Name: name})
}

// KnownNodes iterates over all of them, by name.
func (t *tables) KnownNodes() iter.Seq[*directory.KnownNode] { return knownNodes.all(t) }

// IsNodeRemoved reports whether an operator has removed a node of this name, and nobody has let it in again.
func (t *tables) IsNodeRemoved(name string) bool {
	node, known := t.KnownNode(name)
	return known && node.Removed != 0
}

// PutKnownNode adds or replaces one. Beyond the bound the one that was removed first is forgotten.
func (s *State) PutKnownNode(node *directory.KnownNode) {
	knownNodes.Put(s, node)
	if knownNodes.Count(s) <= directory.MaxKnownNodes {
		return
	}
	var first *directory.KnownNode
	for other := range s.KnownNodes() {
		if other.Removed != 0 && (first == nil || other.Removed < first.Removed) {
			first = other
		}
	}
	if first != nil {
		knownNodes.Delete(s, first)
	}
}

// DeleteKnownNode forgets one.
func (s *State) DeleteKnownNode(name string) { knownNodes.Delete(s, &directory.KnownNode{Name: name}) }
