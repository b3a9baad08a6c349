package fsm

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func stageArchivePart(tx *txn, p *command.StagePart) (command.Result, *directory.Error) {
	if tx.checkOrganizationAbsent() != nil {
		// The organization has already been imported, so ignore this part. The request that sends the archive's index
		// will report the outcome.
		return command.Result{}, nil
	}
	maxParts, maxBytes := directory.MaxPendingArchiveParts, directory.MaxPendingArchiveBytes
	if tx.state.Level() < levels.V0_41 {
		maxParts, maxBytes = directory.MaxPendingArchivePartsBeforeV0_41, directory.MaxPendingArchiveBytesBeforeV0_41
	}
	_, exists := tx.state.ArchivePart(tx.organizationID, p.ID)
	if !exists && (state.ArchiveParts.Count(tx.state) >= maxParts || tx.state.PendingArchiveBytes()+len(p.Content) > maxBytes) {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"pending archive uploads would exceed the %d MiB limit; finish or discard an import first", maxBytes>>20)
	}
	state.ArchiveParts.Put(tx.state, &directory.ArchivePart{
		Organization: tx.organizationID, ID: p.ID, Content: p.Content, Expires: tx.now + directory.ArchiveTTL,
	})
	return tx.resultForChange(tx.now), nil
}

func dropArchiveParts(tx *txn, _ *command.DropParts) (command.Result, *directory.Error) {
	tx.state.DropArchiveParts(tx.organizationID)
	tx.state.RecordAbandonedMove(tx.organizationID)
	return tx.resultForChange(tx.now), nil
}

// arrivalEvents maps each reason for loading an organization from an archive to its audit event.
var arrivalEvents = map[directory.ArrivalKind]string{
	directory.ArrivalMoved: "organization.arrived", directory.ArrivalCopied: "organization.copied",
	directory.ArrivalRestored: "organization.restored",
}

func importArchive(tx *txn, cmd *command.Arrive) (command.Result, *directory.Error) {
	a, refusal := tx.readStagedArchive(cmd.Parts)
	if refusal != nil {
		return command.Result{}, refusal
	}
	o := a.Organization // not published yet, so its records can still be modified in place
	o.Record().Slug = cmp.Or(cmd.Slug, o.Record().Slug)
	if refusal := tx.validateArchivedOrganization(a, cmd.Reason); refusal != nil {
		return command.Result{}, refusal
	}
	if cmd.Reason != directory.ArrivalRestored {
		tx.state.DropErasures(tx.organizationID)
	}
	if cmd.Reason == directory.ArrivalMoved {
		for connection := range o.Connections() {
			connection.Tested = 0 // Responses must now reach another cluster.
		}
		tx.carryOverAgentBans(o.Record())
	}
	if cmd.WithoutCopy && tx.state.Level() >= levels.V0_43 {
		o.Record().RolesUnchecked = o.Record().Suspended
	}
	tx.seq = tx.state.AddArrivingOrganization(a)
	if cmd.Reason != directory.ArrivalRestored && tx.state.Level() >= levels.V0_19 {
		tx.state.DropErasuresOfExistingUsers(a.Organization)
	}
	if cmd.Reason == directory.ArrivalCopied && tx.state.Level() >= levels.V0_41 {
		o.MarkTestCopy()
	}
	tx.migrateArrival(o)
	tx.markLeaversOfOlderArchive(a)
	tx.state.Reseal(tx.organizationID, cmd.Secrets)
	feed.EmitArrival(tx.state, o, feed.Cause{Seq: tx.seq, At: tx.now, Actor: tx.actor})
	for webhook := range tx.state.WebhooksOf(tx.organizationID) {
		if webhook.Cursor == (directory.EventPosition{}) {
			// A zero cursor means that the webhook was up to date, so it resumes at the end of the feed. With any other
			// cursor, the receiver needs a new snapshot.
			webhook.Cursor = o.Feed().PositionBeforeLast(0)
		}
		if webhook.IsStream() {
			// A stream continues at its cursor's seq, which may be ahead of this ledger's.
			webhook.Cursor.Seq = min(webhook.Cursor.Seq, tx.seq)
		}
	}
	for _, address := range append([]string{o.Record().RootEmail}, o.Record().BreakGlass...) {
		if creds, ok := o.Credentials(address); address != "" && (!ok || len(creds.Passkeys) == 0) {
			tx.enqueueMessage(directory.Message{Kind: directory.MessageSetup, Subject: address})
		}
	}
	if cmd.Reason == directory.ArrivalMoved {
		tx.state.RecordArrival(tx.organizationID)
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageMove, Detail: directory.DetailArrived, Subject: cmd.From.Region.Name,
		})
		state.Moves.Put(tx.state, &directory.Move{
			Organization: tx.organizationID,
			State:        directory.MoveArrived,
			Other:        cmd.From,
			Frozen:       cmd.Frozen,
			Modified:     tx.now,
			Version:      tx.seq,
		})
	}
	var changes []directory.AuditChange
	if cmd.WithoutCopy {
		changes = append(changes, directory.AuditGap)
	}
	tx.auditTransfer(arrivalEvents[cmd.Reason], o, &cmd.From, changes...)
	return tx.resultForChange(o.Record().Created), nil
}

// checkOrganizationAbsent returns a conflict if the command's organization already exists.
func (tx *txn) checkOrganizationAbsent() *directory.Error {
	if _, exists := tx.state.Organization(tx.organizationID); exists {
		return directory.Errorf(directory.KindConflict, "id", "organization %s already exists", tx.organizationID)
	}
	return nil
}

// readStagedArchive reads the command's organization from the archive parts that were uploaded earlier.
func (tx *txn) readStagedArchive(ids []directory.PartID) (*state.ArrivingOrganization, *directory.Error) {
	parts, refusal := tx.stagedParts(ids)
	if refusal != nil {
		return nil, refusal
	}
	// Comparing the parts is fast, because equal strings share their memory.
	if p, ok := tx.prepared.(*preparedArrival); ok && p.level == tx.state.Level() && slices.Equal(p.parts, parts) {
		tx.usedPrepared = true
		return p.organization, nil
	}
	return tx.parseArchive(parts)
}

// stagedParts returns the contents of an archive's parts.
func (tx *txn) stagedParts(ids []directory.PartID) (parts []string, _ *directory.Error) {
	if refusal := tx.checkOrganizationAbsent(); refusal != nil {
		return nil, refusal
	}
	size := 0
	for _, id := range ids {
		if part, ok := tx.state.ArchivePart(tx.organizationID, id); ok {
			parts, size = append(parts, part.Content), size+len(part.Content)
		}
	}
	if len(parts) < len(ids) {
		return nil, directory.Errorf(directory.KindConflict, "",
			"%d of %d archive parts are missing; import the earlier archive first", len(ids)-len(parts), len(ids))
	}
	maxHistory := 0
	if tx.state.Level() >= levels.V0_41 {
		maxHistory = directory.MaxArchiveHistoryBytes // The actual amount is known only after parsing.
	}
	return parts, directory.CheckArchiveSize(size, maxHistory)
}

func (tx *txn) parseArchive(parts []string) (*state.ArrivingOrganization, *directory.Error) {
	readers, size := make([]io.Reader, len(parts)), 0
	for i, part := range parts {
		readers[i], size = strings.NewReader(part), size+len(part)
	}
	a, err := state.ReadArchive(io.MultiReader(readers...), tx.organizationID, tx.state.Level())
	if errors.Is(err, state.ErrArchiveTooLarge) {
		return nil, directory.CheckArchiveSize(size, 0)
	}
	if err != nil { // The error is left out of the result, because its text may differ between releases.
		return nil, directory.Errorf(directory.KindInvalid, "",
			"the uploaded parts do not form a valid archive for this organization")
	}
	return a, directory.CheckArchiveSize(size, a.Organization.HistoryBytes())
}

// preparedArrival is an archive that was parsed in advance, together with the inputs of parseArchive.
type preparedArrival struct {
	parts        []string
	level        uint64
	organization *state.ArrivingOrganization
}

// minPreparedParts is the number of parts from which an archive is parsed in advance. That is about 1 MiB.
const minPreparedParts = 16

func isLargeArrival(_ *state.View, c *command.Command) bool {
	return len(c.Payload.(*command.Arrive).Parts) >= minPreparedParts
}

func prepareArrival(tx *txn, p command.Payload) any {
	parts, refusal := tx.stagedParts(p.(*command.Arrive).Parts)
	if refusal != nil {
		return nil
	}
	organization, refusal := tx.parseArchive(parts)
	if refusal != nil {
		return nil
	}
	return &preparedArrival{parts, tx.state.Level(), organization}
}

// validateArchivedOrganization rejects an organization from an archive if it conflicts with an existing one, or if its
// roles or plan do not exist in this region.
func (tx *txn) validateArchivedOrganization(a *state.ArrivingOrganization, kind directory.ArrivalKind) *directory.Error {
	if arrivalEvents[kind] == "" {
		return directory.Errorf(directory.KindInvalid, "", "unknown archive import kind %d", kind)
	}
	if refusal := tx.state.LatestMove(tx.organizationID).CheckWritable(); refusal != nil && kind != directory.ArrivalMoved {
		return refusal
	}
	fields := command.OrganizationFields(a.Organization.Record().OrganizationFields)
	if refusal := checkOrganizationUnique(tx, &fields); refusal != nil {
		return refusal
	}
	if tx.state.HasConflict(a) {
		return directory.Errorf(directory.KindConflict, "",
			"one of this organization's tokens, API keys, passkeys, SCIM clients or connections already belongs to another organization")
	}
	for _, role := range findRolesInUse(a.Organization) {
		if !tx.state.HasRole(role) {
			return directory.Errorf(directory.KindConflict, "",
				"the organization's role %q does not exist in this cluster; create the role first", role)
		}
	}
	if !tx.state.Settings().HasPlan(fields.Plan) {
		return directory.Errorf(directory.KindConflict, "",
			"the organization's plan %q does not exist in this cluster; create the plan first", fields.Plan)
	}
	return nil
}
