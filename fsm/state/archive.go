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

	Whole = WithRecords | WithTokens | WithPasskeys
)

// scopes lists the frames that are not WithRecords. So a new table moves with its organization, and is in no copy for tests.
var scopes = map[byte]Scope{
	frameOrganization: 0, frameUser: 0, frameGroup: 0, frameTeam: 0, frameGrant: 0, frameAccess: 0,
	frameToken: WithTokens, frameSCIMClient: WithTokens, frameKey: WithTokens,
	frameCredentials: WithPasskeys,
}

func (s Scope) has(frame byte) bool {
	needs, listed := scopes[frame]
	if !listed {
		needs = WithRecords
	}
	return s&needs == needs
}

// Archive streams an organization of the view to w.
func (v *View) Archive(w io.Writer, o *Organization, scope Scope) error {
	return v.frames(w, func(f frameWriter) {
		for _, p := range organizationParts {
			if scope.has(p.tag()) {
				p.snapshot(f, o)
			}
		}
		for t := range tablesIn(regionParts) {
			if scope.has(t.tag()) {
				t.archive(f, v, o.record.ID)
			}
		}
	})
}

// Arrival is an organization that was read from an archive, and is in no ledger yet.
type Arrival struct {
	*Organization
	around *State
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

// Clashes reports whether another organization has a token, key, passkey, client or connection of one that arrives.
func (s *State) Clashes(a *Arrival) bool {
	for t, at := range a.tables {
		if t.clashes(s, at, a.record.ID) {
			return true
		}
	}
	return false
}

// tables yields each table with the place of its records.
func (a *Arrival) tables(yield func(kept, place) bool) {
	for t := range tablesIn(organizationParts) {
		if !yield(t, a.Organization) {
			return
		}
	}
	for t := range tablesIn(regionParts) {
		if !yield(t, a.around) {
			return
		}
	}
}

// Adopt makes an arrival an organization of the ledger, and returns the seq that the command has from now on: versions and log positions
// are kept, so the ledger goes on behind them.
func (s *State) Adopt(a *Arrival) (seq uint64) {
	o, id := a.Organization, a.record.ID
	s.seq = max(s.seq, a.around.seq+1)
	s.abandon(id)
	s.DropParts(id)
	o.spanning, o.feed = &s.records, newFeed()
	for t, at := range a.tables {
		t.adopt(s, at, id)
	}
	s.touched[id] = o
	s.PutOrganization(o.record)
	o.changes = s.changesOf(id)
	return s.seq
}

// CheckOrganization is Check for one organization.
func (v *View) CheckOrganization(o *Organization) error {
	c := checker{spanning: make(map[any]int)}
	c.organization(v, o)
	return c.err
}

// of iterates over the records at a place that belong to an organization.
func (t *table[P]) of(at place, id directory.OrganizationID) iter.Seq[P] {
	_, all := at.(*Organization)
	return func(yield func(P) bool) {
		if !all && t.organization == nil {
			return
		}
		for record := range t.all(at) {
			if (all || t.organization(record) == id) && !yield(record) {
				return
			}
		}
	}
}

func (t *table[P]) archive(f frameWriter, at place, id directory.OrganizationID) {
	t.frames(f, t.of(at, id))
}

// clashes reports whether the region finds another organization's record where it would have to find one of these.
func (t *table[P]) clashes(s *State, at place, id directory.OrganizationID) bool {
	if !t.spans() {
		return false
	}
	theirs := func(found P, ok bool) bool { return ok && t.organization(found) != id }
	for record := range t.of(at, id) {
		if slices.ContainsFunc(t.indexes, func(x *index[P]) bool { return x.spans && theirs(t.by(s, x).Get(record)) }) ||
			t.hashes != nil && slices.ContainsFunc(t.hashes(record), func(hash directory.Hash) bool { return theirs(t.find(s, hash)) }) {
			return true
		}
	}
	return false
}

// adopt lets the region find an organization's records. Whatever else an archive brings stays out.
func (t *table[P]) adopt(s *State, from place, id directory.OrganizationID) {
	to := writer(s)
	if o, own := from.(*Organization); own {
		if to = o; !t.spans() {
			return
		}
	}
	for _, record := range slices.Collect(t.of(from, id)) {
		t.Put(to, record)
	}
}
