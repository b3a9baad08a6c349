package directory

const (
	// MaxTimeJump is the longest gap between two log entries that does not delay deletions.
	MaxTimeJump = 7 * day
	// DeletionDelay is how long deletions wait after a longer gap.
	DeletionDelay = day
	// MaxIdleTime is how long the leader lets the ledger go without an entry, so that an idle region shows no jump.
	MaxIdleTime = day
	// MinTimeRepair is how far the ledger's time must be ahead before it can be set back.
	MinTimeRepair Time = 30_000_000
)

// TimeJump records that the ledger's time jumped ahead. Until the delay ends, retention is measured from the time before the jump.
type TimeJump struct {
	From  Time // the ledger's time before the jump
	Until Time // when the delay ends
}

// Era identifies the period between two repairs of the ledger's time. It is the seq of the repair that began it, or 0 before the first.
// A single-use value is valid only in the era that issued it, because a wrong time may have swept the record of its use.
type Era uint64

// TimeRepair records that an operator set the ledger's time back.
type TimeRepair struct {
	Seq      uint64
	From, To Time
}

// IsOutdatedTimestamp reports whether a leader assigned a timestamp before it had applied the repair. Such a timestamp is close to
// From, because the time of a ledger that is ahead advances by one microsecond for each entry.
func (r TimeRepair) IsOutdatedTimestamp(at, now Time) bool {
	const second, inFlightFor = 1_000_000, 60_000_000
	return r.Seq != 0 && now < r.To+inFlightFor && max(at-r.From, r.From-at) < second
}
