package model

import (
	"cmp"
	"context"
	"io"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// backfillSignIns appends the sign-ins after from and up to b.Now() straight to the logs. See Shape.BackfillAge.
func (b *Builder) backfillSignIns(ctx context.Context, from directory.Time) error {
	var s *state.State
	err := pipeSnapshot(b.Flush(), func(r io.Reader) (err error) {
		s, err = state.Restore(r, b.Identity, levels.Max)
		return err
	})
	if err != nil {
		return err
	}
	b.DropState() // A third ledger would not fit in memory when the result is loaded.
	// The rows get the seqs that their commands would have had, roughly, because a row stores the distance to its predecessor.
	days, firstSeq := b.countSeqsByDay(from), s.NextSeq()
	lastSeq := firstSeq
	for i := 0; i < len(b.Organizations) && ctx.Err() == nil; i++ {
		lastSeq = max(lastSeq, b.backfillOrganization(s, &b.Organizations[i], from, firstSeq, days))
	}
	for s.NextSeq() < lastSeq {
		continue
	}
	return cmp.Or(ctx.Err(), pipeSnapshot(s.Publish(), b.Load))
}

// signInDay is a day of history, with the number of seqs that the sign-ins of all organizations take.
type signInDay struct {
	end  directory.Time
	seqs uint64
}

func (b *Builder) countSeqsByDay(from directory.Time) (days []signInDay) {
	for end := endOfDayAfter(from); end <= b.Now(); end += day {
		d := signInDay{end: end}
		for i := range b.Organizations {
			if o := &b.Organizations[i]; b.hasSignIns(o, end) {
				d.seqs += 2 * uint64(o.Users) // The end of a session takes one too.
			}
		}
		days = append(days, d)
	}
	return days
}

// backfillOrganization appends one organization's rows, and returns the last seq that it used.
func (b *Builder) backfillOrganization(s *state.State, o *Organization, from directory.Time, seq uint64, days []signInDay) (last uint64) {
	stored, _ := s.WritableOrganization(o.ID)
	var rows []directory.SignIn
	for _, d := range days {
		rows = rows[:0]
		for n := 0; n < o.Users && b.hasSignIns(o, d.end); n++ {
			if at := o.User(n).signInTime(d.end); at > from {
				signIn := b.newSignIn(o.User(n), at)
				rows = append(rows, directory.SignIn{
					At: at, Method: directory.SignInProvider, Connection: signIn.Connection, User: signIn.User, Session: signIn.ID,
					Agent: signIn.Agent, Address: signIn.Address,
				})
			}
		}
		slices.SortFunc(rows, func(x, y directory.SignIn) int { return cmp.Compare(x.At, y.At) })
		for i := range rows {
			last = max(last+1, seq+d.seqs*uint64(rows[i].At%day)/uint64(day))
			rows[i].Seq = last
			s.AppendSignIn(stored, &rows[i])
		}
		seq += d.seqs
	}
	return last
}

// pipeSnapshot lets a function read the snapshot of a view, without holding all of it in memory.
func pipeSnapshot(view *state.View, read func(io.Reader) error) error {
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(view.WriteSnapshot(w)) }()
	return read(r)
}
