package state

import (
	"bufio"
	"fmt"
	"io"
	"unsafe"

	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// ForeignSnapshotError is returned for a snapshot that belongs to another region or cluster. The whole snapshot is rejected.
type ForeignSnapshotError struct{ Have, Got Identity }

func (e ForeignSnapshotError) Error() string {
	return fmt.Sprintf("snapshot belongs to region %q, cluster %s, but this node is in region %q, cluster %s",
		e.Got.Region, e.Got.Cluster, e.Have.Region, e.Have.Cluster)
}

// UnsupportedLevelError is returned for a snapshot whose level is higher than this binary supports.
type UnsupportedLevelError struct{ Have, Got uint64 }

func (e UnsupportedLevelError) Error() string {
	return fmt.Sprintf("snapshot requires level %d, but this binary supports only up to level %d; run a newer release",
		e.Got, e.Have)
}

// Restore reads a snapshot into a new State, and visits every row of its history. It returns an error if the snapshot is corrupt,
// belongs to another region or cluster, or has a level higher than maxLevel.
func Restore(in io.Reader, identity Identity, maxLevel uint64) (*State, error) {
	return (&loader{state: New(identity), maxLevel: maxLevel, run: RunInOrder}).restore(in)
}

// RestoreTrusted is a faster Restore for authenticated snapshots that a node of the cluster wrote. It relies on the summaries of the
// segments, if the snapshot has them, and divides the work into steps that may run concurrently.
func RestoreTrusted(in io.Reader, identity Identity, maxLevel uint64, run StepRunner) (*State, error) {
	return (&loader{state: New(identity), maxLevel: maxLevel, run: run, isTrusted: true}).restore(in)
}

func (l *loader) restore(in io.Reader) (*State, error) {
	if err := l.load(in); err != nil {
		return nil, err
	}
	return l.state, nil
}

// RestoreOrganization is like Restore but loads only the region's tables and one organization, which saves memory. The
// match function selects the organization. Events, sessions and other transient data are skipped. If no organization
// matches, the view has no organizations.
func RestoreOrganization(
	in io.Reader, identity Identity, maxLevel uint64, match func(*directory.Organization) bool,
) (*View, error) {
	l := loader{state: New(identity), maxLevel: maxLevel, run: RunInOrder, match: match}
	if err := l.load(in); err != nil {
		return nil, err
	}
	return l.state.Publish(), nil
}

func (l *loader) load(in io.Reader) error {
	// Allocating the memory of history takes as long as reading it, so it belongs to the same step. Other input may be skipped or
	// rejected, and is copied later.
	shouldOwn := func(tag byte) bool { return l.isTrusted && !isCopiedByReader[tag] }
	r, size := bufio.NewReaderSize(in, 256<<10), minBatchBytes
	current, next := new(frameBatch), new(frameBatch)
	var err error
	for current.read(r, size, shouldOwn); ; current, next = next, current {
		size = min(2*size, maxBatchBytes)
		l.run(func() { err = l.readBatch(current) }, func() {
			if !current.isLast {
				next.read(r, size, shouldOwn)
			}
		})
		if err != nil {
			return err
		}
		if current.isLast {
			break
		}
	}
	for o := range l.state.Organizations() {
		o.sync.days = o.sync.countDays()
	}
	l.state.indexLoadedAddresses()
	l.state.releaseOrganizations()
	return nil
}

func (l *loader) readBatch(batch *frameBatch) error {
	defer batch.release()
	for _, f := range batch.frames {
		if l.archive && f.tag != frameLogSegment {
			if l.dataBytes += len(f.body); l.dataBytes > maxParsedArchiveBytes {
				return ErrArchiveTooLarge // Stop before the records and their indexes exhaust the memory.
			}
		}
		if err := l.readFrame(f); err != nil {
			return l.frameError(err)
		}
		l.frames++
	}
	if batch.err != nil {
		return l.frameError(batch.err)
	}
	return nil
}

func (l *loader) frameError(err error) error {
	return fmt.Errorf("read snapshot: frame %d: %w", l.frames, err)
}

type loader struct {
	state    *State
	maxLevel uint64
	run      StepRunner
	current  *Organization
	// Users and memberships are collected, and added to the current organization together.
	users       []*directory.User
	memberships []memberGroup
	event       directory.EventRow // reused for each row
	frames      uint64
	dataBytes   int                                // size of an archive's frames so far, without history
	match       func(*directory.Organization) bool // selects the organizations to load; if nil, all are loaded
	skipping    bool                               // whether the current organization is being skipped
	archive     bool                               // whether the input is an archive, which may come from any cluster
	isTrusted   bool                               // see RestoreTrusted
}

// frameTable maps each frame tag to the snapshot part that reads such frames. If inOrganization is set, the frame must
// come after its organization's frame.
var frameTable = func() (table [numFrameTags]struct {
	part           snapshotPart
	inOrganization bool
	last           bool // whether the part is in lastParts
}) {
	for _, p := range regionParts {
		table[p.tag()].part = p
	}
	for _, p := range lastParts {
		table[p.tag()].part, table[p.tag()].last = p, true
	}
	for _, p := range organizationParts {
		table[p.tag()].part = p
		table[p.tag()].inOrganization = p.tag() != frameOrganization
	}
	return table
}()

// isCopiedByReader marks the most numerous frames. Their readers copy what they keep, so the loader need not.
var isCopiedByReader = [256]bool{
	frameUser: true, frameSyncRow: true, frameSignIn: true, frameAuditRow: true, frameEvent: true, frameCurrentUserEvent: true,
}

func (l *loader) readFrame(f frame) (err error) {
	tag, body := f.tag, f.body
	if frameLogSegment <= tag && tag <= frameSyncContact && l.archive && l.state.level <= levels.V0_19 {
		return fmt.Errorf("%w: frame %d is newer than the archive's level", wire.ErrMalformed, tag)
	}
	if l.shouldSkip(tag) {
		return nil
	}
	text := unsafe.String(unsafe.SliceData(body), len(body))
	if !f.isOwned && !isCopiedByReader[tag] {
		text = string(body)
	}
	if tag != frameUser && len(l.users) > 0 {
		l.current.loadUsers(l.users, l.run)
		l.users = nil
	}
	if tag != frameGroup && len(l.memberships) > 0 {
		l.current.loadMemberships(l.memberships)
		l.memberships = nil
	}
	r := wire.NewReader(text)
	switch {
	case l.frames == 0 && tag != frameHeader:
		return fmt.Errorf("%w: missing header", wire.ErrMalformed)
	case tag == frameHeader:
		err = l.readHeader(r)
	case tag == frameEnd:
		err = l.readEnd(r)
	case tag >= numFrameTags || frameTable[tag].part == nil:
		return fmt.Errorf("%w: unknown frame %d; run a newer release", wire.ErrMalformed, tag)
	case !frameTable[tag].inOrganization:
		err = frameTable[tag].part.restore(l, l.state, r)
	case l.current == nil:
		return fmt.Errorf("%w: record does not belong to any organization", wire.ErrMalformed)
	default:
		err = frameTable[tag].part.restore(l, l.current, r)
	}
	if err != nil {
		return err
	}
	return r.Finish()
}

// shouldSkip reports whether the loader should skip a frame with the given tag.
func (l *loader) shouldSkip(tag byte) bool {
	if l.match == nil && !l.archive || tag >= numFrameTags {
		return false
	}
	frame := &frameTable[tag]
	return frame.last || frame.inOrganization && (l.skipping || !frame.part.rules().canArrive())
}

func (l *loader) readHeader(r *wire.Reader) error {
	if format := r.Uint(); format != snapshotFormat {
		return fmt.Errorf("%w: unsupported format %d, expected %d", wire.ErrMalformed, format, snapshotFormat)
	}
	got := Identity{Region: r.Text(), Cluster: r.Text()}
	if r.Err() == nil && !l.archive && got != l.state.identity {
		return ForeignSnapshotError{Have: l.state.identity, Got: got}
	}
	l.state.level = r.Uint()
	if l.state.level > l.maxLevel {
		return UnsupportedLevelError{Have: l.maxLevel, Got: l.state.level}
	}
	// A released ledger's log may end in the arrival of any archive, so only the service that imports one checks its level.
	if err := levels.CheckReleased(l.state.level); err != nil && r.Err() == nil && !l.archive {
		return err
	}
	l.state.seq = r.Uint()
	l.state.at = directory.Time(r.Int())
	return nil
}

func (l *loader) readOrganization(r *wire.Reader) error {
	l.current = l.state.newOrganization(new(directory.Organization))
	organizationFields(wire.ForReader(r), l.current)
	if l.skipping = l.match != nil && !l.match(l.current.record); l.skipping {
		return nil
	}
	l.state.touched[l.current.record.ID] = l.current
	l.state.PutOrganization(l.current.record)
	return nil
}

func (l *loader) readUser(r *wire.Reader) error {
	user := wire.Read(r, record.User)
	if !user.Source.Valid() {
		return fmt.Errorf("%w: user has invalid source %d", wire.ErrMalformed, user.Source)
	}
	if len(l.users) == 0 && l.current.users.Len() > 0 {
		return fmt.Errorf("%w: user frames are not contiguous", wire.ErrMalformed)
	}
	l.users = append(l.users, user)
	return nil
}

func (l *loader) readGroup(r *wire.Reader) error {
	frame := wire.Read(r, groupFields)
	group := &frame.Group
	if !group.Source.Valid() {
		return fmt.Errorf("%w: group has invalid source %d", wire.ErrMalformed, group.Source)
	}
	l.current.PutGroup(nil, group)
	for i, member := range frame.members {
		l.memberships = append(l.memberships, memberGroup{member, group.Number, frame.memberJoinTime(i)})
	}
	return nil
}

func (l *loader) readLoss(r *wire.Reader) error {
	frame := wire.Read(r, lossFields)
	if len(frame.users) != len(frame.groups) || len(frame.stepNumbers) != 0 && len(frame.stepNumbers) != len(frame.users) {
		return fmt.Errorf("%w: loss has lists of different lengths (%d users, %d groups)", wire.ErrMalformed,
			len(frame.users), len(frame.groups))
	}
	frame.addTo(l.current)
	return nil
}

func (l *loader) readLossTrackingFrame(r *wire.Reader) error {
	frame := wire.Read(r, lossTrackingFields)
	for _, row := range frame.restored {
		l.current.addRestoredMembership(row)
	}
	for _, row := range frame.recent {
		l.current.AddRecentLoss(row.user, row.deleted, row.at)
	}
	return nil
}

func (l *loader) readSession(r *wire.Reader) error {
	session := wire.Read(r, record.Session)
	o, ok := l.state.touched[session.Organization]
	if !ok {
		return fmt.Errorf("%w: session belongs to an unknown organization", wire.ErrMalformed)
	}
	Sessions.Put(o, session)
	return nil
}

func (l *loader) readDedupResult(r *wire.Reader) error {
	var row dedup.Result
	r.Fixed(row.ID[:])
	row.Deadline = directory.Time(r.Int())
	row.Result = r.Text()
	l.state.StoreResult(row)
	return nil
}

func (l *loader) readEnd(r *wire.Reader) error {
	if n := r.Uint(); n != l.frames {
		return fmt.Errorf("%w: read %d frames, expected %d", wire.ErrMalformed, l.frames, n)
	}
	return nil
}
