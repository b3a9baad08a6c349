package admin_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
	"domicile/test/tier"
)

// randomOrganization is an organization whose users have all sources and states, and whose names differ in case and spelling.
type randomOrganization struct {
	*harness
	*rand.Rand
	t          *testing.T
	id         directory.OrganizationID
	connection *directory.Connection
	users      []*directory.User // as they were created
}

func forRandomOrganizations(t *testing.T, users int, check func(r *randomOrganization)) {
	for seed := range tier.Count[uint64](2, 8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { check(newRandomOrganization(t, newHarness(t), seed, users)) })
	}
}

func newRandomOrganization(t *testing.T, h *harness, seed uint64, users int) *randomOrganization {
	slug := fmt.Sprint("acme", seed)
	r := &randomOrganization{harness: h, Rand: rand.New(rand.NewPCG(seed, 1)), t: t, id: directory.OrganizationID(slug)}
	h.Ledger.Stop(h.Ledger.Now())
	h.Ledger.MustApply(r.id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: slug, Name: slug, Domains: []string{slug + ".example"}, Profile: directory.ProfileInterop,
	}})
	h.Ledger.MustApply(r.id, &command.PutConnection{
		ID: directory.ConnectionID(slug), Issuer: "https://idp.example/" + slug, ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	r.connection = h.StoredConnection(t, slug, slug)
	for i := range users {
		r.createUser(i)
	}
	for range users / 4 {
		r.changeUser(r.pickUser())
	}
	return r
}

func pickOneOf[T any](r *randomOrganization, list ...T) T { return list[r.IntN(len(list))] }

func (r *randomOrganization) pickUser() *directory.User { return pickOneOf(r, r.users...) }

func (r *randomOrganization) stored() *state.Organization { return r.StoredOrganization(string(r.id)) }

func (r *randomOrganization) call(ids ...string) api.Call {
	return apitest.AsOperator(append([]string{string(r.id)}, ids...)...)
}

// createUser lets most users sign in. A few do so with an account whose ID is another user's external ID.
func (r *randomOrganization) createUser(i int) {
	address := fmt.Sprintf("p%d@%s.example", i, r.id)
	create := &command.CreateUser{ID: directory.ResourceID(fmt.Sprint(r.id, "-user-", i)), Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}",
		DisplayName: fmt.Sprint(pickOneOf(r, "Jörg ", "JÖRG ", "Jorg ", "Ann ", "ANN ", "Straße "), r.IntN(i/3+1)),
	}}
	switch r.IntN(12) {
	case 0:
		create.Source = directory.SourceInvited
	case 1:
		create.Source, create.DisplayName = directory.SourceJIT, ""
	case 2:
		create.UserName, create.UserNameKey = fmt.Sprint("Login", i), fmt.Sprint("login", i)
		create.Emails = append(create.Emails, "alias."+address)
	default:
		create.ExternalID = externalIDOf(i)
	}
	r.Ledger.MustApply(r.id, create)
	user, _ := r.stored().User(create.ID)
	r.users = append(r.users, user)
	r.Ledger.Advance(time.Duration(r.IntN(2)) * time.Second)
	switch n := r.IntN(20); {
	case n == 0 && i > 0:
		if _, taken := r.stored().Link(r.connection.ID, r.connection.Issuer, externalIDOf(i-1)); !taken {
			r.SignIn(r.t, r.connection, string(user.ID), externalIDOf(i-1))
		}
	case n < 16:
		r.SignIn(r.t, r.connection, string(user.ID), fmt.Sprint("subject-", i))
	}
}

func externalIDOf(i int) string { return fmt.Sprintf("4dd07a44-0000-4000-8000-%012d", i) }

// changeUser ignores rejections, because the user may be deleted already.
func (r *randomOrganization) changeUser(user *directory.User) {
	renamed, deactivated := command.UserFieldsOf(user), command.UserFieldsOf(user)
	renamed.DisplayName, deactivated.Active = fmt.Sprint("Renamed ", r.IntN(9)), false
	_, _ = r.Ledger.Propose(r.t.Context(), command.Command{Organization: r.id, Actor: apitest.Actor, Payload: pickOneOf[command.Payload](r,
		&command.DeleteUser{ID: user.ID}, &command.BlockUser{ID: user.ID, Blocked: true},
		&command.ReplaceUser{ID: user.ID, UserFields: renamed}, &command.ReplaceUser{ID: user.ID, UserFields: deactivated},
	)})
}

// holdSignIn lets a new account sign in with a user's address, and stores the question if the rules hold the sign-in.
func (r *randomOrganization) holdSignIn(user *directory.User) {
	id := match.IdentityOfSubject(r.connection, fmt.Sprint("stranger-", r.Uint64()))
	id.Emails, id.EmailVerified = user.Emails[:1], true
	result := match.Decide(r.Ledger.FSM.View(), r.connection, &id)
	if hold := match.NewHold(r.stored(), r.connection, &id, &result); hold != nil {
		r.Ledger.MustApply(r.id, hold)
	}
}

// pickSearch returns all or part of a value that a user has or had.
func (r *randomOrganization) pickSearch() string {
	user := r.pickUser()
	value := []rune(pickOneOf(r, string(user.ID), user.UserName, user.DisplayName, user.DisplayName, pickOneOf(r, user.Emails...), "joerg 1", "renamed 3", "acme"))
	if len(value) > 4 && r.IntN(3) == 0 {
		value = value[1 : len(value)-1]
	}
	return string(value)
}
