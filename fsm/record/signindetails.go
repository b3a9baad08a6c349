package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// SignInDetails reads or writes the details of a sign-in, which may be nil. They are nested, so that fields can be appended.
func SignInDetails(f wire.Fields, details **directory.SignInDetails) {
	isSet := *details != nil
	if f.Bool(&isSet); !isSet {
		return
	}
	if f.IsReading() {
		*details = new(directory.SignInDetails)
	}
	d := *details
	f.Nested(func(f wire.Fields) {
		wire.Text(f, &d.Account.Issuer)
		wire.Text(f, &d.Account.Subject)
		wire.Text(f, &d.Account.ExternalID)
		wire.TextList(f, &d.Account.UserNames)
		wire.Text(f, &d.Account.Email)
		f.Bool(&d.Account.EmailVerified)
		wire.Text(f, &d.Account.Name)
		wire.TextList(f, &d.Candidates)
		wire.Text(f, &d.TypedEmail)
		wire.Text(f, &d.ProviderError)
	})
}
