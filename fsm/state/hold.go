package state

import (
	"crypto/sha256"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

var (
	holds = declareTable(table[*directory.Hold]{
		frame: frameHold, fields: record.Hold,
		order:        func(a, b *directory.Hold) bool { return a.ID < b.ID },
		expiry:       func(h *directory.Hold) directory.Time { return h.Last + directory.HoldRetention },
		organization: func(h *directory.Hold) directory.OrganizationID { return h.Organization },
		version:      func(h *directory.Hold) uint64 { return h.Version },
		maxRecords:   directory.MaxHolds,
		onErase: func(t *table[*directory.Hold], e *erasure) {
			for _, hold := range slices.Collect(t.all(e.organization)) {
				values := append([]string{hold.Account.Email, hold.NameID, hold.ExternalID}, hold.UserNames...)
				if slices.Contains(hold.Candidates, e.user.ID) || slices.ContainsFunc(values, e.isIdentifier) {
					t.Delete(e.organization, hold)
					e.organization.recordEndOfHold(hold, directory.HoldSettled)
				}
			}
		},
		// The next attempt asks again, so a hold need not follow its organization.
		lifeCycle: lifeCycle{notMoved, notCopied, notRestored, deleted},
	})

	// RefusedAccounts holds the accounts that an owner has refused.
	RefusedAccounts = declareTable(table[*directory.RefusedAccount]{
		frame: frameRefusedAccount, fields: record.RefusedAccount,
		order: func(a, b *directory.RefusedAccount) bool { return a.ID < b.ID },
		onErase: func(t *table[*directory.RefusedAccount], e *erasure) {
			for _, account := range slices.Collect(t.all(e.organization)) {
				if e.isIdentifier(account.Email) {
					next := *account
					next.Email = ""
					t.Put(e.organization, &next)
				}
			}
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})

	identityFacts = declareTable(table[*directory.IdentityFacts]{
		frame: frameIdentityFacts, fields: record.IdentityFacts,
		order:      func(_, _ *directory.IdentityFacts) bool { return false },
		maxRecords: 1,

		nothingToErase: "The table contains only settings of the organization and its connections.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
)

// isIdentifier reports whether a value is a name, address or externalId of the erased person, even if another user has it too.
func (e *erasure) isIdentifier(value string) bool {
	return slices.ContainsFunc(e.names, func(name personName) bool {
		return !name.isDisplayName && (name.value == value || name.value == directory.LowerASCII(value))
	})
}

// Hold returns a held sign-in.
func (o *Organization) Hold(id string) (*directory.Hold, bool) {
	return holds.get(o, &directory.Hold{ID: id})
}

// HoldOf returns the hold of an account.
func (o *Organization) HoldOf(connection directory.ConnectionID, subject string) (*directory.Hold, bool) {
	if o.HoldCount() == 0 {
		return nil, false
	}
	return o.Hold(directory.HoldID(connection, subject))
}

// GoogleHoldsOf iterates over the holds of a Google account, of which each connection can have one.
func (o *Organization) GoogleHoldsOf(account string) iter.Seq[*directory.Hold] {
	return func(yield func(*directory.Hold) bool) {
		for connection := range o.Connections() {
			if hold, ok := o.HoldOf(connection.ID, account); ok && hold.Issuer == directory.GoogleIssuer && !yield(hold) {
				return
			}
		}
	}
}

// Holds iterates over the held sign-ins in order of ID, including the declined ones.
func (o *Organization) Holds() iter.Seq[*directory.Hold] { return holds.all(o) }

// HoldCount returns the number of held sign-ins, including the declined ones.
func (o *Organization) HoldCount() int { return holds.Count(o) }

// PutHold stores a hold. The caller records the event.
func (o *Organization) PutHold(hold *directory.Hold) { holds.Put(o, hold) }

// EndHold deletes a hold.
func (o *Organization) EndHold(hold *directory.Hold, outcome directory.HoldOutcome) {
	holds.Delete(o, hold)
	o.recordEndOfHold(hold, outcome)
}

func (o *Organization) recordEndOfHold(hold *directory.Hold, outcome directory.HoldOutcome) {
	if !hold.Declined {
		o.RecordHoldForFeed(directory.HoldResolved, hold.ID, string(outcome))
	}
}

func (o *Organization) endHoldsAt(connection directory.ConnectionID) {
	for _, hold := range slices.Collect(o.Holds()) {
		if hold.Connection == connection {
			o.EndHold(hold, directory.HoldSettled)
		}
	}
}

func expireHold(o *Organization, hold *directory.Hold) { o.EndHold(hold, directory.HoldExpired) }

// RecordHoldForFeed adds an event about a question to the feed. The detail is the question's cause or its outcome.
func (o *Organization) RecordHoldForFeed(kind directory.EventKind, id, detail string) {
	if o.changes != nil {
		o.changes.Holds = append(o.changes.Holds, directory.EventRow{Kind: kind, ID: directory.ResourceID(id), Name: detail})
	}
}

// IsAccountRefused reports whether an owner has refused the account with a directory.RefusedAccountID.
func (o *Organization) IsAccountRefused(id string) bool {
	_, ok := RefusedAccounts.get(o, &directory.RefusedAccount{ID: id})
	return ok
}

// RefusedAccountCount returns the number of refused accounts.
func (o *Organization) RefusedAccountCount() int { return RefusedAccounts.Count(o) }

// RefusedAccounts iterates over the refused accounts in order of ID.
func (o *Organization) RefusedAccounts() iter.Seq[*directory.RefusedAccount] {
	return RefusedAccounts.all(o)
}

// IdentityFacts returns a copy of the organization's facts.
func (o *Organization) IdentityFacts() directory.IdentityFacts {
	if facts, ok := identityFacts.first(o); ok {
		return *facts
	}
	return directory.IdentityFacts{}
}

// PutIdentityFacts stores the organization's facts.
func (o *Organization) PutIdentityFacts(facts directory.IdentityFacts) { identityFacts.Put(o, &facts) }

// Fingerprint returns a hash of an account's case-folded names and its IDs, and of who has each of them. An owner's answer about
// the account's user lasts while the fingerprint stays the same: until the account sends other names, or one changes hands.
func (o *Organization) Fingerprint(user *directory.User, names, ids []string) string {
	var w wire.Writer
	writeOther := func(other *directory.User) {
		if other.ID != user.ID {
			w.Text(string(other.ID))
			w.Bool(other.IsActiveAtSource())
		}
	}
	for _, name := range names {
		w.Text(name)
		w.Bool(user.HasEmailAddress(name))
		w.Bool(slices.Contains(user.Emails, name))
		if other, ok := o.UserByName(name); ok {
			writeOther(other)
		}
		for other := range o.UsersByEmail(name) {
			writeOther(other)
		}
	}
	for _, id := range ids {
		w.Text(id)
		for other := range o.UsersByExternalID(id) {
			writeOther(other)
		}
		for deleted := range o.DeletedUsersByName(id) {
			w.Text(string(deleted.User.ID))
		}
	}
	sum := sha256.Sum256(w.Bytes())
	return string(sum[:16])
}
