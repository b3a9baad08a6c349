package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func Author(f wire.Fields, a *directory.Author) {
	wire.Text(f, &a.Creator)
	wire.Text(f, &a.Keys)
}

func Authors(f wire.Fields, a *directory.Authors) {
	Author(f, &a.Receiver)
	Author(f, &a.Secret)
	Author(f, &a.Previous)
}
