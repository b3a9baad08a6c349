package state

import (
	"fmt"
	"io"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// An archive is a snapshot that has one organization, with its keys and webhooks, and nothing of the region. Sessions and events stay behind.

// Scope says what an archive has besides people, groups, teams and roles.
type Scope uint8

// The scopes.
const (
	WithRecords  Scope = 1 << iota // all that has no scope of its own: connections, webhooks, logs, …
	WithTokens                     // which name their region
	WithPasskeys                   // which work at one host

	FullScope = WithRecords | WithTokens | WithPasskeys
)

// frameScopes lists the frames that are not WithRecords. So a new table moves with its organization, and is in no copy for tests.
var frameScopes = map[byte]Scope{
	frameOrganization: 0, frameUser: 0, frameGroup: 0, frameTeam: 0, frameGrant: 0, frameAccess: 0,
	frameToken: WithTokens, frameSCIMClient: WithTokens, frameKey: WithTokens,
	frameCredentials: WithPasskeys,
}

func (s Scope) includes(frame byte) bool {
	required, listed := frameScopes[frame]
	if !listed {
		required = WithRecords
	}
	return s&required == required
}

// Archive streams an organization of the view to w.
func (v *View) Archive(w io.Writer, o *Organization, scope Scope) error {
	return v.writeFrames(w, func(f frameWriter) {
		for _, p := range organizationParts {
			if scope.includes(p.tag()) {
				p.snapshot(f, o)
			}
		}
		for t := range tablesIn(regionParts) {
			if scope.includes(t.tag()) {
				t.archive(f, v, o.record.ID)
			}
		}
	})
}

// Arrival is an organization that was read from an archive, and is in no ledger yet.
type Arrival struct {
	*Organization
	archiveState *State
}

// maxArchiveSeq keeps an archive from using up the seqs of a ledger; above it they would not fit a number in JSON.
const maxArchiveSeq = 1 << 52

// ReadArchive reads what Archive wrote of an organization, in whichever cluster. The error says what is wrong with it.
func ReadArchive(in io.Reader, id directory.OrganizationID, maxLevel uint64) (*Arrival, error) {
	l := loader{state: New(Identity{}), maxLevel: maxLevel, archive: true}
	if err := l.load(in); err != nil {
		return nil, err
	}
	o, ok := l.state.Organization(id)
	if !ok || id == "" || l.state.OrganizationCount() != 1 || l.state.seq > maxArchiveSeq || l.state.level < wire.SeventhLevel {
		return nil, fmt.Errorf("%w: it is not an archive of organization %s", wire.ErrMalformed, id)
	}
	return &Arrival{o, l.state}, nil
}

// HasConflict reports whether another organization has a token, key, passkey, client or connection of one that arrives.
func (s *State) HasConflict(a *Arrival) bool {
	for t, st := range a.tables {
		if t.hasConflict(s, st, a.record.ID) {
			return true
		}
	}
	return false
}

// tables yields each table with the place of its records.
func (a *Arrival) tables(yield func(anyTable, store) bool) {
	for t := range tablesIn(organizationParts) {
		if !yield(t, a.Organization) {
			return
		}
	}
	for t := range tablesIn(regionParts) {
		if !yield(t, a.archiveState) {
			return
		}
	}
}

// Adopt makes an arrival an organization of the ledger, and returns the seq that the command has from now on: versions and log positions
// are kept, so the ledger goes on behind them.
func (s *State) Adopt(a *Arrival) (seq uint64) {
	o, id := a.Organization, a.record.ID
	s.seq = max(s.seq, a.archiveState.seq+1)
	s.deleteFromRegionTables(id)
	s.DropParts(id)
	o.parentSets, o.feed = &s.sets, newFeed()
	for t, st := range a.tables {
		t.adopt(s, st, id)
	}
	s.touched[id] = o
	s.PutOrganization(o.record)
	o.changes = s.changesOf(id)
	return s.seq
}

// CheckOrganization is Check for one organization.
func (v *View) CheckOrganization(o *Organization) error {
	c := checker{regionWideCounts: make(map[any]int)}
	c.checkOrganization(v, o)
	return c.err
}

// ofOrganization iterates over the records at a place that belong to an organization.
func (t *table[P]) ofOrganization(st store, id directory.OrganizationID) iter.Seq[P] {
	_, all := st.(*Organization)
	return func(yield func(P) bool) {
		if !all && t.organization == nil {
			return
		}
		for record := range t.all(st) {
			if (all || t.organization(record) == id) && !yield(record) {
				return
			}
		}
	}
}

func (t *table[P]) archive(f frameWriter, st store, id directory.OrganizationID) {
	t.writeFrames(f, t.ofOrganization(st, id))
}

// hasConflict reports whether the region finds another organization's record where it would have to find one of these.
func (t *table[P]) hasConflict(s *State, st store, id directory.OrganizationID) bool {
	if !t.hasRegionWideIndex() {
		return false
	}
	isForeign := func(found P, ok bool) bool { return ok && t.organization(found) != id }
	for record := range t.ofOrganization(st, id) {
		if slices.ContainsFunc(t.indexes, func(x *index[P]) bool { return x.regionWide && isForeign(t.byIndex(s, x).Get(record)) }) ||
			t.hashes != nil && slices.ContainsFunc(t.hashes(record), func(hash directory.Hash) bool { return isForeign(t.getByHash(s, hash)) }) {
			return true
		}
	}
	return false
}

// adopt lets the region find an organization's records. Whatever else an archive brings stays out.
func (t *table[P]) adopt(s *State, from store, id directory.OrganizationID) {
	to := writableStore(s)
	if o, isOrganization := from.(*Organization); isOrganization {
		if to = o; !t.hasRegionWideIndex() {
			return
		}
	}
	for _, record := range slices.Collect(t.ofOrganization(from, id)) {
		t.Put(to, record)
	}
}
