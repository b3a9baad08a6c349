package importer

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// This file looks up who has or had the identity provider's IDs in a row. Unlike a sign-in, a row may not name its connection.

// maxHolders is the number of users above which an external ID identifies nobody. A table may have the same value in every row.
const maxHolders = 20

// providerID is one of a row's accounts or external IDs.
type providerID struct {
	match.RowID
	isGoogle bool
	holders  []directory.ResourceID // the existing and deleted users who have it, or once had it
	unlinked []directory.ResourceID // the users whose link to it was removed by a caller or a sign-in
	removed  bool                   // an erased user had it, or the Google sync keeps the account out
}

func (id providerID) isRemoved() bool { return id.removed }

// findProviderIDs ignores a subject that only repeats the row's address, and an external ID that an unrelated user could have.
func (p *Part) findProviderIDs(r *personRow) (ids []providerID) {
	o := p.currentOrg()
	for _, value := range append([]string{r.ExternalID}, r.ExternalIDs...) {
		if match.IsUniqueID(value) {
			ids = append(ids, p.findExternalID(value).withUnlinkedHolders(o, r.email()))
		}
	}
	for _, account := range slices.Concat(r.Accounts, r.SkippedAccounts) {
		if account.Subject != "" && directory.Fold(account.Subject) != r.email() {
			ids = append(ids, p.findAccount(account).withUnlinkedHolders(o, r.email()))
		}
	}
	return ids
}

// findExternalID also searches the links, because many identity providers use one value for both.
func (p *Part) findExternalID(value string) (id providerID) {
	o := p.currentOrg()
	for user := range o.UsersByExternalID(value) {
		if id.holders = append(id.holders, user.ID); len(id.holders) > maxHolders {
			break
		}
	}
	for former := range o.FormerHolders(value) {
		if former.External {
			id.holders = append(id.holders, former.User)
		}
	}
	for deleted := range o.DeletedUsersByName(value) {
		if deleted.User.ExternalID == value {
			id.holders = append(id.holders, deleted.User.ID)
		}
	}
	if len(id.holders) > maxHolders {
		return providerID{}
	}
	for connection := range o.Connections() {
		p.addLinks(&id, connection, value)
	}
	id.ExternalID = value
	id.removed = id.removed || o.GoogleAccount(value).Excluded || p.Draft.fork.WasProviderIDErased(p.Organization, value)
	return id
}

// findAccount searches the whole issuer if the account names no existing connection.
func (p *Part) findAccount(account api.ImportAccount) (id providerID) {
	o, isGoogle := p.currentOrg(), strings.TrimSuffix(account.Issuer, "/") == directory.GoogleIssuer
	if isGoogle || match.IsUniqueID(account.Subject) {
		id = p.findExternalID(account.Subject)
	}
	id.Subject, id.isGoogle = account.Subject, isGoogle
	if connection, ok := p.findConnection(account); ok {
		if p.addLinks(&id, connection, account.Subject); !hasTransientSubjects(connection) {
			id.Connection = connection
		}
		return id
	}
	for connection := range o.Connections() {
		if connection.Issuer == account.Issuer {
			p.addLinks(&id, connection, account.Subject)
		}
	}
	// Retired links outlive their connection, which knew the kind of its subjects.
	for _, kind := range []string{"", directory.SubjectID, directory.SubjectName} {
		p.addRetiredLinks(&id, account.Issuer, kind+account.Subject)
	}
	return id
}

// addLinks adds the users who have an account at a connection, or had it until its link was retired.
func (p *Part) addLinks(id *providerID, c *directory.Connection, value string) {
	subject := match.ImportedSubject(c, value)
	p.addRetiredLinks(id, c.Issuer, subject)
	if link, ok := p.currentOrg().Link(c.ID, c.Issuer, subject); ok {
		id.holders = append(id.holders, link.User)
	}
}

func (p *Part) addRetiredLinks(id *providerID, issuer, subject string) {
	id.removed = id.removed || p.Draft.fork.WasAccountErased(p.Organization, issuer, subject)
	for _, retired := range p.currentOrg().RetiredLinksBySubject(issuer, subject) {
		if retired.IsContradicted() {
			id.unlinked = append(id.unlinked, retired.User)
		} else {
			id.holders = append(id.holders, retired.User)
		}
	}
}

// withUnlinkedHolders counts unlinked users as holders if nobody else is known, because links are also removed in bulk and when
// people leave. An active user who never had the row's address does not count, because that link may have been a mistake.
func (id providerID) withUnlinkedHolders(o *state.Organization, address string) providerID {
	if len(id.holders) > 0 || id.removed {
		return id
	}
	for _, holder := range id.unlinked {
		if user, exists := o.User(holder); !exists || !user.Active || user.HasEmailAddress(address) || o.HadName(holder, address) {
			id.holders = append(id.holders, holder)
		}
	}
	return id
}

// isBesideOtherAccount reports whether the user has an account where this ID belongs. An import never replaces a link.
func (id providerID) isBesideOtherAccount(o *state.Organization, user *directory.User) bool {
	if id.isGoogle && o.GoogleIDOf(user) != "" {
		return o.GoogleIDOf(user) != id.Subject
	}
	if id.Connection == nil {
		return false
	}
	link, linked := o.LinkOf(user.ID, id.Connection.ID)
	return linked && !link.Unverified && link.Account.Other.Subject != match.ImportedSubject(id.Connection, id.Subject)
}
