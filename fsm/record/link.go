package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func Link(f wire.Fields, l *directory.Link) {
	wire.Text(f, &l.Connection)
	wire.Text(f, &l.Issuer)
	wire.Text(f, &l.Subject)
	wire.Text(f, &l.User)
	wire.Int(f, &l.Created)
	f.Later(wire.Level10, func(f wire.Fields) { f.Bool(&l.Unverified) })
}
