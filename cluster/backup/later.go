package backup

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// Ahead says how far a location goes beyond a state of the same ledger. Each time is that of the last change, and is zero if it is not
// later than the state.
type Ahead struct{ Log, Backups time.Time }

// Last returns the later of the two times.
func (a Ahead) Last() time.Time { return laterOf(a.Log, a.Backups) }

// FindAhead returns how far the location goes beyond a view. It ignores a log that only records backups, because every backup is
// followed by such an entry. A gap counts, because the missing files may have had any change.
func (s *Store) FindAhead(ctx context.Context, view *state.View) (ahead Ahead, err error) {
	backups, _, err := s.listLaterBackups(ctx, view, time.Time{})
	if err != nil {
		return Ahead{}, err
	}
	if len(backups) > 0 {
		ahead.Backups = backups[0].Header.Time
	}
	files, err := s.listLaterFiles(ctx, view)
	if err != nil {
		return Ahead{}, err
	}
	reached := view.Timestamp()
	isChange := func(e state.AppliedEntry) bool { return e.After.Time > view.Timestamp() && !onlyRecordsBackups(e) }
	for batch := range slices.Chunk(files, parallelReads) {
		for _, read := range s.readLogFiles(ctx, batch) {
			if isAfterGap := read.err != nil || read.From.Time > reached; isAfterGap || slices.ContainsFunc(read.Entries, isChange) {
				ahead.Log = files[len(files)-1].time.UTC()
				return ahead, ctx.Err()
			}
			reached = read.End().Time
		}
	}
	return ahead, nil
}

func onlyRecordsBackups(e state.AppliedEntry) bool {
	entry, err := command.DecodeEntry(e.Data)
	return err == nil && len(e.Revocations) == 0 &&
		!slices.ContainsFunc(entry.Commands, func(c command.Command) bool { return c.Payload.Kind() != command.KindNoteBackup })
}

// listLaterBackups returns the readable backups of the view's ledger that have later changes, newest first. It skips those
// that were taken up to the given time. It also returns the reason why a backup that might have later changes is unreadable.
func (s *Store) listLaterBackups(ctx context.Context, view *state.View, since time.Time) (_ []Entry, unreadable, err error) {
	list, err := s.listFilesWithTimeout(ctx)
	if err != nil {
		return nil, nil, err
	}
	recent := slices.DeleteFunc(slices.Clone(list.backups), func(b Backup) bool {
		return !b.At.After(since) || isFromFuture(view.Timestamp().UTC(), b.At)
	})
	entries, err := s.readEntries(ctx, list, recent)
	unreadable = findReadError(entries)
	return slices.DeleteFunc(entries, func(e Entry) bool {
		return e.Err != nil || !s.belongsToCluster(e.Header) || ledgerOf(e.Header.Founded) != view.BootstrappedAt() ||
			!e.Header.Time.After(view.Timestamp().UTC())
	}), unreadable, err
}

// ledgerOf returns the number by which the log's folders identify a ledger.
func ledgerOf(founded time.Time) directory.Time {
	if founded.IsZero() {
		return 0
	}
	return directory.Time(founded.UnixMicro())
}

// listLaterFiles returns the log files of all generations that have later entries than the view, oldest first.
func (s *Store) listLaterFiles(ctx context.Context, view *state.View) (later []logFile, err error) {
	index, err := s.indexLog(ctx, view.BootstrappedAt())
	if err != nil {
		return nil, err
	}
	for _, folder := range index.folders[index.countFoldersBefore(view.Timestamp().UTC()):] {
		files, err := index.listFiles(ctx, folder)
		if err != nil {
			return nil, err
		}
		later = append(later, files...)
	}
	later = slices.DeleteFunc(later, func(f logFile) bool { return f.time <= view.Timestamp() })
	slices.SortFunc(later, func(a, b logFile) int { return cmp.Compare(a.time, b.time) })
	return later, nil
}

// Later is what a location knows about the time after a state.
type Later struct {
	Revocations []TimedRevocation // oldest first
	Unknown     []Period          // the log does not cover these, so they may have more revocations
	Unreadable  []error           // one for each file that cannot be read

	erased map[state.Revocation]bool
	backup *state.View // the newest backup without its organizations, or nil
}

// Period is the time between two changes.
type Period struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// TimedRevocation is a revocation and the time at which it was made.
type TimedRevocation struct {
	At time.Time
	state.Revocation
}

// IsErased reports whether a user was erased later.
func (l *Later) IsErased(organization directory.OrganizationID, user directory.ResourceID) bool {
	return l.erased[state.Revocation{Event: state.EventErased, Organization: organization, Subject: string(user)}] ||
		l.backup != nil && l.backup.IsErased(organization, user)
}

// ReadLater returns the revocations that were made after a view. It applies nothing, so it also reads the files after a gap. The
// erasures of a time without a log come from the newest backup.
func (s *Store) ReadLater(ctx context.Context, view *state.View, progress func(reached time.Time)) (*Later, error) {
	files, err := s.listLaterFiles(ctx, view)
	if err != nil {
		return nil, err
	}
	later := &Later{erased: make(map[state.Revocation]bool)}
	at, end := view.Position(), view.Timestamp().UTC()
	for batch := range slices.Chunk(files, parallelReads) {
		for _, read := range s.readLogFiles(ctx, batch) {
			if read.err != nil {
				later.Unreadable = append(later.Unreadable, read.err)
			} else {
				at = later.addSpan(read.LogSpan, at, view.Timestamp())
			}
		}
		end = batch[len(batch)-1].time.UTC()
		progress(end)
	}
	backups, _, err := s.listLaterBackups(ctx, view, time.Time{})
	if len(backups) > 0 {
		end = laterOf(end, backups[0].Header.Time)
	}
	if end.After(at.Time.UTC()) {
		later.Unknown = append(later.Unknown, Period{at.Time.UTC(), end})
	}
	for _, b := range backups {
		if later.backup, err = s.readWithoutOrganizations(ctx, b.Name, view.Identity()); err == nil {
			break
		}
		later.Unreadable, err = append(later.Unreadable, fmt.Errorf("cannot read %s: %w", b.Name, err)), nil
	}
	return later, cmp.Or(ctx.Err(), err)
}

// addSpan adds the entries that follow a position, and returns the position after them. If the span does not contain the position, it
// records the break, and adds the entries after the given time.
func (l *Later) addSpan(span state.LogSpan, at state.Position, since directory.Time) state.Position {
	i := slices.IndexFunc(span.Entries, func(e state.AppliedEntry) bool { return e.After == at })
	if i < 0 && span.From != at {
		l.Unknown = append(l.Unknown, Period{at.Time.UTC(), max(at.Time, span.From.Time).UTC()})
	}
	for _, e := range span.Entries[i+1:] {
		if e.After.Time > since {
			l.add(e)
		}
	}
	return span.End()
}

func (l *Later) add(e state.AppliedEntry) {
	for _, r := range e.Revocations {
		// The texts are cloned, because they would keep the whole file in memory.
		r = state.Revocation{
			Event: strings.Clone(r.Event), Organization: directory.OrganizationID(strings.Clone(string(r.Organization))),
			Subject: strings.Clone(r.Subject),
		}
		if l.Revocations = append(l.Revocations, TimedRevocation{e.After.Time.UTC(), r}); r.Event == state.EventErased {
			l.erased[r] = true
		}
	}
}

func (s *Store) readWithoutOrganizations(ctx context.Context, name string, id state.Identity) (view *state.View, err error) {
	if err := s.Read(ctx, name, func(r io.Reader) (err error) {
		view, err = state.RestoreOrganization(r, id, levels.Max, func(*directory.Organization) bool { return false })
		return err
	}); err != nil {
		return nil, err
	}
	return view, nil
}
