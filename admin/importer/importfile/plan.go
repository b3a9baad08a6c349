package importfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/textfile"
)

// File is an input file that has been read into memory.
type File struct {
	Name    string
	Content []byte
}

// Options are the settings that do not come from the files.
type Options struct {
	Organization        string            // organization for rows that do not specify one
	CreateOrganizations bool              // create organizations that appear in table rows but do not exist
	Columns             map[string]string // maps fields to custom headers; an empty header skips the field
	Encoding            encoding.Encoding // of the files without a byte-order mark; nil means UTF-8
	Realm               string            // realm to import if the export has several
	// SCIMReferences specifies that the IDs in SCIM lists come from the operator's own application, and should also be
	// imported as reference IDs.
	SCIMReferences bool
	// SCIM describes the SCIM endpoint. Its path is the default for all organizations. Its token applies only to
	// Options.Organization.
	SCIM                api.ImportSCIM
	TrustEmails         bool         // treat all email addresses as verified, regardless of the files
	LegacyURL           string       // base URL of Keycloak; if set, its connections keep their legacy values
	LegacyKey           api.Document // the SAML key for connections that have legacy values
	TrustSharedCallback bool         // see api.NewConnection
	LDAPUsers           bool         // import the users that Keycloak copied from LDAP or another user store
	// FindEntityID returns the entity ID in a row's metadata. If it is nil, each SAML row needs idp_entity_id.
	FindEntityID func(api.ImportOrganization, api.SAMLRegistration) (string, error)

	skipped        []string        // normalized headers to skip; see SetColumn
	extraColumns   []columnMapping // additional columns for state fields that already have an entry in Columns
	keepsLDAPNames bool            // the commas of a distinguished name separate no teams
}

// Plan is the parsed content of the import files.
type Plan struct {
	Organizations []*Organization
	Leavers       []*Organization // the users whom a row marks as inactive or deleted; they are only looked up
	Findings      []Finding

	options Options
	known   map[string]*Organization
	slugs   map[string]bool
	headers map[string]bool // normalized headers of all tables
	leavers map[api.ImportOrganization]*Organization
	aliases aliases

	hasGroups, hasSplitLDAPName bool
	lostGroups                  error // see rejectRow
}

// Source holds an item's location and name in the import files.
type Source struct {
	Location    string `json:"where"`
	Description string `json:"what"`
}

// Finding describes something that is not imported, and why.
type Finding struct {
	Source
	// Refused is true if the whole row was rejected. It is false if only part of a row was skipped, or if this kind of
	// data is never imported.
	Refused bool   `json:"refused"`
	InDoubt bool   `json:"in_doubt,omitempty"` // the row was refused, and the column same_as can answer it
	Reason  string `json:"why"`
}

// Organization is the imported data of one organization.
type Organization struct {
	Source
	api.ImportOrganization
	Connections []*Connection
	Teams       []*Team
	People      []*Person
	SCIM        api.ImportSCIM

	teams  map[matchKey]int // indexes into Teams
	people map[matchKey]*Person

	groupSources []*Connection // including rejected ones; nil unless one of them reads groups
}

// Team is a team or group to import. Its memberships refer to teams by their index in Organization.Teams.
type Team struct {
	Source
	api.ImportTeam
	name  string // case-folded
	value string // the name exactly as a table has it; empty if no table names the team
}

// Person is a user to import. The user's memberships refer to teams by their index in Organization.Teams.
type Person struct {
	Source
	api.ImportPerson
	name     string // case-folded username
	inactive bool

	fromSCIMList bool
	isDeleted    bool
	inactiveAt   string // location of a row that marks the user as inactive, if any

	linkedAt           string // location of the first row of a table that links an account to the user, if any
	statesVerification bool   // a table with the user has a column that says which addresses are verified

	address     string
	connections []api.ImportAccount // the clients that the user's rows name; see Connection.client
	listed      []listedTeam        // the memberships that come from tables
}

// matchKey identifies a team or person. Rows with the same key describe the same team or person.
type matchKey struct{ field, value string }

// Read parses files in any supported format. It detects each file's format from the content. It returns an error if a
// file cannot be imported at all. Problems with individual rows are reported in Plan.Findings.
func Read(files []File, options Options) (*Plan, error) {
	p := &Plan{
		options: options, known: make(map[string]*Organization), slugs: make(map[string]bool), headers: make(map[string]bool),
		leavers: make(map[api.ImportOrganization]*Organization), aliases: newAliases(),
	}
	var realms keycloakExport
	var lists scimLists
	for _, file := range files {
		if bytes.HasPrefix(file.Content, []byte("PK\x03\x04")) || bytes.HasPrefix(file.Content, []byte("\xD0\xCF\x11\xE0")) {
			return nil, fmt.Errorf("%s is a workbook or an archive; save the sheet as CSV", file.Name)
		}
		text, err := textfile.DecodeAs(file.Content, options.Encoding)
		if err != nil {
			return nil, fmt.Errorf("%s %w", file.Name, err)
		}
		if first := bytes.TrimSpace(text); len(first) > 0 && (first[0] == '{' || first[0] == '[') {
			err = readJSON(file.Name, text, &realms, &lists)
		} else {
			err = p.readTable(file.Name, text)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if err := errors.Join(p.checkMappedColumns(), p.checkLostGroups(), realms.addToPlan(p), lists.addToPlan(p), p.addSCIMEndpoint()); err != nil {
		return nil, err
	}
	if err := p.checkLinkedAddresses(); err != nil {
		return nil, err
	}
	for _, o := range p.Organizations {
		p.rejectUnverifiedDuplicates(o)
		p.applyInactiveRows(o)
		p.finishConnections(o)
		p.addMergedLeavers(o)
	}
	if p.hasGroups && p.hasSplitLDAPName { // Any file can name the groups attribute, so this is known only now.
		options.keepsLDAPNames = true
		return Read(files, options)
	}
	return p, nil
}

// readJSON parses a single JSON document, an array of documents, or concatenated documents, such as result pages that
// were appended to one file.
func readJSON(name string, text []byte, realms *keycloakExport, lists *scimLists) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	position := 0 // position of the current document in the file
	for decoder.More() {
		var value json.RawMessage
		if err := decoder.Decode(&value); err != nil {
			return cmp.Or(textfile.CheckJSON(text), err)
		}
		documents := []json.RawMessage{value}
		if value[0] == '[' {
			if err := json.Unmarshal(value, &documents); err != nil {
				return err
			}
		}
		for _, document := range documents {
			position++
			var kind struct{ Realm string }
			var err error
			if _ = json.Unmarshal(document, &kind); kind.Realm != "" {
				err = realms.readRealm(name, document)
			} else {
				err = lists.readDocument(name, position, document)
			}
			if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
				return fmt.Errorf("%s must not be a JSON %s", cmp.Or(typeErr.Field, "a document"), typeErr.Value)
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *Plan) addRejection(source Source, reason error) {
	p.Findings = append(p.Findings, Finding{Source: source, Refused: true, Reason: reason.Error()})
}

func (p *Plan) addNote(source Source, reason string) {
	p.Findings = append(p.Findings, Finding{Source: source, Reason: reason})
}

var errNoOrganization = errors.New("this item has no organization; specify --organization")

// defaultOrganization returns the organization for rows that do not specify one.
func (p *Plan) defaultOrganization() (*Organization, error) {
	if p.options.Organization == "" {
		return nil, errNoOrganization
	}
	return p.findOrAddOrganization("--organization", api.ImportOrganization{KnownAs: p.options.Organization}), nil
}

// matchesName reports whether the given name matches the organization's name in earlier rows. If either name is empty, it
// returns true.
func (o *Organization) matchesName(name string) bool {
	name = directory.Fold(name)
	return name == "" || o.KnownAs == "" || name == directory.Fold(o.KnownAs) ||
		o.New != nil && name == directory.Fold(o.New.Name)
}

// checkOrganizationConsistency rejects a row if earlier rows used its organization name and its organization ID for two
// different organizations.
func (p *Plan) checkOrganizationConsistency(named api.ImportOrganization) error {
	byID, byName := p.known["id "+named.ReferenceID], p.known["name "+directory.Fold(named.KnownAs)]
	areBothKnown := named.ReferenceID != "" && byID != nil && byName != nil
	if areBothKnown && !byID.matchesName(named.KnownAs) && valuesConflict(byName.ReferenceID, named.ReferenceID) {
		return fmt.Errorf("the organization name and ID conflict with earlier rows: %s has the same name but a different ID, and %s has the same ID but a different name", byName.Location, byID.Location)
	}
	return nil
}

// findOrAddOrganization returns the named organization, and adds it to the plan if no earlier row referred to it. If
// the ID is known but the name differs, a separate entry is added. The server then checks that the ID and the name
// identify the same organization.
func (p *Plan) findOrAddOrganization(where string, named api.ImportOrganization) *Organization {
	byID, byName := "id "+named.ReferenceID, "name "+directory.Fold(named.KnownAs)
	if o := p.known[byID]; o != nil && named.ReferenceID != "" && o.matchesName(named.KnownAs) {
		if o.KnownAs == "" {
			o.KnownAs, o.IgnoreNames = named.KnownAs, named.IgnoreNames
		}
		return o
	}
	if o := p.known[byName]; o != nil && named.KnownAs != "" && !valuesConflict(o.ReferenceID, named.ReferenceID) {
		o.ReferenceID, o.New, o.IgnoreNames = cmp.Or(o.ReferenceID,
			named.ReferenceID), cmp.Or(o.New, named.New), o.IgnoreNames || named.IgnoreNames
		p.known[byID] = cmp.Or(p.known[byID], o)
		return o
	}
	o := &Organization{
		Source:             Source{where, cmp.Or(named.KnownAs, named.ReferenceID)},
		ImportOrganization: named,
		teams:              make(map[matchKey]int),
		people:             make(map[matchKey]*Person),
	}
	if newOrg := o.New; newOrg != nil {
		for slug, n := newOrg.Slug, 2; p.slugs[newOrg.Slug]; n++ {
			newOrg.Slug = fmt.Sprint(slug, "-", n)
		}
		p.slugs[newOrg.Slug] = true
	}
	p.Organizations, p.known[byID], p.known[byName] = append(p.Organizations, o), cmp.Or(p.known[byID], o), o
	return o
}

// addSCIMEndpoint applies the SCIM path and token from the options to the organizations.
func (p *Plan) addSCIMEndpoint() error {
	endpoint := p.options.SCIM
	if endpoint.TokenSHA256 != "" || endpoint.Path != "" && len(p.Organizations) == 0 {
		o, err := p.defaultOrganization()
		if err != nil {
			return errors.New("a SCIM endpoint belongs to a single organization; specify --organization")
		}
		o.SCIM.TokenSHA256 = endpoint.TokenSHA256
		o.SCIM.Path = cmp.Or(o.SCIM.Path, endpoint.Path)
	}
	for _, o := range p.Organizations {
		if o.SCIM.TokenSHA256 != "" || len(p.Organizations) == 1 {
			o.SCIM.Path = cmp.Or(o.SCIM.Path, endpoint.Path)
		}
	}
	return nil
}

// maxResourceBytes is the maximum size of a new user or group that the server accepts.
const maxResourceBytes = 256 << 10

var errTooLarge = fmt.Errorf("the user or group is larger than %d KiB", maxResourceBytes>>10)

func buildMatchKeys(referenceID, scimID, name string) (keys []matchKey) {
	for _, k := range []matchKey{{"id", referenceID}, {"SCIM id", scimID}, {"name", name}} {
		if k.value != "" {
			keys = append(keys, k)
		}
	}
	return keys
}

func valuesConflict(a, b string) bool { return a != "" && b != "" && a != b }

// addPerson adds a person, or merges the row into the matching person from an earlier row.
func (o *Organization) addPerson(next *Person) (*Person, error) {
	if len(next.Resource) > maxResourceBytes {
		return nil, errTooLarge
	}
	keys := buildMatchKeys(next.ReferenceID, next.SCIMID, next.name)
	if next.isUnverified() && next.name != "" {
		// Match rows by an unverified email address only if neither row has an ID.
		keys = keys[:len(keys)-1]
		if len(keys) == 0 {
			keys = []matchKey{{"unverified name", next.name}}
		}
	}
	if next.inactive {
		next.inactiveAt = next.Location
	}
	var match *Person
	for _, k := range keys {
		other := o.people[k]
		switch {
		case other == nil:
		case valuesConflict(other.ReferenceID, next.ReferenceID) || valuesConflict(other.SCIMID, next.SCIMID) ||
			match != nil && match != other:
			return nil, fmt.Errorf("%s has the same %s but a different ID", other.Location,
				strings.Replace(k.field, "name", "address", 1))
		case valuesConflict(other.name, next.name) && (other.SCIMID == "") == (next.SCIMID == ""):
			if next.fromSCIMList {
				other.mergeRestrictions(next)
			}
			return nil, fmt.Errorf("%s has the same ID but a different email address", other.Location)
		case next.contradictsStatusOf(other):
			// Apply the row's restrictions, such as an unverified email address, even though the row is rejected.
			other.mergeRestrictions(next)
			other.deactivate()
			return nil, fmt.Errorf("this row and %s describe the same user, but only one of them marks the user as active. Unless the user already exists, the user is imported as inactive", other.Location)
		default:
			match = other
		}
	}
	if match != nil && valuesConflict(match.SameAs, next.SameAs) {
		match.mergeRestrictions(next)
		return nil, fmt.Errorf("%s describes the same user, but has another value in same_as", match.Location)
	}
	switch {
	case match == nil:
		match, o.People = next, append(o.People, next)
	case next.takesPrecedenceOver(match):
		// The identity provider's data takes precedence.
		match.fromSCIMList = next.fromSCIMList
		match.Source = next.Source
		match.Resource = next.Resource
		match.name = next.name
		match.inactive = next.inactive
		match.KeepAttributes = next.KeepAttributes
	}
	if match != next {
		match.merge(next)
	}
	match.ID, match.ReferenceID, match.SCIMID = cmp.Or(match.ID, next.ID), cmp.Or(match.ReferenceID,
		next.ReferenceID), cmp.Or(match.SCIMID, next.SCIMID)
	for _, k := range keys {
		o.people[k] = match
	}
	return match, nil
}

// contradictsStatusOf reports whether only one of two comparable rows marks the person as active. A row from a SCIM list
// contradicts nothing.
func (p *Person) contradictsStatusOf(earlier *Person) bool {
	areComparable := earlier.name != "" && p.name != "" && (earlier.SCIMID == "") == (p.SCIMID == "")
	return areComparable && earlier.inactive != p.inactive && !p.fromSCIMList
}

// takesPrecedenceOver reports whether a row's name and status replace those of an earlier row about the same person.
func (p *Person) takesPrecedenceOver(earlier *Person) bool {
	addsSCIMID := earlier.SCIMID == "" && p.SCIMID != ""
	isFirstFromSCIMList := p.fromSCIMList && !earlier.fromSCIMList
	return p.name != "" && (earlier.name == "" || addsSCIMID || isFirstFromSCIMList)
}

// merge adds the data from another row for the same person. If either row has a restriction, such as an unverified
// email address, the restriction applies.
func (p *Person) merge(other *Person) {
	if p.EmailUnverified == nil {
		p.EmailUnverified = other.EmailUnverified
	}
	p.mergeRestrictions(other)
	p.address = cmp.Or(p.address, other.address)
	p.SameAs = cmp.Or(p.SameAs, other.SameAs)
	for _, account := range other.Accounts {
		p.Accounts = appendUnique(p.Accounts, account)
	}
	for _, id := range other.ExternalIDs {
		checkExternalID(&p.ImportPerson, id)
	}
	for _, membership := range other.In {
		p.In = appendUnique(p.In, membership)
	}
}

// mergeRestrictions applies the restrictions of another row for the same person.
func (p *Person) mergeRestrictions(other *Person) {
	if other.isUnverified() {
		p.EmailUnverified = other.EmailUnverified
	}
	p.ProviderOnly = p.ProviderOnly || other.ProviderOnly
	p.ProviderPending = p.ProviderPending || other.ProviderPending
	p.inactiveAt = cmp.Or(p.inactiveAt, other.inactiveAt)
}

// applyInactiveRows deactivates each person whom any row marks as inactive, even if another row provides their attributes.
func (p *Plan) applyInactiveRows(o *Organization) {
	for _, person := range o.People {
		switch source := (Source{person.inactiveAt, person.Description}); {
		case person.inactiveAt == "":
		case person.name == "":
			// Without a resource, the request cannot say that the user is inactive.
			person.DropAccess()
			p.addNote(source, "this row marks the user as inactive, but an import does not deactivate existing users; "+
				"no teams, roles or linked accounts were added")
		case !person.inactive:
			person.deactivate()
			p.addNote(source,
				"this row marks the user as inactive, but another row does not. Unless the user already exists, the user is imported as inactive")
		}
	}
}

// deactivate marks the person as inactive and preserves their other attributes.
func (p *Person) deactivate() {
	attributes := make(map[string]json.RawMessage)
	_ = json.Unmarshal(p.Resource, &attributes) // The resource was parsed when its row was read.
	maps.DeleteFunc(attributes, func(name string, _ json.RawMessage) bool { return strings.EqualFold(name, "active") })
	attributes["active"] = json.RawMessage("false")
	p.Resource, _ = json.Marshal(attributes)
	p.inactive = true
}

func (p *Person) isUnverified() bool { return p.EmailUnverified != nil && *p.EmailUnverified }

// rejectUnverifiedDuplicates removes each person whose unverified email address is already taken by another person. A
// person with a verified email address takes precedence, regardless of row order.
func (p *Plan) rejectUnverifiedDuplicates(o *Organization) {
	holders := make(map[string]*Person)
	for _, person := range o.People {
		if holder := holders[person.name]; holder == nil || holder.isUnverified() && !person.isUnverified() {
			holders[person.name] = person
		}
	}
	o.People = slices.DeleteFunc(o.People, func(person *Person) bool {
		holder := holders[person.name]
		duplicate := person.isUnverified() && person.name != "" && holder != person
		if duplicate {
			p.addRejection(person.Source, fmt.Errorf("the email address is unverified and is also used by %s", holder.Location))
		}
		return duplicate
	})
}

// addTeam adds a team and returns its index. If an earlier row describes the same team, the rows are merged. Only
// groups from the identity provider may share a name.
func (o *Organization) addTeam(next *Team) (int, error) {
	if len(next.Resource) > maxResourceBytes {
		return 0, errTooLarge
	}
	keys := buildMatchKeys(next.ReferenceID, next.SCIMID, next.name)
	index := len(o.Teams)
	for _, k := range keys {
		i, known := o.teams[k]
		if !known || k.field == "name" && valuesConflict(o.Teams[i].SCIMID, next.SCIMID) {
			continue
		}
		if other := o.Teams[i]; valuesConflict(other.ReferenceID, next.ReferenceID) ||
			valuesConflict(other.SCIMID, next.SCIMID) {
			return 0, fmt.Errorf("the team at %s has the same %s but a different ID", other.Location, k.field)
		}
		index = i
		break
	}
	if index == len(o.Teams) {
		o.Teams = append(o.Teams, next)
	}
	match := o.Teams[index]
	match.value = cmp.Or(match.value, next.value)
	if next.name != "" && (match.name == "" || match.SCIMID == "" && next.SCIMID != "") {
		match.Source = next.Source
		match.Resource = next.Resource
		match.name = next.name
	}
	match.ReferenceID, match.SCIMID = cmp.Or(match.ReferenceID, next.ReferenceID), cmp.Or(match.SCIMID, next.SCIMID)
	for _, k := range keys {
		o.teams[k] = index
	}
	return index, nil
}
