package googlesync

import (
	"cmp"
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// noteAdministrator records the user of whoever consented. Once that account is suspended, Google answers no request, so only an
// earlier run can say whose access should end.
func (r *run) noteAdministrator(ctx context.Context) {
	if r.client == nil {
		return
	}
	account, hasToken := r.client.Administrator()
	if !hasToken {
		return
	}
	now, err := r.load(ctx, api.Call{Organization: string(r.sync.Organization)}) // This run may have created the user.
	if err != nil {
		return
	}
	user := now.o.GoogleUserOf(account.ID)
	if user == nil {
		user = findHolder(now.o, cmp.Or(directory.Fold(account.Email), now.sync.Administrator))
		if user != nil && account.ID != "" && now.o.IsBoundToOtherGoogleAccount(user, account.ID) {
			user = nil
		}
	}
	switch {
	case user != nil:
		r.report.Administrator = user.ID
	case account.ID != "":
		r.report.Administrator = ""
	}
}

// findHolder returns the user whose user name or primary address is a case-folded address, or nil.
func findHolder(o *state.Organization, address string) *directory.User {
	if user, ok := o.UserByName(address); ok {
		return user
	}
	for user := range o.UsersByEmail(address) {
		if user.Email() == address {
			return user
		}
	}
	return nil
}

// describeAdministrator returns nil if nothing is known about whoever consented. The stored address decides only if no run has found
// a user, because the person may have a new address, and somebody else the old one.
func (s snapshot) describeAdministrator() *api.GoogleAdministrator {
	out := &api.GoogleAdministrator{Email: s.sync.Administrator}
	user, _ := s.o.User(s.sync.Report.Administrator)
	if s.sync.Report.Administrator == "" && out.Email != "" {
		user = findHolder(s.o, out.Email)
	}
	if user != nil {
		out.Email, out.User, out.Active = cmp.Or(user.Email(), out.Email, user.UserName), string(user.ID), user.Active
	}
	if out.Email == "" {
		return nil
	}
	out.IsRoot = out.Email == s.o.Record().RootEmail
	out.Active = out.Active || out.IsRoot
	return out
}
