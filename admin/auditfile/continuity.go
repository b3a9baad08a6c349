package auditfile

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/directory"
)

// Pruning counts the rows of an earlier export that the log has dropped since.
type Pruning struct {
	Rows int `json:"rows"`
	// Recent counts those that would be younger than a year. Whether the log should still have them depends on the region's
	// settings and on the organization's size, which an export does not state.
	Recent int `json:"younger_than_a_year"`
}

// Comparison holds the differences between an export and an earlier one. It takes 8 bytes for each pruned row.
type Comparison struct {
	later, earlier *Reader
	chains         [directory.NumAuditChains]chainComparison
	firstBulk      *directory.AuditRow // of the later export
	err            error
}

type chainComparison struct {
	isStarted   bool                // a row of the later export has been compared, so no further row can have been pruned
	lastShared  *directory.AuditRow // the newest row that both exports have, as in the later one
	first, last *directory.AuditRow // of the rows that are absent from the start of the later export
	absentTimes []directory.Time    // of all those rows
}

// Compare reads two exports side by side. The result is valid only if Verify succeeds for both readers afterward.
func Compare(later, earlier *Reader) *Comparison {
	c := &Comparison{later: later, earlier: earlier}
	c.err = c.merge()
	return c
}

func (c *Comparison) merge() error {
	var previous *directory.AuditRow
	var end uint64 // the last seq of the earlier export
	row, old := c.later.next(), c.earlier.next()
	for row != nil || old != nil {
		if old != nil {
			end = old.Seq
		}
		if row == nil || old != nil && compareRows(old, row) < 0 {
			if err := c.chains[old.Chain()].addAbsent(old); err != nil {
				return err
			}
			old = c.earlier.next()
			continue
		}
		switch {
		case previous != nil && compareRows(previous, row) == 0:
			return rowError(row, "appears twice")
		case previous != nil && compareRows(previous, row) > 0:
			return rowError(row, "is out of order")
		case old != nil && compareRows(old, row) == 0:
			if !row.EqualIgnoringErasures(old) {
				if next := c.later.next(); next != nil && compareRows(next, row) == 0 {
					return rowError(row, "appears twice")
				}
				return rowError(old, "has changed")
			}
			c.chains[row.Chain()].lastShared, old = row, c.earlier.next()
		case row.Seq <= end || row.Number == 0 && c.earlier.log.Unchained < c.earlier.log.Rows:
			return rowError(row, "was inserted")
		}
		if c.chains[row.Chain()].isStarted = true; row.Chain() == directory.ChainBulk && c.firstBulk == nil {
			c.firstBulk = row
		}
		previous, row = row, c.later.next()
	}
	return nil
}

// addAbsent records a row that only the earlier export has. A chain is pruned only from its start.
func (c *chainComparison) addAbsent(row *directory.AuditRow) error {
	if c.isStarted {
		return rowError(row, "is missing")
	}
	c.first, c.last, c.absentTimes = cmp.Or(c.first, row), row, append(c.absentTimes, row.At)
	return nil
}

// VerifyContinuity returns an error if the log has been rewritten since the earlier export. The given time is when the later
// export was made. It determines which rows may have expired.
func (c *Comparison) VerifyContinuity(at time.Time) (pruned Pruning, err error) {
	if c.later.log.Organization != c.earlier.log.Organization {
		return pruned, errors.New("the earlier export belongs to a different audit log")
	}
	if c.err != nil {
		return pruned, c.err
	}
	for chain := range directory.NumAuditChains {
		if err := c.verifyPruning(chain, at); err != nil {
			return pruned, err
		}
	}
	for chain := range directory.NumAuditChains {
		if !c.isContinued(chain, at) {
			return pruned, errors.New("cannot compare the log with the earlier export; either too many rows have been pruned or the log was rewritten")
		}
		for _, written := range c.chains[chain].absentTimes {
			if pruned.Rows++; at.Before(written.UTC().AddDate(0, 0, directory.MaxAuditDays)) {
				pruned.Recent++
			}
		}
	}
	return pruned, nil
}

// verifyPruning checks that the ledger may have dropped the rows that are absent from the start of a chain.
func (c *Comparison) verifyPruning(chain directory.AuditChain, at time.Time) error {
	absent, first := &c.chains[chain], c.later.chains[chain].first
	if c.isFull(chain) {
		return nil
	}
	for _, row := range []*directory.AuditRow{absent.first, absent.last} {
		if row != nil && !c.isExpired(row, at) {
			return rowError(row, "is missing")
		}
	}
	if c.later.log.Organization != "" && c.earlier.chains[chain].rows == 0 && first != nil && first.Number > 1 {
		return rowError(first, "has lost the rows before it") // They were written after the earlier export.
	}
	return nil
}

// isFull reports whether a chain has reached the number of rows above which the ledger may drop its oldest.
func (c *Comparison) isFull(chain directory.AuditChain) bool {
	rows := c.later.chains[chain].rows
	highVolume := c.later.chains[directory.ChainBulk].rows + c.later.chains[directory.ChainFinal].rows
	switch isRegion := c.later.log.Organization == ""; {
	case isRegion && chain == directory.ChainOther:
		return rows >= directory.MaxRegionAudit
	case isRegion: // Final rows only expire, but they count against the limit until then.
		return chain == directory.ChainBulk && highVolume+len(c.chains[directory.ChainFinal].absentTimes) >= directory.MaxRegionAudit
	case chain == directory.ChainOther:
		return rows >= directory.MaxAuditRows
	case chain == directory.ChainBulk:
		return highVolume >= directory.MaxAuditRows
	}
	// Before v0.41, bulk and final rows share a limit, and the oldest of both is dropped.
	last := c.chains[chain].last
	isOldest := last == nil || c.firstBulk == nil || compareRows(last, c.firstBulk) < 0
	return rows >= directory.MaxAuditRows || highVolume >= directory.MaxAuditRows && isOldest
}

func (c *Comparison) isExpired(row *directory.AuditRow, at time.Time) bool {
	return c.later.log.Organization == "" && !at.Before((row.At + directory.RegionAuditRetention).UTC())
}

// isContinued reports whether a chain contains its last row of the earlier export, or starts directly after it.
func (c *Comparison) isContinued(chain directory.AuditChain, at time.Time) bool {
	earlier, first, shared := &c.earlier.chains[chain], c.later.chains[chain].first, c.chains[chain].lastShared
	switch {
	case earlier.last == nil || c.isExpired(earlier.last, at):
		return true
	case shared != nil:
		return shared.IsLinked() && shared.Hash() == earlier.lastHash
	case chain == directory.ChainFinal && (first == nil || first.Number == 1):
		return true // Bulk rows have displaced the whole chain, as verifyPruning has checked.
	}
	return first != nil && first.Previous == earlier.lastHash
}

func compareRows(a, b *directory.AuditRow) int {
	return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Ordinal, b.Ordinal))
}

func rowError(row *directory.AuditRow, problem string) error {
	return fmt.Errorf("row %s %s, which means that the log was rewritten or restored from a backup", rowID(row), problem)
}
