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

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/textfile"
)

// File is the name and content of a file.
type File struct {
	Name    string
	Content []byte
}

// Options are the settings that do not come from the files.
type Options struct {
	Organization        string            // of rows that name none
	CreateOrganizations bool              // that the rows of a table name
	Columns             map[string]string // the header of a field, where it has no usual one; empty: the field is not read
	Realm               string            // of an export with several
	SCIMReferences      bool              // the ids in SCIM lists are the SaaS's own
	SCIM                api.ImportSCIM    // the path of all organizations that name none; the token of Organization
	TrustEmails         bool              // all addresses count as verified, whatever the files say
	LDAPUsers           bool              // Keycloak's copies of users of LDAP or another user storage are imported

	skipped []string // headers, see Column
	further []choice // for state fields that already have a column in Columns
}

// Plan is what the files have.
type Plan struct {
	Organizations []*Organization
	Findings      []Finding

	options Options
	known   map[string]*Organization
	slugs   map[string]bool
	headers map[string]bool // of all tables, as plain returns them
}

// Source is the location of an item in the files, and its name there.
type Source struct {
	Where string `json:"where"`
	What  string `json:"what"`
}

// Finding is something that is not imported.
type Finding struct {
	Source
	Refused bool   `json:"refused"` // the whole row; otherwise a part of it, or data that is never imported
	Why     string `json:"why"`
}

// Organization is the imported data of one organization.
type Organization struct {
	Source
	api.ImportOrganization
	Connections []*Connection
	Teams       []*Team
	People      []*Person
	SCIM        api.ImportSCIM

	teams  map[key]int // positions in Teams
	people map[key]*Person
}

// Connection is a connection to an identity provider.
type Connection struct {
	Source
	api.NewConnection
}

// Team is a team or group. Its positions are indexes into Organization.Teams.
type Team struct {
	Source
	api.ImportTeam
	name string // folded
}

// Person is a person. Their positions are indexes into Organization.Teams.
type Person struct {
	Source
	api.ImportPerson
	name     string // the folded user name
	inactive bool
}

// key is a value by which two rows are recognized as the same team or person.
type key struct{ field, value string }

// Read reads files in any of the formats, which it detects from their content. The error is about a file that cannot be read at all.
func Read(files []File, options Options) (*Plan, error) {
	p := &Plan{options: options, known: make(map[string]*Organization), slugs: make(map[string]bool), headers: make(map[string]bool)}
	var realms keycloak
	var lists scimLists
	for _, file := range files {
		text, err := p.decode(file)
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
	if err := errors.Join(p.checkChosen(), realms.addTo(p), lists.addTo(p), p.addEndpoint()); err != nil {
		return nil, err
	}
	for _, o := range p.Organizations {
		p.refuseUnverifiedTwins(o)
	}
	return p, nil
}

// readJSON reads one document, a list of them, or several in a row, as pages are saved one after the other.
func readJSON(name string, text []byte, realms *keycloak, lists *scimLists) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	position := 0 // of a document in the file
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
				err = realms.read(name, document)
			} else {
				err = lists.read(name, position, document)
			}
			if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
				return fmt.Errorf("%s must not be a JSON %s", cmp.Or(wrong.Field, "a document"), wrong.Value)
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *Plan) refuse(at Source, why error) {
	p.Findings = append(p.Findings, Finding{at, true, why.Error()})
}

func (p *Plan) leaveOut(at Source, why string) {
	p.Findings = append(p.Findings, Finding{at, false, why})
}

var errNoOrganization = errors.New("it belongs to no organization: give --organization")

// usual returns the organization of rows that name none.
func (p *Plan) usual() (*Organization, error) {
	if p.options.Organization == "" {
		return nil, errNoOrganization
	}
	return p.organization("--organization", api.ImportOrganization{KnownAs: p.options.Organization}), nil
}

// isKnownAs reports whether a row's name for an organization agrees with earlier rows.
func (o *Organization) isKnownAs(name string) bool {
	name = directory.Fold(name)
	return name == "" || o.KnownAs == "" || name == directory.Fold(o.KnownAs) || o.New != nil && name == directory.Fold(o.New.Name)
}

// checkOrganization refuses a row with the name and the id of two different organizations of earlier rows.
func (p *Plan) checkOrganization(named api.ImportOrganization) error {
	byID, byName := p.known["id "+named.ReferenceID], p.known["name "+directory.Fold(named.KnownAs)]
	if named.ReferenceID != "" && byID != nil && byName != nil && !byID.isKnownAs(named.KnownAs) && differ(byName.ReferenceID, named.ReferenceID) {
		return fmt.Errorf("%s has the same organization with another id, and %s has this id for another organization", byName.Where, byID.Where)
	}
	return nil
}

// organization returns the named organization, and adds it if no earlier row has named it. An id with another name than before is
// added again, so that the region checks that both identify the same organization.
func (p *Plan) organization(where string, named api.ImportOrganization) *Organization {
	byID, byName := "id "+named.ReferenceID, "name "+directory.Fold(named.KnownAs)
	if o := p.known[byID]; o != nil && named.ReferenceID != "" && o.isKnownAs(named.KnownAs) {
		if o.KnownAs == "" {
			o.KnownAs, o.IgnoreNames = named.KnownAs, named.IgnoreNames
		}
		return o
	}
	if o := p.known[byName]; o != nil && named.KnownAs != "" && !differ(o.ReferenceID, named.ReferenceID) {
		o.ReferenceID, o.New, o.IgnoreNames = cmp.Or(o.ReferenceID, named.ReferenceID), cmp.Or(o.New, named.New), o.IgnoreNames || named.IgnoreNames
		p.known[byID] = cmp.Or(p.known[byID], o)
		return o
	}
	o := &Organization{
		Source: Source{where, cmp.Or(named.KnownAs, named.ReferenceID)}, ImportOrganization: named, teams: make(map[key]int), people: make(map[key]*Person),
	}
	if made := o.New; made != nil {
		for slug, n := made.Slug, 2; p.slugs[made.Slug]; n++ {
			made.Slug = fmt.Sprint(slug, "-", n)
		}
		p.slugs[made.Slug] = true
	}
	p.Organizations, p.known[byID], p.known[byName] = append(p.Organizations, o), cmp.Or(p.known[byID], o), o
	return o
}

// addEndpoint gives the organizations what the options say of SCIM.
func (p *Plan) addEndpoint() error {
	given := p.options.SCIM
	if given.TokenSHA256 != "" || given.Path != "" && len(p.Organizations) == 0 {
		o, err := p.usual()
		if err != nil {
			return errors.New("a SCIM endpoint belongs to one organization: give --organization")
		}
		o.SCIM.TokenSHA256 = given.TokenSHA256
		o.SCIM.Path = cmp.Or(o.SCIM.Path, given.Path)
	}
	for _, o := range p.Organizations {
		if o.SCIM.TokenSHA256 != "" || len(p.Organizations) == 1 {
			o.SCIM.Path = cmp.Or(o.SCIM.Path, given.Path)
		}
	}
	return nil
}

// maxResource is what the service keeps of one user or group, in bytes.
const maxResource = 256 << 10

var errTooLarge = fmt.Errorf("it has more than %d KiB", maxResource>>10)

func keysOf(referenceID, scimID, name string) (keys []key) {
	for _, k := range []key{{"id", referenceID}, {"SCIM id", scimID}, {"name", name}} {
		if k.value != "" {
			keys = append(keys, k)
		}
	}
	return keys
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

// addPerson adds a person, or completes the one that an earlier row is about.
func (o *Organization) addPerson(next *Person) (*Person, error) {
	if len(next.Resource) > maxResource {
		return nil, errTooLarge
	}
	keys := keysOf(next.ReferenceID, next.SCIMID, next.name)
	if next.unverified() && next.name != "" { // It must not select the person of another row, unless neither has anything else.
		keys = keys[:len(keys)-1]
		if len(keys) == 0 {
			keys = []key{{"unverified name", next.name}}
		}
	}
	var same *Person
	for _, k := range keys {
		other := o.people[k]
		switch {
		case other == nil:
		case differ(other.ReferenceID, next.ReferenceID) || differ(other.SCIMID, next.SCIMID) || same != nil && same != other:
			return nil, fmt.Errorf("%s has the same %s and another id", other.Where, strings.Replace(k.field, "name", "address", 1))
		case differ(other.name, next.name) && (other.SCIMID == "") == (next.SCIMID == ""):
			return nil, fmt.Errorf("%s has the same id and another address", other.Where)
		case other.name != "" && next.name != "" && other.inactive != next.inactive && (other.SCIMID == "") == (next.SCIMID == ""):
			other.restrict(next) // Refusing this row must not drop its restrictions.
			other.deactivate()
			return nil, fmt.Errorf("%s is the same person, and only one of the two is active: a new person is imported as inactive", other.Where)
		default:
			same = other
		}
	}
	switch {
	case same == nil:
		same, o.People = next, append(o.People, next)
	case next.name != "" && (same.name == "" || same.SCIMID == "" && next.SCIMID != ""): // the identity provider's data wins
		same.Source, same.Resource, same.name, same.inactive = next.Source, next.Resource, next.name, next.inactive
		same.KeepAttributes = next.KeepAttributes
	}
	if same != next {
		same.complete(next)
	}
	same.ID, same.ReferenceID, same.SCIMID = cmp.Or(same.ID, next.ID), cmp.Or(same.ReferenceID, next.ReferenceID), cmp.Or(same.SCIMID, next.SCIMID)
	for _, k := range keys {
		o.people[k] = same
	}
	return same, nil
}

// complete adds what another row says of the same person. The restrictions of both rows apply.
func (p *Person) complete(other *Person) {
	if p.EmailUnverified == nil {
		p.EmailUnverified = other.EmailUnverified
	}
	p.restrict(other)
	for _, account := range other.Accounts {
		p.Accounts = appendNew(p.Accounts, account)
	}
	for _, place := range other.In {
		p.In = appendNew(p.In, place)
	}
}

// restrict applies the restrictions of another row for the same person.
func (p *Person) restrict(other *Person) {
	if other.unverified() {
		p.EmailUnverified = other.EmailUnverified
	}
	p.ProviderOnly, p.ProviderPending = p.ProviderOnly || other.ProviderOnly, p.ProviderPending || other.ProviderPending
}

// deactivate makes a person inactive, and keeps their other data.
func (p *Person) deactivate() {
	attributes := make(map[string]json.RawMessage)
	_ = json.Unmarshal(p.Resource, &attributes) // The resource was parsed when its row was read.
	maps.DeleteFunc(attributes, func(name string, _ json.RawMessage) bool { return strings.EqualFold(name, "active") })
	attributes["active"] = json.RawMessage("false")
	p.Resource, _ = json.Marshal(attributes)
	p.inactive = true
}

func (p *Person) unverified() bool { return p.EmailUnverified != nil && *p.EmailUnverified }

// refuseUnverifiedTwins removes the people whose unverified address somebody else has too. A verified address wins in any order of rows.
func (p *Plan) refuseUnverifiedTwins(o *Organization) {
	holders := make(map[string]*Person)
	for _, person := range o.People {
		if holder := holders[person.name]; holder == nil || holder.unverified() && !person.unverified() {
			holders[person.name] = person
		}
	}
	o.People = slices.DeleteFunc(o.People, func(person *Person) bool {
		holder := holders[person.name]
		twin := person.unverified() && person.name != "" && holder != person
		if twin {
			p.refuse(person.Source, fmt.Errorf("the address is unverified, and %s has it too", holder.Where))
		}
		return twin
	})
}

// addTeam is addPerson for a team, and returns its position. Only groups of the identity provider may share a name.
func (o *Organization) addTeam(next *Team) (int, error) {
	if len(next.Resource) > maxResource {
		return 0, errTooLarge
	}
	keys, at := keysOf(next.ReferenceID, next.SCIMID, next.name), len(o.Teams)
	for _, k := range keys {
		i, known := o.teams[k]
		if !known || k.field == "name" && differ(o.Teams[i].SCIMID, next.SCIMID) {
			continue
		}
		if other := o.Teams[i]; differ(other.ReferenceID, next.ReferenceID) || differ(other.SCIMID, next.SCIMID) {
			return 0, fmt.Errorf("the team of %s has the same %s and another id", other.Where, k.field)
		}
		at = i
		break
	}
	if at == len(o.Teams) {
		o.Teams = append(o.Teams, next)
	}
	same := o.Teams[at]
	if next.name != "" && (same.name == "" || same.SCIMID == "" && next.SCIMID != "") {
		same.Source, same.Resource, same.name = next.Source, next.Resource, next.name
	}
	same.ReferenceID, same.SCIMID = cmp.Or(same.ReferenceID, next.ReferenceID), cmp.Or(same.SCIMID, next.SCIMID)
	for _, k := range keys {
		o.teams[k] = at
	}
	return at, nil
}

// addConnection adds one, unless an earlier row has.
func (o *Organization) addConnection(next *Connection) {
	for _, other := range o.Connections {
		if other.Issuer == next.Issuer && other.ClientID == next.ClientID {
			other.ClientSecret = cmp.Or(other.ClientSecret, next.ClientSecret)
			for _, domain := range next.Domains {
				other.Domains, other.JustInTime = appendNew(other.Domains, domain), other.JustInTime && next.JustInTime
			}
			return
		}
	}
	// The API takes neither null for a list nor an empty choice.
	next.Scopes, next.ACRValues, next.Domains = append([]string{}, next.Scopes...), []string{}, append([]string{}, next.Domains...)
	next.AuthMethod, next.ResponseMode = cmp.Or(next.AuthMethod, string(directory.AuthBasic)), "query"
	o.Connections = append(o.Connections, next)
}
