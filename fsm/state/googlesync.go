package state

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
)

var (
	// GoogleSyncs holds at most one record per organization.
	GoogleSyncs = declareTable(table[*directory.GoogleSync]{
		frame: frameGoogleSync, fields: record.GoogleSync, secrets: (*directory.GoogleSync).Secrets,
		order:        func(_, _ *directory.GoogleSync) bool { return false },
		organization: func(s *directory.GoogleSync) directory.OrganizationID { return s.Organization },
		version:      func(s *directory.GoogleSync) uint64 { return s.Version },
		maxRecords:   1,

		onErase: func(t *table[*directory.GoogleSync], e *erasure) {
			if sync, ok := t.first(e.organization); ok && sync.Administrator != "" {
				if e.isIdentifier(sync.Administrator) || sync.Report.Administrator == e.user.ID {
					next := *sync
					next.Administrator = ""
					t.Put(e.organization, &next)
				}
			}
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})

	// GoogleAccounts holds what the ledger remembers about an organization's Google users and groups.
	GoogleAccounts = declareTable(table[*directory.GoogleAccount]{
		frame: frameGoogleAccount, fields: record.GoogleAccount,
		order: func(a, b *directory.GoogleAccount) bool { return lessHash(a.Key, b.Key) },

		nothingToErase: "The table contains only hashes.",
		lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
	})
)

// GoogleSync returns the organization's link to Google Workspace.
func (o *Organization) GoogleSync() (*directory.GoogleSync, bool) { return GoogleSyncs.first(o) }

// isLeavingAtGoogle reports whether a user has left at Google, and keeps access only because the removal waits for an owner.
func (o *Organization) isLeavingAtGoogle(user *directory.User) bool {
	sync, ok := o.GoogleSync()
	return ok && sync.Report.IsLeaving(user.Number)
}

// GoogleConnection returns the connection whose OAuth client has the consent, or nil.
func (o *Organization) GoogleConnection() *directory.Connection {
	if sync, ok := o.GoogleSync(); ok {
		for c := range o.Connections() {
			if c.Issuer == directory.GoogleIssuer && c.ClientID == sync.ClientID {
				return c
			}
		}
	}
	return nil
}

// GoogleProblems returns the problems of an organization's link to Google Workspace. No runs are expected while directory sync is
// off, paused or missing from the plan.
func (v *View) GoogleProblems(o *Organization, now directory.Time) directory.GoogleProblems {
	if sync, ok := o.GoogleSync(); ok && v.Settings().SCIMBlockReasonFor(o.record) == directory.SCIMNotBlocked {
		return sync.Problems(now)
	}
	return 0
}

// GoogleAccount returns what is remembered about a Google ID or an address.
func (o *Organization) GoogleAccount(idOrAddress string) directory.GoogleAccount {
	return o.GoogleAccountByKey(directory.GoogleKey(o.record.ID, idOrAddress))
}

// GoogleAccountByKey returns the record with the given key. If there is none, only the key of the result is set.
func (o *Organization) GoogleAccountByKey(key directory.Hash) directory.GoogleAccount {
	account := directory.GoogleAccount{Key: key}
	if stored, ok := GoogleAccounts.get(o, &account); ok {
		return *stored
	}
	return account
}

// IsSyncedFromGoogle reports whether the organization is connected to Google, and runs manage the user or group with an external ID.
func (o *Organization) IsSyncedFromGoogle(externalID string) bool {
	return GoogleSyncs.Count(o) > 0 && o.IsManagedGoogleID(externalID)
}

// IsManagedGoogleID reports whether runs manage an ID, or did before a disconnection. It is false for an address, because released
// addresses are marked as managed too.
func (o *Organization) IsManagedGoogleID(externalID string) bool {
	return externalID != "" && !isGoogleAddress(externalID) && o.GoogleAccount(externalID).Managed
}

// isGoogleAddress tells the two kinds of keys in GoogleAccounts apart. No Google ID contains an at sign.
func isGoogleAddress(name string) bool { return strings.Contains(name, "@") }

// GoogleIDOf returns the ID of a user's Google account, or "" if there is none. Unlike GoogleAccountOf, it needs no sync.
func (o *Organization) GoogleIDOf(user *directory.User) string {
	if binding, ok := o.GoogleBindingOf(user.ID); ok {
		return binding.Account
	}
	if o.IsManagedGoogleID(user.ExternalID) {
		return user.ExternalID
	}
	if ids := o.linkedGoogleIDsOf(user); len(ids) > 0 {
		return ids[0]
	}
	return ""
}

func (o *Organization) linkedGoogleIDsOf(user *directory.User) (ids []string) {
	for link := range o.LinksOf(user.ID) {
		if link.Issuer == directory.GoogleIssuer && !link.Unverified {
			ids = append(ids, link.Subject)
		}
	}
	return ids
}

// retiredGoogleIDsOf returns the IDs of the Google accounts that were linked to a user, unless they proved to be someone else's.
func (o *Organization) retiredGoogleIDsOf(user *directory.User) (ids []string) {
	for _, retired := range o.RetiredLinksOf(user.ID) {
		if retired.Issuer == directory.GoogleIssuer && !retired.IsContradicted() {
			ids = append(ids, retired.Subject)
		}
	}
	return ids
}

// IsGoogleAccountKeptOut reports whether an account must not get a new user, because someone other than a run has removed a user
// with its ID or its case-folded address. The address may be empty. Without a sync, nobody can readmit the next holder of an
// address, so only an excluded ID counts.
func (v *View) IsGoogleAccountKeptOut(o *Organization, id, address string) bool {
	byID, byAddress := o.GoogleAccount(id), o.GoogleAccount(address)
	if byID.Excluded || GoogleSyncs.Count(o) == 0 {
		return byID.Excluded
	}
	if byAddress.Managed { // The address was released.
		address = ""
	}
	wasErased := v.WasProviderIDErased(o.record.ID, id) || v.isErasedSince(o.record.ID, erasedName, address, 0)
	return byAddress.Excluded || !byID.Managed && wasErased
}

// ExcludeFromGoogleSync keeps every run from creating or reactivating a user. It does nothing in an organization that has never
// been connected to Google.
func (s *State) ExcludeFromGoogleSync(o *Organization, user *directory.User) {
	if GoogleSyncs.Count(o)+GoogleAccounts.Count(o) == 0 {
		return
	}
	names := []string{o.GoogleIDOf(user)}
	if names[0] != "" {
		s.ReleaseGoogleAddress(o, user)
		names = slices.Concat(names, o.linkedGoogleIDsOf(user), o.retiredGoogleIDsOf(user)) // A managed externalId can be another person's.
	} else if _, isInvited := o.Invitation(user.ID); !isInvited { // Withdrawing an invitation removes nobody.
		names = append([]string{user.ExternalID, user.UserNameKey, user.Email()}, o.retiredGoogleIDsOf(user)...)
	}
	isAnothers := func(name string) bool {
		bound := o.GoogleUserOf(name)
		return s.level >= levels.V0_42 && bound != nil && bound.ID != user.ID
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == "" || isAnothers(name) }) {
		account := o.GoogleAccount(name)
		account.Excluded = true
		GoogleAccounts.Put(o, &account)
	}
}

// ReleaseGoogleAddress records that a user is known by Google ID. An erasure of the user then does not keep out the next holder of
// the address.
func (s *State) ReleaseGoogleAddress(o *Organization, user *directory.User) {
	if !isGoogleAddress(user.UserNameKey) {
		return // The record would pass for that of a Google ID.
	}
	GoogleAccounts.Put(o, &directory.GoogleAccount{Key: directory.GoogleKey(o.record.ID, user.UserNameKey), Managed: true})
}

// dropGoogleConsent makes an earlier copy of an organization wait for a new consent and a new first plan, because an owner may
// have disconnected it since.
func (o *Organization) dropGoogleConsent() {
	if old, ok := o.GoogleSync(); ok {
		next := &directory.GoogleSync{
			Organization: old.Organization, GoogleConsent: old.GoogleConsent, GoogleSelection: old.GoogleSelection,
			Requests: 1, Created: old.Created, Version: old.Version,
		}
		next.Token = nil
		GoogleSyncs.Put(o, next)
		o.DropGoogleBindings()
	}
}
