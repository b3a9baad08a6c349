package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// AccessSettings reads or writes an organization's settings for teams and roles, without Actor, Modified and Version.
func AccessSettings(f wire.Fields, s *directory.AccessSettings) {
	wire.Uint(f, &s.Mode)
	f.Bool(&s.Waiting)
	f.Bool(&s.OwnerByGroup)
	accessRules(f, &s.Auto)
	accessRules(f, &s.Manual)
	f.Nested(func(f wire.Fields) {
		wire.Uint(f, &s.Guard.People)
		wire.Uint(f, &s.Guard.Percent)
		wire.Int(f, &s.Guard.Window)
	})
}

func accessRules(f wire.Fields, r *directory.AccessRules) {
	f.Nested(func(f wire.Fields) {
		wire.Text(f, &r.DefaultRole)
		wire.List(f, &r.Roles, func(f wire.Fields, m *directory.GroupRole) {
			wire.Text(f, &m.Group)
			wire.Text(f, &m.Role)
		})
		wire.TextList(f, &r.Filter)
		wire.Text(f, &r.TeamRole)
		wire.List(f, &r.Teams, func(f wire.Fields, m *directory.GroupTeam) {
			wire.Text(f, &m.Group)
			wire.Text(f, &m.Team)
			wire.Text(f, &m.Role)
		})
	})
}

// VersionedAccessSettings reads or writes a complete directory.AccessSettings, including Actor, Modified and Version.
func VersionedAccessSettings(f wire.Fields, s *directory.AccessSettings) {
	AccessSettings(f, s)
	wire.Text(f, &s.Actor)
	wire.Int(f, &s.Modified)
	wire.Uint(f, &s.Version)
}

func Team(f wire.Fields, t *directory.Team) {
	wire.Text(f, &t.ID)
	wire.Text(f, &t.Name)
	wire.Text(f, &t.NameKey)
	wire.Int(f, &t.Created)
	wire.Int(f, &t.Modified)
	wire.Uint(f, &t.Version)
	f.Later(levels.V0_43, func(f wire.Fields) { f.Bool(&t.IsNamed) })
}

func MovedTeam(f wire.Fields, t *directory.MovedTeam) {
	wire.Text(f, &t.Origin)
	wire.Text(f, &t.Team)
	f.Bool(&t.IsGone)
}

func Role(f wire.Fields, r *directory.Role) {
	wire.Text(f, &r.ID)
	wire.Text(f, &r.Name)
	wire.Text(f, &r.Description)
	wire.Int(f, &r.Created)
	wire.Int(f, &r.Modified)
	wire.Uint(f, &r.Version)
}

func Grant(f wire.Fields, g *directory.Grant) {
	wire.Uint(f, &g.User)
	wire.Text(f, &g.Team)
	f.Bool(&g.Override)
	wire.Text(f, &g.Role)
	wire.Int(f, &g.Expires)
	f.Bool(&g.Converted)
	wire.Int(f, &g.Created)
	wire.Text(f, &g.Actor)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Uint(f, &g.Loss)
		f.Later(levels.V0_41, func(f wire.Fields) { wire.Text(f, &g.HeldFor) })
	})
}

func RestoredTerm(f wire.Fields, t *directory.RestoredTerm) {
	wire.Text(f, &t.Organization)
	wire.Uint(f, &t.User)
	wire.Uint(f, &t.Group)
	wire.Text(f, &t.Actor)
	wire.Int(f, &t.Expires)
}

func LostGrant(f wire.Fields, g *directory.LostGrant) {
	wire.Uint(f, &g.Loss)
	f.Bool(&g.Ended)
	f.Nested(func(f wire.Fields) { Grant(f, &g.Grant) })
	f.Later(levels.V0_44, func(f wire.Fields) { f.Bool(&g.Stayed) })
}
