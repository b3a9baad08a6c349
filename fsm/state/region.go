package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// Settings returns the region's settings. The result is never nil.
func (t *tables) Settings() *directory.Settings { return t.settings }

// PutSettings replaces the region's settings.
func (s *State) PutSettings(settings *directory.Settings) {
	old := s.settings
	if s.settings = settings; old.FeedLimits(1) != settings.FeedLimits(1) || old.AuditDays != settings.AuditDays ||
		old.SignInDays != settings.SignInDays {
		s.rebuildHistoryIndex()
	}
}

// LatestBackup returns the record of the region's latest backup. The result is never nil.
func (t *tables) LatestBackup() *directory.Backup { return t.backup }

// PutLatestBackup replaces the record of the region's latest backup.
func (s *State) PutLatestBackup(backup *directory.Backup) { s.backup = backup }

// BootstrappedAt returns the time when the ledger was bootstrapped, or 0 if that was before v0.19. The time never
// changes, even across a restore, so it distinguishes two ledgers with the same cluster ID. A cluster ID is reused if
// the nodes lose their data and bootstrap a new, empty ledger.
func (t *tables) BootstrappedAt() directory.Time { return t.founded }

// SetBootstrappedAt records when the ledger was bootstrapped.
func (s *State) SetBootstrappedAt(at directory.Time) { s.founded = at }

// QuietSince returns the time when the region entered quiet mode, or 0 if it is not in quiet mode. A restored region
// stays in quiet mode and sends nothing until an operator confirms that it is the live region.
func (t *tables) QuietSince() directory.Time { return t.quiet }

// WithQuietSince returns a copy of the view with the start of quiet mode set to the given time. A time of 0 turns quiet
// mode off. Backups and digests use WithQuietSince(0), so that a fully restored region has the same digest as the
// original.
func (v *View) WithQuietSince(since directory.Time) *View {
	clone := *v
	clone.quiet = since
	return &clone
}

// EndQuietMode ends quiet mode, so that the region resumes sending emails, logout messages and webhooks.
func (s *State) EndQuietMode() {
	s.quiet = 0
	s.forgetNeverConnected()
}

// DropMessages empties the outbox and returns the number of dropped messages.
func (s *State) DropMessages() int {
	dropped := messages.Count(s)
	s.sets[frameMessage] = nil
	return dropped
}

var knownNodes = declareTable(table[*directory.KnownNode]{
	frame: frameKnownNode, fields: record.KnownNode,
	order: func(a, b *directory.KnownNode) bool { return a.Name < b.Name },

	nothingToErase: "The table contains only node names.",
	lifeCycle:      regionData,
})

// KnownNode returns the node with the given name. The node can be a current or a former member of the cluster.
func (t *tables) KnownNode(name string) (*directory.KnownNode, bool) {
	return knownNodes.get(t, &directory.KnownNode{Name: name})
}

// KnownNodes iterates over the region's current and former nodes in name order.
func (t *tables) KnownNodes() iter.Seq[*directory.KnownNode] { return knownNodes.all(t) }

// IsNodeRemoved reports whether the named node was removed by an operator and has not been readmitted.
func (t *tables) IsNodeRemoved(name string) bool {
	node, known := t.KnownNode(name)
	return known && node.Removed != 0
}

// PutKnownNode adds or replaces a node record. If there are too many records, it deletes the one with the oldest
// removal time.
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

// DeleteKnownNode deletes the record of the named node.
func (s *State) DeleteKnownNode(name string) { knownNodes.Delete(s, &directory.KnownNode{Name: name}) }
