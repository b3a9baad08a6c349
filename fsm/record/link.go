package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Link(f wire.Fields, l *directory.Link) {
	wire.Text(f, &l.Connection)
	wire.Text(f, &l.Issuer)
	wire.Text(f, &l.Subject)
	wire.Text(f, &l.User)
	wire.Int(f, &l.Created)
	f.Later(levels.V0_19, func(f wire.Fields) {
		f.Bool(&l.Unverified)
		f.Later(levels.V0_41, func(f wire.Fields) {
			wire.Uint(f, &l.Evidence)
			Account(f, &l.Account)
			f.Later(levels.V0_42, func(f wire.Fields) { wire.Text(f, &l.Confirmed) })
		})
	})
}

// Account reads or writes a directory.Account. Do not append fields here, because OpenSession stores others after it.
func Account(f wire.Fields, a *directory.Account) {
	f.Bool(&a.Recorded)
	for _, text := range []*string{&a.Source, &a.Other.Source, &a.Other.Subject, &a.Qualifier, &a.Email, &a.Name, &a.Outdated} {
		wire.Text(f, text)
	}
}

func RetiredLink(f wire.Fields, r *directory.RetiredLink) {
	f.Nested(func(f wire.Fields) { Link(f, &r.Link) })
	wire.Text(f, &r.ClientID)
	wire.Uint(f, &r.Cause)
	wire.Uint(f, &r.Seq)
}
