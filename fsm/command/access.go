package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutRole makes or replaces a role that the operator adds; the header names no organization.
type PutRole struct {
	ID            directory.RoleID
	ExpectVersion uint64 // 0: it must be new
	directory.RoleFields
}

func (*PutRole) Kind() Kind { return KindPutRole }
func (p *PutRole) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Uint(f, &p.ExpectVersion)
	wire.Text(f, &p.Name)
	wire.Text(f, &p.Description)
}

// DeleteRole removes a role that nobody has and no group leads to.
type DeleteRole struct{ ID directory.RoleID }

func (*DeleteRole) Kind() Kind             { return KindDeleteRole }
func (p *DeleteRole) fields(f wire.Fields) { wire.Text(f, &p.ID) }

// PutTeam makes a team by hand, or renames one.
type PutTeam struct {
	ID            directory.TeamID
	ExpectVersion uint64 // 0: it must be new
	directory.TeamFields
	NameKey string
	// ShareName accepts a name that another team has too. A restore needs it, because groups may take any name, and their teams can
	// outlive them.
	ShareName bool
}

func (*PutTeam) Kind() Kind { return KindPutTeam }
func (p *PutTeam) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Uint(f, &p.ExpectVersion)
	wire.Text(f, &p.Name)
	wire.Text(f, &p.NameKey)
	f.Later(wire.TenthLevel, func(f wire.Fields) { f.Bool(&p.ShareName) })
}

// DeleteTeam removes a team that was made by hand, with its memberships.
type DeleteTeam struct{ ID directory.TeamID }

func (*DeleteTeam) Kind() Kind             { return KindDeleteTeam }
func (p *DeleteTeam) fields(f wire.Fields) { wire.Text(f, &p.ID) }

// ChangeGrants takes away and gives what people have by hand, all of it or nothing. A grant about the same is replaced; what is not there
// cannot be taken away, which is no refusal.
type ChangeGrants struct {
	Drop []Grant
	Put  []Grant
}

// Grant is a directory.Grant to somebody who is named by id.
type Grant struct {
	User     directory.ResourceID
	Team     directory.TeamID
	Override bool
	Role     directory.RoleID
	Expires  directory.Time
}

func (*ChangeGrants) Kind() Kind { return KindChangeGrants }
func (p *ChangeGrants) fields(f wire.Fields) {
	wire.List(f, &p.Drop, grantFields)
	wire.List(f, &p.Put, grantFields)
}

func grantFields(f wire.Fields, g *Grant) {
	wire.Text(f, &g.User)
	wire.Text(f, &g.Team)
	f.Bool(&g.Override)
	wire.Text(f, &g.Role)
	wire.Int(f, &g.Expires)
}

// PutAccess puts an organization's access settings in force.
type PutAccess struct {
	ExpectVersion uint64 // 0: none were chosen yet
	Settings      directory.AccessSettings
	Convert       []directory.ResourceID // people whom the identity provider takes over with them
}

func (*PutAccess) Kind() Kind { return KindPutAccess }
func (p *PutAccess) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	record.AccessSettings(f, &p.Settings)
	wire.Texts(f, &p.Convert)
}
