package fsm

import (
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

// maxDeadline bounds how far ahead of the leader's stamp a command's deadline may lie, and with it for how long results
// are remembered: one minute.
const maxDeadline = directory.Time(60_000_000)

// applying is one command being applied, tx for short: the state, the command's header and what every rule needs.
type applying struct {
	state          *state.State
	id             command.RequestID
	seq            uint64
	now            directory.Time
	organizationID directory.OrganizationID
	actor          string
	request        string // of the identity provider's, if it is one
	importing      bool   // the command is a step of an import

	subject   subject             // for the sync log
	logged    uint32              // rows of the sync log so far
	told      *directory.AuditRow // what the audit log tells of it; nil: nothing
	ofCluster bool                // and the region's too, with the cluster that it names

	cause directory.Taking   // why people lose something, where the rule knows more than its kind
	lost  []directory.Number // who lost a place in a group, or the account

	signInOf *directory.User // whose invitation, credentials or linked account the command changes
}

func newApplying(s *state.State, c *command.Command) *applying {
	tx := &applying{state: s, id: c.RequestID, seq: s.NextSeq(), now: s.At(), organizationID: c.Organization, actor: c.Actor}
	if c.Note != nil {
		tx.request = c.Note.Request
	}
	return tx
}

// applyFunc checks the rules of one kind and, if they hold, writes. It writes nothing when it returns a refusal. It fills
// Version, Changed, Created and Modified of the result.
type applyFunc func(tx *applying, p command.Payload) (command.Result, *directory.Error)

// table has one row per kind.
var table = map[command.Kind]applyFunc{
	command.KindRaiseLevel:              on(raiseLevel),
	command.KindCreateOrganization:      on(createOrganization),
	command.KindUpdateOrganization:      in(updateOrganization),
	command.KindDeleteOrganization:      in(deleteOrganization),
	command.KindFreezeOrganization:      in(freezeOrganization),
	command.KindCreateToken:             in(createToken),
	command.KindRevokeToken:             in(revokeToken),
	command.KindPutConnection:           in(putConnection),
	command.KindDeleteConnection:        in(deleteConnection),
	command.KindCreateUser:              in(createUser),
	command.KindReplaceUser:             in(replaceUser),
	command.KindDeleteUser:              in(deleteUser),
	command.KindCreateGroup:             in(createGroup),
	command.KindUpdateGroup:             in(updateGroup),
	command.KindDeleteGroup:             in(deleteGroup),
	command.KindOpenSession:             in(openSession),
	command.KindCloseSession:            on(closeSession),
	command.KindPutSettings:             on(putSettings),
	command.KindNoteBackup:              on(noteBackup),
	command.KindCreateSCIMClient:        in(createSCIMClient),
	command.KindDeleteSCIMClient:        in(deleteSCIMClient),
	command.KindTouchTokens:             on(touchTokens),
	command.KindPutBrand:                in(putBrand),
	command.KindPutSchema:               in(putSchema),
	command.KindDeleteSchema:            in(deleteSchema),
	command.KindStageMembers:            in(stageMembers),
	command.KindAppendSyncLog:           in(appendSyncLog),
	command.KindMarkNotified:            in(markNotified),
	command.KindRestoreUser:             in(restoreUser),
	command.KindEraseUser:               in(eraseUser),
	command.KindConvertUsers:            in(convertUsers),
	command.KindRenameUsers:             in(renameUsers),
	command.KindPutConnectionRequest:    in(putConnectionRequest),
	command.KindStepConnectionRequest:   in(stepConnectionRequest),
	command.KindDeleteConnectionRequest: in(deleteConnectionRequest),
	command.KindPutDomain:               in(putDomain),
	command.KindCheckDomain:             in(checkDomain),
	command.KindDeleteDomain:            in(deleteDomain),
	command.KindPutProvider:             on(putProvider),
	command.KindPutSigningKey:           on(putSigningKey),
	command.KindPutApplication:          on(putApplication),
	command.KindDeleteApplication:       on(deleteApplication),
	command.KindEndSessions:             in(endSessions),
	command.KindTouchSessions:           on(touchSessions),
	command.KindCountAttempt:            on(countAttempt),
	command.KindPutPasskey:              in(putPasskey),
	command.KindDeleteCredentials:       in(deleteCredentials),
	command.KindPutSetupLink:            in(putSetupLink),
	command.KindDeletePasskey:           in(deletePasskey),
	command.KindPutRecovery:             in(putRecovery),
	command.KindOpenLocalSession:        in(openLocalSession),
	command.KindDeleteLink:              in(deleteLink),
	command.KindJoinSession:             in(joinSession),
	command.KindRotateRefresh:           in(rotateRefresh),
	command.KindAckMessages:             on(ackMessages),
	command.KindRemindSecret:            in(remindSecret),
	command.KindRecordRefusals:          in(recordRefusals),
	command.KindOfferAlgorithm:          in(offerAlgorithm),
	command.KindPinAlgorithm:            in(pinAlgorithm),
	command.KindPutRole:                 on(putRole),
	command.KindDeleteRole:              on(deleteRole),
	command.KindPutTeam:                 in(putTeam),
	command.KindDeleteTeam:              in(deleteTeam),
	command.KindChangeGrants:            in(changeGrants),
	command.KindPutAccess:               in(putAccess),
	command.KindSendInvitation:          in(sendInvitation),
	command.KindPutPhone:                in(putPhone),
	command.KindConfirmPhone:            in(confirmPhone),
	command.KindMoveRoot:                in(moveRoot),
	command.KindStepProvisioning:        in(stepProvisioning),
	command.KindRestoreLoss:             in(restoreLoss),
	command.KindEndRestored:             in(endRestored),
	command.KindCreateKey:               on(createKey),
	command.KindOpenKey:                 on(openKey),
	command.KindDeleteKey:               on(deleteKey),
	command.KindMoveUser:                in(moveUser),
	command.KindPutWebhook:              on(putWebhook),
	command.KindDeleteWebhook:           on(deleteWebhook),
	command.KindAckWebhook:              on(ackWebhook),
	command.KindNoteNodes:               on(noteNodes),
	command.KindRemoveNode:              on(removeNode),
	command.KindKeepNode:                on(keepNode),
	command.KindAllowNode:               on(allowNode),
	command.KindEndQuiet:                on(endQuiet),
	command.KindStepMove:                in(stepMove),
	command.KindNoteArchive:             in(noteArchive),
	command.KindStagePart:               on(stagePart),
	command.KindDropParts:               on(dropParts),
	command.KindArrive:                  on(arrive),
	command.KindReseal:                  on(reseal),
	command.KindPutReferences:           in(putReferences),

	command.KindImport:      on(runImport),
	command.KindPutSCIMID:   in(putSCIMID),
	command.KindPutSCIMPath: in(putSCIMPath),
	command.KindPutLink:     in(putLink),
}

// on makes an applyFunc of a function over one concrete payload.
func on[P command.Payload](apply func(*applying, P) (command.Result, *directory.Error)) applyFunc {
	return func(tx *applying, p command.Payload) (command.Result, *directory.Error) { return apply(tx, p.(P)) }
}

// in is on for what is done in the command's organization, which must be there.
func in[P command.Payload](apply func(*applying, *state.Organization, P) (command.Result, *directory.Error)) applyFunc {
	return func(tx *applying, p command.Payload) (command.Result, *directory.Error) {
		o, refusal := tx.organization()
		if refusal != nil {
			return command.Result{}, refusal
		}
		return apply(tx, o, p.(P))
	}
}

// applyCommand applies one command at most once. The error stops the node; refusals are in the result.
func (f *FSM) applyCommand(c *command.Command) (command.Result, error) {
	if row, ok := f.state.Remembered(c.RequestID); ok {
		r := wire.NewReader(row.Result)
		result := command.DecodeResult(r)
		return result, r.Done()
	}
	tx := newApplying(f.state, c)
	refusal := tx.inTime(c.Deadline)
	var result command.Result
	if refusal == nil {
		result, refusal = tx.apply(c)
	}
	result.Seq, result.Error = tx.seq, refusal
	if refusal == nil || refusal.Kind != directory.KindExpired {
		f.state.Remember(dedup.Result{ID: c.RequestID, Deadline: c.Deadline, Result: tx.toRemember(result)})
	}
	return result, nil
}

func (tx *applying) inTime(deadline directory.Time) *directory.Error {
	switch {
	case deadline < tx.now:
		return directory.Errorf(directory.KindExpired, "", "the request reached the ledger after its deadline")
	case deadline > tx.now+maxDeadline:
		return directory.Errorf(directory.KindExpired, "", "the request's deadline is too far ahead; check the nodes' clocks")
	}
	return nil
}

// apply applies a command by the rule of its kind, and writes its note to the sync log unless it is refused.
func (tx *applying) apply(c *command.Command) (command.Result, *directory.Error) {
	apply, ok := table[c.Payload.Kind()]
	if !ok {
		panic(fmt.Sprintf("no apply function for %s", c.Payload.Kind()))
	}
	if refusal := tx.moving(c.Payload.Kind()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.deleting(c.Payload.Kind()); refusal != nil {
		return command.Result{}, refusal
	}
	if c.ProtectOwners {
		apply = protectingOwners(apply)
	}
	result, refusal := apply(tx, c.Payload)
	if refusal == nil && result.Changed {
		tx.audit()
	}
	if refusal == nil && c.Note != nil {
		tx.logNote(c.Note, result.Changed)
	}
	tx.endGiven()
	less := feed.Tell(tx.state, feed.Cause{Seq: tx.seq, At: tx.now, Actor: tx.actor, Request: tx.request})
	tx.loseAccess(c.Payload, less)
	return result, refusal
}

// organization returns the command's organization for writing.
func (tx *applying) organization() (*state.Organization, *directory.Error) {
	o, ok := tx.state.Write(tx.organizationID)
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "there is no organization %q", tx.organizationID)
	}
	return o, nil
}

// changed is the result of a write to a resource that was created at some time.
func (tx *applying) changed(created directory.Time) command.Result {
	return command.Result{Version: tx.seq, Changed: true, Created: created, Modified: tx.now}
}

// stale refuses an expected version that is not the present one.
func stale(expected, present uint64) *directory.Error {
	if expected == 0 || expected == present {
		return nil
	}
	return directory.Errorf(directory.KindStale, "", "the resource is at version %d, not %d", present, expected)
}

// overtaken is stale for what may be put while it is not there yet: who saw nothing must not undo what another has put since.
// Before the third level the later one won.
func (tx *applying) overtaken(expected, present uint64) *directory.Error {
	if expected == 0 && present != 0 && tx.state.Level() >= command.ThirdLevel {
		return directory.Errorf(directory.KindStale, "", "the resource is there by now, at version %d", present)
	}
	return stale(expected, present)
}

func raiseLevel(tx *applying, p *command.RaiseLevel) (command.Result, *directory.Error) {
	if p.Level > command.MaxLevel {
		panic(fmt.Sprintf("level %d is above this binary's %d: run a newer release", p.Level, command.MaxLevel))
	}
	if p.Level <= tx.state.Level() {
		return command.Result{Version: tx.state.Level()}, nil
	}
	if tx.state.Level() < command.FourthLevel && p.Level >= command.FourthLevel {
		tx.handOverConverted()
	}
	// A new ledger rises from level 1 in one step. An upgraded ledger rises from its release's level, and its founding time is unknown.
	if tx.state.Level() == command.FirstLevel && p.Level >= command.NinthLevel {
		tx.state.SetFounded(tx.now)
	}
	begins := tx.state.Level() < command.FifthLevel && p.Level >= command.FifthLevel
	reachesTen := tx.state.Level() < command.TenthLevel && p.Level >= command.TenthLevel
	if reachesTen {
		tx.recordKeyCreators()
	}
	tx.state.SetLevel(p.Level)
	if begins {
		tx.state.BeginFeed(tx.seq)
	}
	if reachesTen {
		tx.dropErasuresOfTestCopies()
	}
	return tx.changed(tx.now), nil
}
