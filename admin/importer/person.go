package importer

import (
	"cmp"
	"regexp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// arrival is a person's row with what its resource says.
type arrival struct {
	*api.ImportPerson
	command.UserFields // zero where the row has no resource
}

// unverified reports whether the source marks the row's address as unverified.
func (a *arrival) unverified() bool { return a.EmailUnverified != nil && *a.EmailUnverified }

// verified reports whether the source states that it has verified this user's address.
func (a *arrival) verified(user *directory.User) bool {
	return a.EmailUnverified != nil && !*a.EmailUnverified && a.email() == user.Email() && a.UserName != ""
}

func (a *arrival) email() string {
	if len(a.Emails) == 0 {
		return ""
	}
	return a.Emails[0]
}

func (p *Part) person(in *api.ImportPerson, row *api.ImportOutcome) error {
	a := &arrival{ImportPerson: in}
	if len(in.Resource) > 0 {
		var leftOut []string
		var err error
		if a.UserFields, leftOut, err = p.Resources.ReadUser(p.now(), in.Resource); err != nil {
			return err
		}
		noteLeftOut(row, leftOut)
	}
	user, err := p.find(a)
	if err == nil && user == nil {
		row.Outcome = api.ImportCreated
		user, err = p.create(a)
	}
	if err == nil && user.EmailUnverified && a.verified(user) && !p.takesOver(user, a) {
		user, err = p.replace(user, &command.ReplaceUser{UserFields: command.FieldsOf(user), VerifyEmail: true})
	}
	if err == nil && in.SCIMID != "" {
		user, err = p.handOver(user, a)
	}
	if err != nil {
		return err
	}
	row.ID = string(user.ID)
	if err := p.refer(directory.OfUser, row.ID, in.ReferenceID); err != nil {
		return err
	}
	compare(user, a, row)
	p.join(user, in.In, row)
	p.giveRoles(user, in.Roles, row)
	p.link(user, a, row)
	return nil
}

// find returns the existing user for a row, by one of its ids, else by address; nil if there is none.
func (p *Part) find(a *arrival) (*directory.User, error) {
	o := p.now()
	provisioned, _ := o.BySCIMID(false, a.SCIMID)
	referred, _ := o.ByReferenceID(directory.OfUser, a.ReferenceID)
	for _, id := range []directory.ResourceID{provisioned, directory.ResourceID(referred), directory.ResourceID(a.ID), p.derivedID(a)} {
		if user, ok := o.User(id); ok {
			return user, p.agrees(user, a)
		}
		if o.Taken(id) || p.Draft.view.Erased(p.Organization, id) {
			return nil, refuse("the person was deleted here")
		}
	}
	// This precedes the match by address: a new holder of the address must not get the erased person's roles.
	if p.Draft.view.ErasedIdentity(p.Organization, a.ReferenceID, a.SCIMID, append([]string{a.UserNameKey}, a.Emails[:min(1, len(a.Emails))]...)...) {
		return nil, refuse("somebody with this id or address was deleted here, and erased; if this is another person, invite them, " +
			"and give them the row's id as reference id")
	}
	user, err := p.byAddress(a)
	if err != nil {
		return nil, err
	}
	if user == nil {
		return nil, p.checkProvider(a)
	}
	return user, p.mayMatch(user, a)
}

// agrees refuses a row with one person's id and another one's name or address: it is unclear who should get its roles.
func (p *Part) agrees(user *directory.User, a *arrival) error {
	o := p.now()
	other, taken := o.UserByName(a.UserNameKey)
	if !taken && len(a.Emails) > 0 && !slices.Contains(user.Emails, a.Emails[0]) {
		for other = range o.UsersByEmail(a.Emails[0]) {
			taken = true
			break
		}
	}
	if taken && other.ID != user.ID && !slices.Contains(user.Emails, a.UserNameKey) {
		return refuse("the id is that of %s, and the address or user name is somebody else's", user.UserName)
	}
	return nil
}

// derivedID is the same for a row in each run, so that an erased person is not imported again. It is empty if the row has no id.
func (p *Part) derivedID(a *arrival) directory.ResourceID {
	switch {
	case a.ReferenceID != "":
		return directory.ResourceID(seal.IDOf("imported", string(p.Organization), a.ReferenceID))
	case a.SCIMID != "":
		return directory.ResourceID(seal.IDOf("imported by SCIM id", string(p.Organization), a.SCIMID))
	}
	return ""
}

var uuid = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// newID is the row's own id if that can serve as sub, which must be unique in the region.
func (p *Part) newID(a *arrival) directory.ResourceID {
	own := directory.ResourceID(a.ID)
	free := uuid.MatchString(a.ID)
	for o := range p.Draft.view.Organizations() {
		if free = free && !o.Taken(own); !free {
			return cmp.Or(p.derivedID(a), directory.ResourceID(p.NewID()))
		}
	}
	return own
}

func (p *Part) create(a *arrival) (*directory.User, error) {
	o := p.now()
	made := &command.CreateUser{ID: p.newID(a), Source: directory.SourceInvited, UserFields: a.UserFields, EmailUnverified: a.unverified()}
	switch {
	case a.UserName == "":
		return nil, refuse("the person has no e-mail address, and nobody with this id is here")
	case a.unverified() && p.Draft.view.Level() < command.TenthLevel:
		return nil, refuse("the address is unverified, which the region can record once all of its nodes run this release: import again then")
	case a.SCIMID != "":
		made.Source = directory.SourceSCIM
	case o.Record().AccountKind(a.UserNameKey) != directory.AccountNone:
		return nil, refuse("this is the root user's address, or a break-glass address")
	case a.ProviderOnly && len(a.Accounts) > 0, a.ProviderPending: // even if the connection is still missing
		made.Source = directory.SourceJIT
	case directory.EmailDomain(a.UserName) == "" || !slices.Equal(a.Emails, []string{a.UserNameKey}):
		return nil, refuse("the person could not sign in: their user name must be their one e-mail address")
	}
	err := p.must(made)
	user, _ := p.now().User(made.ID)
	return user, err
}

// compare reports differences between an existing person and their row that affect access.
func compare(user *directory.User, a *arrival, row *api.ImportOutcome) {
	if a.ID != "" && a.ID != string(user.ID) {
		note(row, "applications get a new sub: the id is no UUID, another organization has it, or the person was here before")
	}
	switch {
	case a.UserName == "" || user.Active == a.Active:
	case user.Active && user.Source == directory.SourceSCIM:
		note(row, "the person is active here, and stays so: to end their access, deactivate them again at the identity provider")
	case user.Active:
		note(row, "the person is active here, and stays so: to end their access, run domicile user update --active false")
	default:
		note(row, "the person is inactive here, and stays so")
	}
	if a.unverified() && user.EmailUnverified && user.Email() != "" {
		note(row, "the address is unverified, and does not count as verified here; "+trustHint)
	}
	if user.Source == directory.SourceInvited && (a.ProviderOnly && len(a.Accounts) > 0 || a.ProviderPending) {
		note(row, "the person was here before, and can still sign in with a code by email: to prevent that, require single sign-on")
	}
	if len(a.Emails) > 0 && !slices.Contains(user.Emails, a.Emails[0]) {
		note(row, "the person has another address here, and keeps it")
	}
}

func (p *Part) join(user *directory.User, places []api.ImportPlace, row *api.ImportOutcome) {
	for _, place := range places {
		in, ok := p.placed(place, row)
		if !ok {
			continue
		}
		grant := command.Grant{User: user.ID, Team: in.id, Role: cmp.Or(directory.RoleID(place.Role), directory.RoleMember)}
		if in.group != "" && user.Source == directory.SourceSCIM {
			p.addMember(in.group, user.ID, row)
			if grant.Override = true; grant.Role == directory.RoleMember { // another role ends with the membership
				continue
			}
		}
		p.give(user, grant, row, "a membership")
	}
}

func (p *Part) giveRoles(user *directory.User, roles []string, row *api.ImportOutcome) {
	for _, role := range roles {
		if id := directory.RoleID(role); id != directory.RoleMember {
			p.give(user, command.Grant{User: user.ID, Role: id}, row, "a role")
		}
	}
}

// give makes a manual assignment, unless the person already has it or a higher role.
func (p *Part) give(user *directory.User, grant command.Grant, row *api.ImportOutcome, what string) {
	old, has := p.now().Grant(&directory.Grant{User: user.Number, Team: grant.Team, Override: grant.Override, Role: grant.Role})
	if !has || old.Role.Rank() < grant.Role.Rank() {
		p.may(&command.ChangeGrants{Put: []command.Grant{grant}}, row, what)
	}
}

// maxSubject is that of OpenID Connect Core §2.
const maxSubject = 255

func (p *Part) link(user *directory.User, a *arrival, row *api.ImportOutcome) {
	for _, account := range a.Accounts {
		switch connection, there := Connection(p.now(), account.Issuer, account.ClientID); {
		case account.Subject == "" || len(account.Subject) > maxSubject:
			note(row, "without a linked account: its subject must have 1 to %d characters", maxSubject)
		case a.unverified() && !user.EmailUnverified && p.linked(user, account):
			note(row, "an account with an unverified address is linked to %s: if it is not theirs, run domicile link delete", user.UserName)
		case a.unverified() && !user.EmailUnverified: // This also keeps a second run from undoing a takeover.
			note(row, "without a linked account: its address is unverified, and the person here may be somebody else; "+trustHint)
		case there:
			p.may(&command.PutLink{Connection: connection.ID, Subject: account.Subject, User: user.ID, Unverified: a.unverified()}, row, "a linked account")
		case !p.dryRun:
			note(row, "without a linked account: the organization has no such connection")
		}
	}
}

// linked reports whether an account is linked to the user.
func (p *Part) linked(user *directory.User, account api.ImportAccount) bool {
	connection, ok := Connection(p.now(), account.Issuer, account.ClientID)
	if !ok {
		return false
	}
	link, ok := p.now().Link(connection.ID, connection.Issuer, account.Subject)
	return ok && link.User == user.ID
}

// Connection finds an organization's connection by client id and issuer, in any usual spelling of the issuer.
func Connection(o *state.Organization, issuer, clientID string) (*directory.Connection, bool) {
	for connection := range o.Connections() {
		if _, err := directory.AdoptIssuer(issuer, connection.Issuer); err == nil && connection.ClientID == clientID {
			return connection, true
		}
	}
	return nil, false
}
