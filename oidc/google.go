package oidc

import (
	"context"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/oidc/match"
)

// This file holds what a refused sign-in learns from the sync with Google Workspace.

// keptOutMeasure marks a row of the sign-in log. It is no reason of its own, because scripts already read the row's reason.
const keptOutMeasure = "kept_out=true"

// IsKeptOut reports whether the measures of a row in the sign-in log say that the Google sync keeps the account out.
func IsKeptOut(measures string) bool {
	return slices.Contains(strings.Fields(measures), keptOutMeasure)
}

// lacksGoogleUser reports whether a Google account was refused for want of an active user, in an organization that syncs with Google.
func lacksGoogleUser(o *state.Organization, connection *directory.Connection, result *match.Result) bool {
	if _, isSynced := o.GoogleSync(); !isSynced || connection.Issuer != directory.GoogleIssuer || result.Cause != 0 {
		return false
	}
	return result.Refusal == match.NotProvisioned || result.Refusal == match.Inactive || result.Refusal == match.Declined
}

// lookUpAtGoogle reports whether an account that lacks a user has just got one. A test sign-in must change nothing.
func (s *Service) lookUpAtGoogle(ctx context.Context, connection *directory.Connection, id *identity) bool {
	if s.test != nil || s.deps.LookUpAtGoogle == nil || id.wasLookedUp {
		return false
	}
	id.wasLookedUp = true
	return s.deps.LookUpAtGoogle(ctx, connection.Organization, id.ExternalID)
}
