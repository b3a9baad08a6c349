package fsm

import (
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

// maxDeadline limits a command's deadline to one minute after the leader's timestamp. It also limits how long results
// are remembered for retries.
const maxDeadline = directory.Time(60_000_000)

// A txn is the context in which one command is applied. It holds the state, the command's header, and the data that the
// handler collects for the logs.
type txn struct {
	state          *state.State
	id             command.RequestID
	seq            uint64
	now            directory.Time
	organizationID directory.OrganizationID
	actor          string
	address        string // IP address of the caller, if known
	request        string // ID of the identity provider's request, if any
	importing      bool   // the command is a step of an import
	prepared       any    // the result of FSM.Prepare, or nil
	usedPrepared   bool   // the handler has used that result

	subject       syncSubject         // resource to name in the sync log
	syncRowCount  uint32              // number of sync log rows written so far
	operatorKey   *directory.Key      // see findOperatorKey; found before the command runs, which may revoke it
	auditRow      *directory.AuditRow // pending audit row; nil if the command is not audited
	auditRowCount uint32              // number of audit rows written so far
	auditInRegion bool                // also write auditRow, with its details, to the region's log

	cause directory.LossStep // the reason for any lost access; set only if the command's kind does not imply it
	lost  []directory.Number // users whose loss of a membership or account is already recorded

	preparedLosses []accessLoss   // of the users for whom a prepared command has not derived access again
	firstBatchAt   directory.Time // see command.LinkBatch.FirstAt

	signInUser *directory.User // user whose invitation, credentials or linked account is being changed

	addedMembers, removedMembers directory.SyncMembers // how the command changed a group, for the sync log

	deactivatedUser bool // the command deactivated or deleted an active user
}

func newTxn(s *state.State, c *command.Command) *txn {
	tx := &txn{
		state: s, id: c.RequestID, seq: s.NextSeq(), now: s.Timestamp(), organizationID: c.Organization, actor: c.Actor, address: c.Address,
	}
	if c.Note != nil {
		tx.request = c.Note.Request
	}
	return tx
}

// An applyFunc is the handler for one kind of command. It validates the command and then applies it. If it returns a
// refusal, it must not have written anything. It sets the Version, Changed, Created and Modified fields of the result.
type applyFunc func(tx *txn, p command.Payload) (command.Result, *directory.Error)

// handlers maps each command kind to its handler.
var handlers = map[command.Kind]applyFunc{
	command.KindRaiseLevel:              typedHandler(raiseLevel),
	command.KindCreateOrganization:      typedHandler(createOrganization),
	command.KindUpdateOrganization:      orgHandler(updateOrganization),
	command.KindDeleteOrganization:      orgHandler(deleteOrganization),
	command.KindFreezeOrganization:      orgHandler(freezeOrganization),
	command.KindCreateToken:             orgHandler(createToken),
	command.KindRevokeToken:             orgHandler(revokeToken),
	command.KindPutConnection:           orgHandler(putConnection),
	command.KindDeleteConnection:        orgHandler(deleteConnection),
	command.KindCreateUser:              orgHandler(createUser),
	command.KindReplaceUser:             orgHandler(replaceUser),
	command.KindDeleteUser:              orgHandler(deleteUser),
	command.KindCreateGroup:             orgHandler(createGroup),
	command.KindUpdateGroup:             orgHandler(updateGroup),
	command.KindDeleteGroup:             orgHandler(deleteGroup),
	command.KindOpenSession:             orgHandler(openSession),
	command.KindCloseSession:            typedHandler(closeSession),
	command.KindPutSettings:             typedHandler(putSettings),
	command.KindNoteBackup:              typedHandler(recordBackup),
	command.KindCreateSCIMClient:        orgHandler(createSCIMClient),
	command.KindDeleteSCIMClient:        orgHandler(deleteSCIMClient),
	command.KindRotateSCIMSecret:        orgHandler(rotateSCIMSecret),
	command.KindFinishSCIMRotation:      orgHandler(finishSCIMRotation),
	command.KindRemindSCIMSecret:        orgHandler(queueSCIMSecretReminder),
	command.KindPutLegacy:               orgHandler(putLegacy),
	command.KindTouchTokens:             typedHandler(touchTokens),
	command.KindRecordRejections:        typedHandler(recordRejections),
	command.KindMarkCredentialRetired:   orgHandler(markCredentialRetired),
	command.KindPutBrand:                orgHandler(putBrand),
	command.KindPutSchema:               orgHandler(putSchema),
	command.KindDeleteSchema:            orgHandler(deleteSchema),
	command.KindStageMembers:            orgHandler(stageMembers),
	command.KindAppendSyncLog:           orgHandler(appendSyncLog),
	command.KindMarkNotified:            orgHandler(markSyncFailuresNotified),
	command.KindRestoreUser:             orgHandler(restoreUser),
	command.KindEraseUser:               orgHandler(eraseUser),
	command.KindConvertUsers:            orgHandler(convertUsers),
	command.KindRenameUsers:             orgHandler(renameUsers),
	command.KindPutConnectionRequest:    orgHandler(putConnectionRequest),
	command.KindStepConnectionRequest:   orgHandler(transitionConnectionRequest),
	command.KindDeleteConnectionRequest: orgHandler(deleteConnectionRequest),
	command.KindRecordTestSignIn:        orgHandler(recordTestSignIn),
	command.KindNoteRecovery:            orgHandler(recordRecovery),
	command.KindPutDomain:               orgHandler(putDomain),
	command.KindCheckDomain:             orgHandler(recordDomainCheck),
	command.KindAddSubdomains:           orgHandler(addSubdomains),
	command.KindDeleteDomain:            orgHandler(deleteDomain),
	command.KindPutProvider:             typedHandler(putProvider),
	command.KindTouchProviders:          typedHandler(touchProviders),
	command.KindDropProviders:           typedHandler(dropProviders),
	command.KindPutSigningKey:           typedHandler(putSigningKey),
	command.KindPutApplication:          typedHandler(putApplication),
	command.KindDeleteApplication:       typedHandler(deleteApplication),
	command.KindEndSessions:             orgHandler(endSessions),
	command.KindTouchSessions:           typedHandler(touchSessions),
	command.KindCountAttempt:            typedHandler(countAttempt),
	command.KindPutPasskey:              orgHandler(putPasskey),
	command.KindDeleteCredentials:       orgHandler(deleteCredentials),
	command.KindClearBreakGlassMark:     orgHandler(clearBreakGlassMark),
	command.KindPutSetupLink:            orgHandler(putEnrollmentLink),
	command.KindDeletePasskey:           orgHandler(deletePasskey),
	command.KindPutRecovery:             orgHandler(putRecoveryCodes),
	command.KindOpenLocalSession:        orgHandler(openLocalSession),
	command.KindDeleteLink:              orgHandler(deleteAccountLink),
	command.KindJoinSession:             orgHandler(addApplicationToSession),
	command.KindRevokeAppTokens:         orgHandler(revokeAppTokens),
	command.KindRotateRefresh:           orgHandler(rotateRefreshToken),
	command.KindAckMessages:             typedHandler(ackMessages),
	command.KindRemindSecret:            orgHandler(queueSecretExpiryReminder),
	command.KindRecordRefusals:          orgHandler(recordSignInRefusals),
	command.KindNoteCertificateSwitch:   orgHandler(noteCertificateSwitch),
	command.KindOpenAssertedGrant:       orgHandler(openAssertedGrant),
	command.KindRecordConnectionTest:    orgHandler(recordConnectionTest),
	command.KindOfferAlgorithm:          orgHandler(recordOfferedAlgorithm),
	command.KindPinAlgorithm:            orgHandler(pinAlgorithm),
	command.KindPutRole:                 typedHandler(putRole),
	command.KindDeleteRole:              typedHandler(deleteRole),
	command.KindPutTeam:                 orgHandler(putTeam),
	command.KindDeleteTeam:              orgHandler(deleteTeam),
	command.KindChangeGrants:            orgHandler(changeGrants),
	command.KindPutAccess:               orgHandler(putAccess),
	command.KindSendInvitation:          orgHandler(sendInvitation),
	command.KindPutPhone:                orgHandler(putPhone),
	command.KindConfirmPhone:            orgHandler(confirmPhone),
	command.KindMoveRoot:                orgHandler(changeRootEmail),
	command.KindStepProvisioning:        orgHandler(transitionProvisioningState),
	command.KindRestoreLoss:             orgHandler(restoreLoss),
	command.KindEndRestored:             orgHandler(revokeRestoredAccess),
	command.KindKeepRestored:            orgHandler(keepRestoredAccess),
	command.KindRemindRestored:          orgHandler(remindOfRestoredAccess),
	command.KindCreateKey:               typedHandler(createKey),
	command.KindOpenKey:                 typedHandler(recordLinkOpened),
	command.KindDeleteKey:               typedHandler(deleteKey),
	command.KindAdoptKey:                orgHandler(adoptKey),
	command.KindAnnounceKeys:            typedHandler(announceKeys),
	command.KindMoveUser:                orgHandler(changeUserEmail),
	command.KindPutWebhook:              typedHandler(putWebhook),
	command.KindDeleteWebhook:           typedHandler(deleteWebhook),
	command.KindAckWebhook:              typedHandler(ackWebhook),
	command.KindNoteNodes:               typedHandler(recordNodes),
	command.KindRemoveNode:              typedHandler(removeNode),
	command.KindKeepNode:                typedHandler(recordDivergenceResolution),
	command.KindAllowNode:               typedHandler(allowNodeToRejoin),
	command.KindEndQuiet:                typedHandler(endQuietMode),
	command.KindStepMove:                orgHandler(transitionMoveState),
	command.KindNoteArchive:             orgHandler(recordArchiveTransfer),
	command.KindStagePart:               typedHandler(stageArchivePart),
	command.KindDropParts:               typedHandler(dropArchiveParts),
	command.KindArrive:                  typedHandler(importArchive),
	command.KindReseal:                  typedHandler(resealSecrets),
	command.KindPutReferences:           orgHandler(putReferenceIDs),

	command.KindImport:      typedHandler(runImport),
	command.KindPutSCIMID:   orgHandler(putSCIMID),
	command.KindPutSCIMPath: orgHandler(putSCIMPath),
	command.KindPutLink:     orgHandler(putAccountLink),

	command.KindConfirmGroupIDs: orgHandler(confirmGroupIDs),

	command.KindUseClientAssertion: typedHandler(useClientAssertion),

	command.KindRecordDomainChange: orgHandler(recordDomainChange),
	command.KindAddSignInGroups:    orgHandler(addSignInGroups),
	command.KindOpenAgentGrant:     orgHandler(openAgentGrantForCode),

	command.KindPutAPI:              typedHandler(putAPI),
	command.KindDeleteAPI:           typedHandler(deleteAPI),
	command.KindCreateMachineClient: orgHandler(createMachineClient),
	command.KindDeleteMachineClient: orgHandler(deleteMachineClient),

	command.KindConnectGoogle:    orgHandler(connectGoogle),
	command.KindDisconnectGoogle: orgHandler(disconnectGoogle),
	command.KindSelectGoogle:     orgHandler(selectGoogle),
	command.KindRequestGoogleRun: orgHandler(requestGoogleRun),
	command.KindBeginGoogleRun:   orgHandler(beginGoogleRun),
	command.KindReportGoogleRun:  orgHandler(reportGoogleRun),

	command.KindBlockUser:     orgHandler(blockUser),
	command.KindConfirmUser:   orgHandler(confirmUser),
	command.KindHoldSignIn:    orgHandler(holdSignIn),
	command.KindDeclineHold:   orgHandler(declineHold),
	command.KindAllowAccount:  orgHandler(allowAccount),
	command.KindLinkAccount:   orgHandler(linkAccount),
	command.KindRemindHolds:   orgHandler(remindHolds),
	command.KindAllowTakeover: orgHandler(allowTakeover),
	command.KindNoteNewIDs:    orgHandler(noteNewIDs),

	command.KindAnswerGoogleQuestion: orgHandler(answerGoogleQuestion),

	command.KindStartReplacement: orgHandler(startReplacement),
	command.KindStartHandover:    orgHandler(startHandover),
	command.KindEndReplacement:   orgHandler(endReplacement),
	command.KindRecordClaims:     orgHandler(recordClaims),
	command.KindRemoveLeftover:   orgHandler(removeLeftover),

	command.KindRepairTime:   typedHandler(repairTime),
	command.KindNoteTimeJump: typedHandler(recordTimeJump),
}

// typedHandler adapts a function that takes a concrete payload type to an applyFunc.
//
//go:noinline
func typedHandler[P command.Payload](apply func(*txn, P) (command.Result, *directory.Error)) applyFunc {
	return func(tx *txn, p command.Payload) (command.Result, *directory.Error) { return apply(tx, p.(P)) }
}

// orgHandler is like typedHandler, but also passes the command's organization to the wrapped function. It rejects the
// command if the organization does not exist.
//
//go:noinline
func orgHandler[P command.Payload](apply func(*txn, *state.Organization, P) (command.Result, *directory.Error)) applyFunc {
	return func(tx *txn, p command.Payload) (command.Result, *directory.Error) {
		o, refusal := tx.writableOrganization()
		if refusal != nil {
			return command.Result{}, refusal
		}
		return apply(tx, o, p.(P))
	}
}

// applyCommand applies a command at most once; a retry gets the remembered result. A non-nil error halts the node.
// Refusals are returned in the result instead.
func (f *FSM) applyCommand(c *command.Command) (command.Result, []state.Revocation, error) {
	if row, ok := f.state.StoredResult(c.RequestID); ok {
		r := wire.NewReader(row.Result)
		result := command.DecodeResult(r)
		return result, nil, r.Finish()
	}
	tx := newTxn(f.state, c)
	tx.prepared = f.takePreparation(c)
	refusal := tx.checkDeadline(c.Deadline)
	var result command.Result
	if refusal == nil {
		result, refusal = tx.apply(c)
	}
	if tx.usedPrepared {
		f.prepared.used.Add(1)
	}
	result.Seq, result.Error = tx.seq, refusal
	if refusal == nil || refusal.Kind != directory.KindExpired {
		deadline := min(c.Deadline, tx.now+maxDeadline) // The command may have set the time back.
		f.state.StoreResult(dedup.Result{ID: c.RequestID, Deadline: deadline, Result: tx.encodeResultForRetry(result)})
	}
	return result, tx.listRevocations(c, result), nil
}

func (tx *txn) checkDeadline(deadline directory.Time) *directory.Error {
	switch {
	case deadline < tx.now:
		return directory.Errorf(directory.KindExpired, "", "the request reached the ledger after its deadline")
	case deadline > tx.now+maxDeadline:
		return directory.Errorf(directory.KindExpired, "",
			"the request's deadline is too far in the future; check the nodes' clocks")
	}
	return nil
}

// apply runs the handler for a command, and then updates the audit log, the event feed and the recorded losses. If the
// command succeeds and c.Note is set, apply also writes that note to the sync log.
func (tx *txn) apply(c *command.Command) (command.Result, *directory.Error) {
	apply, ok := handlers[c.Payload.Kind()]
	if !ok {
		panic(fmt.Sprintf("no apply function for %s", c.Payload.Kind()))
	}
	if refusal := tx.checkNotMoving(c.Payload.Kind()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkNotBeingDeleted(c.Payload.Kind()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.checkGoogleRun(c); refusal != nil {
		return command.Result{}, refusal
	}
	tx.operatorKey = tx.findOperatorKey()
	isLeaversKey := tx.isLeaversKey()
	if isLeaversKey && tx.createsWayIn(c.Payload) {
		return command.Result{}, leaversKeyError()
	}
	if c.ProtectOwners || isLeaversKey {
		apply = withOwnerProtection(apply)
	}
	result, refusal := apply(tx, c.Payload)
	if refusal == nil && result.Changed {
		tx.writeAuditRow()
		tx.autoActivate(c.Payload.Kind())
		tx.endVouchedSessionsOfNewOwners()
	}
	if refusal == nil && c.Note != nil {
		tx.logSyncNote(c.Note, result.Changed)
	}
	dropped := tx.droppedGrants() // Redundant grants are not lost, and Emit resets the changes.
	tx.dropRedundantRestoredGrants()
	reductions := feed.Emit(tx.state, tx.feedCause())
	losses := tx.recordAccessLoss(c.Payload, reductions)
	tx.recordLostGrants(dropped, losses)
	tx.settleEndedGrants(c.Payload, dropped)
	return result, refusal
}

func (tx *txn) feedCause() feed.Cause {
	return feed.Cause{Seq: tx.seq, At: tx.now, Actor: tx.actor, Request: tx.request}
}

// writableOrganization returns a writable reference to the command's organization.
func (tx *txn) writableOrganization() (*state.Organization, *directory.Error) {
	o, ok := tx.state.WritableOrganization(tx.organizationID)
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "organization %q not found", tx.organizationID)
	}
	return o, nil
}

// resultForChange returns the result for a command that modified a resource. The argument is the resource's creation
// time.
func (tx *txn) resultForChange(created directory.Time) command.Result {
	return command.Result{Version: tx.seq, Changed: true, Created: created, Modified: tx.now}
}

// checkVersion rejects an expected version that differs from the current one. An expected version of 0 matches any
// version.
func checkVersion(expected, current uint64) *directory.Error {
	if expected == 0 || expected == current {
		return nil
	}
	return directory.Errorf(directory.KindStale, "", "the resource is at version %d (expected %d)", current, expected)
}

// checkUpsertVersion is like checkVersion, but for a resource that may not exist yet. From v0.5 on, an expected
// version of 0 means that the resource must not exist. Before v0.5, 0 matches any version.
func (tx *txn) checkUpsertVersion(expected, current uint64) *directory.Error {
	if expected == 0 && current != 0 && tx.state.Level() >= levels.V0_5 {
		return directory.Errorf(directory.KindStale, "",
			"the resource was created by another request and is now at version %d", current)
	}
	return checkVersion(expected, current)
}
