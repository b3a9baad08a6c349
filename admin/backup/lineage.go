package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Label is what the first line of a backup says about its ledger.
type Label struct {
	Region  string
	Cluster string
	Seq     uint64
	Founded time.Time
}

// Lineage distinguishes a ledger from others with the same cluster id.
type Lineage struct {
	Founded  time.Time // see state.View.Founded; zero for a ledger that was upgraded from level 8 or below
	Restored bool      // an operator restored the ledger, and confirmed that it is the real one
	Since    time.Time // no backup of this ledger is older; the founding time, or when its oldest known node joined
	Seq      uint64    // of a confirmed view, so no existing backup of this ledger has a higher one, unless it was restored
}

// LineageOf returns the lineage of the ledger as a node has it.
func LineageOf(ctx context.Context, viewer state.Viewer) (Lineage, error) {
	view, err := viewer.View(ctx, state.Confirmed())
	if err != nil {
		return Lineage{}, err
	}
	if view.Level() == command.FirstLevel {
		return Lineage{}, directory.Unavailable(time.Second, nil, "backups wait until the ledger has left level 1, for which all nodes must be running")
	}
	l := Lineage{Seq: view.Seq()}
	since := view.At()
	for node := range view.KnownNodes() {
		since = min(since, node.Joined)
	}
	if view.Founded() != 0 {
		l.Founded, since = view.Founded().UTC(), view.Founded()
	}
	l.Since = since.UTC()
	// The entry expires, but long after the restored ledger has a backup of its own.
	for row := range view.RegionAudit() {
		if l.Restored = row.Event == "region.restored"; l.Restored {
			break
		}
	}
	return l, nil
}

// EarlierError reports that the location has backups of an earlier ledger of this cluster.
type EarlierError struct {
	Place  string
	Newest Backup
}

func (e *EarlierError) Error() string {
	return fmt.Sprintf("%s has backups of an earlier region with this cluster id, the newest is %s. "+
		"If no node has that region's data left, stop a node and run: domicile restore --config FILE --from latest (see docs/backup.md). "+
		"To go on without its data, and keep its backups: domicile backup start-over --config FILE", e.Place, e.Newest.Name)
}

// label reads the first line of a backup.
func (s *Store) label(ctx context.Context, name string) (Label, error) {
	file, err := s.Place.Open(ctx, name)
	if err != nil {
		return Label{}, fmt.Errorf("read %s: %w", name, err)
	}
	defer file.Close()
	l, err := s.LabelOf(file)
	if err != nil {
		return Label{}, fmt.Errorf("read %s: %w", name, err)
	}
	return l, nil
}

// damaged reports whether an error of label means that the file is no backup, and not that it could not be read.
func damaged(err error) bool { return errors.Is(err, seal.ErrNotAuthentic) }

func (s *Store) ofCluster(l Label) bool {
	return l.Region == s.Identity.Region && l.Cluster == s.Identity.Cluster
}

func (s *Store) ofLedger(l Label, lineage Lineage) bool {
	return s.ofCluster(l) && l.Founded.Equal(lineage.Founded) && !lineage.precedes(l)
}

// precedes reports whether a backup has more changes than a ledger without a founding time. Only that shows that such a ledger was
// bootstrapped empty, by an earlier release.
func (l Lineage) precedes(backup Label) bool {
	return l.Founded.IsZero() && !l.Restored && backup.Seq > l.Seq
}

// admit returns an error unless the ledger may write to the location. The error is an *EarlierError if the location has a backup of
// another ledger without a keep file, and none of this ledger.
func (s *Store) admit(ctx context.Context) (contents, Lineage, error) {
	if err := claim(ctx, s.Place, s.Identity); err != nil {
		return contents{}, Lineage{}, err
	}
	c, err := s.contents(ctx)
	if err != nil || s.Lineage == nil {
		return c, Lineage{}, err
	}
	lineage, err := s.Lineage(ctx)
	if err != nil || lineage.Restored || len(c.unkept()) == 0 {
		return c, lineage, err
	}
	upgraded := lineage.Founded.IsZero() // Such a ledger is stopped only by proof that it is empty.
	var earlier, unread error
	for _, b := range c.backups {
		l, err := s.label(ctx, b.Name)
		switch {
		case damaged(err), err != nil && (upgraded || c.kept(b)):
		case err != nil:
			unread = err // It may be of either ledger.
		case s.ofLedger(l, lineage):
			return c, lineage, nil
		case earlier == nil && s.ofCluster(l) && !c.kept(b) && (!upgraded || lineage.precedes(l)):
			earlier = &EarlierError{s.Place.String(), b}
		}
	}
	return c, lineage, cmp.Or(earlier, unread)
}
