package importer

import (
	"cmp"
	"regexp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// personRow is the import row for one user, together with the fields parsed from its SCIM resource.
type personRow struct {
	*api.ImportPerson
	command.UserFields // zero if the row has no resource
}

// isUnverified reports whether the row marks its email address as unverified.
func (r *personRow) isUnverified() bool { return r.EmailUnverified != nil && *r.EmailUnverified }

// isInactive reports whether the row marks its user as inactive. A row without a resource has no state.
func (r *personRow) isInactive() bool { return r.UserName != "" && !r.Active }

// grantsAccess reports whether the row has any teams, roles or linked accounts.
func (r *personRow) grantsAccess() bool { return len(r.In)+len(r.Roles)+len(r.Accounts) > 0 }

// confirmsUserEmail reports whether the row states that the user's email address has been verified.
func (r *personRow) confirmsUserEmail(user *directory.User) bool {
	return r.EmailUnverified != nil && !*r.EmailUnverified && r.email() == user.Email() && r.UserName != ""
}

func (r *personRow) email() string {
	if len(r.Emails) == 0 {
		return ""
	}
	return r.Emails[0]
}

// names returns the row's user name and its address, case-folded.
func (r *personRow) names() []string {
	names := slices.Compact([]string{r.UserNameKey, r.email()})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func (p *Part) importPerson(in *api.ImportPerson, row *api.ImportOutcome) error {
	r := &personRow{ImportPerson: in}
	if len(in.Resource) > 0 {
		var ignored []string
		var err error
		if r.UserFields, ignored, err = p.parseUser(in.Resource); err != nil {
			return err
		}
		noteIgnoredAttributes(row, ignored)
	}
	d, err := p.decide(r)
	switch {
	case err != nil:
		return err
	case d.reason == "":
		return p.applyPerson(d.user, r, row)
	case d.user == nil:
		*row = p.describeRefusal(d)
		return nil
	}
	// A row that would change nothing is harmless, so that a repeated import asks no question.
	before := len(p.Draft.steps)
	if err := p.applyPerson(d.user, r, row); err != nil || len(p.Draft.steps) == before {
		return err
	}
	err = p.Draft.rollBack(before)
	*row = p.describeRefusal(d)
	return err
}

// applyPerson adds a row's data to a user. If the user is nil, it creates one.
func (p *Part) applyPerson(user *directory.User, r *personRow, row *api.ImportOutcome) (err error) {
	if user == nil {
		row.Outcome = api.ImportCreated
		user, err = p.createUser(r)
	}
	if err == nil && user.EmailUnverified && r.confirmsUserEmail(user) && !p.shouldHandOverToIdP(user, r) {
		user, err = p.replaceUser(user, &command.ReplaceUser{UserFields: command.UserFieldsOf(user), VerifyEmail: true})
	}
	if err == nil && r.SCIMID != "" {
		user, err = p.handOverToIdP(user, r, row)
	}
	if err != nil {
		return err
	}
	row.ID, row.Active = string(user.ID), user.Active
	if err := p.setReferenceID(directory.ReferenceUser, row.ID, r.ReferenceID); err != nil {
		return err
	}
	noteAccessDifferences(user, r, row)
	if user.IsActiveAtSource() && r.isInactive() && r.grantsAccess() {
		// An import does not deactivate users, so this user could use access that the source denies.
		addNote(row, "skipped the teams, roles and linked accounts because the user is inactive in the source")
		return nil
	}
	p.addToTeams(user, r.In, row)
	p.grantRoles(user, r.Roles, row)
	p.linkAccounts(user, r, row)
	p.addToSignInGroups(user, r.In, row)
	return nil
}

// findUserByID returns the existing user with one of the row's own IDs, or nil.
func (p *Part) findUserByID(r *personRow) (*directory.User, error) {
	o := p.currentOrg()
	provisioned, _ := o.ResolveSCIMID(false, r.SCIMID)
	referred, _ := o.ResolveReferenceID(directory.ReferenceUser, r.ReferenceID)
	for _, id := range []directory.ResourceID{
		provisioned, directory.ResourceID(referred), directory.ResourceID(r.ID), p.deriveUserID(r),
	} {
		if user, ok := o.User(id); ok {
			return user, nil
		}
		if o.IsIDInUse(id) || p.Draft.fork.IsErased(p.Organization, id) {
			return nil, conflictErrorf("the user was deleted from this organization")
		}
	}
	return nil, nil
}

// deriveUserID derives a stable user ID from the row, so that later imports can recognize and skip an erased person. It
// returns "" if the row has no reference ID or SCIM ID.
func (p *Part) deriveUserID(r *personRow) directory.ResourceID {
	switch {
	case r.ReferenceID != "":
		return directory.ResourceID(seal.DeriveID("imported", string(p.Organization), r.ReferenceID))
	case r.SCIMID != "":
		return directory.ResourceID(seal.DeriveID("imported by SCIM id", string(p.Organization), r.SCIMID))
	}
	return ""
}

var uuidPattern = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// newUserID returns the ID for a new user. User IDs appear in the "sub" claim, so the row's ID is reused only if it is
// a UUID that is unique in the region.
func (p *Part) newUserID(r *personRow) directory.ResourceID {
	rowID := directory.ResourceID(r.ID)
	if !uuidPattern.MatchString(r.ID) || p.currentOrg().IsIDInUse(rowID) || p.foreignIDs()[rowID] {
		return cmp.Or(p.deriveUserID(r), directory.ResourceID(p.NewID()))
	}
	return rowID
}

// findForeignIDs returns the IDs in the rows that other organizations use.
func (p *Part) findForeignIDs(people []api.ImportPerson) map[directory.ResourceID]bool {
	ids := collections.Map(people, func(person api.ImportPerson) directory.ResourceID { return directory.ResourceID(person.ID) })
	return p.Draft.base.FindIDsInOtherOrganizations(p.Organization, ids)
}

func (p *Part) createUser(r *personRow) (*directory.User, error) {
	o := p.currentOrg()
	cmd := &command.CreateUser{
		ID: p.newUserID(r), Source: directory.SourceInvited, UserFields: r.UserFields, EmailUnverified: r.isUnverified(),
	}
	switch {
	case r.UserName == "":
		return nil, conflictErrorf("the row has no email address, and no existing user has this ID")
	case r.SCIMID != "":
		cmd.Source = directory.SourceSCIM
	case o.Record().AccountKind(r.UserNameKey) != directory.AccountNone:
		return nil, conflictErrorf("the email address belongs to the root user or a break-glass account")
	case r.ProviderOnly && len(r.Accounts) > 0, r.ProviderPending:
		// The user must sign in through an identity provider, even if that provider is not connected yet.
		cmd.Source = directory.SourceJIT
	case directory.EmailDomain(r.UserName) == "" || !slices.Equal(r.Emails, []string{r.UserNameKey}):
		return nil, conflictErrorf("the user would be unable to sign in; specify exactly one email address and a user name that matches that address")
	}
	err := p.apply(cmd)
	user, _ := p.currentOrg().User(cmd.ID)
	return user, err
}

// noteAccessDifferences adds a note for each access-related difference between the user and the row.
func noteAccessDifferences(user *directory.User, r *personRow, row *api.ImportOutcome) {
	if r.ID != "" && r.ID != string(user.ID) {
		addNote(row,
			"applications will see a new sub claim for this user. The original ID is preserved only if the user is new and the ID is a UUID that no other organization uses")
	}
	if user.Is(directory.Blocked) {
		addNote(row, "the user is blocked, and stays blocked")
	}
	switch isActive := user.IsActiveAtSource(); {
	case r.UserName == "" || isActive == r.Active:
	case isActive && user.Source == directory.SourceSCIM:
		addNote(row,
			"the existing user is still active; to revoke access, deactivate the user again at the identity provider")
	case isActive:
		addNote(row,
			"the existing user is still active; to revoke their access, run 'domicile user update --active false'")
	default:
		addNote(row, "the existing user is inactive and was not reactivated")
	}
	if r.isUnverified() && user.EmailUnverified && user.Email() != "" {
		addNote(row, "the email address is unverified in the source and remains unverified; "+trustHint)
	}
	if user.Source == directory.SourceInvited && (r.ProviderOnly && len(r.Accounts) > 0 || r.ProviderPending) {
		addNote(row,
			"the user already existed and can still sign in with an emailed code; to prevent this, require single sign-on")
	}
	if len(r.Emails) > 0 && !slices.Contains(user.Emails, r.Emails[0]) {
		addNote(row, "the existing user has a different email address, which was not changed")
	}
}

func (p *Part) addToTeams(user *directory.User, memberships []api.ImportPlace, row *api.ImportOutcome) {
	for _, membership := range memberships {
		target, ok := p.resolveTeam(membership, row)
		if target.signInGroup != nil && !user.AlwaysGetsSignInGroups() {
			target = p.preferSCIMGroup(target)
		}
		if !ok || (target.signInGroup != nil && p.followsSignIns(target, user)) {
			continue
		}
		if p.followsSignIns(target, user) {
			// A manual membership would remain after the identity provider has removed the user from the group.
			addNote(row, "skipped a membership because sign-ins decide who is in that team")
			continue
		}
		grant := command.Grant{
			User: user.ID, Team: target.id, Role: cmp.Or(directory.RoleID(membership.Role), directory.RoleMember),
		}
		if target.group != "" && user.Source == directory.SourceSCIM {
			p.addMember(target.group, user.ID, row)
			if grant.Override = true; grant.Role == directory.RoleMember {
				// The group already grants the member role. Other roles are granted below as overrides, which end with
				// the group membership.
				continue
			}
		}
		p.grantRole(user, grant, row, "a membership")
		if !grant.Override && (target.signInGroup != nil || p.getsGroupsAtSignIn(user)) {
			p.noteManualMembership(user, row)
		}
	}
}

func (p *Part) grantRoles(user *directory.User, roles []string, row *api.ImportOutcome) {
	for _, role := range roles {
		if id := directory.RoleID(role); id != directory.RoleMember {
			p.grantRole(user, command.Grant{User: user.ID, Role: id}, row, "a role")
		}
	}
}

// grantRole creates a manual role assignment, unless the user already has that role or a higher one.
func (p *Part) grantRole(user *directory.User, grant command.Grant, row *api.ImportOutcome, description string) {
	old, has := p.currentOrg().Grant(&directory.Grant{
		User: user.Number, Team: grant.Team, Override: grant.Override, Role: grant.Role,
	})
	if has && old.Role.Rank() >= grant.Role.Rank() {
		return
	}
	if doubt := p.explainPossibleLoss(user, grant); doubt != "" && !p.regrant {
		addNote(row, "skipped %s because %s; %s", p.describeGrant(grant), doubt, api.ImportNeedsRegrant)
		return
	}
	p.applyOptionalStep(&command.ChangeGrants{Put: []command.Grant{grant}}, row, description)
}
