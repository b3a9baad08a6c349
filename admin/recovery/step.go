package recovery

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// step restores, reverts or removes one item, or one field of it.
type step struct {
	api.RecoveryStep
	payload command.Payload // nil: the step is only listed, with its Why
	optIn   bool            // it is taken only if it is chosen by its id
	remark  string          // is shown if the step is taken
	item    string          // what the step changes, if that is not its id

	values func(orgView) []fieldValue       // the fields that the command's audit row does not have
	widens func(before, after orgView) bool // nil: the plan has set Widens
}

// The actions of a step.
const (
	changeRestore = "returns"
	changeRevert  = "changes"
	changeRemove  = "goes"
)

func newStep[ID ~string](change string, id ID, name string, payload command.Payload) step {
	return step{RecoveryStep: api.RecoveryStep{Change: change, ID: string(id), Name: name}, payload: payload}
}

// requireOptIn marks a step that would undo something that the identity provider did, or that was done for safety.
func (s step) requireOptIn(reason string) step {
	s.Why, s.optIn = reason, true
	s.Widens = s.Widens || s.Change != changeRemove
	return s
}

// withFields adds fields to those of the audit log.
func (s step) withFields(values func(orgView) []fieldValue) step {
	s.values = values
	return s
}

// key is equal for all steps that change the same item.
func (s step) key() string { return s.Part + "/" + cmp.Or(s.item, s.ID) }

// fieldValue is a field of an item.
type fieldValue struct {
	field, text string
	hidden      bool
}

func visibleField(field string, items ...string) fieldValue {
	return fieldValue{field: field, text: strings.Join(items, ", ")}
}

// hiddenField is a value of which only the fact that it changes is shown.
func hiddenField(field, text string) fieldValue { return fieldValue{field, text, true} }

// maxValueLen limits the length of a value, in bytes.
const maxValueLen = 2000

// describe fills in what the step changes, from the organization before and after its command. Most fields are those of the audit row
// that the command has written, which has no secrets.
func (s *step) describe(before, after orgView) {
	for row := range after.AuditFrom(after.region.Seq()) {
		for _, c := range row.Changes {
			s.Fields = append(s.Fields, api.RecoveryField{Field: c.Field, Current: c.Old, New: c.New, Hidden: c.Old == "" && c.New == ""})
		}
	}
	if s.values != nil {
		current := s.values(before)
		for i, v := range s.values(after) {
			if v.text == current[i].text || slices.ContainsFunc(s.Fields, func(f api.RecoveryField) bool { return f.Field == v.field }) {
				continue
			}
			field := api.RecoveryField{Field: v.field, Hidden: v.hidden}
			if !v.hidden {
				field.Current, field.New = directory.Truncate(current[i].text, maxValueLen), directory.Truncate(v.text, maxValueLen)
			}
			s.Fields = append(s.Fields, field)
		}
	}
	if s.widens != nil && s.widens(before, after) {
		s.Widens = true
	}
}

// orZero returns the record, or an empty one if it was not found.
func orZero[T any](record *T, ok bool) *T {
	if !ok {
		return new(T)
	}
	return record
}
