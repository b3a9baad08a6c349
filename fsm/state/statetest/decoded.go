package statetest

import (
	"bufio"
	"bytes"
	"fmt"
	"iter"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

// Frames that this package must recognize.
const (
	frameEnd        = 11
	frameLogSegment = 65
)

// Decoded returns a view's snapshot, followed by the text of every row in its packed logs. A search of the snapshot alone would miss
// values that segments store in another form, such as UUIDs and IP and email addresses. The rows include those that were evicted,
// but whose bytes are still in a segment.
func Decoded(t testing.TB, view *state.View) []byte {
	t.Helper()
	var text bytes.Buffer
	if err := view.WriteSnapshot(&text); err != nil {
		t.Fatal(err)
	}
	if revealed, hasHidden := revealHiddenRows(t, text.Bytes()); hasHidden {
		restored, err := state.Restore(revealed, view.Identity(), view.Level())
		if err != nil {
			t.Fatal(err)
		}
		view = restored.Publish()
	}
	writeRows(&text, view.RegionAuditRows(), describeAuditRow)
	for o := range view.Organizations() {
		writeRows(&text, o.AuditRows(), describeAuditRow)
		writeRows(&text, o.SignInsAndRefusals(), describeSignIn)
		writeRows(&text, o.SyncLog(), func(row *directory.SyncRow) any { return *row })
		writeRows(&text, o.Feed().After(directory.EventPosition{}), func(row *directory.EventRow) any {
			return []string{row.Actor, row.Request, string(row.ID), row.Name, row.Reference}
		})
	}
	return text.Bytes()
}

func describeSignIn(row *directory.SignIn) any {
	if row.Details == nil {
		return *row
	}
	details := row.Details
	row.Details = nil // It would be printed as a pointer.
	return []any{*row, *details}
}

func describeAuditRow(row *directory.AuditRow) any {
	return []any{row.Actor, row.Subject, row.Detail, row.Changes, row.Address}
}

func writeRows[T any](text *bytes.Buffer, rows iter.Seq[T], describe func(T) any) {
	for row := range rows {
		fmt.Fprintln(text, describe(row))
	}
}

// revealHiddenRows returns a copy of a snapshot in which no segment of an organization's logs has hidden rows.
func revealHiddenRows(t testing.TB, snapshot []byte) (revealed *bytes.Buffer, hasHidden bool) {
	t.Helper()
	revealed = bytes.NewBuffer(bytes.Clone(snapshot))
	source := bytes.NewReader(snapshot)
	frames := bufio.NewReader(source)
	for buf := []byte(nil); ; {
		tag, body, err := wire.ReadFrame(frames, &buf)
		if err != nil {
			t.Fatal(err)
		}
		if tag == frameEnd {
			return revealed, hasHidden
		}
		// A segment begins with its log, whether it is open, and the number of hidden rows. Each takes one byte.
		if tag == frameLogSegment && body[2] != 0 {
			start := len(snapshot) - source.Len() - frames.Buffered() - len(body)
			revealed.Bytes()[start+2], hasHidden = 0, true
		}
	}
}
