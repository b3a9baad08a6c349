package auditfile

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"domicile/fsm/directory"
)

// VerifyContinuity returns an error if the log has been rewritten since an earlier export. The given time is when the
// newer export was made. It determines which rows may have expired.
func (log *Log) VerifyContinuity(earlier *Log, at time.Time) error {
	if log.Organization != earlier.Organization {
		return errors.New("the earlier export belongs to a different audit log")
	}
	expired := func(row *directory.AuditRow) bool {
		return log.Organization == "" && !at.Before((row.At + directory.RegionAuditRetention).UTC())
	}
	rowError := func(row *directory.AuditRow, problem string) error {
		return fmt.Errorf("row %s %s, which means that the log was rewritten or restored from a backup", rowID(row), problem)
	}
	added, end := make(map[string]*directory.AuditRow), uint64(0)
	for _, row := range log.rows {
		if added[rowID(row)] != nil {
			return rowError(row, "appears twice")
		}
		added[rowID(row)] = row
	}
	for _, old := range earlier.rows {
		switch current := added[rowID(old)]; {
		case current == nil && log.Rows < directory.MaxAuditRows && !expired(old):
			return rowError(old, "is missing")
		case current != nil && !current.EqualIgnoringErasures(old):
			return rowError(old, "has changed")
		}
		delete(added, rowID(old))
		end = old.Seq
	}
	for _, row := range log.rows {
		if added[rowID(row)] != nil && (row.Seq <= end || row.Number == 0 && earlier.Unchained < earlier.Rows) {
			return rowError(row, "was inserted")
		}
	}
	for chain, rows := range earlier.chains {
		if len(rows) > 0 && !expired(rows[len(rows)-1]) && !chainContinuesFrom(log.chains[chain], rows[len(rows)-1]) {
			return errors.New("cannot compare the log with the earlier export; either too many rows have been pruned or the log was rewritten")
		}
	}
	return nil
}

// chainContinuesFrom reports whether a chain contains the given row or starts directly after it.
func chainContinuesFrom(chain []*directory.AuditRow, last *directory.AuditRow) bool {
	hash := last.Hash()
	return slices.ContainsFunc(chain, func(row *directory.AuditRow) bool {
		return row.Previous == hash || row.Seq == last.Seq && row.Hash() == hash
	})
}

func rowID(row *directory.AuditRow) string { return directory.FormatPair(row.Seq, row.Ordinal) }
