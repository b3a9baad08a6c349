package console

import (
	"errors"
	"strings"

	"domicile/fsm/directory"
)

// withAllErrors makes an action report all errors of its form at once. A value that cannot be parsed keeps the operation from
// checking the others, so the action runs again on a copy of the ledger, with the rejected fields empty. It must contact no other host.
func withAllErrors(action Action) Action {
	return func(req *Request) (Result, error) {
		result, err := action(req)
		rejected := listInvalidFields(err)
		if len(rejected) == 0 {
			return result, err
		}
		trial, _, previewErr := req.onCopy()
		if previewErr != nil {
			return result, err
		}
		isReported := make(map[string]bool)
		for _, e := range rejected {
			isReported[formField(e)] = true
			trial.Form.Set(formField(e), "")
		}
		_, trialErr := action(trial)
		errs := []error{err}
		for _, e := range listInvalidFields(trialErr) {
			if !isReported[formField(e)] {
				errs = append(errs, e)
			}
		}
		return result, directory.JoinErrors(errs...)
	}
}

// listInvalidFields returns the single errors of which an error about invalid input consists.
func listInvalidFields(err error) []*directory.Error {
	e, ok := errors.AsType[*directory.Error](err)
	if !ok || e.Kind != directory.KindInvalid {
		return nil
	}
	first := *e
	first.Others = nil
	return append([]*directory.Error{&first}, e.Others...)
}

// formField returns the name of the form's field that an error is about. A list is one field, whichever item is wrong.
func formField(e *directory.Error) string {
	name, _, _ := strings.Cut(e.Field, "[")
	return name
}
