package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func connectGoogle(tx *txn, o *state.Organization, c *command.ConnectGoogle) (command.Result, *directory.Error) {
	if o.BearerTokenCount()+state.SCIMClients.Count(o) > 0 {
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"an organization has only one directory source; revoke its SCIM tokens and delete its OAuth clients first")
	}
	next := directory.GoogleSync{Organization: tx.organizationID, Created: tx.now}
	next.Everybody = true
	if old, ok := o.GoogleSync(); ok {
		if old.Customer != c.Customer {
			return command.Result{}, directory.Errorf(directory.KindConflict, "",
				"this account belongs to another Google Workspace customer; disconnect the current one first")
		}
		if next = *old; len(old.Token) == 0 {
			next.Created = tx.now
		}
		next.Report.Failure, next.FailingSince = directory.GoogleSucceeded, 0
		next.Report.Error, next.Report.Administrator = directory.GoogleError{}, "" // They describe the earlier consent.
	}
	next.GoogleConsent = c.GoogleConsent
	result := tx.putGoogleSettings(o, &next)
	// A leaver must stay out after a rename at Google, and after their user is gone. Later removals have been recorded as they happened.
	if state.GoogleAccounts.Count(o) == 0 {
		for user := range o.AllUsers() {
			if !user.IsActiveAtSource() {
				tx.state.ExcludeFromGoogleSync(o, user)
			}
		}
		for _, deleted := range slices.Collect(o.DeletedUsers()) {
			tx.state.ExcludeFromGoogleSync(o, deleted.User)
		}
	}
	tx.spendSetupLinks(o, func(*directory.Key) bool { return true })
	tx.audit("google.connected", "", c.Customer)
	return result, nil
}

// putGoogleSettings stores a change by an owner. It ends the run in progress, which has not seen the change, and requests another.
func (tx *txn) putGoogleSettings(o *state.Organization, next *directory.GoogleSync) command.Result {
	next.Requests++
	next.Run, next.Version = "", tx.seq
	state.GoogleSyncs.Put(o, next)
	return tx.resultForChange(next.Created)
}

// copyGoogleSync returns a copy of the organization's record. An expected version of 0 matches any version.
func copyGoogleSync(o *state.Organization, expectVersion uint64) (*directory.GoogleSync, *directory.Error) {
	sync, ok := o.GoogleSync()
	if !ok {
		return nil, directory.GoogleNotConnected()
	}
	return new(*sync), checkVersion(expectVersion, sync.Version)
}

func disconnectGoogle(tx *txn, o *state.Organization, _ *command.DisconnectGoogle) (command.Result, *directory.Error) {
	sync, refusal := copyGoogleSync(o, 0)
	if refusal != nil {
		return command.Result{}, refusal
	}
	state.GoogleSyncs.Delete(o, sync)
	tx.state.EnforceAgentRulesIfSyncEnded(o)
	o.DropGoogleBindings()
	tx.audit("google.disconnected", "", sync.Customer)
	return tx.resultForChange(sync.Created), nil
}

func selectGoogle(tx *txn, o *state.Organization, s *command.SelectGoogle) (command.Result, *directory.Error) {
	next, refusal := copyGoogleSync(o, s.ExpectVersion)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if next.Everybody == s.Everybody && slices.Equal(next.Groups, s.Groups) && slices.Equal(next.Patterns, s.Patterns) {
		return command.Result{}, nil
	}
	tx.audit("google.selection_changed", "", "", auditDiff(tx, &next.GoogleSelection, &s.GoogleSelection, googleSelectionAuditValues)...)
	next.GoogleSelection, next.Approved = s.GoogleSelection, ""
	next.Report.Plan, next.Report.Waiting = "", directory.GoogleChanges{}
	for _, kind := range directory.GooglePlanFindings {
		next.Report.Findings[kind] = directory.GoogleFindings{}
	}
	return tx.putGoogleSettings(o, next), nil
}

func googleSelectionAuditValues(s *directory.GoogleSelection) []auditValue {
	return []auditValue{boolValue("everybody", s.Everybody), listValue("groups", s.Groups), listValue("patterns", s.Patterns)}
}

func requestGoogleRun(tx *txn, o *state.Organization, r *command.RequestGoogleRun) (command.Result, *directory.Error) {
	next, refusal := copyGoogleSync(o, 0)
	switch {
	case refusal != nil:
		return command.Result{}, refusal
	case r.Approve != "" && r.Approve != next.Report.Plan:
		return command.Result{}, directory.Errorf(directory.KindConflict, "plan", "the plan has changed; review it again")
	case r.Approve != "":
		next.Started, next.Approved = true, r.Approve
		next.Notified &^= 1 << directory.GoogleRemovalsHeld // The owner must hear if the removals are held again.
		tx.audit("google.approved", "", r.Approve)
	case len(r.Readmit) > 0:
		for _, key := range r.Readmit {
			account := o.GoogleAccountByKey(key)
			account.Managed, account.Excluded = true, false
			state.GoogleAccounts.Put(o, &account)
		}
		tx.audit("google.readmitted", "", "1")
	default: // The run in progress may finish.
		next.Requests++
		state.GoogleSyncs.Put(o, next)
		return tx.resultForChange(next.Created), nil
	}
	return tx.putGoogleSettings(o, next), nil
}

func beginGoogleRun(tx *txn, o *state.Organization, b *command.BeginGoogleRun) (command.Result, *directory.Error) {
	next, refusal := copyGoogleSync(o, b.ExpectVersion)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if slices.ContainsFunc(b.Bindings, func(binding directory.GoogleBinding) bool { return !canBindGoogleAccount(o, binding) }) {
		return command.Result{}, directory.Errorf(directory.KindStale, "", "this run of the Google Workspace sync has ended")
	}
	for _, binding := range b.Bindings {
		bindGoogleAccount(o, binding.Account, binding.User, directory.HoldSettled)
	}
	tx.updateGoogleQuestions(o, b)
	next.Removals = next.RecentRemovals(tx.now, b.Removed)
	for _, user := range b.Removed {
		next.Removals = append(next.Removals, directory.GoogleRemoval{User: user, At: tx.now})
	}
	for _, mark := range b.Marks {
		account := o.GoogleAccountByKey(mark.Key)
		if mark.Excluded {
			account.Excluded = true
		} else {
			account.Managed, account.Selected = true, account.Selected || mark.Selected
		}
		if !mark.Absent {
			account.AbsentSince = 0
		} else if account.AbsentSince == 0 {
			account.AbsentSince = tx.now
		}
		state.GoogleAccounts.Put(o, &account)
	}
	next.Run, next.Version = b.Run, tx.seq
	state.GoogleSyncs.Put(o, next)
	return tx.resultForChange(next.Created), nil
}

func reportGoogleRun(tx *txn, o *state.Organization, r *command.ReportGoogleRun) (command.Result, *directory.Error) {
	next, refusal := copyGoogleSync(o, r.ExpectVersion)
	if refusal != nil {
		return command.Result{}, refusal
	}
	known, found := &next.Report.Findings[directory.FoundSuspended], &r.Findings[directory.FoundSuspended]
	if found.Count > known.Count || slices.ContainsFunc(found.IDs, func(id string) bool { return !slices.Contains(known.IDs, id) }) {
		next.Notified &^= 1 << directory.GoogleSuspendedHasAccess
	}
	previous := next.Report
	next.Report, next.LastRun, next.Run, next.Version = r.GoogleReport, tx.now, "", tx.seq
	if r.Plan != next.Approved {
		next.Approved = ""
	}
	if r.Failure == directory.GoogleSucceeded {
		next.FailingSince = 0
	} else if next.FailingSince == 0 {
		next.FailingSince = tx.now
	}
	if next.Started && (r.Failure == directory.GoogleSucceeded || r.Failure == directory.GooglePartial) {
		tx.state.PutSyncContact(o, o.SyncContact().WithRequest(tx.now))
	}
	problems := next.Problems(tx.now)
	for _, problem := range (problems &^ next.Notified).List() {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageGoogleSync, Detail: problem.String()})
	}
	next.Notified = problems
	isNewDomain := func(name string) bool {
		return !slices.Contains(previous.Findings[directory.FoundUnverifiedDomain].IDs, name)
	}
	if slices.ContainsFunc(r.Findings[directory.FoundUnverifiedDomain].IDs, isNewDomain) {
		tx.enqueueMessage(directory.Message{Kind: directory.MessageGoogleSync, Detail: directory.FoundUnverifiedDomain.String()})
	}
	state.GoogleSyncs.Put(o, next)
	for _, user := range r.Leaving {
		if !previous.IsLeaving(user) {
			tx.state.EnforceAgentRules(o.AgentGrantsOf(user))
		}
	}
	return tx.resultForChange(next.Created), nil
}

// checkGoogleRun rejects the writes of a run that another run, an owner or a pause has ended. A former leader could otherwise
// reactivate a leaver with what it read earlier.
func (tx *txn) checkGoogleRun(c *command.Command) *directory.Error {
	if c.Actor != directory.GoogleActor || c.Note == nil {
		return nil
	}
	if o, ok := tx.state.Organization(c.Organization); ok {
		sync, ok := o.GoogleSync()
		if ok && sync.Run == c.Note.Request && tx.state.Settings().SCIMBlockReasonFor(o.Record()) == directory.SCIMNotBlocked {
			return nil
		}
	}
	return directory.Errorf(directory.KindUnauthenticated, "", "this run of the Google Workspace sync has ended")
}

func checkNoGoogleSync(o *state.Organization) *directory.Error {
	if _, ok := o.GoogleSync(); ok {
		return directory.Errorf(directory.KindConflict, "", "an organization has only one directory source; disconnect Google Workspace first")
	}
	return nil
}

// noteRemovalForGoogle remembers who deactivated or deleted a user, because a run may undo only its own removals.
// externalID is the user's ID after the command, which can also take the user over.
func (tx *txn) noteRemovalForGoogle(o *state.Organization, user *directory.User, externalID string) {
	if tx.actor != directory.GoogleActor {
		tx.state.ExcludeFromGoogleSync(o, user)
		return
	}
	tx.state.ReleaseGoogleAddress(o, user)
	if account := o.GoogleAccount(externalID); user.IsActiveAtSource() && account.Excluded {
		account.Excluded = false
		state.GoogleAccounts.Put(o, &account)
	}
}
