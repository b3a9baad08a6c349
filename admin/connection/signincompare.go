package connection

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// SignInDifference is how a change affects the sign-ins of an organization's users.
type SignInDifference struct {
	api.SignInPreview
	SignedOut int    // the number of users who lose a session, but can sign in again
	Digest    string // equal digests mean that the same users lose the same ways to sign in
}

// CompareSignInAccess returns the users whom the changes in a sandbox sign out or lock out. The organization must exist.
func (s *Service) CompareSignInAccess(sandbox *ledger.Sandbox, id directory.OrganizationID) SignInDifference {
	current, changed := sandbox.Original(), sandbox.Current()
	return s.compareSignInsWithin(findSignInScope(current, changed, id), current, changed, id)
}

// signInScope is what a change can affect.
type signInScope struct {
	sessions []*directory.Session // that may have ended or changed
	// hasEverybody means that anybody may be locked out. Otherwise, hasInvited says the same of the invited users.
	hasEverybody, hasInvited bool
}

// findSignInScope includes everybody if a connection, a verified domain or a user has changed. Whose account an identity is also
// depends on the addresses and links of other users, so only the rules themselves can tell who is affected.
func findSignInScope(current, changed *state.View, id directory.OrganizationID) signInScope {
	before, _ := current.Organization(id)
	scope := signInScope{sessions: before.ChangedSessions(changed), hasEverybody: !changed.HasSameSignInFacts(current, id)}
	if !scope.hasEverybody {
		after, _ := changed.Organization(id)
		// Requiring SSO forbids passkeys, emailed codes and the product's login, and only for invited users.
		scope.hasInvited = before.Record().SignIn.RequireSSO != after.Record().SignIn.RequireSSO
	}
	return scope
}

// sessionChanges counts the unexpired sessions that have ended, and those that have lower limits.
type sessionChanges struct{ ended, shortened int }

func (c sessionChanges) with(session *directory.Session, changed *state.View, now directory.Time) sessionChanges {
	switch next, exists := changed.Session(session.Hash); {
	case session.Expired(now):
	case !exists || next.Expired(now):
		c.ended++
	case next.Expires != session.Expires || next.Idle != session.Idle:
		c.shortened++
	}
	return c
}

func (s *Service) compareSignInsWithin(scope signInScope, current, changed *state.View, id directory.OrganizationID) SignInDifference {
	before, _ := current.Organization(id)
	now := directory.Time(s.deps.Now().UnixMicro())
	var agents sessionChanges
	var numbers []directory.Number
	browsers := make(map[directory.Number]sessionChanges)
	for _, session := range scope.sessions {
		if user := session.UserNumber; session.IsAgentGrant() {
			agents = agents.with(session, changed, now)
		} else {
			browsers[user], numbers = browsers[user].with(session, changed, now), append(numbers, user)
		}
	}
	if scope.hasInvited {
		for user := range before.UsersBySource(directory.SourceInvited, 0) {
			numbers = append(numbers, user.Number)
		}
	}
	users := before.AllUsers()
	if !scope.hasEverybody {
		users = before.SelectUsers(numbers)
	}
	var d SignInDifference
	d.LastSignIn, d.AgentsEnded, d.AgentsShortened = LastSignInTime(before).UTCOrNil(), agents.ended, agents.shortened
	digest := sha256.New()
	for user := range users {
		var isLockedOut, losesAddress bool
		if scope.hasEverybody || scope.hasInvited && user.Source == directory.SourceInvited {
			isLockedOut, losesAddress = s.deps.LocksOut(current, changed, id, user, now)
		}
		if isLockedOut || losesAddress {
			fmt.Fprintln(digest, user.ID, isLockedOut, losesAddress)
		}
		d.addUser(user, isLockedOut, losesAddress, browsers[user.Number])
	}
	d.Digest = hex.EncodeToString(digest.Sum(nil))
	return d
}

func (d *SignInDifference) addUser(user *directory.User, isLockedOut, losesAddress bool, sessions sessionChanges) {
	d.Sessions += sessions.ended
	d.SessionsShortened += sessions.shortened
	if losesAddress {
		d.LosingAddress++
	}
	switch {
	case isLockedOut:
		d.LockedOut++
	case sessions.ended > 0:
		d.SignedOut++
	default:
		return
	}
	if len(d.People) < maxPreviewUsers {
		d.People = append(d.People, api.LockedPerson{ID: string(user.ID), UserName: user.UserName, Locked: isLockedOut, Sessions: sessions.ended})
	}
}
