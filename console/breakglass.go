package console

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/text"
)

// withAllBreakGlassErrors completes the error of a form that has a malformed break-glass address. Such a form never reaches the
// operation, which would have checked the domains of the other addresses.
func (req *Request) withAllBreakGlassErrors(err error) error {
	if !slices.ContainsFunc(splitErrors(err), func(e *directory.Error) bool { return strings.HasPrefix(e.Field, "break_glass[") }) {
		return err
	}
	organization, loadErr := runOp(req, api.Do.GetOrganization, api.None{})
	if loadErr != nil {
		return err
	}
	errs := []error{err}
	email, _ := text.LookupKind("email")
	for line := range strings.Lines(req.Form.Get("break_glass")) {
		addresses, _ := email.ParseList(line) // err already describes a malformed line
		for _, address := range addresses {
			if address != "" && len(errs) <= directory.MaxBreakGlass {
				errs = append(errs, directory.ValidateBreakGlass([]string{directory.Fold(address)}, organization.Domains))
			}
		}
	}
	return directory.JoinErrors(errs...)
}
