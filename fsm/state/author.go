package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// This file finds what a caller has created, to record that the caller is gone for good.

// AuthorOf returns the author of what an actor creates now.
func (t *tables) AuthorOf(organization directory.OrganizationID, actor string) directory.Author {
	if key, ok := t.KeyByActor(organization, actor); ok {
		return directory.NewAuthor(append(t.CreatorsOf(key), actor))
	}
	return directory.NewAuthor([]string{actor})
}

// HasLeft reports whether any of the authors is revoked, or has a creator who cannot act as an owner.
func (o *Organization) HasLeft(now directory.Time, authors ...directory.Author) bool {
	return slices.ContainsFunc(authors, func(author directory.Author) bool {
		return author.IsRevoked() || o.HasLostRole(author.Creator, directory.RoleOwner, now)
	})
}

// HasCreatorLeft is like HasLeft, for a record of an organization or of the region.
func (t *tables) HasCreatorLeft(organization directory.OrganizationID, authors directory.Authors, now directory.Time) bool {
	o, ok := t.Organization(organization)
	return authors.IsRevoked() || ok && o.HasLeft(now, authors.Receiver, authors.Secret, authors.Previous)
}

// RevokeAuthors marks what revoked keys and links have created in an organization, or in the region if the ID is empty, and reports
// whether there was any. It spares what they have created through a descendant that still works, until that is revoked too.
func (s *State) RevokeAuthors(organization directory.OrganizationID, isRevoked func(actor string) bool) bool {
	return s.replaceCreators(organization, func(author directory.Author) string {
		if author.Keys == "" || author.IsRevoked() {
			return author.Creator
		}
		creator := author.Creator
		for actor := range strings.SplitSeq(author.Keys, " ") {
			key, exists := s.KeyByActor(organization, actor)
			switch works := exists && !key.Expired(s.at); {
			case works && slices.Contains(s.CreatorsOf(key), creator): // An adopted key is nobody's descendant.
				creator = author.Creator
			case !works && isRevoked(actor):
				creator = actor
			}
		}
		return creator
	})
}

// DisownRootUser separates the root user from all that it holds, because another person may be about to use the account.
func (s *State) DisownRootUser(o *Organization) {
	root, ok := o.RootUser()
	if !ok {
		return
	}
	actor := directory.ActorUserPrefix + string(root.ID)
	for _, key := range slices.Collect(s.KeysOf(o.record.ID)) {
		if next := *key; s.HolderOf(key) == actor {
			next.Creators, next.GraceEnds = s.CreatorsOf(key), 0
			next.Creators[0] = directory.ActorFormerRoot
			Keys.Put(s, &next)
		}
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if next := *request; request.Author == actor { // It must not be activated without a review.
			next.Author = directory.ActorFormerRoot
			ConnectionRequests.Put(o, &next)
		}
	}
	s.replaceCreators(o.record.ID, func(author directory.Author) string {
		if author.Creator == actor {
			return directory.ActorFormerRoot
		}
		return author.Creator
	})
}

// replaceCreators gives every author of an organization, or of the region, the creator that a function returns for it.
func (s *State) replaceCreators(id directory.OrganizationID, creator func(directory.Author) string) (changed bool) {
	e := authorEditor{creator: creator}
	editAuthors(&e, s.WebhooksOf(id), func(w *directory.Webhook) authorSlots { return pointTo(&w.Authors) },
		func(w *directory.Webhook) { Webhooks.Put(s, w) })
	if id == "" {
		editAuthors(&e, Applications.all(s), func(a *directory.Application) authorSlots { return pointTo(&a.Authors) },
			func(a *directory.Application) { Applications.Put(s, a) })
		editAuthors(&e, APIs.all(s), func(a *directory.API) authorSlots { return pointTo(&a.Authors) },
			func(a *directory.API) { APIs.Put(s, a) })
	}
	o, ok := s.Organization(id)
	if !ok {
		return e.changed
	}
	writable := func() *Organization { // Most organizations have nothing to change, and need no copy.
		w, _ := s.WritableOrganization(id)
		return w
	}
	editAuthors(&e, Invitations.all(o), func(i *directory.Invitation) authorSlots { return authorSlots{&i.Sender} },
		func(i *directory.Invitation) { Invitations.Put(writable(), i) })
	editAuthors(&e, Tokens.all(o), func(t *directory.Token) authorSlots { return authorSlots{&t.Author} },
		func(t *directory.Token) { Tokens.Put(writable(), t) })
	editAuthors(&e, SCIMClients.all(o), func(c *directory.SCIMClient) authorSlots { return authorSlots{&c.Author, &c.PreviousAuthor} },
		func(c *directory.SCIMClient) { SCIMClients.Put(writable(), c) })
	editAuthors(&e, MachineClients.all(o), func(c *directory.MachineClient) authorSlots { return authorSlots{&c.Author} },
		func(c *directory.MachineClient) { MachineClients.Put(writable(), c) })
	return e.changed
}

// authorSlots points to the authors of a record. Unused places are nil.
type authorSlots [3]*directory.Author

func pointTo(a *directory.Authors) authorSlots {
	return authorSlots{&a.Receiver, &a.Secret, &a.Previous}
}

type authorEditor struct {
	creator func(directory.Author) string
	changed bool
}

func editAuthors[T any](e *authorEditor, records iter.Seq[*T], authors func(*T) authorSlots, put func(*T)) {
	var edited []*T
	for record := range records {
		var next *T
		for i, author := range authors(record) {
			if author == nil {
				continue
			}
			if creator := e.creator(*author); creator != author.Creator {
				if next == nil {
					next = new(*record)
					edited = append(edited, next)
				}
				authors(next)[i].Creator = creator
			}
		}
	}
	for _, record := range edited {
		put(record)
		e.changed = true
	}
}
