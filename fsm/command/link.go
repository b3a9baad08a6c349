package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// DeleteLink unlinks an identity from its user. It also ends the user's sessions for that connection.
type DeleteLink struct {
	Connection directory.ConnectionID
	Issuer     string
	Subject    string
}

func (*DeleteLink) Kind() Kind { return KindDeleteLink }
func (d *DeleteLink) fields(f wire.Fields) {
	wire.Text(f, &d.Connection)
	wire.Text(f, &d.Issuer)
	wire.Text(f, &d.Subject)
}
