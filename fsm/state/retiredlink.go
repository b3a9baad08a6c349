package state

import (
	"cmp"
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	// RetiredLinks holds the links that have ended, by user. They outlive the deletion of their user and their connection.
	RetiredLinks = declareTable(table[*directory.RetiredLink]{
		frame: frameRetiredLink, fields: record.RetiredLink,
		order:   lessRetiredLink,
		indexes: []*index[*directory.RetiredLink]{retiredBySubject, retiredByOtherID, retiredByEmail},
		version: func(r *directory.RetiredLink) uint64 { return r.Seq },
		onErase: func(t *table[*directory.RetiredLink], e *erasure) {
			t.deleteAll(e.organization, retiredLinksInTable(t, e.organization, e.user.ID))
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	retiredBySubject = newRetiredLinkIndex(func(r *directory.RetiredLink) string { return r.Subject })
	retiredByOtherID = newRetiredLinkIndex(func(r *directory.RetiredLink) string { return r.Account.Other.Subject })
	retiredByEmail   = newRetiredLinkIndex(func(r *directory.RetiredLink) string { return r.Account.Email })
)

func lessRetiredLink(a, b *directory.RetiredLink) bool {
	return a.User < b.User || a.User == b.User && lessLink(&a.Link, &b.Link)
}

func newRetiredLinkIndex(key func(*directory.RetiredLink) string) *index[*directory.RetiredLink] {
	return &index[*directory.RetiredLink]{
		filter: func(r *directory.RetiredLink) bool { return key(r) != "" },
		less: func(a, b *directory.RetiredLink) bool {
			return key(a) < key(b) || key(a) == key(b) && lessRetiredLink(a, b)
		},
	}
}

func retiredLinksInTable(
	t *table[*directory.RetiredLink], o *Organization, user directory.ResourceID,
) iter.Seq[*directory.RetiredLink] {
	return tree.TakeWhile(t.from(o, &directory.RetiredLink{Link: directory.Link{User: user}}),
		func(r *directory.RetiredLink) bool { return r.User == user })
}

// RetiredLinksOf returns the retired links of an existing or deleted user, newest first.
func (o *Organization) RetiredLinksOf(user directory.ResourceID) []*directory.RetiredLink {
	return slices.SortedStableFunc(retiredLinksInTable(RetiredLinks, o, user),
		func(a, b *directory.RetiredLink) int { return cmp.Compare(b.Seq, a.Seq) })
}

// RetiredLinksBySubject returns the retired links at an issuer that have the given subject, or have it as their second ID.
func (o *Organization) RetiredLinksBySubject(issuer, subject string) []*directory.RetiredLink {
	key := &directory.RetiredLink{Link: directory.Link{Subject: subject}}
	key.Account.Other.Subject = subject
	found := slices.Collect(tree.TakeWhile(tree.From(RetiredLinks.indexTree(o, retiredBySubject), key),
		func(r *directory.RetiredLink) bool { return r.Subject == subject }))
	found = slices.AppendSeq(found, tree.TakeWhile(tree.From(RetiredLinks.indexTree(o, retiredByOtherID), key),
		func(r *directory.RetiredLink) bool { return r.Account.Other.Subject == subject }))
	return slices.DeleteFunc(found, func(r *directory.RetiredLink) bool { return r.Issuer != issuer })
}

// RetiredLinksByEmail iterates over the retired links whose account last signed in with the given case-folded address.
func (o *Organization) RetiredLinksByEmail(address string) iter.Seq[*directory.RetiredLink] {
	key := &directory.RetiredLink{Link: directory.Link{Account: directory.Account{Email: address}}}
	return tree.TakeWhile(tree.From(RetiredLinks.indexTree(o, retiredByEmail), key),
		func(r *directory.RetiredLink) bool { return r.Account.Email == address })
}

// RetireLink ends a link. Before v0.41, nothing of the link is kept. The link's connection must not have been changed or
// deleted yet.
func (s *State) RetireLink(o *Organization, link *directory.Link, cause directory.RetirementCause) {
	Links.Delete(o, link)
	connection, ok := o.Connection(link.Connection)
	if !ok || s.level < levels.V0_41 {
		return
	}
	RetiredLinks.Put(o, &directory.RetiredLink{Link: *link.WithSource(connection), ClientID: connection.ClientID, Cause: cause, Seq: s.seq})
	if all := o.RetiredLinksOf(link.User); len(all) > directory.MaxRetiredLinks {
		RetiredLinks.Delete(o, all[len(all)-1])
	}
}

// RetireConnectionLinks retires all links of a connection that is about to be deleted, or to get another identity provider
// or client. Its holds end, because they describe accounts of the same client.
func (s *State) RetireConnectionLinks(o *Organization, connection *directory.Connection) {
	o.endHoldsAt(connection.ID)
	for _, link := range slices.Collect(o.LinksAt(connection.ID)) {
		s.RetireLink(o, link, directory.RetiredWithConnection)
	}
}

// ContradictRetiredLink records that a retired link must no longer identify its user. It reports whether it still did.
func (o *Organization) ContradictRetiredLink(r *directory.RetiredLink, cause directory.RetirementCause) bool {
	if r.IsContradicted() {
		return false
	}
	next := *r
	next.Cause = cause
	RetiredLinks.Put(o, &next)
	return true
}

func (c *checker) checkRetiredLinks(o *Organization) {
	for r := range RetiredLinks.all(o) {
		c.assert(o.IsIDInUse(r.User), "user %s has a retired link but does not exist", r.User)
	}
}
