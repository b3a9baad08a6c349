package importfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"domicile/internal/api"
	"domicile/internal/text"
)

// keycloak gathers the realms of an export by name. A directory has a realm's users in files of their own.
type keycloak map[string]*realm

// realm is as much of Keycloak's RealmRepresentation as is read.
type realm struct {
	Realm             string
	Users             []*realmUser
	FederatedUsers    []json.RawMessage
	Groups            []realmGroup
	Organizations     []realmOrganization
	IdentityProviders []realmProvider
	Clients           []struct{ ClientID string }

	file string
}

type realmUser struct {
	ID, Username, Email, FirstName, LastName string
	Enabled                                  bool
	ServiceAccountClientID                   string
	Attributes                               map[string]any // lists of texts; a single text in hand-written files
	Credentials                              []struct{ Type string }
	FederatedIdentities                      []struct{ IdentityProvider, UserID string }
	Groups, RealmRoles                       []string

	where string
}

type realmGroup struct {
	ID, Name, Path string
	SubGroups      []realmGroup
}

type realmOrganization struct {
	ID, Name, Alias string
	Enabled         *bool
	Domains         []struct{ Name string }
	Members         []struct {
		Username string
		Groups   []string // ids
	}
	IdentityProviders []struct{ Alias string }
	Groups            []realmGroup
}

func (k *keycloak) read(name string, document json.RawMessage) error {
	next := &realm{file: name}
	if err := json.Unmarshal(document, next); err != nil {
		return err
	}
	next.Users = slices.DeleteFunc(next.Users, func(u *realmUser) bool { return u == nil })
	for i, user := range next.Users {
		user.where = fmt.Sprint(name, ":#", i+1)
	}
	if *k == nil {
		*k = make(keycloak)
	}
	r := (*k)[next.Realm]
	if r == nil {
		(*k)[next.Realm] = next
		return nil
	}
	if len(next.Users)+len(next.FederatedUsers) == 0 {
		r.file = name
	}
	r.Users, r.FederatedUsers = append(r.Users, next.Users...), append(r.FederatedUsers, next.FederatedUsers...)
	r.Groups, r.Organizations = append(r.Groups, next.Groups...), append(r.Organizations, next.Organizations...)
	r.IdentityProviders, r.Clients = append(r.IdentityProviders, next.IdentityProviders...), append(r.Clients, next.Clients...)
	return nil
}

// addTo adds the chosen realm. If there are several, that is never master, which has Keycloak's own administrators.
func (k keycloak) addTo(p *Plan) error {
	names := slices.Sorted(maps.Keys(k))
	meant := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return p.options.Realm != "" && name != p.options.Realm || p.options.Realm == "" && name == "master" && len(names) > 1
	})
	switch {
	case len(names) == 0:
		return nil
	case len(meant) != 1:
		return fmt.Errorf("the export has the realms %s: choose one with --realm", strings.Join(names, ", "))
	case len(k[meant[0]].Organizations) == 0 && p.options.Organization == "":
		return fmt.Errorf("realm %s has no organizations: say with --organization where its people go", meant[0])
	}
	m := realmMove{
		Plan: p, realm: k[meant[0]], memberships: make(map[string][]membership), accounts: make(map[*Organization]map[string]api.ImportAccount),
		groups: make(map[string]realmGroup),
	}
	m.addAll()
	return nil
}

// realmMove adds one realm to a plan.
type realmMove struct {
	*Plan
	*realm
	memberships map[string][]membership                        // by user name
	accounts    map[*Organization]map[string]api.ImportAccount // without a subject, by the provider's alias
	groups      map[string]realmGroup                          // of the realm, by path; the name is that of the team
}

// membership is a user's place in an organization, and in its own groups.
type membership struct {
	in     *Organization
	places []api.ImportPlace
}

func (m *realmMove) addAll() {
	all := flatten(m.Groups, "")
	for _, group := range all {
		m.groups[group.Path] = group
	}
	owners := make(map[string]*Organization) // of providers
	for i := range m.realm.Organizations {
		org := &m.realm.Organizations[i]
		o := m.addOrganization(org)
		for _, provider := range org.IdentityProviders {
			owners[provider.Alias] = o
		}
	}
	usual, err := m.usual()
	for i := range m.IdentityProviders {
		provider := &m.IdentityProviders[i]
		m.addProvider(provider, cmp.Or(owners[provider.Alias], usual))
	}
	for _, group := range all {
		if usual != nil {
			m.addGroup(usual, group)
		}
	}
	for _, user := range m.Users {
		at, in := Source{user.where, user.Username}, m.memberships[strings.ToLower(user.Username)]
		switch {
		case user.ServiceAccountClientID != "":
			m.leaveOut(at, "service accounts do not come: give programs an API key")
		case len(in) == 0 && err != nil:
			m.refuse(at, err)
		case len(in) == 0:
			m.addUser(at, user, []membership{{in: usual}})
		default:
			m.addUser(at, user, in)
		}
	}
	m.tellRest()
}

// tellRest reports what else the realm has, or lacks.
func (m *realmMove) tellRest() {
	at := Source{m.file, m.Realm}
	if !slices.ContainsFunc(m.Users, func(u *realmUser) bool { return u.ServiceAccountClientID == "" }) {
		m.leaveOut(at, "the export has no users: the admin console leaves them out, kc.sh export does not")
	}
	if n := len(m.FederatedUsers); n > 0 {
		m.leaveOut(at, fmt.Sprintf("%d users of LDAP or another user storage do not come: the export has neither their names nor their addresses", n))
	}
	if len(m.Clients) > 0 {
		m.leaveOut(at, "clients do not come: register your applications with domicile app create")
	}
}

// flatten lists groups with their subgroups, which are named by their path: Engineering/Backend.
func flatten(groups []realmGroup, above string) (all []realmGroup) {
	for _, group := range groups {
		group.Name = above + group.Name
		group.Path = cmp.Or(group.Path, "/"+group.Name)
		all = append(append(all, group), flatten(group.SubGroups, group.Name+"/")...)
	}
	return all
}

func (m *realmMove) addGroup(o *Organization, group realmGroup) (api.ImportPlace, bool) {
	team := teamNamed(m.file, group.Name, api.ImportTeam{ReferenceID: group.ID})
	at, err := o.addTeam(team)
	if err != nil && !slices.Contains(m.Findings, Finding{team.Source, true, err.Error()}) {
		m.refuse(team.Source, err)
	}
	return api.ImportPlace{Team: at}, err == nil
}

func (m *realmMove) addOrganization(org *realmOrganization) *Organization {
	alias := cmp.Or(org.Alias, org.Name)
	made := &api.ImportOrganizationNew{Slug: cmp.Or(slugOf(alias), slugOf(org.ID)), Name: cmp.Or(org.Name, alias), Suspended: org.Enabled != nil && !*org.Enabled}
	for _, domain := range org.Domains {
		if name, err := text.Domain(domain.Name); err != nil {
			m.leaveOut(Source{m.file, alias}, "without a domain: "+err.Error())
		} else {
			made.Domains = appendNew(made.Domains, name)
		}
	}
	o := m.organization(m.file, api.ImportOrganization{KnownAs: alias, ReferenceID: org.ID, New: made})
	places := make(map[string]api.ImportPlace)
	for _, group := range flatten(org.Groups, "") {
		if place, ok := m.addGroup(o, group); ok {
			places[group.ID] = place
		}
	}
	for _, member := range org.Members {
		next := membership{in: o}
		for _, id := range member.Groups {
			if place, ok := places[id]; ok {
				next.places = append(next.places, place)
			}
		}
		name := strings.ToLower(member.Username)
		m.memberships[name] = append(m.memberships[name], next)
	}
	return o
}

// addUser adds a user to each of their organizations. They keep their id in the first: in the others they are other people.
func (m *realmMove) addUser(at Source, user *realmUser, memberships []membership) {
	f := profile{givenName: user.FirstName, familyName: user.LastName, locale: user.attribute("locale"), inactive: !user.Enabled}
	var err error
	if f.email, err = text.Email(user.Email); err != nil {
		m.refuse(at, err)
		return
	}
	if f.email == "" {
		f.email, _ = text.Email(user.Username)
	}
	if f.email == "" {
		f.userName = user.Username
	}
	came := false
	for _, member := range memberships {
		ids := api.ImportPerson{ReferenceID: user.ID, In: slices.Clone(member.places), ProviderOnly: len(user.Credentials) == 0 || f.email == ""}
		if !came {
			ids.ID = user.ID
		}
		for _, identity := range user.FederatedIdentities {
			if account, ok := m.accounts[member.in][identity.IdentityProvider]; ok {
				account.Subject = identity.UserID
				ids.Accounts = append(ids.Accounts, account)
			}
		}
		if f.email == "" && len(ids.Accounts) == 0 {
			m.refuse(at, errors.New("the person has neither an e-mail address nor an account at a provider that comes"))
			continue
		}
		ids.In = append(ids.In, m.placesOf(at, user, member.in)...)
		if _, err := member.in.addPerson(f.person(at, ids)); err != nil {
			m.refuse(at, err)
			continue
		}
		if came {
			m.leaveOut(at, "in a further organization the person has a new sub, and the old one as reference id")
		}
		came = true
	}
	if came && len(user.Credentials) > 0 {
		m.leaveOut(at, "passwords and other credentials do not come: people sign in through their provider, or with a mailed code")
	}
	if came && slices.ContainsFunc(user.RealmRoles, isOwnRole) {
		m.leaveOut(at, "roles do not come: give them by groups, or by a table with the columns id, email and role")
	}
}

func (m *realmMove) placesOf(at Source, user *realmUser, o *Organization) (places []api.ImportPlace) {
	for _, path := range user.Groups {
		group, known := m.groups["/"+strings.TrimPrefix(path, "/")]
		if !known {
			m.leaveOut(at, fmt.Sprintf("without group %s, which the export does not have", path))
		} else if place, ok := m.addGroup(o, group); ok {
			places = append(places, place)
		}
	}
	return places
}

// isOwnRole reports whether a role is not one of Keycloak's default roles.
func isOwnRole(role string) bool {
	return !strings.HasPrefix(role, "default-roles-") && role != "offline_access" && role != "uma_authorization"
}

func (u *realmUser) attribute(name string) string {
	value := u.Attributes[name]
	if values, ok := value.([]any); ok && len(values) > 0 {
		value = values[0]
	}
	text, _ := value.(string)
	return text
}
