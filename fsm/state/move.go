package state

import (
	"bytes"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// These tables leave their "organization" field nil, because their records can refer to organizations outside this
// cluster.
var (
	// Moves holds the latest move of each organization.
	Moves = declareTable(table[*directory.Move]{
		frame: frameMove, fields: record.Move,
		order:       func(a, b *directory.Move) bool { return a.Organization < b.Organization },
		indexes:     []*index[*directory.Move]{outboundMovesByReferenceID},
		names:       namesOfOutboundMove,
		version:     func(m *directory.Move) uint64 { return m.Version },
		isRetention: true,
		expiry: func(m *directory.Move) directory.Time {
			if m.State != directory.MoveLeft {
				return 0
			}
			return m.Modified + directory.ForwardingTTL
		},

		nothingToErase: "The table contains only names of organizations and clusters.",
		lifeCycle:      lifeCycle{notMoved, notCopied, notRestored, deleted},
		onDelete: func(t *table[*directory.Move], s *State, id directory.OrganizationID) {
			t.Delete(s, &directory.Move{Organization: id})
		},
	})
	outboundMovesByReferenceID = &index[*directory.Move]{
		filter: func(m *directory.Move) bool { return m.State == directory.MoveLeft && m.ReferenceID != "" },
		less: func(a, b *directory.Move) bool {
			return a.ReferenceID < b.ReferenceID || a.ReferenceID == b.ReferenceID && a.Organization < b.Organization
		},
	}
	// ArchiveParts holds uploaded archive parts until a command creates an organization from them.
	ArchiveParts = declareTable(table[*directory.ArchivePart]{
		frame: frameArchivePart, fields: record.ArchivePart,
		order: func(a, b *directory.ArchivePart) bool {
			return a.Organization < b.Organization || a.Organization == b.Organization && bytes.Compare(a.ID[:], b.ID[:]) < 0
		},
		expiry:     func(p *directory.ArchivePart) directory.Time { return p.Expires },
		size:       func(p *directory.ArchivePart) int { return len(p.Content) },
		maxRecords: directory.MaxPendingArchiveParts,

		nothingToErase: "The table contains only data about organizations outside this cluster. The data is kept for at most a week.",
		lifeCycle:      lifeCycle{notMoved, notCopied, notRestored, kept},
	})
)

// namesOfOutboundMove returns the names that LatestOutboundMove accepts for a move.
func namesOfOutboundMove(m *directory.Move) []string {
	if m.State != directory.MoveLeft {
		return nil
	}
	names := append([]string{string(m.Organization), m.Slug}, m.Domains...)
	for _, id := range m.Connections {
		names = append(names, string(id))
	}
	return names
}

var noMove = new(directory.Move) // must not be modified

// LatestMove returns the latest move of an organization, or a zero Move if there is none.
func (t *tables) LatestMove(id directory.OrganizationID) *directory.Move {
	if Moves.Count(t) > 0 { // skip the lookup if there are no moves, because every command calls LatestMove
		if move, ok := Moves.get(t, &directory.Move{Organization: id}); ok {
			return move
		}
	}
	return noMove
}

// FrozenOrganizationCount returns the number of organizations that are read-only because they are being moved.
func (t *tables) FrozenOrganizationCount() int {
	return countIf(Moves.all(t), func(m *directory.Move) bool { return m.State == directory.MoveFrozen })
}

// LatestOutboundMove returns the latest move of an organization that has left this cluster. The name can be an
// organization ID, a slug, a domain or a connection ID. It returns false if an organization in this cluster now has
// that ID, slug or domain.
func (t *tables) LatestOutboundMove(name string) (last *directory.Move, found bool) {
	_, id := t.Organization(directory.OrganizationID(name))
	_, slug := t.OrganizationBySlug(name)
	_, domain := t.OrganizationByDomain(name)
	if id || slug || domain {
		return nil, false
	}
	for m := range Moves.allByName(t, name) {
		if last == nil || last.Version < m.Version {
			last = m
		}
	}
	return last, last != nil
}

// LatestOutboundMoveByReferenceID is like LatestOutboundMove, but looks up the organization by the reference ID that it
// had when it left this cluster.
func (t *tables) LatestOutboundMoveByReferenceID(id string) (*directory.Move, bool) {
	m, ok := Moves.indexTree(t, outboundMovesByReferenceID).FirstAtOrAfter(&directory.Move{ReferenceID: id})
	if ok && m.ReferenceID == id {
		return m, true
	}
	return nil, false
}

// RemoveMovedOrganization removes an organization that has moved to another cluster. It keeps the organization's API
// keys and unpaused webhooks, so that its applications can learn the new location.
func (s *State) RemoveMovedOrganization(o *Organization, move *directory.Move) {
	keys := slices.DeleteFunc(slices.Collect(s.KeysOf(o.record.ID)), func(k *directory.Key) bool {
		return s.KeyStatus(k, s.at) == directory.KeyStopped // Without its organization, it would work again.
	})
	webhooks := slices.Collect(s.WebhooksOf(o.record.ID))
	s.DeleteOrganization(o)
	s.DropErasures(o.record.ID)
	Moves.Put(s, move)
	for _, key := range keys {
		if key.Kind == directory.KeyAPI {
			Keys.Put(s, key)
		}
	}
	for _, webhook := range webhooks {
		if !webhook.Paused {
			Webhooks.Put(s, webhook)
		}
	}
}

// deleteFromRegionTables removes an organization's records from the region's tables.
func (s *State) deleteFromRegionTables(id directory.OrganizationID) {
	for _, p := range regionParts {
		p.deleteOrganizationRecords(s, id)
	}
}

// ArchivePart returns an uploaded part of an organization's archive.
func (t *tables) ArchivePart(organization directory.OrganizationID, id directory.PartID) (*directory.ArchivePart, bool) {
	return ArchiveParts.get(t, &directory.ArchivePart{Organization: organization, ID: id})
}

// ArchivePartsOf iterates over the uploaded parts of an organization's archive.
func (t *tables) ArchivePartsOf(id directory.OrganizationID) iter.Seq[*directory.ArchivePart] {
	return tree.TakeWhile(ArchiveParts.from(t, &directory.ArchivePart{Organization: id}),
		func(p *directory.ArchivePart) bool { return p.Organization == id })
}

// PendingArchiveBytes returns the total size of all uploaded archive parts.
func (t *tables) PendingArchiveBytes() int { return ArchiveParts.totalSize(t) }

// DropArchiveParts discards the uploaded parts of an organization's archive.
func (s *State) DropArchiveParts(id directory.OrganizationID) {
	ArchiveParts.deleteAll(s, s.ArchivePartsOf(id))
}
