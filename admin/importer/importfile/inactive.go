package importfile

import (
	"cmp"
	"iter"
	"slices"

	"domicile/internal/api"
	"domicile/text"
)

// This file keeps a row from granting access to an existing user whom another row marks as inactive or deleted. Only the region can
// tell that a row with an address and a row with an ID are the same user.

// addDeletedUser remembers the user of a deleted row, or of an inactive one that is invalid, unless the row may stand for an ended
// membership, role or account.
func (p *Plan) addDeletedUser(r *row) {
	// A deletion often clears or replaces other cells, so each identifier is read on its own.
	kind, _ := text.LookupKind("email")
	address, err := kind.Parse(cmp.Or(r.get("email"), r.get("user_name")))
	if err != nil {
		address = ""
	}
	ids := api.ImportPerson{ReferenceID: r.get("id"), SCIMID: r.get("scim_id")}
	listsAccess := !r.hasColumn("email") && !r.hasColumn("user_name") && slices.ContainsFunc([]string{"role", "teams", "subject"}, r.hasColumn)
	if address+ids.ReferenceID+ids.SCIMID == "" || r.get("team")+r.get("team_id")+r.get("team_scim_id") != "" ||
		listsAccess || r.listsConnections() {
		return
	}
	person := (&profile{email: address}).toPerson(r.source(), ids)
	person.isDeleted = true
	p.addLeavers(r.namedOrganization(), person)
}

// addLeavers remembers leavers under the name that their rows give the organization, which may be shared by several.
func (p *Plan) addLeavers(named api.ImportOrganization, people ...*Person) {
	if named.New = nil; named.KnownAs+named.ReferenceID == "" {
		named.KnownAs = p.options.Organization
	}
	if len(people) == 0 || named.KnownAs+named.ReferenceID == "" {
		return
	}
	if named.IgnoreNames && named.KnownAs != "" && named.ReferenceID != "" { // The slug's organization may have an ID from another system.
		p.addLeavers(api.ImportOrganization{KnownAs: named.KnownAs, IgnoreNames: true}, people...)
	}
	if p.leavers[named] == nil {
		p.leavers[named] = &Organization{ImportOrganization: named}
		p.Leavers = append(p.Leavers, p.leavers[named])
	}
	p.leavers[named].People = append(p.leavers[named].People, people...)
}

// addMergedLeavers adds the leavers from all formats, with the identifiers that several rows have contributed.
func (p *Plan) addMergedLeavers(o *Organization) {
	if o.IgnoreNames {
		p.aliases.add("", o.KnownAs, o.ReferenceID)
	} else {
		p.aliases.add(o.KnownAs, "", o.ReferenceID)
	}
	p.addLeavers(o.ImportOrganization, o.selectPeople((*Person).isLeaver)...)
}

func (p *Person) isLeaver() bool { return p.inactiveAt != "" || p.isDeleted }

// LeaverSource returns the row that marks a leaver as inactive or deleted.
func (p *Person) LeaverSource() Source {
	return Source{cmp.Or(p.inactiveAt, p.Location), p.Description}
}

// Grantees returns the people who are not leavers, and have teams, roles or linked accounts.
func (o *Organization) Grantees() []*Person {
	return o.selectPeople(func(p *Person) bool { return !p.isLeaver() && len(p.In)+len(p.Roles)+len(p.Accounts) > 0 })
}

func (o *Organization) selectPeople(keep func(*Person) bool) []*Person {
	return slices.DeleteFunc(slices.Clone(o.People), func(p *Person) bool { return !keep(p) })
}

// Overrules reports whether a leaver's row applies to another row of the same user. A deleted row yields to a current row with an
// address, because the user may have been created again.
func (p *Person) Overrules(other *Person) bool { return !p.isDeleted || other.name == "" }

// DropAccess removes the person's teams, roles and linked accounts.
func (p *Person) DropAccess() {
	for _, account := range p.Accounts {
		p.skipAccount(account)
	}
	p.In, p.listed, p.Roles, p.Accounts = nil, nil, nil, nil
}

// leaverIdentifiers returns what may identify a leaver on its own, because the region rejects a row if it cannot store one of its IDs.
func (p *Person) leaverIdentifiers() (identifiers []api.ImportPerson) {
	if !p.isLeaver() {
		return nil
	}
	if p.name != "" {
		identifiers = append(identifiers, api.ImportPerson{Resource: p.Resource})
	}
	if p.ReferenceID != "" && p.SCIMID != "" {
		identifiers = append(identifiers, api.ImportPerson{ReferenceID: p.ReferenceID}, api.ImportPerson{SCIMID: p.SCIMID})
	}
	return identifiers
}

// SplitIntoLookups is like SplitIntoParts, but its requests hold only the given people, without their access. A dry run of them shows
// which user each person is. A leaver is also looked up by single identifiers, which is safe because it only restricts access.
func (o *Organization) SplitIntoLookups(people []*Person) iter.Seq[*Part] {
	lookup := &Organization{ImportOrganization: o.ImportOrganization}
	originals := make(map[*Person]*Person)
	seen := make(map[*Person]bool)
	people = slices.DeleteFunc(slices.Clone(people), func(p *Person) bool {
		isRepeated := seen[p]
		seen[p] = true
		return isRepeated
	})
	for _, person := range people {
		bare := new(*person)
		bare.DropAccess()
		bare.ExternalIDs, bare.SkippedAccounts = nil, nil
		lookup.People, originals[bare] = append(lookup.People, bare), person
	}
	for _, person := range people {
		for _, identifier := range person.leaverIdentifiers() {
			bare := &Person{ImportPerson: identifier}
			lookup.People, originals[bare] = append(lookup.People, bare), person
		}
	}
	return func(yield func(*Part) bool) {
		for part := range lookup.SplitIntoParts() {
			for i, bare := range part.SourcePeople {
				part.SourcePeople[i] = originals[bare]
			}
			if part.DryRun = true; !yield(part) {
				return
			}
		}
	}
}
