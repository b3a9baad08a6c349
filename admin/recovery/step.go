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
	waits   bool            // it is taken only if it is chosen by its id
	remark  string          // is shown if the step is taken
	item    string          // what the step changes, if that is not its id

	values func(side) []value            // the fields that the command's audit row does not have
	widens func(before, after side) bool // nil: the plan has set Widens
}

// The actions of a step.
const (
	returns = "returns"
	changes = "changes"
	goes    = "goes"
)

func newStep[ID ~string](change string, id ID, name string, payload command.Payload) step {
	return step{RecoveryStep: api.RecoveryStep{Change: change, ID: string(id), Name: name}, payload: payload}
}

// onlyIfChosen marks a step that would undo something that the identity provider did, or that was done for safety.
func (s step) onlyIfChosen(why string) step {
	s.Why, s.waits = why, true
	s.Widens = s.Widens || s.Change != goes
	return s
}

// showing adds fields to those of the audit log.
func (s step) showing(values func(side) []value) step {
	s.values = values
	return s
}

// key is equal for all steps that change the same item.
func (s step) key() string { return s.Part + "/" + cmp.Or(s.item, s.ID) }

// value is a field of an item.
type value struct {
	field, text string
	hidden      bool
}

func shown(field string, items ...string) value {
	return value{field: field, text: strings.Join(items, ", ")}
}

// hidden is a value of which only the fact that it changes is shown.
func hidden(field, text string) value { return value{field, text, true} }

// maxValue limits the length of a value, in bytes.
const maxValue = 2000

// describe fills in what the step changes, from the organization before and after its command. Most fields are those of the audit row
// that the command has written, which has no secrets.
func (s *step) describe(before, after side) {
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
				field.Current, field.New = directory.Cut(current[i].text, maxValue), directory.Cut(v.text, maxValue)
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
