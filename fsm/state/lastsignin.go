package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// signInAccount identifies who signed in: a user by number, or a break-glass account by address.
type signInAccount struct {
	user    directory.Number
	address string
}

// lastSignIn is the time of an account's last successful sign-in. It is not a field of the user, whose version must not change.
type lastSignIn struct {
	signInAccount
	at directory.Time
}

// signInBacklog marks an organization whose sign-in log is still being read into lastSignIns, newest rows first.
type signInBacklog struct {
	organization directory.OrganizationID
	before       packed.Position // the oldest row that was read; zero at the start
}

var (
	lastSignIns = declareTable(table[*lastSignIn]{
		frame: frameLastSignIn,
		fields: func(f wire.Fields, last *lastSignIn) {
			wire.Uint(f, &last.user)
			wire.Int(f, &last.at)
			wire.Text(f, &last.address)
		},
		newTree: tree.New[*lastSignIn],
		order:   func(a, b *lastSignIn) bool { return a.user < b.user || (a.user == b.user && a.address < b.address) },
		onErase: func(t *table[*lastSignIn], e *erasure) {
			t.Delete(e.organization, &lastSignIn{signInAccount: signInAccount{user: e.user.Number}})
			dropFormerBreakGlass(t, e.organization) // The person may have had one of these addresses.
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	// signInCoverage holds the time since which lastSignIns reflects every sign-in. It is empty until the log has been read.
	signInCoverage = declareTable(table[*directory.Time]{
		frame: frameSignInCoverage, fields: func(f wire.Fields, since *directory.Time) { wire.Int(f, since) },
		order:      func(_, _ *directory.Time) bool { return false },
		maxRecords: 1,

		nothingToErase: "The table contains only a timestamp.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
	// signInBacklogs belongs to the region, so that raising the level copies no organization. An organization that moves starts again.
	signInBacklogs = declareTable(table[*signInBacklog]{
		frame: frameSignInBacklog,
		fields: func(f wire.Fields, b *signInBacklog) {
			wire.Text(f, &b.organization)
			wire.Uint(f, &b.before.Seq)
			wire.Uint(f, &b.before.Ordinal)
		},
		newTree:      tree.New[*signInBacklog],
		order:        func(a, b *signInBacklog) bool { return a.organization < b.organization },
		organization: func(b *signInBacklog) directory.OrganizationID { return b.organization },

		nothingToErase: "The table contains only positions in a log.",
		lifeCycle:      lifeCycle{notMoved, notCopied, notRestored, deleted},
	})
)

// accountOf returns whose sign-in a row records. A break-glass sign-in does not count for the root user, whom it names. The result
// is false if the account no longer exists.
func (o *Organization) accountOf(row *signInRow) (signInAccount, bool) {
	if row.Method == directory.SignInBreakGlass {
		return signInAccount{address: strings.Clone(row.Email)}, slices.Contains(o.record.BreakGlass, row.Email)
	}
	return signInAccount{user: row.number}, row.number != 0
}

// recordLastSignIn stores the time of a sign-in that was just added to the log.
func (s *State) recordLastSignIn(o *Organization, row *signInRow) {
	account, exists := o.accountOf(row)
	if !exists || row.IsRefusal() || s.level < levels.V0_42 {
		return
	}
	if account.address != "" {
		dropFormerBreakGlass(lastSignIns, o)
	}
	lastSignIns.Put(o, &lastSignIn{account, row.At})
}

// dropFormerBreakGlass deletes the records of addresses that are no longer break-glass accounts. Addresses sort before users.
func dropFormerBreakGlass(t *table[*lastSignIn], o *Organization) {
	var former []*lastSignIn
	for last := range t.all(o) {
		if last.user != 0 {
			break
		}
		if !slices.Contains(o.record.BreakGlass, last.address) {
			former = append(former, last)
		}
	}
	t.deleteAll(o, slices.Values(former))
}

// CoverAllSignIns records that a new organization has had no sign-ins. It does nothing before v0.42.
func (s *State) CoverAllSignIns(o *Organization) {
	if s.level >= levels.V0_42 {
		signInCoverage.Put(o, new(directory.Time))
	}
}

// QueueSignInBacklog lets the following entries fill an organization's last sign-ins from its log, unless that was done before. It
// does not write to o.
func (s *State) QueueSignInBacklog(o *Organization) {
	if signInCoverage.Count(o) == 0 {
		signInBacklogs.Put(s, &signInBacklog{organization: o.record.ID})
	}
}

// Limits on the work of one log entry. The logs of a large region have tens of millions of rows.
const (
	maxBacklogRows          = 2048
	maxBacklogOrganizations = 16
)

// sweepSignInBacklogs reads the next rows of the queued logs. It counts rows, because segments may differ between nodes.
func (s *State) sweepSignInBacklogs() {
	rows := maxBacklogRows
	for range maxBacklogOrganizations {
		backlog, ok := signInBacklogs.first(s)
		if !ok || rows == 0 {
			return
		}
		rows -= s.readSignInBacklog(*backlog, rows)
	}
}

// readSignInBacklog reads up to maxRows rows of one log, and returns their number.
func (s *State) readSignInBacklog(backlog signInBacklog, maxRows int) (rows int) {
	o, _ := s.WritableOrganization(backlog.organization)
	for row := range signInFormat.NewestFirst(LogQuery{Before: backlog.before}, o.signIns[Succeeded]) {
		if account, exists := o.accountOf(row); exists {
			if _, hasNewer := lastSignIns.get(o, &lastSignIn{signInAccount: account}); !hasNewer {
				lastSignIns.Put(o, &lastSignIn{account, min(row.At, s.at)}) // A repair of the time leaves the log as it is.
			}
		}
		if rows++; rows == maxRows {
			backlog.before = packed.Position{Seq: row.Seq, Ordinal: row.Ordinal}
			signInBacklogs.Put(s, &backlog)
			return rows
		}
	}
	signInCoverage.Put(o, new(min(o.signInLogStart(), s.at)))
	signInBacklogs.Delete(s, &backlog)
	return rows
}

// signInLogStart returns the time since which the log has every sign-in. An empty log proves nothing, because its rows may have expired.
func (o *Organization) signInLogStart() directory.Time {
	if first, ok := o.signIns[Succeeded].First(); ok {
		return first.At
	}
	return directory.Never
}

// LastSignIns tells when the accounts of an organization last signed in. It is not safe for concurrent use.
type LastSignIns struct {
	o          *Organization
	since      directory.Time // no sign-in after this time is missing
	isComplete bool           // whether the table has everything that the log has

	lookups int
	stored  map[directory.Number]directory.Time // nil until the table has been scanned

	searches int
	logged   map[signInAccount]directory.Time // nil until the log has been scanned
}

// maxSignInSearches is the number of users for whom the log's index is searched. For more, one scan of the log is cheaper.
const maxSignInSearches = 100

// LastSignIns returns the organization's last sign-ins. Before v0.42, and until the table has been filled, they come from the log.
func (o *Organization) LastSignIns() *LastSignIns {
	if since, ok := signInCoverage.first(o); ok {
		return &LastSignIns{o: o, since: *since, isComplete: true}
	}
	return &LastSignIns{o: o, since: o.signInLogStart()}
}

// searchLastSignIn returns the time of a user's newest sign-in in the log, or 0.
func (o *Organization) searchLastSignIn(user directory.Number) directory.Time {
	for row := range signInFormat.NewestFirst(signInsOfNumber(user), o.signIns[Succeeded]) {
		if row.Method != directory.SignInBreakGlass {
			return row.At
		}
	}
	return 0
}

// scanLastSignIns returns the time of each account's newest sign-in in the log.
func (o *Organization) scanLastSignIns() map[signInAccount]directory.Time {
	logged := make(map[signInAccount]directory.Time)
	var root directory.Number
	if user, ok := o.RootUser(); ok {
		root = user.Number
	}
	mayBeNew := func(f *packed.Fields) bool {
		var account signInAccount
		packed.Uint(f, &account.user)
		return account.user == root || logged[account] == 0
	}
	for row := range signInFormat.NewestFirst(LogQuery{Match: mayBeNew}, o.signIns[Succeeded]) {
		if account, exists := o.accountOf(row); exists && logged[account] == 0 {
			logged[account] = row.At
		}
	}
	return logged
}

// OfUser returns the time of a user's last sign-in, or 0 if none is known.
func (l *LastSignIns) OfUser(user *directory.User) directory.Time {
	return l.of(signInAccount{user: user.Number})
}

// OfBreakGlass is like OfUser, for a break-glass address.
func (l *LastSignIns) OfBreakGlass(address string) directory.Time {
	return l.of(signInAccount{address: address})
}

// Covers reports whether every sign-in since the given time is known. A user who was created at that time, and has no last sign-in,
// has then never signed in.
func (l *LastSignIns) Covers(created directory.Time) bool { return created > l.since }

func (l *LastSignIns) of(account signInAccount) directory.Time {
	if at, ok := l.findStored(account); ok {
		return at
	}
	switch {
	case l.isComplete:
		return 0
	case account.user != 0 && l.searches < maxSignInSearches:
		l.searches++
		return l.o.searchLastSignIn(account.user)
	case l.logged == nil:
		l.logged = l.o.scanLastSignIns()
	}
	return l.logged[account]
}

// findStored looks an account up in the table. Once the lookups have cost about as much as a scan would, it scans the table instead.
func (l *LastSignIns) findStored(account signInAccount) (at directory.Time, ok bool) {
	const rowsPerLookup = 8
	rows := lastSignIns.Count(l.o)
	if l.lookups++; account.user == 0 || l.lookups*rowsPerLookup <= rows {
		if last, ok := lastSignIns.get(l.o, &lastSignIn{signInAccount: account}); ok {
			return last.at, true
		}
		return 0, false
	}
	if l.stored == nil {
		l.stored = make(map[directory.Number]directory.Time, rows)
		for last := range lastSignIns.all(l.o) {
			l.stored[last.user] = last.at
		}
	}
	at, ok = l.stored[account.user]
	return at, ok
}

func (c *checker) checkLastSignIns(o *Organization) {
	for last := range lastSignIns.all(o) {
		c.assert(last.user == 0 || o.userOf(&signInRow{number: last.user}) != "", "user number %d has a last sign-in, but does not exist", last.user)
	}
}
