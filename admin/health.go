package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/disclosure"
)

const (
	// healthWindow is how long an unresolved failure is reported: as long as the sync log keeps it.
	healthWindow = time.Duration(directory.SyncLogRetention) * time.Microsecond
	// minFailures is the number of failures after which sign-in or sync is reported as failing. A single failure is
	// usually a mistake in one account, or a brief outage.
	minFailures = 3
	// maxHealthRows limits how many failures are examined in each log.
	maxHealthRows = 200
)

// secretRefusals lists the reason codes that show at once that a connection is broken.
var secretRefusals = []string{"client_secret_refused", "client_secret_expired"}

// connectionRefusals lists the other reason codes that concern the connection rather than one user or browser.
var connectionRefusals = []string{
	"provider_refused", "provider_consent", "provider_down", "provider_unreadable", "provider_busy", "response_issuer",
	"other_connection", "plan", "exchange_refused", "no_signing_key", "token_algorithm", "token_algorithm_changed",
	"token_time", "token_form", "token_type", "token_signature", "token_claims", "token_issuer", "token_audience",
	"token_nonce", "token_subject", "token_hash", "userinfo", "userinfo_subject",
	"saml_unsolicited", "saml_unsigned", "saml_signature", "saml_sha1", "saml_certificate", "saml_issuer", "saml_destination",
	"saml_audience", "saml_time", "saml_encryption", "saml_name_id", "saml_id_attribute", "saml_certificate_expired", "saml_condition",
	"saml_relay_state",
}

// healthPeriod returns the start and the end of the period whose failures are reported.
func (s *Service) healthPeriod() (since, now directory.Time) {
	end := s.deps.Now()
	return directory.Time(end.Add(-healthWindow).UnixMicro()), directory.Time(end.UnixMicro())
}

// getHealth returns an organization's recent failures that have not been resolved.
func (s *Service) getHealth(ctx context.Context, call api.Call, _ api.None) (api.Health, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Health{}, err
	}
	since, now := s.healthPeriod()
	return api.Health{
		RejectedCredentials:  findRejectedCredentials(view, o, now),
		UnhealthyCredentials: newCredentialHealth(view, o, since, now).listUnhealthy(),
		GoogleProblems:       collections.Map(view.GoogleProblems(o, now).List(), directory.GoogleProblem.String),
		SyncStoppedSince:     findSyncStop(view, o, now),
		FailingConnections:   findFailingConnections(o, since),
		SyncFailing:          isSyncFailing(o, since),
		PaddedUsers:          findPaddedUsers(o),
		SyncThrottling:       findSyncThrottling(o, now),
		SyncFailures: collections.Map(findUnresolvedSyncFailures(o, since), func(row *directory.SyncRow) api.SyncRow {
			return toAPISyncRow(disclosure.RedactSyncRow(call.Caller, row), o)
		}),
	}, nil
}

// findPaddedUsers returns the IDs of the users whose user name the upgrade could not trim.
func findPaddedUsers(o *state.Organization) []string {
	const maxListed = 100
	users := o.PaddedUsers()
	return collections.Map(users[:min(len(users), maxListed)], func(user *directory.User) string { return string(user.ID) })
}

// findFailingConnections returns the enabled connections with refusals that concern every user.
func findFailingConnections(o *state.Organization, since directory.Time) (failing []api.FailingConnection) {
	if o.LastRefusalTime() < since {
		return nil
	}
	for c := range o.Connections() {
		if !c.Enabled {
			continue
		}
		refusals, count := findUnresolvedRefusals(o, c, since), 0
		for _, row := range refusals {
			count += 1 + row.More
		}
		if count >= minFailures || count > 0 && slices.Contains(secretRefusals, refusals[0].Reason) {
			failing = append(failing, api.FailingConnection{ID: string(c.ID), Reason: refusals[0].Reason, At: refusals[0].At.UTC()})
		}
	}
	return failing
}

// findUnresolvedRefusals returns the refusals that concern a connection itself, newest first. Those from before its last change,
// passed test or successful sign-in are resolved.
func findUnresolvedRefusals(o *state.Organization, c *directory.Connection, since directory.Time) (refusals []*directory.SignIn) {
	since = max(since, c.Modified, c.Tested, connection.LastSignInThrough(o, c)+1)
	if o.LastRefusalTime() < since {
		return nil
	}
	examined := 0
	for row := range o.FindSignIns(state.Refused, state.LogQuery{Since: since, Keys: state.TextKeys(string(c.ID))}) {
		if row.Connection != c.ID {
			continue
		}
		if examined++; examined > maxHealthRows {
			break
		}
		if slices.Contains(secretRefusals, row.Reason) || slices.Contains(connectionRefusals, row.Reason) {
			refusals = append(refusals, row)
		}
	}
	return refusals
}

// syncSubject identifies the user or group of a request. It is zero if the request names none.
type syncSubject struct{ resource, name string }

func subjectOf(row *directory.SyncRow) syncSubject {
	if name := cmp.Or(string(row.ID), directory.Fold(row.Name)); name != "" {
		return syncSubject{row.Resource, name}
	}
	return syncSubject{}
}

func hasRecentSyncFailure(o *state.Organization, since directory.Time) bool {
	return o.SyncCounts().LastFailure >= since && o.Record().SCIM == directory.SCIMActive
}

// isSyncFailing reports whether the identity provider's latest requests have all failed. Retries for the same user or
// group count once.
func isSyncFailing(o *state.Organization, since directory.Time) bool {
	if !hasRecentSyncFailure(o, since) {
		return false
	}
	var subjects []syncSubject
	examined := 0
	for row := range o.SyncLog() {
		examined++
		switch subject := subjectOf(row); {
		case examined > maxHealthRows, row.At < since, !row.Failed() && directory.IsProviderActor(row.Actor):
			return false
		case row.Failed() && (subject == syncSubject{} || !slices.Contains(subjects, subject)):
			if subjects = append(subjects, subject); len(subjects) == minFailures {
				return true
			}
		}
	}
	return false
}

// findUnresolvedSyncFailures returns the latest failure of each user or group that has not been synced since. A failed deactivation
// counts on its own and is exempt from the limit, so that no later failure hides it.
func findUnresolvedSyncFailures(o *state.Organization, since directory.Time) (failures []*directory.SyncRow) {
	if !hasRecentSyncFailure(o, since) {
		return nil
	}
	deactivations, others := make(map[directory.ResourceID]bool), make(map[syncSubject]bool)
	for row := range o.FindSyncRows(state.LogQuery{Since: since}, directory.SyncFailed) {
		isOpen := false
		if row.IsFailedDeactivation() {
			isOpen = !deactivations[row.ID] && isStillActive(o, row)
			deactivations[row.ID] = true
		} else if subject := subjectOf(row); !others[subject] && len(others) < maxHealthRows {
			isOpen = !isSyncedSince(o, row)
			others[subject] = true
		}
		if isOpen {
			failures = append(failures, row)
		}
	}
	return failures
}

// isStillActive reports whether the user of a failed deactivation has access, and no later request has set their status. A block hides
// the failure only while it lasts, because the report says that the user still has access.
func isStillActive(o *state.Organization, failure *directory.SyncRow) bool {
	user, exists := o.User(failure.ID)
	return exists && user.Active && !hasLaterSuccess(o, failure, state.TextKeys(string(failure.ID)), func(row *directory.SyncRow) bool {
		return row.ID == failure.ID && slices.Contains(row.Changes, "active")
	})
}

// isSyncedSince reports whether the user or group of a failed request has been written since. A failure without a subject is resolved
// by any later success of the identity provider.
func isSyncedSince(o *state.Organization, failure *directory.SyncRow) bool {
	subject := subjectOf(failure)
	if subject == (syncSubject{}) {
		return hasLaterSuccess(o, failure, nil, func(row *directory.SyncRow) bool { return directory.IsProviderActor(row.Actor) })
	}
	keys := slices.Concat(state.TextKeys(subject.name), state.NameKeys(subject.name))
	return findLastChange(o, failure) > failure.At || hasLaterSuccess(o, failure, keys, func(row *directory.SyncRow) bool {
		return subjectOf(row) == subject || syncSubject{row.Resource, directory.Fold(row.Name)} == subject
	})
}

func hasLaterSuccess(o *state.Organization, failure *directory.SyncRow, keys []state.LogKey, matches func(*directory.SyncRow) bool) bool {
	for row := range o.FindSyncRows(state.LogQuery{Since: failure.At + 1, Keys: keys}, directory.SyncChanged, directory.SyncIdle) {
		if matches(row) {
			return true
		}
	}
	return false
}

// findLastChange returns when the user or group of a request last changed, or 0 if it does not exist. Asking the record
// avoids a scan of the sync log, which can have a million rows.
func findLastChange(o *state.Organization, row *directory.SyncRow) directory.Time {
	id, ok := o.ResolveSCIMID(row.Resource == "Group", string(row.ID))
	if !ok {
		id = row.ID
	}
	if user, ok := o.User(id); ok {
		return user.Modified
	}
	if group, ok := o.Group(id); ok {
		return group.Modified
	}
	if deleted, ok := o.DeletedUser(id); ok {
		return deleted.Deleted
	}
	if row.Resource == "Group" {
		for group := range o.SCIMGroupsByName(directory.Fold(row.Name)) {
			return group.Modified
		}
	} else if user, ok := o.UserByName(directory.Fold(row.Name)); ok {
		return user.Modified
	}
	return 0
}
