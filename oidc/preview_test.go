package oidc

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	adminconnection "domicile/admin/connection"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/local"
	"domicile/oidc/match"
	serviceledger "domicile/service/ledger"
)

const previewedID = "previewed"

var previewedDomains = []string{"a.example", "b.example"}

// previewedOrganization has users of every source, and changes at random.
type previewedOrganization struct {
	*fsmtest.Ledger
	*rand.Rand
	simulated int // the number of users whose sign-ins the previews have simulated
}

func newPreviewedOrganization(t *testing.T, seed uint64) *previewedOrganization {
	p := &previewedOrganization{Ledger: fsmtest.New(t, state.Identity{Region: "eu", Cluster: "one"}, levels.Max), Rand: rand.New(rand.NewPCG(seed, 1))}
	p.Stop(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	p.MustApply("", &command.PutApplication{ID: "assistant", ApplicationFields: directory.ApplicationFields{
		Name: "Assistant", RedirectURIs: []string{"http://127.0.0.1/"}, AgentGrants: true,
	}})
	p.MustApply(previewedID, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: previewedID, Name: "Previewed", Domains: previewedDomains, RootEmail: "root@a.example",
	}})
	p.MustApply(previewedID, newPreviewedConnection(0, true, nil))
	for i := range 18 {
		address := fmt.Sprintf("u%d@%s", i, []string{"a.example", "b.example", "guest.example"}[p.IntN(3)])
		p.MustApply(previewedID, &command.CreateUser{
			ID: directory.ResourceID(fmt.Sprint("u", i)), Source: []directory.Source{directory.SourceInvited, directory.SourceSCIM, directory.SourceJIT}[i%3],
			UserFields: command.UserFields{Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}"},
		})
	}
	return p
}

func newPreviewedConnection(n int, enabled bool, domains []string) *command.PutConnection {
	return &command.PutConnection{
		ID: directory.ConnectionID(fmt.Sprint("c", n)), Issuer: fmt.Sprintf("https://c%d.example", n), ClientID: "x", Enabled: enabled,
		Domains: domains, ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	}
}

func (p *previewedOrganization) now() directory.Time { return directory.Time(p.Now().UnixMicro()) }

func (p *previewedOrganization) current() *state.Organization {
	o, _ := p.FSM.View().Organization(previewedID)
	return o
}

func (p *previewedOrganization) randomUser() *directory.User {
	users := slices.Collect(p.current().AllUsers())
	return users[p.IntN(len(users))]
}

// randomSignIn returns a command that opens a session or an agent grant.
func (p *previewedOrganization) randomSignIn() command.Payload {
	o, user, id := p.current(), p.randomUser(), fmt.Sprint(p.Uint64())
	hash, expiry, lifetime := sha256.Sum256([]byte(id)), p.now()+60_000_000, (8 * time.Hour).Microseconds()
	sessions, connections := slices.Collect(o.BrowserSessions()), slices.Collect(o.Connections())
	switch n := p.IntN(4); {
	case n == 0 && len(sessions) > 0:
		return &command.OpenAgentGrant{
			ID: directory.SessionID(id), Hash: hash, Session: sessions[p.IntN(len(sessions))].Hash, Code: hash, CodeExpiry: expiry,
			Grant: directory.AgentGrant{Application: "assistant"},
		}
	case n == 1 && len(connections) > 0:
		c := connections[p.IntN(len(connections))]
		return &command.OpenSession{
			ID: directory.SessionID(id), Hash: hash, User: user.ID, Connection: c.ID, ConnectionVersion: c.Version, Transaction: hash,
			TransactionExpiry: expiry, Lifetime: lifetime, Issuer: c.Issuer, Subject: string(user.ID),
		}
	}
	return &command.OpenLocalSession{
		ID: directory.SessionID(id), Hash: hash, Email: user.UserNameKey, User: user.ID, Challenge: hash, ChallengeExpiry: expiry, Lifetime: lifetime,
	}
}

func (p *previewedOrganization) update(edit func(*command.OrganizationFields)) command.Payload {
	fields := command.OrganizationFields(p.current().Record().OrganizationFields)
	edit(&fields)
	return &command.UpdateOrganization{OrganizationFields: fields}
}

func (p *previewedOrganization) randomChange() command.Payload {
	const hour = directory.Time(3600_000_000)
	settings, user := p.FSM.View().Settings(), p.randomUser()
	togglesSSO := p.update(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = !f.SignIn.RequireSSO })
	changes := []command.Payload{
		togglesSSO, togglesSSO, togglesSSO,
		p.update(func(f *command.OrganizationFields) { f.SignIn.SessionLifetime = directory.Time(p.IntN(9)) * hour }),
		p.update(func(f *command.OrganizationFields) { f.SignIn.SessionIdle = directory.Time(p.IntN(3)) * hour }),
		p.update(func(f *command.OrganizationFields) { f.AgentLifetime = directory.Time(p.IntN(3)) * hour }),
		p.update(func(f *command.OrganizationFields) { f.Name = fmt.Sprint("Name ", p.IntN(9)) }),
		p.update(func(f *command.OrganizationFields) { f.Suspended = p.IntN(4) == 0 }),
		p.update(func(f *command.OrganizationFields) { f.Domains = previewedDomains[p.IntN(2):] }),
		p.update(func(f *command.OrganizationFields) { f.BreakGlass = []string{user.UserNameKey}[p.IntN(2):] }),
		newPreviewedConnection(p.IntN(2), p.IntN(3) > 0, [][]string{nil, {"a.example"}, {"b.example"}}[p.IntN(3)]),
		newPreviewedConnection(p.IntN(2), p.IntN(3) > 0, nil),
		&command.DeleteConnection{ID: "c1"},
		&command.PutDomain{Name: "claimed.example", Challenge: fmt.Sprint(p.Uint64())},
		&command.DeleteDomain{Name: "claimed.example"},
		&command.BlockUser{ID: user.ID, Blocked: user.Active},
		&command.EndSessions{User: user.ID},
		&command.PutSettings{ExpectVersion: settings.Version, SettingsFields: command.SettingsFields{
			ProductLoginURL: []string{"", "https://product.example/login"}[p.IntN(2)],
		}},
	}
	return changes[p.IntN(len(changes))]
}

// preview applies changes to a sandbox, and returns it with what the service says about them.
func (p *previewedOrganization) preview(t *testing.T, changes ...command.Payload) (*serviceledger.Sandbox, adminconnection.SignInDifference) {
	l := serviceledger.Ledger{Proposer: p, Viewer: p.Ledger, Try: fsm.DryRun}
	sandbox, err := l.NewSandbox(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, change := range changes {
		_, _ = sandbox.Propose(t.Context(), command.Command{Organization: previewedID, Actor: "operator", Payload: change})
	}
	locksOut := func(before, after *state.View, id directory.OrganizationID, user *directory.User, now directory.Time) (bool, bool) {
		p.simulated++
		return WouldLockOut(before, after, id, user, now)
	}
	return sandbox, adminconnection.New(l, adminconnection.Deps{Now: p.Now, LocksOut: locksOut}).CompareSignInAccess(sandbox, previewedID)
}

// succeedsWithAny simulates each of a user's sign-ins from its start.
func succeedsWithAny(view *state.View, id directory.ResourceID, attempts []simulatedSignIn, now directory.Time) bool {
	o, _ := view.Organization(previewedID)
	user, ok := o.User(id)
	if !ok || !o.CanAcceptInvitation(user, now) || o.IsLockedOut(user, now) {
		return false
	}
	return local.CanSignIn(view, o, user, now) || slices.ContainsFunc(attempts, func(a simulatedSignIn) bool {
		c, ok := findConnection(view, a.start)
		if !ok || c.ID != a.connection.ID || !planAllowsSignIn(view, c) {
			return false
		}
		result := match.Decide(view, c, &a.identity)
		return result.Refusal == 0 && result.User != nil && result.User.ID == id
	})
}

// compareEverybodysSignIns visits every user and every session.
func compareEverybodysSignIns(before, after *state.View, now directory.Time) (d adminconnection.SignInDifference) {
	o, _ := before.Organization(previewedID)
	d.LastSignIn = adminconnection.LastSignInTime(o).UTCOrNil()
	digest := sha256.New()
	for user := range o.AllUsers() {
		attempts := listPossibleSignIns(before, o, user)
		loses := func() bool {
			return succeedsWithAny(before, user.ID, attempts, now) && !succeedsWithAny(after, user.ID, attempts, now)
		}
		person := api.LockedPerson{ID: string(user.ID), UserName: user.UserName, Locked: loses()}
		for i := range attempts {
			attempts[i].start = StartRequest{Email: attempts[i].start.Email}
		}
		if losesAddress := loses(); person.Locked || losesAddress {
			fmt.Fprintln(digest, user.ID, person.Locked, losesAddress)
			if losesAddress {
				d.LosingAddress++
			}
		}
		for session := range o.SessionsOf(user.Number) {
			ended, shortened := &person.Sessions, &d.SessionsShortened
			if session.IsAgentGrant() {
				ended, shortened = &d.AgentsEnded, &d.AgentsShortened
			}
			switch next, exists := after.Session(session.Hash); {
			case session.Expired(now):
			case !exists || next.Expired(now):
				*ended++
			case next.Expires != session.Expires || next.Idle != session.Idle:
				*shortened++
			}
		}
		if d.Sessions += person.Sessions; person.Locked {
			d.LockedOut, d.People = d.LockedOut+1, append(d.People, person)
		} else if person.Sessions > 0 {
			d.SignedOut, d.People = d.SignedOut+1, append(d.People, person)
		}
	}
	d.Digest = hex.EncodeToString(digest.Sum(nil))
	return d
}

func TestCompareSignInAccess_equalsSimulationOfEverybody(t *testing.T) {
	t.Parallel()
	var lockedOut, signedOut, agents int // in previews that left users out
	for seed := range uint64(6) {
		p := newPreviewedOrganization(t, seed)
		for round := range 60 {
			for _, write := range []command.Payload{p.randomChange(), p.randomSignIn(), p.randomSignIn(), p.randomSignIn()} {
				_, _ = p.Propose(t.Context(), command.Command{Organization: previewedID, Actor: "operator", Payload: write})
			}
			p.Advance(time.Duration(p.IntN(20)) * time.Minute)
			p.simulated = 0
			changes := []command.Payload{p.randomChange(), p.randomChange()}[p.IntN(2):]
			sandbox, got := p.preview(t, changes...)
			if want := compareEverybodysSignIns(sandbox.Original(), sandbox.Current(), p.now()); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, round %d: after %+v, the difference is\n%+v, want\n%+v", seed, round, changes[0], got, want)
			}
			if active, inactive := p.current().UserCountsByStatus(); p.simulated < active+inactive {
				lockedOut, signedOut, agents = lockedOut+got.LockedOut, signedOut+got.SignedOut, agents+got.AgentsEnded+got.AgentsShortened
			}
		}
	}
	if min(lockedOut, signedOut, agents) == 0 {
		t.Errorf("the limited previews found %d locked out, %d signed out and %d agents", lockedOut, signedOut, agents)
	}
}

func TestCompareSignInAccess_simulatesOnlyUsersWhomThePolicyConcerns(t *testing.T) {
	t.Parallel()
	p := newPreviewedOrganization(t, 1)
	for range 20 {
		_, _ = p.Propose(t.Context(), command.Command{Organization: previewedID, Payload: p.randomSignIn()})
	}
	for name, c := range map[string]struct {
		edit func(*command.OrganizationFields)
		want int
	}{
		"require SSO":      {func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true }, p.current().UserCount(directory.SourceInvited)},
		"shorten sessions": {func(f *command.OrganizationFields) { f.SignIn.SessionLifetime = 3600_000_000 }, 0},
	} {
		p.simulated = 0
		if _, d := p.preview(t, p.update(c.edit)); p.simulated != c.want || d.Sessions+d.SessionsShortened == 0 {
			t.Errorf("%s: %d users were simulated, want %d; the difference is %+v", name, p.simulated, c.want, d)
		}
	}
}
