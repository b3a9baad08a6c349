package importer

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/oidc/match"
)

// An address can change hands, and a person can get a new one. This file uses the identity provider's IDs in a row to notice both.

// maxHolders is the number of users above which an external ID identifies nobody. A table may have the same value in every row.
const maxHolders = 20

// providerID is one of a row's accounts or external IDs.
type providerID struct {
	account  api.ImportAccount      // zero for an external ID
	holders  []directory.ResourceID // the existing and deleted users who have it, or once had it
	unlinked []directory.ResourceID // the users whose link to it was removed by a caller or a sign-in
	removed  bool                   // an erased user had it, or the Google sync keeps the account out
}

// describesSomeoneElse reports whether a row's IDs contradict the user who has its address.
func (p *Part) describesSomeoneElse(r *personRow, user *directory.User) bool {
	o, ids := p.currentOrg(), p.findProviderIDs(r)
	if len(ids) == 0 {
		return false
	}
	isOtherPerson := func(holder directory.ResourceID) bool {
		return !isOtherSCIMRecord(o, holder, r) && !wasRecreatedAs(o, holder, user)
	}
	// An unknown ID may be an erased holder's, because an erasure below level 23 forgot the accounts, and some are never linked.
	hasErasedHolder := p.Draft.fork.WasNameErased(p.Organization, r.email()) || p.Draft.fork.WasNameErased(p.Organization, r.UserNameKey)
	return slices.ContainsFunc(ids, func(id providerID) bool {
		return !slices.Contains(id.holders, user.ID) &&
			(id.removed || hasErasedHolder || slices.ContainsFunc(id.holders, isOtherPerson) || hasOtherAccount(o, user, id.account))
	})
}

// describesLeaver reports whether one of a row's IDs belongs only to users who have left.
func (p *Part) describesLeaver(r *personRow) bool {
	o := p.currentOrg()
	isActive := func(holder directory.ResourceID) bool {
		user, exists := o.User(holder)
		return exists && user.Active
	}
	hasLeft := func(holder directory.ResourceID) bool {
		user, exists := o.User(holder)
		// A user who was imported as inactive may be the source's old record of the account.
		return !exists || (user.Source == directory.SourceSCIM || user.Modified != user.Created) && !isOtherSCIMRecord(o, holder, r)
	}
	return slices.ContainsFunc(p.findProviderIDs(r), func(id providerID) bool {
		return !slices.ContainsFunc(id.holders, isActive) && (id.removed || slices.ContainsFunc(id.holders, hasLeft))
	})
}

// isOtherSCIMRecord reports whether a user and a row are two records of the previous SCIM service, and the identity provider has not
// changed the user since. Okta, for example, renames a user by creating a second record with the same external ID.
func isOtherSCIMRecord(o *state.Organization, id directory.ResourceID, r *personRow) bool {
	user, exists := o.User(id)
	return exists && r.SCIMID != "" && user.Source == directory.SourceSCIM && (o.LastSyncRequestTime() == 0 || user.Modified == user.Created)
}

// wasRecreatedAs reports whether the identity provider has said that two users are one person. A short external ID can change hands,
// and equal names do not rule that out, because they may be placeholders or belong to namesakes.
func wasRecreatedAs(o *state.Organization, id directory.ResourceID, user *directory.User) bool {
	old, exists := o.User(id)
	if deleted, ok := o.DeletedUser(id); ok {
		old, exists = deleted.User, true
	}
	return exists && old.ExternalID == user.ExternalID && match.IsLifelongID(old.ExternalID)
}

// findProviderIDs ignores a subject that only repeats the row's address, and an external ID that an unrelated user could have.
func (p *Part) findProviderIDs(r *personRow) (ids []providerID) {
	o := p.currentOrg()
	for _, value := range append([]string{r.ExternalID}, r.ExternalIDs...) {
		if match.IsUniqueID(value) {
			ids = append(ids, p.findExternalID(value).withUnlinkedHolders(o, r.email()))
		}
	}
	for _, account := range slices.Concat(r.Accounts, r.SkippedAccounts) {
		if account.Subject == "" || directory.Fold(account.Subject) == r.email() {
			continue
		}
		var id providerID
		if match.IsUniqueID(account.Subject) || isGoogleAccount(account) {
			id = p.findExternalID(account.Subject)
		}
		p.addAccount(&id, account)
		ids = append(ids, id.withUnlinkedHolders(o, r.email()))
	}
	return ids
}

// findExternalID also searches the links, because many identity providers use one value for both.
func (p *Part) findExternalID(value string) providerID {
	o := p.currentOrg()
	id := providerID{removed: o.GoogleAccount(value).Excluded || p.Draft.fork.WasProviderIDErased(p.Organization, value)}
	for holder := range externalIDHolders(o, value) {
		if id.holders = append(id.holders, holder); len(id.holders) > maxHolders {
			return providerID{}
		}
	}
	for connection := range o.Connections() {
		p.addLinks(&id, connection, value)
	}
	return id
}

func externalIDHolders(o *state.Organization, value string) iter.Seq[directory.ResourceID] {
	return func(yield func(directory.ResourceID) bool) {
		for user := range o.UsersByExternalID(value) {
			if !yield(user.ID) {
				return
			}
		}
		for former := range o.FormerHolders(value) {
			if former.External && !yield(former.User) {
				return
			}
		}
		for deleted := range o.DeletedUsersByName(value) {
			if deleted.User.ExternalID == value && !yield(deleted.User.ID) {
				return
			}
		}
	}
}

// findAccountHolders returns the existing and deleted users who have one of the accounts at the connection that it names.
func (p *Part) findAccountHolders(accounts []api.ImportAccount) []directory.ResourceID {
	var id providerID
	for _, account := range accounts {
		if connection, ok := FindConnection(p.currentOrg(), account.Issuer, account.ClientID); ok {
			p.addLinks(&id, connection, account.Subject)
		}
	}
	return id.holders
}

// addAccount adds the users of an account. It searches the whole issuer if the account names no existing connection.
func (p *Part) addAccount(id *providerID, account api.ImportAccount) {
	o := p.currentOrg()
	id.account = account
	if connection, ok := FindConnection(o, account.Issuer, account.ClientID); ok {
		p.addLinks(id, connection, account.Subject)
		return
	}
	for connection := range o.Connections() {
		if connection.Issuer == account.Issuer {
			p.addLinks(id, connection, account.Subject)
		}
	}
	// Retired links outlive their connection, which knew the kind of its subjects.
	for _, kind := range []string{"", directory.SubjectID, directory.SubjectName} {
		p.addRetiredLinks(id, account.Issuer, kind+account.Subject)
	}
}

// addLinks adds the users who have an account at a connection, or had it until its link was retired.
func (p *Part) addLinks(id *providerID, c *directory.Connection, value string) {
	subject := toLinkSubject(c, value)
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

// hasOtherAccount reports whether a user has a different permanent ID of the account's kind, and never had the account.
func hasOtherAccount(o *state.Organization, user *directory.User, account api.ImportAccount) bool {
	// Links that were removed count too, because an owner unlinks an account that was recreated.
	had := func(subject string) bool {
		return slices.ContainsFunc(o.RetiredLinksOf(user.ID), func(l *directory.RetiredLink) bool { return l.Subject == subject })
	}
	if id := o.GoogleIDOf(user); id != "" && isGoogleAccount(account) {
		return id != account.Subject && !had(account.Subject)
	}
	connection, ok := FindConnection(o, account.Issuer, account.ClientID)
	if !ok {
		return false
	}
	subject := toLinkSubject(connection, account.Subject)
	link, ok := o.LinkOf(user.ID, connection.ID)
	return ok && !link.Unverified && isSameKindOfID(connection, link, subject) && link.Account.Other.Subject != subject && !had(subject)
}

// isSameKindOfID reports whether a link's subject and an imported one are permanent IDs from the same claim or attribute.
func isSameKindOfID(c *directory.Connection, link *directory.Link, subject string) bool {
	source := link.WithSource(c).Account.Source
	switch {
	case !c.IsSAML():
		return source == directory.SourceSub
	case c.SAML.Attributes.ID != "":
		return source == c.SAML.Attributes.ID
	case c.Legacy.NameIDFormat == saml.FormatTransient:
		return false
	}
	return strings.HasPrefix(subject, directory.SubjectName) && strings.HasPrefix(link.Subject, directory.SubjectName) &&
		(source == directory.SourceNameID || !link.Account.Recorded)
}

func isGoogleAccount(account api.ImportAccount) bool {
	return strings.TrimSuffix(account.Issuer, "/") == directory.GoogleIssuer
}
