package recovery

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// step restores, reverts or removes one item, or one field of an item.
type step struct {
	api.RecoveryStep
	payload command.Payload // nil if the step is reported but not run; the Reason field explains why
	optIn   bool            // whether the step runs only if it is selected by ID
	remark  string          // reported if the step is applied
	item    string          // ID of the item that the step changes, if it differs from the step's ID

	values func(orgView) []fieldValue // returns fields that are missing from the command's audit row
	// widens reports whether the step grants more access. It is nil if the planner sets WidensAccess directly.
	widens func(before, after orgView) bool
}

// The kinds of change that a step makes.
const (
	changeRestore = "returns"
	changeRevert  = "changes"
	changeRemove  = "goes"
)

func newStep[ID ~string](change string, id ID, name string, payload command.Payload) step {
	return step{RecoveryStep: api.RecoveryStep{Change: change, ID: string(id), Name: name}, payload: payload}
}

// requireOptIn makes the step run only if the caller selects it. It is used for steps that would undo a change by the
// identity provider or a change that tightened security.
func (s step) requireOptIn(reason string) step {
	s.Reason, s.optIn = reason, true
	s.WidensAccess = s.WidensAccess || s.Change != changeRemove
	return s
}

// withFields makes the step report the given fields in addition to those from the audit log.
func (s step) withFields(values func(orgView) []fieldValue) step {
	s.values = values
	return s
}

// key returns a string that is the same for all steps that change the same item.
func (s step) key() string { return s.Part + "/" + cmp.Or(s.item, s.ID) }

// fieldValue is the name and formatted value of one field of an item.
type fieldValue struct {
	field, text string
	hidden      bool
}

func visibleField(field string, items ...string) fieldValue {
	return fieldValue{field: field, text: strings.Join(items, ", ")}
}

// hiddenField returns a field that is reported as changed without revealing its value.
func hiddenField(field, text string) fieldValue { return fieldValue{field, text, true} }

// maxValueLen is the maximum length of a reported value, in bytes.
const maxValueLen = 2000

// setChangedFields fills in the fields that the step changes, by comparing the organization before and after the step's
// command. Most fields come from the command's audit row, which contains no secrets.
func (s *step) setChangedFields(before, after orgView) {
	for row := range after.AuditRowsFrom(after.region.Seq()) {
		for _, c := range row.Changes {
			s.Fields = append(s.Fields, api.RecoveryField{
				Field: c.Field, Current: c.Old, New: c.New, Hidden: c.Old == "" && c.New == "",
			})
		}
	}
	if s.values != nil {
		current := s.values(before)
		for i, v := range s.values(after) {
			if v.text == current[i].text ||
				slices.ContainsFunc(s.Fields, func(f api.RecoveryField) bool { return f.Field == v.field }) {
				continue
			}
			field := api.RecoveryField{Field: v.field, Hidden: v.hidden}
			if !v.hidden {
				field.Current, field.New = directory.Truncate(current[i].text, maxValueLen), directory.Truncate(v.text,
					maxValueLen)
			}
			s.Fields = append(s.Fields, field)
		}
	}
	if s.widens != nil && s.widens(before, after) {
		s.WidensAccess = true
	}
}

// orZero returns the record, or an empty one if it was not found.
func orZero[T any](record *T, ok bool) *T {
	if !ok {
		return new(T)
	}
	return record
}
