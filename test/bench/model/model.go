package model

import (
	"fmt"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim/schema"
)

// Model is a SaaS of some shape.
type Model struct {
	Shape         Shape
	Organizations []Organization // the large ones come first
	// Server is the base URL of the identity providers and the webhook receivers. See Issuer and WebhookPath.
	Server string

	document string // format of a user's canonical SCIM document
	isBusy   bool   // see NewBusy
}

// Organization is a customer of the SaaS.
type Organization struct {
	ID         directory.OrganizationID
	Connection directory.ConnectionID
	Slug       string
	Domain     string
	Issuer     string // Model.Server, followed by "/" and the slug
	Token      string // SCIM bearer token
	Users      int

	number, firstUser int // firstUser counts the users of all earlier organizations
}

// WebhookPath is the path on Model.Server that all webhooks post to.
const WebhookPath = "/webhook"

// The placeholders of the document that New takes.
const (
	NamePlaceholder        = "@name@"
	DomainPlaceholder      = "@domain@"
	DisplayNamePlaceholder = "@display@"
	TitlePlaceholder       = "@title@"
)

// Region is the ID of the region that holds a model.
const Region = "us"

// New returns a model whose users have the given SCIM document, which contains the placeholders. It must have the user name and
// primary address NAME@DOMAIN, the second address NAME@home.example, and the external ID ext-NAME.
func New(shape Shape, server string, document []byte) (*Model, error) {
	if shape.Organizations < 1 || shape.Users < shape.Organizations {
		return nil, fmt.Errorf("a model cannot have %d organizations with %d users", shape.Organizations, shape.Users)
	}
	return newModel(shape, shape.sizes(), server, document)
}

func newModel(shape Shape, sizes []int, server string, document []byte) (*Model, error) {
	parsed, _, err := schema.Parse(schema.User(), document, schema.Interop())
	if err != nil {
		return nil, fmt.Errorf("parse the user document: %w", err)
	}
	m := &Model{Shape: shape, Server: server, document: strings.NewReplacer(
		"%", "%%", NamePlaceholder, "%[1]s", DomainPlaceholder, "%[2]s", DisplayNamePlaceholder, "%[3]s", TitlePlaceholder, "%[4]s",
	).Replace(string(schema.Encode(schema.User(), parsed)))}
	m.populate(sizes)
	return m, nil
}

// populate adds organizations with the given numbers of users.
func (m *Model) populate(sizes []int) {
	first := 0
	for n, size := range sizes {
		r, slug := newRandom(streamOrganization, n, 0), "customer-"+strconv.Itoa(n)
		m.Organizations = append(m.Organizations, Organization{
			ID: directory.OrganizationID(r.uuid()), Connection: directory.ConnectionID(r.uuid()),
			Slug: slug, Domain: slug + ".example", Issuer: m.Server + "/" + slug, Token: "dom_" + Region + "_" + r.hex(49),
			Users: size, number: n, firstUser: first,
		})
		first += size
	}
}

// User is a member of an organization.
type User struct {
	Organization *Organization
	number       int // in the whole model
}

// User returns the organization's nth user.
func (o *Organization) User(n int) User { return User{o, o.firstUser + n} }

// SampleUsers returns count users at equal distances, so that large organizations have their share of them.
func (m *Model) SampleUsers(count int) []User {
	users := make([]User, min(count, m.Shape.Users))
	at := 0
	for i := range users {
		number := i * m.Shape.Users / len(users)
		for number >= m.Organizations[at].firstUser+m.Organizations[at].Users {
			at++
		}
		users[i] = User{&m.Organizations[at], number}
	}
	return users
}

// ID returns the user's ID.
func (u User) ID() directory.ResourceID {
	r := newRandom(streamUserID, u.number, 0)
	return directory.ResourceID(r.uuid())
}

// Email returns the user's name and primary address.
func (u User) Email() string { return u.localName() + "@" + u.Organization.Domain }

// Subject returns the ID that identity providers must report for the user with the given address.
func Subject(email string) string { return "sub-" + email }

var (
	givenNames = []string{
		"Ada", "Bruno", "Chen", "Dana", "Emeka", "Farah", "Goran", "Hana", "Ivan", "Julia", "Kofi", "Lena", "Mateo", "Noor", "Olga",
		"Priya", "Rosa", "Sven", "Tariq", "Uma", "Victor", "Wei", "Yuki", "Zoe",
	}
	familyNames = []string{
		"Adams", "Berg", "Costa", "Diaz", "Evans", "Fischer", "Garcia", "Haddad", "Ito", "Jones", "Kim", "Lopez", "Meyer", "Novak",
		"Okafor", "Patel", "Rossi", "Silva", "Tan", "Usman", "Varga", "Wang", "Young", "Zhou",
	}
)

func (u User) names() (given, family string) {
	r := newRandom(streamName, u.number, 0)
	return givenNames[r.below(len(givenNames))], familyNames[r.below(len(familyNames))]
}

func (u User) localName() string {
	given, family := u.names()
	return strings.ToLower(given[:1]+family) + strconv.Itoa(u.number-u.Organization.firstUser)
}

// userFields returns the user's fields at the given time. The title differs after each SCIM change, and the display name after each
// change by an administrator.
func (m *Model) userFields(u User, at directory.Time) command.UserFields {
	given, family := u.names()
	name, email := u.localName(), u.Email()
	displayName := given + " " + string(rune('A'+auditCycle.count(u, at)%26)) + ". " + family
	return command.UserFields{
		Active: true, UserName: email, UserNameKey: email, ExternalID: "ext-" + name, DisplayName: displayName,
		Emails:     []string{email, name + "@home.example"},
		Attributes: fmt.Sprintf(m.document, name, u.Organization.Domain, displayName, u.title(at)),
	}
}

func (u User) title(at directory.Time) string {
	return "Engineer of grade " + strconv.FormatInt(changeCycle.count(u, at)%100, 10)
}
