package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func Author(f wire.Fields, o *directory.Author) {
	wire.Text(f, &o.Creator)
	wire.Text(f, &o.Keys)
}

func Authors(f wire.Fields, o *directory.Authors) {
	Author(f, &o.Receiver)
	Author(f, &o.Secret)
}

func Return(f wire.Fields, r *directory.Return) { wire.Text(f, &r.User) }
