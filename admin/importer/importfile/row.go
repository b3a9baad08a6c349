package importfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/text"
)

func (r *row) source() Source {
	return Source{
		r.where, directory.Truncate(cmp.Or(r.get("email"), r.get("user_name"), r.get("id"), r.get("team"),
			r.get("organization")), 254),
	}
}

// getSingleLine returns the value of a human-readable field, normalized to a single line.
func (r *row) getSingleLine(field string) string {
	name, _ := text.ParseName(strings.Join(strings.Fields(r.get(field)), " "))
	return name
}

// reformattedNumber matches numbers that a spreadsheet has reformatted, such as 1.2E+11, 1,234,567 or 4711.0.
var reformattedNumber = regexp.MustCompile(`^(\d([.,]\d+)?[eE]\+\d+|\d{1,3}([., '’\x{a0}\x{202f}]\d{3})+([.,]0+)?|\d+[.,]0+)$`)

// spreadsheetError matches the error values that spreadsheets display, in several languages. Examples are #N/A, #REF!,
// #NAME?, Err:502, and ##### in a narrow column.
var spreadsheetError = regexp.MustCompile(`^(#(N/[ADB]|NV|GETTING_DATA)|#[¡¿]?[\p{Lu}/0]{3,12}[!?]|#{3,}|Err:\d{3})$`)

// typeName matches the type names that PowerShell and JavaScript print instead of a list or object.
var typeName = regexp.MustCompile(`^(System\.(\w+\[\]|Collections\..*)|Microsoft\.[\w.]+Collection|\[object Object\](,\[object Object\])*)$`)

// checkCells rejects a row if a mapped column contains a formula error or a type name. Otherwise, rows with the same
// error text would be merged into one user or team.
func (r *row) checkCells() error {
	var problems []string
	for field := range r.columns {
		switch cell := r.get(field); {
		case spreadsheetError.MatchString(cell) ||
			field == "teams" && slices.ContainsFunc(parseList(cell), spreadsheetError.MatchString):
			problems = append(problems,
				field+" "+directory.Truncate(cell, 40)+
					" is a spreadsheet error, not a value; fix the formula or clear the cell")
		case typeName.MatchString(cell):
			problems = append(problems,
				field+" "+directory.Truncate(cell, 40)+
					" is a type name, not a list of values; export the file again with the values separated by semicolons")
		}
	}
	if len(problems) > 0 {
		return errors.New(slices.Min(problems))
	}
	return nil
}

// checkIDs rejects invalid IDs. It also rejects IDs that a spreadsheet has reformatted, because they could match
// another user's row.
func (r *row) checkIDs() error {
	for _, field := range []string{
		"id", "scim_id", "external_id", "subject", "team_id", "team_scim_id", "organization_id", "organization",
	} {
		if id := r.get(field); reformattedNumber.MatchString(id) {
			return fmt.Errorf("%s %s looks like a number that was reformatted by a spreadsheet; format the column as text and export again", field, id)
		}
	}
	for _, field := range []string{"id", "team_id", "organization_id", "same_as"} {
		if err := directory.ValidateReferenceID(r.get(field)); err != nil {
			return fmt.Errorf("%s must be at most %d characters and must not contain spaces", field, directory.MaxReferenceID)
		}
	}
	return nil
}

// addRow adds the contents of a row: an organization, its connection, a person, teams, and the person's memberships.
func (p *Plan) addRow(r *row) error {
	if err := cmp.Or(r.checkCells(), r.checkIDs()); err != nil {
		return err
	}
	p.aliases.add(r.getSingleLine("organization"), r.get("organization_slug"), r.get("organization_id"))
	if deleted, err := r.isFlagSet("deleted"); err != nil {
		return err
	} else if deleted {
		p.addNote(r.source(), "rows marked as deleted are not imported")
		p.addDeletedUser(r)
		return nil
	}
	person, err := r.parsePerson(p.options.TrustEmails)
	if err != nil {
		if inactive, _ := r.isInactive(); inactive {
			p.addDeletedUser(r)
		}
		return err
	}
	grantsNothing := false
	if person != nil && r.listsMemberships() && r.get("team")+r.get("team_id")+r.get("team_scim_id") != "" {
		grantsNothing, person.inactive = p.readMembershipState(r)
	}
	if grantsNothing && !person.inactive && person.EmailUnverified == nil && r.get("subject") == "" {
		return nil // The row neither grants nor restricts anything.
	}
	if person != nil && person.inactive { // This also applies if the row is rejected.
		person.inactiveAt = person.Location
		p.addLeavers(r.namedOrganization(), person)
	}
	o, err := p.resolveRowOrganization(r)
	if err == nil {
		err = r.addSCIMEndpoint(o)
	}
	if err != nil {
		return err
	}
	entityID, err := p.findEntityID(r, o)
	if err != nil {
		return err
	}
	connection, err := r.parseConnection(entityID, person != nil)
	if err != nil {
		return err
	} else if connection != nil {
		o.addConnection(connection)
	} else if r.hasSettings() {
		p.addNote(r.source(), "skipped the settings of a connection, because the row has no issuer or idp_entity_id")
	}
	if person != nil {
		subject, isRead, err := r.parseSubject(connection)
		if err != nil {
			return err
		}
		if person, err = o.addPerson(person); err != nil {
			return err
		}
		if r.get("scim_id") == "" { // Otherwise, the resource has it.
			checkExternalID(&person.ImportPerson, r.get("external_id"))
		}
		p.addAccount(r, person, connection, subject, isRead)
		if grantsNothing {
			return nil
		}
		for _, role := range parseList(r.get("role")) {
			person.Roles = appendUnique(person.Roles, parseRole(role))
		}
	}
	p.addTeams(r, o, person)
	return nil
}

// addAccount adds the result of parseSubject to the row's user. The connection may be nil.
func (p *Plan) addAccount(r *row, person *Person, connection *Connection, subject string, isRead bool) {
	if slices.ContainsFunc([]string{"email_verified", "verified_emails", "unverified_emails"}, r.hasColumn) {
		person.statesVerification = true
	}
	if connection != nil {
		person.connections = appendUnique(person.connections, connection.client())
	}
	switch {
	case subject == "":
	case connection == nil:
		checkExternalID(&person.ImportPerson, subject)
		p.addNote(r.source(),
			"skipped the subject because the row has no issuer or idp_entity_id; the row does not restrict the user to single sign-on")
	case !isRead:
		checkExternalID(&person.ImportPerson, subject)
		person.ProviderOnly, person.ProviderPending = true, true
		p.addNote(r.source(), "skipped the subject because oid is read only from Entra ID; the first sign-in finds the user by email address")
	default:
		person.Accounts = appendUnique(person.Accounts, connection.Account(subject))
		person.ProviderOnly = true
		person.linkedAt = cmp.Or(person.linkedAt, r.where)
	}
}

// readMembershipState reads the state columns of a valid row in a table of memberships. The status is the membership's,
// because a user who has left one team must not be locked out. A flag such as "locked" is the user's. A row with
// such a flag grants nothing either, because the flag may mean that the membership has ended.
func (p *Plan) readMembershipState(r *row) (grantsNothing, userDisabled bool) {
	leftTeam, _ := r.hasInactiveStatus()
	if leftTeam {
		p.addNote(r.source(), "inactive memberships are not imported; to import the user as inactive, mark them in the table of users")
	}
	if userDisabled, _ = r.isFlagSet("disabled"); userDisabled {
		p.addNote(r.source(),
			"the row marks the user as disabled and grants no team; if only the membership has ended, use --column deleted=HEADER")
	}
	return leftTeam || userDisabled, userDisabled
}

func (p *Plan) addTeams(r *row, o *Organization, person *Person) {
	var teams []*Team
	if ids := (api.ImportTeam{ReferenceID: r.get("team_id"), SCIMID: r.get("team_scim_id")}); r.getSingleLine("team")+
		ids.ReferenceID+ids.SCIMID != "" {
		teams = append(teams, newTeam(r.where, r.getSingleLine("team"), ids))
		teams[0].value, _ = text.ParseName(r.get("team"))
	}
	for _, name := range p.parseTeams(r.get("teams")) {
		team := newTeam(r.where, name, api.ImportTeam{})
		team.value, teams = name, append(teams, team)
	}
	role := parseRole(r.get("team_role"))
	if !directory.RoleID(role).IsTeamRole() {
		p.addNote(r.source(),
			fmt.Sprintf("skipped the team role %q; valid roles are member and administrator",
				directory.Truncate(role, 63)))
		role = string(directory.RoleMember)
	}
	for _, team := range teams {
		index, err := o.addTeam(team)
		switch {
		case err != nil:
			p.addRejection(team.Source, err)
		case person != nil:
			place := api.ImportPlace{Team: index, Role: role}
			person.In, person.listed = appendUnique(person.In, place), append(person.listed, listedTeam{place, team.value})
		}
	}
}

// parsePerson returns the person that the row describes, or nil if it does not describe one.
func (r *row) parsePerson(trustEmails bool) (*Person, error) {
	if r.listsConnections() {
		return nil, nil
	}
	ids := api.ImportPerson{ReferenceID: r.get("id"), SCIMID: r.get("scim_id"), KeepAttributes: r.get("scim_id") != ""}
	if ids.SameAs = r.get("same_as"); strings.EqualFold(ids.SameAs, api.ImportAsNew) {
		ids.SameAs = api.ImportAsNew
	}
	prof := profile{
		name:           r.getSingleLine("name"),
		givenName:      r.getSingleLine("given_name"),
		familyName:     r.getSingleLine("family_name"),
		title:          r.getSingleLine("title"),
		locale:         r.get("locale"),
		timeZone:       r.get("time_zone"),
		department:     r.getSingleLine("department"),
		division:       r.getSingleLine("division"),
		costCenter:     r.get("cost_center"),
		employeeNumber: r.get("employee_number"),
	}
	address := r.get("email")
	if ids.SCIMID != "" {
		prof.userName, prof.externalID = r.get("user_name"), r.get("external_id")
	} else if !r.hasColumn("email") {
		address = r.get("user_name")
	}
	var err error
	kind, _ := text.LookupKind("email")
	if address != "" {
		if prof.email, err = kind.Parse(address); err != nil {
			return nil, err
		}
	}
	if prof.email+prof.userName+ids.ReferenceID+ids.SCIMID == "" {
		if prof.name+prof.givenName+prof.familyName+r.get("user_name") != "" {
			return nil, errors.New("the user has no email address")
		}
		return nil, nil
	}
	if prof.inactive, err = r.isInactive(); err != nil {
		return nil, err
	}
	switch address = cmp.Or(prof.email, prof.userName); {
	case address == "" && !trustEmails && !r.hasColumn("email") && !r.hasColumn("verified_emails"):
		// Another file has the address. Without the address, this row can mark it as unverified, but not as verified.
		if ids.EmailUnverified, err = r.parseEmailUnverified(""); ids.EmailUnverified != nil && !*ids.EmailUnverified {
			ids.EmailUnverified = nil
		}
	case address == "":
	case trustEmails:
		ids.EmailUnverified = new(false)
	default:
		ids.EmailUnverified, err = r.parseEmailUnverified(address)
	}
	return prof.toPerson(r.source(), ids), err
}

func parseRole(cell string) string {
	switch role := strings.ToLower(cell); role {
	case "", "user":
		return string(directory.RoleMember)
	case "admin":
		return string(directory.RoleAdministrator)
	default:
		return role
	}
}

func appendUnique[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

func (r *row) namedOrganization() api.ImportOrganization {
	slug := r.get("organization_slug")
	return api.ImportOrganization{
		KnownAs: cmp.Or(slug, r.getSingleLine("organization")), IgnoreNames: slug != "", ReferenceID: r.get("organization_id"),
	}
}

func (p *Plan) resolveRowOrganization(r *row) (*Organization, error) {
	named := r.namedOrganization()
	if named.KnownAs+named.ReferenceID == "" {
		return p.defaultOrganization()
	}
	if err := p.checkOrganizationConsistency(named); err != nil {
		return nil, err
	}
	if !p.options.CreateOrganizations {
		return p.findOrAddOrganization(r.where, named), nil
	}
	slug := r.get("organization_slug")
	name := cmp.Or(r.getSingleLine("organization"), slug, named.ReferenceID)
	named.New = &api.ImportOrganizationNew{Name: name, Slug: cmp.Or(slug, slugify(name), slugify("org "+named.ReferenceID))}
	o := p.findOrAddOrganization(r.where, named)
	for _, cell := range parseList(r.get("organization_domain")) {
		domain, err := text.ParseDomain(cell)
		if err != nil {
			return nil, err
		}
		if o.New != nil {
			o.New.Domains = appendUnique(o.New.Domains, domain)
		}
	}
	return o, nil
}

func (r *row) addSCIMEndpoint(o *Organization) (err error) {
	var endpoint api.ImportSCIM
	if endpoint.Path, err = ParseSCIMPath(r.get("scim_path")); err != nil {
		return err
	}
	if endpoint.TokenSHA256, err = ParseTokenHash(r.get("scim_token_sha256")); err != nil {
		return err
	}
	if valuesConflict(o.SCIM.Path, endpoint.Path) || valuesConflict(o.SCIM.TokenSHA256, endpoint.TokenSHA256) {
		return errors.New("an earlier row has a different SCIM path or token for this organization")
	}
	o.SCIM = api.ImportSCIM{
		Path: cmp.Or(o.SCIM.Path, endpoint.Path), TokenSHA256: cmp.Or(o.SCIM.TokenSHA256, endpoint.TokenSHA256),
	}
	return nil
}
