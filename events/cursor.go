package events

import (
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// canResume reports whether a feed has every event after a position that the reader expects. A position that the feed does not know
// may be from before a restore.
func canResume(feed state.Feed, after directory.EventPosition, sessions SessionInterest, isLogPosition func() bool) bool {
	gap := feed.SessionsDroppedUpTo
	if after.IsSnapshotDue() || after.Before(feed.DroppedUpTo) || after.Before(gap) && sessions == SessionsRequired {
		return false
	}
	// A webhook's cursor may be the end of a session that has been dropped. It is in the ledger, so it cannot be from before a restore.
	// A position without a time is one that no feed has.
	mayBeInGap := sessions == SessionsOptional && after.Before(gap) && after.At != 0 && after.At <= gap.At
	return feed.Has(after) || after == feed.DroppedUpTo || after == gap || mayBeInGap || isLogPosition()
}

// completeAfter returns the position after which a feed has every event that the reader expects.
func completeAfter(feed state.Feed, sessions SessionInterest) directory.EventPosition {
	if sessions != SessionsRequired {
		feed = feed.WithoutSessions()
	}
	return feed.CompleteAfter()
}

// ParseCursor parses an event ID, including one created by FormatOutOfOrderEventID. The empty string is the start of the feed.
func ParseCursor(text string) (directory.EventPosition, error) {
	if text == "" {
		return directory.EventPosition{}, nil
	}
	text, _, _ = strings.Cut(text, earlySeparator)
	dot := max(0, strings.LastIndexByte(text, '.'))
	seq, ordinal, ok := directory.ParsePair(text[:dot])
	at, err := strconv.ParseInt(strings.TrimPrefix(text[dot:], "."), 36, 64)
	if p := (directory.EventPosition{Seq: seq, Ordinal: ordinal, At: directory.Time(at)}); ok && err == nil &&
		FormatCursor(p) == text {
		return p, nil
	}
	return directory.EventPosition{}, directory.Errorf(directory.KindInvalid, "after",
		"the \"after\" parameter must be an event ID or the \"next\" value from an earlier response")
}

// FormatCursor formats a position as an event ID.
func FormatCursor(p directory.EventPosition) string {
	return directory.FormatPair(p.Seq, p.Ordinal) + "." + strconv.FormatInt(int64(p.At), 36)
}

// FormatOutOfOrderEventID returns the ID for a copy of an event that is sent ahead of earlier events. The receiver has
// seen the feed only as far as the position upTo.
//
// The copy needs its own ID, or the receiver would later drop the original event as a duplicate. ParseCursor maps the
// ID to upTo, so a reader that resumes from this ID misses no events. FormatGapID needs the same.
func FormatOutOfOrderEventID(upTo, event directory.EventPosition) string {
	return FormatCursor(upTo) + earlySeparator + FormatCursor(event)
}

const earlySeparator = "~"
