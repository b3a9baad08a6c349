package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func API(f wire.Fields, a *directory.API) {
	wire.Text(f, &a.ID)
	wire.Text(f, &a.Identifier)
	f.Fixed(a.SecretHash[:])
	f.Fixed(a.PreviousHash[:])
	wire.Int(f, &a.Created)
	wire.Int(f, &a.Modified)
	wire.Uint(f, &a.Version)
	APIFields(f, &a.APIFields, &a.Authors)
}

// APIFields reads or writes the last fields of a command or a record. The authors are always zero in a command.
func APIFields(f wire.Fields, a *directory.APIFields, authors *directory.Authors) {
	wire.Text(f, &a.Name)
	wire.TextList(f, &a.Scopes)
	wire.TextList(f, &a.Applications)
	wire.TextList(f, &a.DefaultFor)
	wire.TextList(f, &a.MachineScopes)
	wire.Int(f, &a.Lifetime)
	wire.Text(f, &a.Algorithm)
	f.Later(levels.V0_43, func(f wire.Fields) {
		wire.TextList(f, &a.DefaultScopes)
		wire.Int(f, &a.AssertionLifetime)
		f.Later(levels.V0_44, func(f wire.Fields) { Authors(f, authors) })
	})
}

func MachineClient(f wire.Fields, c *directory.MachineClient) {
	wire.Text(f, &c.ID)
	wire.Text(f, &c.Organization)
	wire.Text(f, &c.Actor)
	wire.Int(f, &c.Created)
	wire.Uint(f, &c.Version)
	MachineClientFields(f, &c.MachineClientFields)
	f.Later(levels.V0_44, func(f wire.Fields) { Author(f, &c.Author) })
}

func MachineClientFields(f wire.Fields, c *directory.MachineClientFields) {
	wire.Text(f, &c.Name)
	wire.Text(f, &c.API)
	wire.TextList(f, &c.Scopes)
	f.Fixed(c.SecretHash[:])
}
