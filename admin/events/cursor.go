package events

import (
	"math"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Cursor is the place of a reader in a feed.
type Cursor struct {
	Position directory.EventPosition
	// SessionGap is the position up to which the reader accepts that ends of sessions are missing. They have their own limit, so the
	// feed may have older events of other types.
	SessionGap directory.EventPosition
}

// IgnoreSessions is the SessionGap of a reader that has no interest in the ends of sessions.
var IgnoreSessions = directory.EventPosition{Seq: math.MaxUint64}

// oldestCursor returns the cursor from which a reader gets every event that the feed still has.
func oldestCursor(feed state.Feed) Cursor {
	for row := range feed.ChangesAfter(feed.DroppedUpTo) {
		if row.Before(feed.SessionsDroppedUpTo) {
			return Cursor{feed.DroppedUpTo, feed.SessionsDroppedUpTo}
		}
		break
	}
	return Cursor{Position: feed.CompleteAfter()}
}

// isResumable reports whether the feed has every event after the cursor that the reader expects. A position that the feed does not
// know may be from before a restore.
func (c Cursor) isResumable(feed state.Feed, isLogPosition func() bool) bool {
	after, gap := c.Position, feed.SessionsDroppedUpTo
	if after.Before(feed.DroppedUpTo) || after.Before(gap) && c.SessionGap.Before(gap) {
		return false
	}
	mayBeDroppedSession := after.Before(gap) && after.At != 0 && after.At <= gap.At
	return feed.Has(after) || after == feed.DroppedUpTo || after == gap || mayBeDroppedSession || isLogPosition()
}

// gapSeparator precedes the SessionGap in a formatted cursor.
const gapSeparator = "_"

// String returns the value of the "after" parameter that resumes at the cursor. Usually, that is an event ID.
func (c Cursor) String() string {
	if !c.Position.Before(c.SessionGap) {
		return FormatCursor(c.Position)
	}
	return FormatCursor(c.Position) + gapSeparator + directory.FormatPair(c.SessionGap.Seq, c.SessionGap.Ordinal)
}

// parseCursorWithGap is the inverse of Cursor.String.
func parseCursorWithGap(text string) (c Cursor, err error) {
	if id, gap, ok := strings.Cut(text, gapSeparator); ok {
		if c.SessionGap.Seq, c.SessionGap.Ordinal, ok = directory.ParsePair(gap); ok && id != "" {
			text = id
		}
	}
	c.Position, err = ParseCursor(text)
	return c, err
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
// ID to upTo, so a reader that resumes from this ID misses no events.
func FormatOutOfOrderEventID(upTo, event directory.EventPosition) string {
	return FormatCursor(upTo) + earlySeparator + FormatCursor(event)
}

const earlySeparator = "~"
