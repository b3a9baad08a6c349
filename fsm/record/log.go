package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func SyncCounts(f wire.Fields, c *directory.SyncCounts) {
	wire.Uint(f, &c.Failures)
	wire.Int(f, &c.LastFailure)
	wire.Uint(f, &c.Notified)
	wire.Int(f, &c.NotifiedAt)
}

func SyncRow(f wire.Fields, row *directory.SyncRow) {
	wire.Uint(f, &row.Seq)
	wire.Uint(f, &row.Ordinal)
	wire.Int(f, &row.At)
	wire.Text(f, &row.Actor)
	wire.Text(f, &row.Resource)
	wire.Text(f, &row.ID)
	wire.Text(f, &row.Name)
	wire.Uint(f, &row.Status)
	f.Bool(&row.Changed)
	wire.Text(f, &row.Detail)
	wire.Text(f, &row.ScimType)
	wire.Uint(f, &row.Method)
	wire.Text(f, &row.Request)
	wire.Text(f, &row.Client)
	wire.Text(f, &row.Operations)
	wire.TextList(f, &row.Changes)
	wire.TextList(f, &row.Quirks)
	wire.Text(f, &row.Document)
	f.Later(levels.V0_5, func(f wire.Fields) {
		wire.TextList(f, &row.Ignored)
		f.Later(levels.V0_42, func(f wire.Fields) {
			syncMembers(f, &row.Added)
			syncMembers(f, &row.Removed)
		})
	})
}

func syncMembers(f wire.Fields, m *directory.SyncMembers) {
	wire.Uint(f, &m.Count)
	wire.DeltaList(f, &m.First)
}

func SignIn(f wire.Fields, row *directory.SignIn) {
	wire.Uint(f, &row.Seq)
	wire.Uint(f, &row.Ordinal)
	wire.Int(f, &row.At)
	wire.Uint(f, &row.Method)
	wire.Text(f, &row.Reason)
	wire.Text(f, &row.Reference)
	wire.Uint(f, &row.More)
	wire.Text(f, &row.Connection)
	wire.Text(f, &row.User)
	wire.Text(f, &row.Session)
	wire.Text(f, &row.Email)
	f.Bool(&row.Linked)
	wire.Text(f, &row.Agent)
	wire.Text(f, &row.Address)
	f.Later(levels.V0_5, func(f wire.Fields) {
		wire.Text(f, &row.Measures)
		f.Later(levels.V0_41, func(f wire.Fields) {
			wire.Uint(f, &row.Evidence)
			f.Later(levels.V0_42, func(f wire.Fields) {
				wire.Uint(f, &row.Rule)
				SignInDetails(f, &row.Details)
			})
		})
	})
}

func AuditRow(f wire.Fields, row *directory.AuditRow) {
	wire.Uint(f, &row.Seq)
	wire.Uint(f, &row.Ordinal)
	wire.Int(f, &row.At)
	wire.Text(f, &row.Actor)
	wire.Text(f, &row.Event)
	wire.Text(f, &row.Subject)
	wire.Text(f, &row.Detail)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Text(f, &row.Organization)
		wire.List(f, &row.Changes, func(f wire.Fields, c *directory.AuditChange) {
			wire.Text(f, &c.Field)
			wire.Text(f, &c.Old)
			wire.Text(f, &c.New)
		})
		f.Later(levels.V0_11, func(f wire.Fields) {
			wire.Uint(f, &row.Number)
			f.Fixed(row.Previous[:])
			wire.List(f, &row.Values, func(f wire.Fields, v *directory.AuditValue) {
				f.Bool(&v.Erased)
				f.Fixed(v.Bytes[:])
			})
		})
	})
}

func EventRow(f wire.Fields, row *directory.EventRow) {
	EventPosition(f, &row.EventPosition)
	wire.Uint(f, &row.Kind)
	wire.Text(f, &row.Actor)
	wire.Text(f, &row.Request)
	wire.Uint(f, &row.Number)
	wire.Text(f, &row.ID)
	wire.Text(f, &row.Name)
	wire.Optional(f, &row.User, func(u *directory.User, f wire.Fields) { inlineUser(f, u) })
	wire.Text(f, &row.Role)
	wire.TextList(f, &row.Roles)
	wire.DeltaList(f, &row.People)
	wire.Text(f, &row.Organization)
	f.Bool(&row.Suspended)
	wire.Optional(f, &row.Phone, func(p *directory.Phone, f wire.Fields) { Phone(f, p) })
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Text(f, &row.Reference)
		if row.User != nil {
			laterUser(f, row.User)
		}
	})
}

func EventPosition(f wire.Fields, p *directory.EventPosition) {
	wire.Uint(f, &p.Seq)
	wire.Uint(f, &p.Ordinal)
	wire.Int(f, &p.At)
}
