package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func FormerGroup(f wire.Fields, g *directory.FormerGroup) {
	wire.Text(f, &g.Group.ID)
	wire.Uint(f, &g.Group.Number)
	wire.Uint(f, &g.Group.Source)
	wire.Text(f, &g.Group.DisplayName)
	wire.Text(f, &g.Group.DisplayNameKey)
	wire.Text(f, &g.Group.ExternalID)
	wire.Text(f, &g.Group.Former)
	wire.Text(f, &g.Group.Team)
	wire.Int(f, &g.Group.Created)
	wire.Int(f, &g.Deleted)
	wire.Uint(f, &g.Successor)
	f.Bool(&g.InUse)
}

// StagedChange reads or writes a directory.StagedChange.
func StagedChange(f wire.Fields, c *directory.StagedChange) {
	f.Fixed(c.ID[:])
	wire.Text(f, &c.Organization)
	wire.Int(f, &c.Expires)
	wire.List(f, &c.Parts, func(f wire.Fields, p *directory.StagedPart) {
		wire.UintList(f, &p.Add)
		wire.UintList(f, &p.Remove)
	})
}

// GroupConfirmation reads or writes a directory.GroupConfirmation.
func GroupConfirmation(f wire.Fields, c *directory.GroupConfirmation) {
	wire.Text(f, &c.Organization)
	wire.Text(f, &c.Connection)
	wire.Uint(f, &c.User)
	wire.Int(f, &c.Expires)
}

func GroupIDChange(f wire.Fields, c *directory.GroupIDChange) {
	wire.Text(f, &c.Origin)
	wire.Text(f, &c.Former)
	wire.Int(f, &c.At)
	wire.Uint(f, &c.Version)
	f.Later(levels.V0_44, func(f wire.Fields) {
		f.Bool(&c.Withholds)
		wire.DeltaList(f, &c.Earlier)
	})
}
