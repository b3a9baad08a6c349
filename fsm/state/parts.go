package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// snapshotPart is one part of a snapshot: either a table or a custom data structure.
type snapshotPart interface {
	tag() byte
	snapshot(f frameWriter, st store)
	restore(l *loader, st writableStore, r *wire.Reader) error
	erase(e *erasure)
	rules() lifeCycle
	deleteOrganizationRecords(s *State, id directory.OrganizationID)
}

// customPart is a snapshot part that is not a table.
type customPart[P store] struct {
	frame byte
	write func(frameWriter, P)
	read  func(*loader, *wire.Reader) error

	onErase func(*erasure) // removes an erased person's data; use noopErasure if the part holds no personal data

	lifeCycle lifeCycle
	onDelete  func(*State, *Organization) // deletes an organization's records from one of the lastParts
}

func (p customPart[P]) tag() byte                                                { return p.frame }
func (p customPart[P]) snapshot(f frameWriter, st store)                         { p.write(f, st.(P)) }
func (p customPart[P]) restore(l *loader, _ writableStore, r *wire.Reader) error { return p.read(l, r) }
func (p customPart[P]) erase(e *erasure)                                         { p.onErase(e) }
func (p customPart[P]) rules() lifeCycle                                         { return p.lifeCycle }

func (p customPart[P]) deleteOrganizationRecords(s *State, id directory.OrganizationID) {
	if p.lifeCycle.deletion == deleted {
		o, _ := s.WritableOrganization(id)
		p.onDelete(s, o)
	}
}

// customTable is a table whose records are restored by a custom function. This is needed when adding a record also
// updates state outside the table.
type customTable struct {
	anyTable
	read    func(*loader, *wire.Reader)
	onErase func(*erasure) // overrides the table's onErase
}

func (t customTable) erase(e *erasure) { t.onErase(e) }

func (t customTable) restore(l *loader, _ writableStore, r *wire.Reader) error {
	t.read(l, r)
	return nil
}

// A snapshot starts with regionParts, continues with organizationParts for each organization, and ends with lastParts.
// Both regionParts and lastParts hold region-wide data.
var (
	regionParts = []snapshotPart{
		customPart[*View]{
			frame: frameSettings,
			write: func(f frameWriter, v *View) { writeRecord(f, frameSettings, record.Settings, v.settings) },
			read: func(l *loader, r *wire.Reader) error {
				l.state.PutSettings(wire.Read(r, record.Settings))
				return nil
			},
			onErase:   noopErasure("This part contains only region settings."),
			lifeCycle: regionData,
		},
		customPart[*View]{
			frame: frameBackup,
			write: func(f frameWriter, v *View) {
				if v.backup.At != 0 {
					writeRecord(f, frameBackup, record.Backup, v.backup)
				}
			},
			read: func(l *loader, r *wire.Reader) error {
				l.state.PutLatestBackup(wire.Read(r, record.Backup))
				return nil
			},
			onErase:   noopErasure("This part contains only metadata about a backup file."),
			lifeCycle: regionData,
		},
		customPart[*View]{
			frame:     frameRegionAudit,
			write:     func(f frameWriter, v *View) { v.audit.writeLocalRows(f, frameRegionAudit) },
			read:      func(l *loader, r *wire.Reader) error { return l.state.audit.readRow(r) },
			onErase:   noopErasure("This part refers to organizations only by ID and slug."),
			lifeCycle: regionData,
		},
		newRegionSegmentPart(frameRegionAuditSegment, auditFormat, func(t *tables) []packed.Log { return t.audit[:] },
			noopErasure("This part refers to organizations only by ID and slug.")),
		customPart[*View]{
			frame: frameQuiet,
			write: func(f frameWriter, v *View) {
				if v.quiet != 0 {
					f.Put(frameQuiet, func(w *wire.Writer) { w.Int(int64(v.quiet)) })
				}
			},
			read: func(l *loader, r *wire.Reader) error {
				l.state.quiet = directory.Time(r.Int())
				return nil
			},
			onErase:   noopErasure("This part contains only a timestamp."),
			lifeCycle: regionData,
		},
		customPart[*View]{
			frame: frameFounded,
			write: func(f frameWriter, v *View) {
				if v.founded != 0 {
					f.Put(frameFounded, func(w *wire.Writer) { w.Int(int64(v.founded)) })
				}
			},
			read: func(l *loader, r *wire.Reader) error {
				l.state.founded = directory.Time(r.Int())
				return nil
			},
			onErase:   noopErasure("This part contains only a timestamp."),
			lifeCycle: regionData,
		},
		customPart[*View]{
			frame: frameChecksum,
			write: func(f frameWriter, v *View) {
				if v.checksum != (Checksum{}) {
					f.Put(frameChecksum, func(w *wire.Writer) { w.Fixed(v.checksum[:]) })
				}
			},
			read: func(l *loader, r *wire.Reader) error {
				r.Fixed(l.state.checksum[:])
				return nil
			},
			onErase:   noopErasure("This part contains only a hash."),
			lifeCycle: regionData,
		},
		newRegionPositionPart(frameEventsSwept, func(t *tables) *directory.EventPosition { return &t.eventsSwept }),
		newRegionPositionPart(frameRegionSessionsDropped, func(t *tables) *directory.EventPosition { return &t.sessionsDroppedUpTo }),
		knownNodes.part, Providers.part, signingKeys.part, Applications.part, Roles.part, Keys.part, Webhooks.part,
		erasedUsers.part, tombstones.part, Moves.part, Freezes.part, APIs.part,
		timeCorrectionsPart, futureUsers.part, signInBacklogs.part,
	}

	organizationParts = []snapshotPart{
		customPart[*Organization]{
			frame:     frameOrganization,
			write:     func(f frameWriter, o *Organization) { writeRecord(f, frameOrganization, organizationFields, o) },
			read:      (*loader).readOrganization,
			onErase:   noopErasure("This part contains only settings. The root and break-glass addresses belong to the root user, who is never erased."),
			lifeCycle: lifeCycle{moved, copied, restored, deleted},
		},
		customPart[*Organization]{
			frame: frameUser,
			write: func(f frameWriter, o *Organization) {
				for user := range o.AllUsers() {
					writeRecord(f, frameUser, record.User, user)
				}
			},
			read:      (*loader).readUser,
			onErase:   noopErasure("A user is always deleted before being erased."),
			lifeCycle: lifeCycle{moved, copied, restored, deleted},
		},
		movedTeams.part, // Reading a group needs this table.
		customPart[*Organization]{
			frame: frameGroup,
			write: func(f frameWriter, o *Organization) {
				for group := range o.AllGroups() {
					writeRecord(f, frameGroup, groupFields, newGroupFrame(o, group))
				}
			},
			read:      (*loader).readGroup,
			onErase:   noopErasure("This part refers to members only by number, and deleting a user removes the user's memberships."),
			lifeCycle: lifeCycle{moved, copied, restored, deleted},
		},
		SCIMClients.part, Tokens.part, schemas.part, connections.part, Links.part, credentials.part,
		StagedChanges.part, DeletedUsers.part,
		customPart[*Organization]{
			frame:     frameSyncRow,
			write:     writeSyncRows,
			read:      (*loader).readSyncRow,
			onErase:   eraseFromSyncLog,
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		ConnectionRequests.part, connectionFacts.part, Domains.part,
		customPart[*Organization]{
			frame:     frameAuditRow,
			write:     func(f frameWriter, o *Organization) { o.audit.writeLocalRows(f, frameAuditRow) },
			read:      func(l *loader, r *wire.Reader) error { return l.current.audit.readRow(r) },
			onErase:   eraseFromAuditLog,
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		customPart[*Organization]{
			frame: frameSignIn, write: writeSignIns, read: (*loader).readSignIn, onErase: eraseSignIns,
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		// The parts above erase a person from the rows of their logs, including those in segments.
		newSegmentPart(frameLogSegment, historyLogs, func(e *erasure) { e.organization.compactHistory() },
			lifeCycle{moved, notCopied, restored, deleted}),
		customPart[*Organization]{
			frame: frameSyncPayload,
			write: writeSyncPayloads,
			read: func(l *loader, r *wire.Reader) error {
				l.current.sync.payloads.add(*wire.Read(r, syncPayloadFields))
				return nil
			},
			onErase:   noopErasure("The sync log drops a payload when it redacts the row."),
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		newSegmentPart(frameSessionSegment, []logKind{sessionEventLog}, noopErasure("Events keep the IDs of an erased user."),
			lifeCycle{notMoved, notCopied, notRestored, deleted}),
		customPart[*Organization]{
			frame: frameSessionsDropped,
			write: func(f frameWriter, o *Organization) {
				writePosition(f, frameSessionsDropped, &o.feed.sessionsDroppedUpTo)
			},
			read: func(l *loader, r *wire.Reader) error {
				record.EventPosition(wire.ForReader(r), &l.current.feed.sessionsDroppedUpTo)
				return nil
			},
			onErase:   noopErasure("This part contains only a feed position."),
			lifeCycle: lifeCycle{notMoved, notCopied, notRestored, deleted},
		},
		customTable{
			formerGroups.part,
			func(l *loader, r *wire.Reader) { l.current.putFormerGroup(wire.Read(r, record.FormerGroup)) },
			noopErasure("This part contains only group names."),
		},
		teams.part, groupIDChanges.part,
		customTable{grants.part, func(l *loader, r *wire.Reader) { l.state.PutGrant(l.current, wire.Read(r, record.Grant)) },
			func(e *erasure) { e.state.EraseGrants(e.organization, e.user.Number) }},
		customPart[*Organization]{
			frame: frameAccess,
			write: func(f frameWriter, o *Organization) {
				for _, settings := range append(slices.Clip(o.access.history), o.access.rules.Settings()) {
					if settings.Version != 0 {
						writeRecord(f, frameAccess, record.VersionedAccessSettings, settings)
					}
				}
			},
			read: func(l *loader, r *wire.Reader) error {
				l.current.PutAccess(wire.Read(r, record.VersionedAccessSettings))
				return nil
			},
			onErase:   noopErasure("This part contains organization settings, and refers to users only by ID."),
			lifeCycle: lifeCycle{moved, copied, restored, deleted},
		},
		Invitations.part, Imports.part, SCIMPaths.part,
		customPart[*Organization]{
			frame: frameLoss,
			write: func(f frameWriter, o *Organization) {
				for loss := range o.losses.all.All() {
					writeRecord(f, frameLoss, lossFields, newLossFrame(o, loss))
				}
			},
			read:      (*loader).readLoss,
			onErase:   noopErasure("This part refers to users only by number and ID."),
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		customPart[*Organization]{
			frame: frameGuard,
			write: func(f frameWriter, o *Organization) {
				if o.losses.restored.Len()+o.losses.recent.Len() > 0 {
					writeRecord(f, frameGuard, lossTrackingFields, newLossTrackingFrame(o))
				}
			},
			read:      (*loader).readLossTrackingFrame,
			onErase:   noopErasure("This part refers to users only by number."),
			lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
		},
		phones.part, references.part, Brands.part, formerNames.part, MachineClients.part,
		dailyActivity.part, activityStart.part, groupConfirmations.part, RetiredLinks.part,
		testCopyMarks.part, RetiredCredentials.part, syncContacts.part, GoogleSyncs.part, GoogleAccounts.part,
		blocks.part, absences.part, holds.part, RefusedAccounts.part, identityFacts.part, googleBindings.part,
		blockedPersons.part, declinedAccounts.part, twins.part,
		lastSignIns.part, signInCoverage.part,
		replacements.part, claimBlocks.part,
		breakGlassMarks.part,
		restoredTerms.part, lostGrants.part,
		returns.part, paddedUsers.part,
	}

	lastParts = []snapshotPart{
		customPart[*View]{
			frame:     frameEvent,
			write:     writeEvents,
			read:      (*loader).readEvent,
			onErase:   func(e *erasure) { e.organization.recordErasureForFeed(e.user) },
			lifeCycle: lifeCycle{notMoved, notCopied, notRestored, deleted},
			onDelete:  (*State).replaceEventsWithPlaceholders,
		},
		customPart[*View]{
			frame:     frameCurrentUserEvent,
			write:     func(frameWriter, *View) {}, // writeEvents writes both kinds of frames, in order
			read:      (*loader).readCurrentUserEvent,
			onErase:   noopErasure("These are rows of the part above."),
			lifeCycle: regionData,
		},
		newRegionSegmentPart(frameIndexSegment, indexFormat, func(t *tables) []packed.Log { return t.indexes[:] },
			noopErasure("This part contains only positions, and hashes of organization IDs.")),
		customPart[*View]{
			frame: frameSession,
			write: func(f frameWriter, v *View) {
				for row := range Sessions.readOnlySet(&v.sets).hashes.All() {
					writeRecord(f, frameSession, record.Session, row.record.(*directory.Session))
				}
			},
			read:      (*loader).readSession,
			onErase:   noopErasure("Deleting a user ends their sessions."),
			lifeCycle: Sessions.lifeCycle,
			onDelete:  (*State).clearSessions,
		},
		Attempts.part, messages.part, transactions.part, ArchiveParts.part,
		customPart[*View]{
			frame: frameRemembered,
			write: func(f frameWriter, v *View) {
				for _, row := range v.results.All() {
					f.Put(frameRemembered, func(w *wire.Writer) {
						w.Fixed(row.ID[:])
						w.Int(int64(row.Deadline))
						w.Text(row.Result)
					})
				}
			},
			read:      (*loader).readDedupResult,
			onErase:   noopErasure("Quoted values are removed from errors before they are stored."),
			lifeCycle: regionData,
		},
	}
)

// newRegionPositionPart returns the part for a position in the region's feed.
func newRegionPositionPart(frame byte, of func(*tables) *directory.EventPosition) snapshotPart {
	return customPart[*View]{
		frame: frame,
		write: func(f frameWriter, v *View) { writePosition(f, frame, of(&v.tables)) },
		read: func(l *loader, r *wire.Reader) error {
			record.EventPosition(wire.ForReader(r), of(&l.state.tables))
			return nil
		},
		onErase:   noopErasure("This part contains only a feed position."),
		lifeCycle: regionData,
	}
}

func writePosition(f frameWriter, frame byte, p *directory.EventPosition) {
	if *p != (directory.EventPosition{}) {
		writeRecord(f, frame, record.EventPosition, p)
	}
}

// tablesIn yields the parts that are tables.
func tablesIn(parts []snapshotPart) iter.Seq[anyTable] {
	return func(yield func(anyTable) bool) {
		for _, p := range parts {
			if t, ok := p.(anyTable); ok && !yield(t) {
				return
			}
		}
	}
}
