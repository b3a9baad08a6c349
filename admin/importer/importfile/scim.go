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
)

// scimLists collects the users and groups from SCIM ListResponses (RFC 7644 §3.4.2). The responses may be read in any
// order.
type scimLists struct {
	users, groups []*scimResource
	unreadable    []Finding
	totals        map[bool]int // totalResults for groups (key true) and users (key false); lists that mix both are ignored
}

// scimResource is a SCIM user or group. Only its identifying attributes and its links to other resources are parsed.
// The attributes to import are kept as raw JSON.
type scimResource struct {
	ID          scimID
	UserName    string
	DisplayName string
	Active      json.RawMessage // some services send a string
	Members     []scimLink
	Groups      []scimLink

	where      string
	attributes json.RawMessage
}

// hasMembershipAttribute reports whether the resource has a members or groups attribute, even an empty one.
func (r *scimResource) hasMembershipAttribute() bool { return r.Members != nil || r.Groups != nil }

type scimLink struct {
	Value scimID
	Type  string
	Ref   string `json:"$ref"`
}

// scimID is a resource ID. SCIM defines IDs as strings, but some services send JSON numbers.
type scimID string

// UnmarshalJSON implements json.Unmarshaler.
func (id *scimID) UnmarshalJSON(value []byte) error {
	if len(bytes.Trim(value, "0123456789")) == 0 {
		*id = scimID(value)
		return nil
	}
	return json.Unmarshal(value, (*string)(id))
}

func (l *scimLists) readDocument(name string, position int, document json.RawMessage) error {
	var list struct {
		Resources    []json.RawMessage
		TotalResults *int
		StartIndex   int
		ID           json.RawMessage
	}
	if err := json.Unmarshal(document, &list); err != nil {
		return err
	}
	switch {
	case list.Resources != nil:
	case list.TotalResults != nil && *list.TotalResults < max(list.StartIndex, 1): // A page without results may omit Resources.
	case list.ID != nil && isSCIMResource(document):
		list.Resources = []json.RawMessage{document}
		list.StartIndex = position
	default:
		return errors.New("the file is not a Keycloak realm, SCIM ListResponse or SCIM resource; export the realm with kc.sh, or save the data as CSV")
	}
	users, groups := len(l.users), len(l.groups)
	for i, raw := range list.Resources {
		where := fmt.Sprint(name, ":#", max(list.StartIndex, 1)+i)
		switch r, err := readResource(where, raw); {
		case err != nil:
			l.unreadable = append(l.unreadable, Finding{Source: Source{Location: where}, Refused: true, Reason: err.Error()})
		case r.UserName != "":
			l.users = append(l.users, r)
		default:
			l.groups = append(l.groups, r)
		}
	}
	if hasUsers, hasGroups := len(l.users) > users, len(l.groups) > groups; list.TotalResults != nil && hasUsers != hasGroups {
		if l.totals == nil {
			l.totals = make(map[bool]int)
		}
		l.totals[hasGroups] = max(l.totals[hasGroups], *list.TotalResults)
	}
	return nil
}

// coreAttributes are the core attributes of SCIM users and groups (RFC 7643 §3.1, §4.1, §4.2).
var coreAttributes = strings.Fields("schemas id externalId meta userName name displayName nickName profileUrl title userType preferredLanguage " +
	"locale timezone active password emails phoneNumbers ims photos addresses groups entitlements roles x509Certificates members")

// isSCIMResource reports whether a document outside a ListResponse is a SCIM user or group. An ID and a name are not
// enough, because user objects from other APIs have those too. The document must either declare a SCIM schema or
// contain only SCIM attributes with their standard spelling.
func isSCIMResource(document json.RawMessage) bool {
	var attributes map[string]json.RawMessage
	if json.Unmarshal(document, &attributes) != nil {
		return false
	}
	if bytes.Contains(attributes["schemas"], []byte(":scim:schemas:")) {
		return true
	}
	for name := range attributes {
		if !slices.Contains(coreAttributes, name) && !strings.HasPrefix(name, "urn:") {
			return false
		}
	}
	return true
}

// rejectNonSCIMStateAttributes rejects an active user who has a non-SCIM state attribute, such as "enabled": false. The
// import would drop that attribute and leave the user active.
func rejectNonSCIMStateAttributes(attributes map[string]json.RawMessage) error {
	if string(attributes["active"]) == "false" {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		value := strings.Trim(string(attributes[name]), `"`)
		core := slices.ContainsFunc(coreAttributes, func(core string) bool { return strings.EqualFold(core, name) })
		if !core && !strings.HasPrefix(name, "urn:") && !isNull(value) && newRestrictionMatcher(name)(value) {
			return fmt.Errorf("the nonstandard attribute %q appears to contain an account status; use the \"active\" attribute instead", directory.Truncate(name, 40))
		}
	}
	return nil
}

func readResource(where string, raw json.RawMessage) (*scimResource, error) {
	r := &scimResource{where: where}
	var attributes map[string]json.RawMessage
	if cmp.Or(json.Unmarshal(raw, r), json.Unmarshal(raw, &attributes)) != nil {
		return nil, errors.New("invalid SCIM resource: its id, name or members attribute has the wrong type")
	}
	if invalid, ok := errors.AsType[*directory.Error](directory.ValidateSCIMID(string(r.ID))); ok {
		return nil, errors.New(invalid.Detail)
	}
	isUser := bytes.Contains(attributes["schemas"], []byte(userSchema))
	if r.UserName == "" && (isUser || r.DisplayName == "") {
		return nil, errors.New("a user must have a userName, and a group must have a displayName")
	}
	if err := rejectNonSCIMStateAttributes(attributes); err != nil && r.UserName != "" {
		return nil, err
	}
	for name := range attributes {
		if slices.Contains([]string{"id", "meta", "members", "groups", "password"}, strings.ToLower(name)) {
			delete(attributes, name)
		}
	}
	var err error
	r.attributes, err = json.Marshal(attributes)
	return r, err
}

func (l *scimLists) addToPlan(p *Plan) error {
	p.Findings = append(p.Findings, l.unreadable...)
	if len(l.users)+len(l.groups) == 0 {
		return nil
	}
	o, err := p.defaultOrganization()
	if err != nil {
		return errors.New("SCIM lists do not identify their organization; specify --organization")
	}
	reference := func(r *scimResource) string {
		if p.options.SCIMReferences {
			return string(r.ID)
		}
		return ""
	}
	for _, r := range l.users {
		person := &Person{Source: Source{r.where, r.UserName}, name: directory.Fold(r.UserName)}
		person.SCIMID, person.ReferenceID, person.Resource = string(r.ID), reference(r), r.attributes
		active, known := parseActive(strings.Trim(string(r.Active), `"`))
		person.fromSCIMList, person.inactive = true, known && !active
		if _, err := o.addPerson(person); err != nil {
			p.addRejection(person.Source, err)
		}
	}
	for _, r := range l.groups {
		team := &Team{Source: Source{r.where, r.DisplayName}, name: directory.Fold(r.DisplayName)}
		team.SCIMID, team.ReferenceID, team.Resource = string(r.ID), reference(r), r.attributes
		if _, err := o.addTeam(team); err != nil {
			p.addRejection(team.Source, err)
		}
	}
	l.addMembers(o)
	if len(l.groups) > 0 && !slices.ContainsFunc(slices.Concat(l.groups, l.users), (*scimResource).hasMembershipAttribute) {
		p.addNote(Source{Location: l.groups[0].where},
			"the groups are imported without members because the SCIM lists contain no memberships. If you fetched the lists with the excludedAttributes parameter, fetch them again without it. Note that 'domicile org export' never includes memberships")
	}
	return errors.Join(l.checkComplete("users", l.users, l.totals[false]), l.checkComplete("groups", l.groups, l.totals[true]))
}

// checkComplete returns an error if some pages of a list are missing. If an incomplete list were imported, the identity
// provider would treat the missing users as deleted and could not deactivate them.
func (l *scimLists) checkComplete(kind string, resources []*scimResource, total int) error {
	ids := make(map[scimID]bool, len(resources))
	for _, r := range resources {
		ids[r.ID] = true
	}
	if len(ids)+len(l.unreadable) < total {
		return fmt.Errorf("the SCIM lists contain only %d of the %s, but totalResults is %d; include the remaining pages", len(ids),
			kind, total)
	}
	return nil
}

// addMembers reads memberships from both the groups' "members" and the users' "groups" attributes, because a service
// may fill in only one of the two. It keeps members that are missing from the imported lists, because an earlier import
// may have created them.
func (l *scimLists) addMembers(o *Organization) {
	group := func(where string, id scimID) int {
		index, _ := o.addTeam(newTeam(where, "", api.ImportTeam{SCIMID: string(id)})) // a team with only an ID cannot conflict
		return index
	}
	user := func(where string, id scimID) *Person {
		person, _ := o.addPerson(&Person{
			Source: Source{where, "member " + string(id)}, ImportPerson: api.ImportPerson{SCIMID: string(id)},
		})
		return person
	}
	for _, r := range l.groups {
		membership := api.ImportPlace{Team: group(r.where, r.ID)}
		for _, member := range r.Members {
			id := matchKey{"SCIM id", string(member.Value)}
			_, isGroup := o.teams[id]
			switch memberType := strings.ToLower(member.Type); {
			case member.Value == "":
			case memberType == "group" || strings.Contains(member.Ref, "Groups/") ||
				memberType != "user" && isGroup && o.people[id] == nil:
				team := o.Teams[group(r.where, member.Value)]
				team.In = appendUnique(team.In, membership)
			default:
				person := user(r.where, member.Value)
				person.In = appendUnique(person.In, membership)
			}
		}
	}
	for _, r := range l.users {
		for _, link := range r.Groups {
			index, listed := o.teams[matchKey{"SCIM id", string(link.Value)}]
			if person := o.people[matchKey{"SCIM id", string(r.ID)}]; listed && person != nil &&
				!strings.EqualFold(link.Type, "indirect") {
				person.In = appendUnique(person.In, api.ImportPlace{Team: index})
			}
		}
	}
}
