package state

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// A twin is an invited or just-in-time user who may be the same person as a SCIM user. The two
// share an address in the organization's domains or their externalId, or the twin's account has
// that externalId as its ID. This file computes twins from those facts. It stores only the open
// questions about twins, and the answers that two users are different people.

var (
	twins = declareTable(table[*directory.Twin]{
		frame: frameTwin, fields: record.Twin,
		order: func(a, b *directory.Twin) bool {
			return a.User < b.User || a.User == b.User && a.Provisioned < b.Provisioned
		},
		indexes: []*index[*directory.Twin]{twinsByProvisioned},
		onErase: func(t *table[*directory.Twin], e *erasure) {
			t.deleteAll(e.organization, slices.Values(twinRows(t, e.organization, e.user.ID)))
			for _, row := range provisionedRows(t, e.organization, e.user.ID) {
				if row.Asked == 0 { // Erasing a leaver must not let their twin in.
					t.Delete(e.organization, row)
				}
			}
		},
		lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
	})
	twinsByProvisioned = &index[*directory.Twin]{less: func(a, b *directory.Twin) bool {
		return a.Provisioned < b.Provisioned || a.Provisioned == b.Provisioned && a.User < b.User
	}}

	// linksByOtherID leaves out a sub claim beside another ID, which is valid for one client only and so is no externalId.
	linksByOtherID = &index[*directory.Link]{
		filter: hasComparableOtherID,
		less: func(a, b *directory.Link) bool {
			return a.Account.Other.Subject < b.Account.Other.Subject || a.Account.Other.Subject == b.Account.Other.Subject && lessLink(a, b)
		},
	}
)

func hasComparableOtherID(l *directory.Link) bool {
	return l.Account.Other.Subject != "" && l.Account.Other.Source != directory.SourceSub
}

var subjectPrefixes = [...]string{"", directory.SubjectID, directory.SubjectName, directory.SubjectAddress}

func twinRows(t *table[*directory.Twin], o *Organization, user directory.ResourceID) []*directory.Twin {
	if t.Count(o) == 0 {
		return nil
	}
	return slices.Collect(tree.TakeWhile(t.from(o, &directory.Twin{User: user}), func(row *directory.Twin) bool { return row.User == user }))
}

func provisionedRows(t *table[*directory.Twin], o *Organization, user directory.ResourceID) []*directory.Twin {
	if t.Count(o) == 0 {
		return nil
	}
	return slices.Collect(tree.TakeWhile(tree.From(t.indexTree(o, twinsByProvisioned), &directory.Twin{Provisioned: user}),
		func(row *directory.Twin) bool { return row.Provisioned == user }))
}

func isAnsweredTwin(row *directory.Twin) bool { return row.Asked == 0 }

// TwinQuestionsAbout returns a record for each leaver because of whom a user is Unconfirmed.
func (o *Organization) TwinQuestionsAbout(user directory.ResourceID) []*directory.Twin {
	return slices.DeleteFunc(twinRows(twins, o, user), isAnsweredTwin)
}

// TwinQuestionsCausedBy returns a record for each user who is Unconfirmed because of a leaver.
func (o *Organization) TwinQuestionsCausedBy(leaver directory.ResourceID) []*directory.Twin {
	return slices.DeleteFunc(provisionedRows(twins, o, leaver), isAnsweredTwin)
}

// IsTwinOfLeaver reports whether a user is Unconfirmed because their twin was removed or blocked.
func (o *Organization) IsTwinOfLeaver(user directory.ResourceID) bool {
	return len(o.TwinQuestionsAbout(user)) > 0
}

// PutTwin stores a question about two users, or with the time 0 the answer that they are different people.
func (o *Organization) PutTwin(user, provisioned directory.ResourceID, asked directory.Time) {
	twins.Put(o, &directory.Twin{
		User: directory.ResourceID(strings.Clone(string(user))), Provisioned: directory.ResourceID(strings.Clone(string(provisioned))), Asked: asked,
	})
}

// DeleteTwin ends a question without remembering an answer.
func (o *Organization) DeleteTwin(row *directory.Twin) { twins.Delete(o, row) }

// TwinsOf returns the twins of a SCIM user whom no owner has called a different person.
func (o *Organization) TwinsOf(provisioned *directory.User, level uint64) []*directory.User {
	if provisioned.Source != directory.SourceSCIM || o.countPossibleTwins() == 0 {
		return nil
	}
	users := o.usersWithSameAddressOrID(provisioned, level)
	for _, link := range o.linksWithID(provisioned.ExternalID) {
		if user, ok := o.User(link.User); ok {
			users = append(users, user)
		}
	}
	return distinctUsers(slices.DeleteFunc(users, func(user *directory.User) bool { return !o.mayBeTwins(user, provisioned) }))
}

// ProvisionedTwinsOf is the inverse of TwinsOf.
func (o *Organization) ProvisionedTwinsOf(user *directory.User, level uint64) []*directory.User {
	users := o.usersWithSameAddressOrID(user, level)
	for link := range o.LinksOf(user.ID) {
		subjects := []string{link.Subject}
		if hasComparableOtherID(link) {
			subjects = append(subjects, link.Account.Other.Subject)
		}
		for _, subject := range subjects {
			for _, prefix := range subjectPrefixes {
				if id, ok := strings.CutPrefix(subject, prefix); ok && id != "" {
					users = slices.AppendSeq(users, o.UsersByExternalID(id))
				}
			}
		}
	}
	return distinctUsers(slices.DeleteFunc(users, func(provisioned *directory.User) bool { return !o.mayBeTwins(user, provisioned) }))
}

// Twins returns the users who are the twin of a SCIM user. It visits the SCIM users or the others, whichever are fewer.
func (o *Organization) Twins(level uint64) (found []*directory.User) {
	if o.UserCount(directory.SourceSCIM) < o.countPossibleTwins() {
		for provisioned := range o.UsersBySource(directory.SourceSCIM, 0) {
			found = append(found, o.TwinsOf(provisioned, level)...)
		}
		return distinctUsers(found)
	}
	for _, source := range []directory.Source{directory.SourceInvited, directory.SourceJIT} {
		for user := range o.UsersBySource(source, 0) {
			if len(o.ProvisionedTwinsOf(user, level)) > 0 {
				found = append(found, user)
			}
		}
	}
	return found
}

func (o *Organization) countPossibleTwins() int {
	return o.UserCount(directory.SourceInvited) + o.UserCount(directory.SourceJIT)
}

func distinctUsers(users []*directory.User) []*directory.User {
	slices.SortFunc(users, func(a, b *directory.User) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(users, func(a, b *directory.User) bool { return a.ID == b.ID })
}

// OwnAddressesOf returns those of a user's addresses that are in the organization's domains. They
// include the aliases and the user name, and thus any address that applications see as derived.
func (o *Organization) OwnAddressesOf(user *directory.User) []string {
	addresses := slices.Clone(user.Emails)
	if name := directory.TrimSpace(user.UserNameKey); !slices.Contains(addresses, name) {
		addresses = append(addresses, name)
	}
	return slices.DeleteFunc(addresses, func(address string) bool {
		return !slices.Contains(o.record.Domains, directory.EmailDomain(address))
	})
}

func (o *Organization) usersWithSameAddressOrID(user *directory.User, level uint64) (users []*directory.User) {
	if level >= levels.V0_44 {
		for _, address := range o.OwnAddressesOf(user) {
			users = slices.AppendSeq(users, o.UsersWithAddress(address))
			if user.Source != directory.SourceSCIM { // Only SCIM has sent padded names.
				users = append(users, o.usersWithPaddedName(address)...)
			}
		}
	} else if o.isInOwnDomain(user) {
		users = slices.DeleteFunc(slices.Collect(o.UsersByEmail(user.Email())), func(other *directory.User) bool { return other.Email() != user.Email() })
	}
	if user.ExternalID != "" {
		users = slices.AppendSeq(users, o.UsersByExternalID(user.ExternalID))
	}
	return users
}

func (o *Organization) linksWithID(id string) (links []*directory.Link) {
	if id == "" {
		return nil
	}
	for _, prefix := range subjectPrefixes {
		subject := prefix + id
		for connection := range o.Connections() {
			if link, ok := o.Link(connection.ID, connection.Issuer, subject); ok {
				links = append(links, link)
			}
		}
		first := &directory.Link{Account: directory.Account{Other: directory.AccountID{Subject: subject}}}
		links = slices.AppendSeq(links, tree.TakeWhile(tree.From(Links.indexTree(o, linksByOtherID), first),
			func(l *directory.Link) bool { return l.Account.Other.Subject == subject }))
	}
	return links
}

// mayBeTwins checks everything about a pair but the address or the ID that they share. A blocked user counts as active, so that
// unblocking them does not let a leaver in. An open invitation has rules of its own.
func (o *Organization) mayBeTwins(user, provisioned *directory.User) bool {
	isUnmanaged := user.Source == directory.SourceInvited || user.Source == directory.SourceJIT
	if !isUnmanaged || provisioned.Source != directory.SourceSCIM || !user.IsActiveAtSource() {
		return false
	}
	_, isInvited := o.Invitation(user.ID)
	return !isInvited && !o.areDifferentPeople(user, provisioned)
}

// areDifferentPeople also counts an owner's answer about one of the user's accounts.
func (o *Organization) areDifferentPeople(user, provisioned *directory.User) bool {
	if row, ok := twins.get(o, &directory.Twin{User: user.ID, Provisioned: provisioned.ID}); ok {
		return isAnsweredTwin(row)
	}
	for link := range o.LinksOf(user.ID) {
		if o.IsDifferentPerson(link.Issuer, link.Subject, &link.Account, provisioned.ID) {
			return true
		}
	}
	return false
}

// waitingTwins iterates over the twins of leavers whom the owners are asked about, with the time of the first removal. Another question
// about the same user comes first.
func (o *Organization) waitingTwins() iter.Seq2[*directory.User, directory.Time] {
	return func(yield func(*directory.User, directory.Time) bool) {
		var last directory.ResourceID
		for row := range twins.all(o) {
			if isAnsweredTwin(row) || row.User == last {
				continue
			}
			last = row.User
			user, ok := o.User(row.User)
			if ok && user.AwaitsAnswer() && o.QuestionAbout(user) == directory.HoldTwinOfLeaver && !yield(user, o.TwinAskedAt(user.ID)) {
				return
			}
		}
	}
}

// TwinAskedAt returns when the first of a user's twins was removed, or 0.
func (o *Organization) TwinAskedAt(user directory.ResourceID) (first directory.Time) {
	for _, row := range o.TwinQuestionsAbout(user) {
		first = min(cmp.Or(first, row.Asked), row.Asked)
	}
	return first
}

func (c *checker) checkTwins(o *Organization) {
	for row := range twins.all(o) {
		user, exists := o.User(row.User)
		c.assert(!exists || isAnsweredTwin(row) || user.Is(directory.Unconfirmed), "user %s is a leaver's twin but is not unconfirmed", row.User)
	}
}
