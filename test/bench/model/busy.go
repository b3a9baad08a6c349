package model

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/match"
)

// MinBusyUsers is the least size at which a busy model has some of everything.
const MinBusyUsers = 200

// The proportions of a busy model: there is one of each for this many users of the first organization.
const (
	usersPerOrganization = 10
	usersPerLoss         = 200
	usersPerMapping      = 200
	usersPerHold         = 40
	usersPerDeletion     = 100
)

const (
	organizationsPerFailure = 10
	usersOfOthers           = 2
	deletedRemainder        = 11
	// lossInterval is longer than the pause that ends a loss.
	lossInterval = 11 * time.Minute
)

// userActivities lists what happens in the first organization of a busy model. Each happens to the users whose number leaves the
// remainder. Those who lose their access or are held have no other activity, apart from changes that come first.
var userActivities = []struct {
	every, remainder int
	do               func(*Builder, User)
}{
	{2, 0, (*Builder).changeByProvider},
	{2, 1, (*Builder).changeByAdministrator},
	{20, 3, (*Builder).connectAgent},
	{100, 9, (*Builder).inviteGuest},
	{100, 10, (*Builder).createTeam},
	{usersPerDeletion, deletedRemainder, (*Builder).deleteUser},
	{100, 13, (*Builder).deactivateUser},
	{20, 15, func(b *Builder, u User) { b.refuse(u.Organization, "not_provisioned", "stranger-"+u.Email()) }},
}

// The numbers of some users of a busy model's first organization.
const (
	BusyOwner     = 0
	BusyAgentUser = 103 // has an agent
	BusyPlainUser = 104 // has only an account, a session and groups
)

// IsDeletedWhenBusy reports whether a busy model has deleted the first organization's nth user.
func IsDeletedWhenBusy(n int) bool { return n%usersPerDeletion == deletedRemainder }

// NewBusy returns a model of a few hours, in which every kind of data is proportional to the users of the first organization. The
// other organizations are tiny, and some of them fail. See New for the server and the document.
func NewBusy(users int, server string, document []byte) (*Model, error) {
	if users < MinBusyUsers {
		return nil, fmt.Errorf("a busy model cannot have %d users", users)
	}
	others := users/usersPerOrganization - 1
	m, err := newModel(Shape{
		Organizations: 1 + others, Users: users + others*usersOfOthers, WebhookInterval: 5,
		Age: time.Duration(users/usersPerLoss)*lossInterval + time.Hour,
	}, append([]int{users}, slices.Repeat([]int{usersOfOthers}, others)...), server, document)
	if err == nil {
		m.isBusy = true
	}
	return m, err
}

// lastProjects returns the IDs of the first organization's last groups of that kind.
func (b *Builder) lastProjects(count int) (ids []directory.ResourceID) {
	if o, ok := b.Flush().Organization(b.Organizations[0].ID); ok {
		for group := range o.GroupsByNamePrefix("project ") {
			ids = append(ids, group.ID)
		}
	}
	return ids[max(0, len(ids)-count):]
}

// addLosses lets the identity provider delete groups, whose members lose a team.
func (b *Builder) addLosses() {
	o := &b.Organizations[0]
	for _, id := range b.lastProjects(o.Users / usersPerLoss) {
		b.Add(command.Command{Organization: o.ID, Actor: o.tokenActor(), Payload: &command.DeleteGroup{ID: id}})
		b.MoveClock(b.Now() + directory.Time(lossInterval.Microseconds()))
	}
}

func (b *Builder) addActivity() {
	o := &b.Organizations[0]
	b.AddAsOperator(o.ID, &command.ChangeGrants{Put: []command.Grant{{User: o.User(BusyOwner).ID(), Role: directory.RoleOwner}}})
	var rules directory.AccessRules
	for _, id := range b.lastProjects(o.Users / usersPerMapping) {
		rules.Roles = append(rules.Roles, directory.GroupRole{Group: id, Role: directory.RoleAdministrator})
	}
	b.AddAsOperator(o.ID, &command.PutAccess{Settings: directory.AccessSettings{Auto: rules}})
	b.registerAgentApplication()
	for _, activity := range userActivities {
		for n := activity.remainder; n < o.Users; n += activity.every {
			b.MoveClock(b.Now() + millisecond)
			activity.do(b, o.User(n))
		}
	}
	b.holdNewAccounts(o)
	for n := 1; n < len(b.Organizations); n += organizationsPerFailure {
		b.refuse(&b.Organizations[n], "client_secret_refused", "")
	}
}

func agentGrant() directory.AgentGrant {
	r := newRandom(streamBusy, 0, 0)
	return directory.AgentGrant{
		Application: directory.ApplicationID(r.uuid()), APIs: []directory.APIID{directory.APIID(r.uuid())}, Scopes: []string{"projects:read"},
	}
}

func (b *Builder) registerAgentApplication() {
	grant := agentGrant()
	b.AddAsOperator("", &command.PutApplication{ID: grant.Application, ApplicationFields: directory.ApplicationFields{
		Name: "Editor plugin", AgentGrants: true, RedirectURIs: []string{"http://127.0.0.1/callback"},
	}})
	b.AddAsOperator("", &command.PutAPI{
		ID: grant.APIs[0], Identifier: "https://projects.example/mcp", SecretHash: directory.Hash{1},
		APIFields: directory.APIFields{Name: "Projects", Scopes: grant.Scopes, Applications: []directory.ApplicationID{grant.Application}},
	})
}

func (b *Builder) connectAgent(u User) {
	r, signIn := newRandom(streamBusy, u.number, 1), b.newSignIn(u, b.Now())
	b.addSignIn(u, signIn)
	open := &command.OpenAgentGrant{ID: directory.SessionID(r.uuid()), Grant: agentGrant(), Session: signIn.Hash, CodeExpiry: b.Now() + 60*second}
	r.fill(open.Hash[:])
	r.fill(open.Code[:])
	b.Add(command.Command{Organization: u.Organization.ID, Actor: directory.ActorUserPrefix + string(u.ID()), Payload: open})
}

func (b *Builder) inviteGuest(host User) {
	r, email := newRandom(streamBusy, host.number, 2), host.localName()+"@guest.example"
	b.AddAsOperator(host.Organization.ID, &command.CreateUser{
		ID: directory.ResourceID(r.uuid()), Source: directory.SourceInvited, UserFields: command.UserFields{
			Active: true, UserName: email, UserNameKey: email, Emails: []string{email},
			Attributes: (&directory.Person{UserName: email, Email: email}).Document(),
		},
	})
}

// createTeam creates a team without a group, and makes the user its member.
func (b *Builder) createTeam(u User) {
	r, name := newRandom(streamBusy, u.number, 3), fmt.Sprint("Task force ", u.number)
	id := directory.TeamID(r.hex(32))
	b.AddAsOperator(u.Organization.ID, &command.PutTeam{ID: id, TeamFields: directory.TeamFields{Name: name}, NameKey: directory.Fold(name)})
	b.AddAsOperator(u.Organization.ID, &command.ChangeGrants{Put: []command.Grant{{User: u.ID(), Team: id, Role: directory.RoleMember}}})
}

func (b *Builder) deleteUser(u User) {
	b.Add(command.Command{Organization: u.Organization.ID, Actor: u.Organization.tokenActor(), Payload: &command.DeleteUser{ID: u.ID()}})
}

func (b *Builder) deactivateUser(u User) {
	fields := b.userFields(u, b.Now())
	fields.Active, fields.Attributes = false, strings.Replace(fields.Attributes, `"active":true`, `"active":false`, 1)
	b.Add(command.Command{
		Organization: u.Organization.ID, Actor: u.Organization.tokenActor(), Payload: &command.ReplaceUser{ID: u.ID(), UserFields: fields},
	})
}

// holdNewAccounts holds sign-ins of accounts that were created again. It asks the rules, so that the holds are those of real sign-ins.
func (b *Builder) holdNewAccounts(o *Organization) {
	const remainder = 7 // see userActivities
	view := b.Flush()
	stored, ok := view.Organization(o.ID)
	for i := 0; ok && i < min(o.Users/usersPerHold, directory.MaxHolds); i++ {
		email, connection := o.User(i*usersPerHold+remainder).Email(), &b.connections[o.number]
		id := &match.Identity{
			IDs:       []directory.AccountID{{Source: directory.SourceSub, Subject: "new-" + Subject(email)}},
			UserNames: []string{email}, Emails: []string{email}, EmailVerified: true,
		}
		hold := match.NewHold(stored, connection, id, new(match.Decide(view, connection, id)))
		if hold == nil {
			b.Fail(fmt.Errorf("the new account of %s is not held", email))
			return
		}
		b.MoveClock(b.Now() + millisecond)
		b.Add(command.Command{Organization: o.ID, Actor: directory.ActorRegion, Payload: hold})
		b.addRefusal(o, directory.SignIn{
			Reason: "link_conflict", Rule: directory.RuleHeld, User: hold.Candidates[0], Email: email,
			Details: &directory.SignInDetails{Candidates: hold.Candidates, Account: directory.ReceivedAccount{
				Issuer: hold.Issuer, Subject: hold.Subject, UserNames: id.UserNames, Email: email, EmailVerified: true,
			}},
		})
	}
}

func (b *Builder) refuse(o *Organization, reason, email string) {
	b.addRefusal(o, directory.SignIn{Reason: reason, Email: email})
}

func (b *Builder) addRefusal(o *Organization, row directory.SignIn) {
	r := newRandom(streamBusy, o.number, int64(b.Now()))
	row.At, row.Method, row.Connection, row.Reference = b.Now(), directory.SignInProvider, o.Connection, strings.ToUpper(r.hex(8))
	b.Add(command.Command{Organization: o.ID, Actor: directory.ActorRegion, Payload: &command.RecordRefusals{Rows: []directory.SignIn{row}}})
}
