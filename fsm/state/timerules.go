package state

import (
	"slices"

	"domicile/fsm/directory"
)

// timeRules says what a repair of the ledger's time does with each snapshot part. A part with a nil rule keeps its times.
// TestSnapshotParts_declareTimeRule fails if a part is missing.
var timeRules = map[byte]timeRule{
	// Access that began in the future ends, or keeps only the lifetime that it had left.
	frameSession: endFutureSessions,
	frameKey:     editRecords(Keys, repairKey),
	frameToken: editRecords(Tokens, func(r *timeRepairer, t *directory.Token) bool {
		if t.Created > r.To {
			r.keepRemainingLifetime(&t.Expires)
		}
		return r.clamp(&t.Created, &t.LastUsed)
	}),
	frameAttempt:           editRecords(Attempts, func(r *timeRepairer, a *directory.AttemptCounter) bool { return r.keepRemainingLifetime(&a.Expires) }),
	frameCredentials:       editRecords(credentials, endEnrollmentLinks),
	frameGroupConfirmation: inOrganization(limitGroupConfirmations),

	// Nothing expires later than if it were written now.
	frameStaged: editRecords(StagedChanges, func(r *timeRepairer, c *directory.StagedChange) bool {
		return limit(&c.Expires, r.To+directory.StagedTTL)
	}),
	frameArchivePart: editRecords(ArchiveParts, func(r *timeRepairer, p *directory.ArchivePart) bool {
		return limit(&p.Expires, r.To+directory.ArchiveTTL)
	}),
	frameRestoredTerm: editRecords(restoredTerms, func(r *timeRepairer, t *directory.RestoredTerm) bool {
		return limit(&t.Expires, r.To+directory.RestoredLifetime)
	}),
	frameFreeze:     editRecords(Freezes, func(r *timeRepairer, f *directory.Freeze) bool { return r.keepRemainingLifetime(&f.Expires) }),
	frameDeleted:    editRecords(DeletedUsers, repairDeletedUser),
	frameRemembered: limitRememberedResults,

	// Times that order records, or from which something is scheduled, become the time of the repair.
	frameSigningKey: clampInOrder(signingKeys, func(k *directory.SigningKey) *directory.Time { return &k.Created }),
	frameConnection: allOf(
		clampInOrder(connections, func(c *directory.Connection) *directory.Time { return &c.Created }),
		editRecords(connections, func(r *timeRepairer, c *directory.Connection) bool { return r.clamp(&c.Modified, &c.Tested) })),
	frameOrganization: inOrganization(repairOrganization),
	frameUser:         inOrganization(repairUsers),
	frameLoss:         inOrganization(repairLosses),
	frameGuard:        inOrganization(repairRecentLosses),
	frameBackup: func(r *timeRepairer, _ writableStore) {
		r.state.backup = new(*r.state.backup)
		r.clamp(&r.state.backup.At)
	},
	frameProvider: editRecords(Providers, func(r *timeRepairer, p *directory.Provider) bool {
		return r.clamp(&p.Metadata.Fetched, &p.Keys.Fetched)
	}),
	frameInvitation: editRecords(Invitations, func(r *timeRepairer, i *directory.Invitation) bool { return r.clamp(&i.Sent) }),
	frameMessage:    editRecords(messages, func(r *timeRepairer, m *directory.Message) bool { return r.clamp(&m.At) }),
	frameWebhook: editRecords(Webhooks, func(r *timeRepairer, w *directory.Webhook) bool {
		began := clampEach(r, &w.Outages, func(o *directory.Outage) *directory.Time { return &o.Began })
		ended := clampEach(r, &w.Outages, func(o *directory.Outage) *directory.Time { return &o.Ended })
		return r.clamp(&w.Failing, &w.Resume, &w.Pruned.Last, &w.Pruned.Mailed) || began || ended
	}),
	frameConnectionRequest: editRecords(ConnectionRequests, func(r *timeRepairer, c *directory.ConnectionRequest) bool {
		return r.clamp(&c.Created, &c.Modified, &c.Tested)
	}),
	frameDomain: editRecords(Domains, func(r *timeRepairer, d *directory.Domain) bool {
		return r.clamp(&d.Created, &d.Verified, &d.Checked, &d.Missing)
	}),
	frameSCIMClient: editRecords(SCIMClients, func(r *timeRepairer, c *directory.SCIMClient) bool {
		return r.clamp(&c.Created, &c.Reminded, &c.LastUsed)
	}),
	frameRetiredCredential: editRecords(RetiredCredentials, func(r *timeRepairer, c *directory.RetiredCredential) bool {
		return r.clamp(&c.Retired, &c.LastRejected, &c.Created, &c.LastUsed)
	}),
	frameSyncContact: editRecords(syncContacts, func(r *timeRepairer, c *directory.SyncContact) bool {
		return r.clamp(&c.LastRequest, &c.LastRejected, &c.AwaitedSince, &c.NewestFirstUse)
	}),
	frameSyncRow:       inOrganization(func(r *timeRepairer, o *Organization) { r.clamp(&o.sync.counts.NotifiedAt) }),
	frameActivityStart: editRecords(activityStart, func(r *timeRepairer, at *directory.Time) bool { return r.clamp(at) }),
	frameHold:          editRecords(holds, func(r *timeRepairer, h *directory.Hold) bool { return r.clamp(&h.First, &h.Last) }),
	frameIdentityFacts: editRecords(identityFacts, func(r *timeRepairer, f *directory.IdentityFacts) bool { return r.clamp(&f.Reminded) }),
	frameReplacement: editRecords(replacements, func(r *timeRepairer, task *directory.Replacement) bool {
		return r.clamp(&task.Started, &task.HandoverStarted)
	}),
	frameGoogleSync: editRecords(GoogleSyncs, func(r *timeRepairer, s *directory.GoogleSync) bool {
		changed := clampEach(r, &s.Removals, func(removal *directory.GoogleRemoval) *directory.Time { return &removal.At })
		return r.clamp(&s.Created, &s.LastRun, &s.FailingSince) || changed
	}),
	frameGoogleAccount: editRecords(GoogleAccounts, func(r *timeRepairer, a *directory.GoogleAccount) bool { return r.clamp(&a.AbsentSince) }),

	frameLastSignIn:     editRecords(lastSignIns, func(r *timeRepairer, last *lastSignIn) bool { return r.clamp(&last.at) }),
	frameSignInCoverage: editRecords(signInCoverage, func(r *timeRepairer, since *directory.Time) bool { return r.clamp(since) }),
	frameSignInBacklog:  nil,

	// Logs keep their times, which hashes and cursors contain.
	frameAuditRow: nil, frameRegionAudit: nil, frameRegionAuditSegment: nil, frameSignIn: nil, frameLogSegment: nil, frameSyncPayload: nil,
	frameEvent: nil, frameCurrentUserEvent: nil, frameEventsSwept: nil, frameIndexSegment: nil, frameSessionSegment: nil,
	frameSessionsDropped: nil, frameRegionSessionsDropped: nil, frameDailyActivity: nil,
	frameFutureUser: recordFutureUsers,

	// These keep something from coming back, which an earlier time would weaken.
	frameTransaction: nil, frameErased: nil, frameTombstone: nil, frameMove: nil, frameRetiredLink: nil, frameFormerName: nil,
	frameConnectionFact: nil, frameFormerGroup: nil, frameBlock: nil, frameAbsence: nil, frameRefusedAccount: nil,
	frameBlockedPerson: nil, frameDeclinedAccount: nil, frameTwin: nil,

	// An administrator chose the expiry of a grant, unless it was restored.
	frameGrant: editRecords(grants, func(r *timeRepairer, g *directory.Grant) bool {
		return g.Loss != 0 && limit(&g.Expires, r.To+directory.RestoredLifetime)
	}),
	frameLostGrant: nil,

	// These have no times, or none that decides access or a deletion.
	frameSettings: nil, frameQuiet: nil, frameFounded: nil, frameChecksum: nil, frameTimeCorrections: nil, frameKnownNode: nil,
	frameApplication: nil, frameRole: nil, frameAPI: nil, frameGroup: nil, frameSchema: nil, frameLink: nil, frameTeam: nil, frameAccess: nil,
	frameImported: nil, frameSCIMPath: nil, framePhone: nil, frameReference: nil, frameBrand: nil, frameMachineClient: nil,
	frameTestCopy: nil, frameGoogleBinding: nil, frameClaimBlock: nil, frameBreakGlassMark: nil,
	frameMovedTeam: nil, frameGroupIDChange: nil, frameReturn: nil, framePaddedUser: nil,
}

// endFutureSessions ends the sessions that began or were used in the future, because their real age and idle time are unknown.
func endFutureSessions(r *timeRepairer, _ writableStore) {
	hasFutureUse := func(chain directory.RefreshChain) bool { return len(chain.Used) > 0 && slices.Max(chain.Used) > r.To }
	for _, session := range slices.Collect(Sessions.indexTree(r.state, Sessions.byExpiry).All()) {
		if max(session.Created, session.Seen) > r.To || slices.ContainsFunc(session.Chains, hasFutureUse) {
			r.state.DeleteSession(session)
		}
	}
}

// limitRememberedResults keeps the results for long enough that a request in flight is not applied twice.
func limitRememberedResults(r *timeRepairer, _ writableStore) {
	const minute = 60_000_000
	r.state.results.LimitDeadlines(r.To + minute)
}

func repairKey(r *timeRepairer, k *directory.Key) bool {
	isGraceShortened := limit(&k.GraceEnds, r.To+directory.KeyGracePeriod)
	switch {
	case max(k.Created, k.Opened) <= r.To:
	case k.Kind == directory.KeyAPI:
		r.keepRemainingLifetime(&k.Expires)
	default: // A link is short-lived, and its real age is unknown.
		r.clamp(&k.Expires, &k.SessionEnds)
	}
	return r.clamp(&k.Created, &k.Opened, &k.LastUsed) || isGraceShortened
}

func endEnrollmentLinks(r *timeRepairer, c *directory.Credentials) bool {
	if c.Modified > r.To {
		clampEach(r, &c.Links, func(link *directory.EnrollmentLink) *directory.Time { return &link.Expires })
	}
	return r.clamp(&c.Created, &c.Modified)
}

func limitGroupConfirmations(r *timeRepairer, o *Organization) {
	editRecords(groupConfirmations, func(r *timeRepairer, c *directory.GroupConfirmation) bool {
		connection, ok := o.Connection(c.Connection)
		return ok && limit(&c.Expires, r.To+connection.Groups.Lifetime())
	})(r, o)
}

func repairDeletedUser(r *timeRepairer, d *directory.DeletedUser) bool {
	if d.Deleted > r.To {
		r.recordFutureUser(d.User.ID, d.Deleted)
	}
	d.User = new(*d.User)
	changed := limit(&d.Expires, r.To+directory.DeletedRetention)
	return r.clamp(&d.Deleted, &d.User.Created, &d.User.Modified) || changed
}

// repairOrganization keeps the links that revert a change of the root user's address from lasting longer.
func repairOrganization(r *timeRepairer, o *Organization) {
	next := *o.record
	if clampEach(r, &next.RootMoves, func(change *directory.RootEmailChange) *directory.Time { return &change.At }) {
		r.state.PutOrganization(&next)
	}
}

// repairUsers matters because the time of creation tells a restored user from a new one, and selects the rows that an erasure removes.
func repairUsers(r *timeRepairer, o *Organization) {
	for _, old := range slices.Collect(o.AllUsers()) {
		if max(old.Created, old.Modified) > r.To {
			r.recordFutureUser(old.ID, old.Modified) // A full feed may have dropped the user's events.
			next := *old
			r.clamp(&next.Created, &next.Modified)
			next.Version = r.Seq
			o.PutUser(old, &next)
		}
	}
}

func repairLosses(r *timeRepairer, o *Organization) {
	for _, old := range slices.Collect(o.Losses()) {
		o.UpdateLoss(old.Seq, func(loss *directory.Loss) {
			loss.Partial = loss.Partial || (loss.Expired(r.From) && !loss.Expired(r.To)) // Its facts may have been swept.
			r.clamp(&loss.Begun, &loss.Last)
			limit(&loss.RemindedUntil, r.To+directory.RestoredReminderSpan)
		})
	}
}

func repairRecentLosses(r *timeRepairer, o *Organization) {
	for _, row := range slices.Collect(o.losses.recent.All()) {
		if row.at > r.To {
			o.AddRecentLoss(row.user, row.deleted, r.To)
		}
	}
}
