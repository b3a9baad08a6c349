package match

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file predicts what an identity provider will send for a user, from what it sent for the tester. Each value of the sample
// is traced to something that is stored about the tester, and is replaced with the same thing about the user. A value that
// cannot be traced becomes one that matches nobody, and what the sample lacks is left out.

// person is what is stored about a user and their accounts.
type person struct {
	*directory.User
	accounts    []directory.Link // see knownAccounts
	address     string           // the account's address, as far as it is known
	unconfirmed bool             // the account may have had another address for a long time
}

// knownAccounts returns the links that still identify a user: the current ones, and then the retired ones from newest to oldest.
// The source of each subject is filled in where it can be inferred.
func knownAccounts(o *state.Organization, user *directory.User) (links []directory.Link) {
	for link := range o.LinksOf(user.ID) {
		connection, _ := o.Connection(link.Connection)
		links = append(links, *link.WithSource(connection))
	}
	for _, retired := range o.RetiredLinksOf(user.ID) {
		if !retired.IsContradicted() {
			links = append(links, retired.Link)
		}
	}
	return links
}

// linkAt returns the person's newest link at an issuer, or the zero value.
func (p *person) linkAt(issuer string) directory.Link {
	if i := slices.IndexFunc(p.accounts, func(l directory.Link) bool { return l.Issuer == issuer }); i >= 0 {
		return p.accounts[i]
	}
	return directory.Link{}
}

// trait returns one stored value of a person, or "" if the person has none.
type trait func(*person) string

// predictor holds, for each value of a sample, the traits that can explain it. The best comes first.
type predictor struct {
	*Sample
	o *state.Organization // before the change

	ids, userNames  [][]trait
	nameID, address []trait
}

// newPredictor traces a sample's values to the user whose account it describes, who may be nil.
func newPredictor(s *Sample, before *state.Organization, user *directory.User) *predictor {
	p := &predictor{Sample: s, o: before}
	tester := p.describe(cmp.Or(user, new(directory.User)))
	sent := directory.Fold(s.Identity.Address(before, s.Connection))
	p.address = traceAddress(tester, sent)
	tester.address = cmp.Or(sent, tester.address)
	for _, id := range s.Identity.IDs {
		p.ids = append(p.ids, slices.Concat(p.traceKeptID(tester, id), trace(tester, p.valueOf(id))))
	}
	for _, name := range s.Identity.UserNames {
		p.userNames = append(p.userNames, trace(tester, name))
	}
	p.nameID = trace(tester, s.Identity.NameID)
	return p
}

func (p *predictor) valueOf(id directory.AccountID) string {
	return subjectValue(p.Connection.IsSAML(), id.Subject)
}

// describe collects what is stored about a user. SCIM keeps a user's address current. For other users, the last sign-in is more
// reliable than the record, unless an owner has changed the address since.
func (p *predictor) describe(user *directory.User) *person {
	who := &person{User: user, accounts: knownAccounts(p.o, user), address: user.Email()}
	if who.address == "" && isAddress(user.UserNameKey) {
		who.address = user.UserNameKey
	}
	var last directory.Account
	if i := slices.IndexFunc(who.accounts, func(l directory.Link) bool { return l.Account.Email != "" }); i >= 0 {
		last = who.accounts[i].Account
	}
	switch {
	case user.Source == directory.SourceSCIM:
		who.address = cmp.Or(who.address, last.Email)
	case last.Email == "":
		who.unconfirmed = user.Source == directory.SourceJIT || len(who.accounts) > 0
	case !p.o.HadName(user.ID, last.Email):
		who.address = last.Email
	}
	return who
}

func addressTrait(p *person) string { return p.address }

// traceAddress returns the traits that can explain the address in a sample. Some identity providers send the user name, or use
// another domain than the stored one.
func traceAddress(tester *person, sent string) []trait {
	local, domain, _ := strings.Cut(tester.address, "@")
	switch sentLocal, sentDomain, _ := strings.Cut(sent, "@"); {
	case sent == tester.address:
	case sent == tester.UserNameKey:
		return []trait{userNameTrait(tester), addressTrait}
	case sentLocal == local:
		return []trait{func(p *person) string {
			if local, ok := strings.CutSuffix(p.address, "@"+domain); ok {
				return local + "@" + sentDomain
			}
			return p.address
		}}
	}
	return []trait{addressTrait}
}

// userNameTrait returns the user names that have the same origin and form as the tester's. An address is a user name only if
// SCIM says so; otherwise it is a copy of the user's address.
func userNameTrait(tester *person) trait {
	return func(p *person) string {
		if p.Source != tester.Source || isAddress(p.UserName) != isAddress(tester.UserName) ||
			isAddress(p.UserName) && p.Source != directory.SourceSCIM {
			return ""
		}
		return p.UserName
	}
}

// trace returns the traits for which the tester has the given value.
func trace(tester *person, value string) []trait {
	traits := []trait{userNameTrait(tester), addressTrait, func(p *person) string {
		local, _, _ := strings.Cut(p.address, "@")
		return local
	}}
	for _, link := range tester.accounts {
		traits = append(traits,
			func(p *person) string { return trimSubjectKind(p.linkAt(link.Issuer).Subject) },
			func(p *person) string { return trimSubjectKind(p.linkAt(link.Issuer).Account.Other.Subject) })
	}
	traits = append(traits, func(p *person) string {
		if p.Source != tester.Source {
			return "" // SCIM and sign-ins can fill externalId with different IDs
		}
		return p.ExternalID
	})
	return slices.DeleteFunc(traits, func(t trait) bool {
		own := t(tester)
		return own == "" || own != value && (IsUniqueID(value) || !strings.EqualFold(own, value))
	})
}

// trimSubjectKind is like subjectValue, but for a link whose protocol is no longer known.
func trimSubjectKind(subject string) string {
	for _, prefix := range []string{directory.SubjectID, directory.SubjectName, directory.SubjectAddress} {
		if value, ok := strings.CutPrefix(subject, prefix); ok {
			return value
		}
	}
	return subject
}

// traceKeptID returns the ID that the same issuer has sent before in the same claim or attribute, if that ID stays the same. The
// tester shows whether it does. If the tester had no such ID, it stays unless it can depend on the client.
func (p *predictor) traceKeptID(tester *person, id directory.AccountID) []trait {
	isSAML := p.Connection.IsSAML()
	earlier := func(who *person) string {
		switch link := who.linkAt(p.Connection.Issuer); {
		case link.Subject == "":
		case link.Account.Source == id.Source:
			return subjectValue(isSAML, link.Subject)
		case link.Account.Other.Source == id.Source:
			return subjectValue(isSAML, link.Account.Other.Subject)
		case id.Source == directory.SourceNameID && !link.Account.Recorded && strings.HasPrefix(link.Subject, directory.SubjectName):
			return subjectValue(isSAML, link.Subject)
		case !isSAML && who.Source == directory.SourceJIT && id.Subject == p.Identity.ExternalID:
			return who.ExternalID
		}
		return ""
	}
	mayChange := !p.Identity.HasPublicSubjects &&
		(id.Source == directory.SourceSub || strings.HasSuffix(id.Source, "pairwise-id"))
	if own := earlier(tester); own == p.valueOf(id) || own == "" && !mayChange {
		return []trait{earlier}
	}
	return nil
}

// predict returns the identity that the sample's identity provider would send for a person.
func (p *predictor) predict(who *person) Identity {
	valueFor := func(traits []trait, source string) string {
		for _, t := range traits {
			if value := t(who); value != "" {
				return value
			}
		}
		return "unknown " + source + " of " + string(who.ID)
	}
	sample := &p.Identity
	id := *sample
	id.IDs, id.ExternalID, id.UserNames, id.Emails = nil, "", nil, nil
	for i, sent := range sample.IDs {
		value := valueFor(p.ids[i], sent.Source)
		kind := strings.TrimSuffix(sent.Subject, p.valueOf(sent))
		id.IDs = append(id.IDs, directory.AccountID{Source: sent.Source, Subject: kind + value})
		if strings.EqualFold(p.valueOf(sent), sample.ExternalID) && (!p.Connection.IsSAML() || len(value) >= MinUniqueID) {
			id.ExternalID = value
		}
	}
	if sample.NameID != "" {
		id.NameID = valueFor(p.nameID, directory.SourceNameID)
	}
	for _, traits := range p.userNames {
		id.UserNames = append(id.UserNames, valueFor(traits, "name"))
	}
	if len(sample.Emails) > 0 && who.address != "" {
		id.Emails = []string{valueFor(p.address, "address")}
	}
	if sample.Name != "" {
		id.Name = cmp.Or(who.linkAt(p.Connection.Issuer).Account.Name, who.PersonalName())
	}
	return id
}
