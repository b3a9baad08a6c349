package state

import (
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// testCopyMarks has one record if the organization is a test copy.
var testCopyMarks = declareTable(table[*bool]{
	frame: frameTestCopy, fields: wire.Fields.Bool,
	newTree:    tree.New[*bool],
	order:      func(_, _ *bool) bool { return false },
	maxRecords: 1,

	nothingToErase: "The table contains only a flag.",
	lifeCycle:      lifeCycle{moved, copied, restored, deleted},
})

// IsTestCopy reports whether the organization is a test copy. Data from before v0.41 has no mark. There, a test copy is
// recognized by the first row of its audit log, until that row is evicted.
func (o *Organization) IsTestCopy() bool {
	if testCopyMarks.Count(o) > 0 {
		return true
	}
	for first := range o.AuditRowsFrom(0) {
		return first.Event == "organization.copied"
	}
	return false
}

// MarkTestCopy stores that the organization is a test copy.
func (o *Organization) MarkTestCopy() { testCopyMarks.Put(o, new(true)) }
