package auditfile

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"domicile/fsm/directory"
)

// Continues checks that a log, exported at a time, has not been rewritten since an earlier export.
func (log *Log) Continues(earlier *Log, at time.Time) error {
	if log.Organization != earlier.Organization {
		return errors.New("the earlier export is of another log")
	}
	expired := func(row *directory.AuditRow) bool {
		return log.Organization == "" && !at.Before((row.At + directory.RegionAuditLife).UTC())
	}
	fault := func(row *directory.AuditRow, what string) error {
		return fmt.Errorf("row %s %s: the log was rewritten, or restored from a backup", idOf(row), what)
	}
	added, end := make(map[string]*directory.AuditRow), uint64(0)
	for _, row := range log.rows {
		if added[idOf(row)] != nil {
			return fault(row, "is there twice")
		}
		added[idOf(row)] = row
	}
	for _, was := range earlier.rows {
		switch now := added[idOf(was)]; {
		case now == nil && log.Rows < directory.MaxAuditRows && !expired(was):
			return fault(was, "is gone")
		case now != nil && !now.Repeats(was):
			return fault(was, "has changed")
		}
		delete(added, idOf(was))
		end = was.Seq
	}
	for _, row := range log.rows {
		if added[idOf(row)] != nil && (row.Seq <= end || row.Number == 0 && earlier.Unchained < earlier.Rows) {
			return fault(row, "was put in")
		}
	}
	for chain, rows := range earlier.chains {
		if len(rows) > 0 && !expired(rows[len(rows)-1]) && !reaches(log.chains[chain], rows[len(rows)-1]) {
			return errors.New("it does not reach back to the earlier export: too much was pruned since, or the log was rewritten")
		}
	}
	return nil
}

// reaches reports whether a chain has a row, or begins right after it.
func reaches(chain []*directory.AuditRow, last *directory.AuditRow) bool {
	hash := last.Hash()
	return slices.ContainsFunc(chain, func(row *directory.AuditRow) bool {
		return row.Previous == hash || row.Seq == last.Seq && row.Hash() == hash
	})
}

func idOf(row *directory.AuditRow) string { return directory.Pair(row.Seq, row.Ordinal) }
