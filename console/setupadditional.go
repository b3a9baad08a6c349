package console

import (
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// This file keeps the setup of another identity provider from counting what was done for an earlier one.

// additionalSetup describes the setup of a connection in an organization that already had an enabled one.
type additionalSetup struct {
	began time.Time // when the connection was requested; zero if it has not been yet

	// HasEarlierDirectory means that directory sync was set up for an earlier identity provider.
	HasEarlierDirectory bool
	hasSignInGroups     bool // a sign-in through this connection has created a group
}

// precedes reports whether the setup began no later than the given time.
func (a *additionalSetup) precedes(t time.Time) bool { return !a.began.IsZero() && !t.Before(a.began) }

// findAdditionalSetup returns nil if the setup is about the organization's first connection. The request may be nil.
func (s *setupState) findAdditionalSetup(connections []api.Connection, request *api.ConnectionRequest) *additionalSetup {
	a := new(additionalSetup)
	switch {
	case s.Request != nil:
		a.began = s.Request.Created
	case s.Connection == nil:
	case request != nil && request.Created.Before(s.Connection.Created):
		a.began = request.Created
	default:
		a.began = s.Connection.Created
	}
	if slices.ContainsFunc(connections, func(c api.Connection) bool { return c.Enabled && !a.precedes(c.Created) }) {
		return a
	}
	return nil
}

// dropEarlierDirectory removes what belongs to an earlier identity provider from the state of directory sync.
func (s *setupState) dropEarlierDirectory(sync *directorySyncData) {
	a, before := s.Additional, len(sync.Tokens)+len(sync.Clients)
	sync.Tokens = slices.DeleteFunc(sync.Tokens, func(t api.ScimToken) bool { return !a.precedes(t.Created) })
	sync.Clients = slices.DeleteFunc(sync.Clients, func(c api.ScimClient) bool { return !a.precedes(c.Created) })
	sync.LastUsed = findLastSCIMRequest(sync.Tokens, sync.Clients)
	a.HasEarlierDirectory = len(sync.Tokens)+len(sync.Clients) < before
	if isGoogle := s.HasCredentials() && s.Registration().Issuer == directory.GoogleIssuer; sync.Google != nil && !isGoogle {
		a.HasEarlierDirectory, sync.Google = true, nil
	}
	sync.GoogleSignIn.Exists = false
}

// LeavesDirectoryAlone reports whether the setup has no steps for directory sync, because the organization's only directory
// belongs to an earlier identity provider.
func (s *setupState) LeavesDirectoryAlone() bool {
	return s.Additional != nil && s.Additional.HasEarlierDirectory && s.scimCredentials == 0 && !s.caller.ViaSetupLink
}

// AwaitsDomainChoice reports whether the organization's domains say nothing about this connection yet.
func (s *setupState) AwaitsDomainChoice() bool { return s.Additional != nil && !s.HasCredentials() }

// loadSignInGroups finds out whether an additional connection has groups from sign-ins.
func (s *setupState) loadSignInGroups(req *Request) (err error) {
	if s.Additional != nil && s.Connection != nil {
		s.Additional.hasSignInGroups, err = req.Console.HasSignInGroups(req, req.NewCall(s.Connection.ID))
	}
	return err
}

// lacksOwnGroups reports whether all of the organization's groups may come from an earlier identity provider.
func (s *setupState) lacksOwnGroups() bool {
	return s.Additional != nil && !s.Additional.hasSignInGroups && s.LastSCIMRequest == nil && !s.hasGoogleStarted()
}
