package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func Credentials(f wire.Fields, c *directory.Credentials) {
	wire.Text(f, &c.Organization)
	wire.Text(f, &c.Email)
	wire.Text(f, &c.User)
	wire.Text(f, &c.Handle)
	wire.List(f, &c.Passkeys, func(f wire.Fields, p *directory.Passkey) {
		wire.Text(f, &p.ID)
		wire.Text(f, &p.PublicKey)
		wire.Uint(f, &p.SignCount)
		wire.Uint(f, &p.Flags)
		wire.Text(f, &p.AAGUID)
		wire.Text(f, &p.Name)
		wire.Int(f, &p.Created)
		wire.Int(f, &p.LastUsed)
	})
	wire.List(f, &c.Recovery, func(f wire.Fields, hash *directory.Hash) { f.Fixed(hash[:]) })
	wire.List(f, &c.Links, func(f wire.Fields, link *directory.EnrollmentLink) {
		f.Fixed(link.Hash[:])
		wire.Int(f, &link.Expires)
	})
	wire.Int(f, &c.Created)
	wire.Int(f, &c.Modified)
	wire.Uint(f, &c.Version)
}

func BreakGlassMark(f wire.Fields, m *directory.BreakGlassMark) {
	f.Fixed(m.Address[:])
	wire.Text(f, &m.User)
	f.Bool(&m.IsAdvisory)
}

func AttemptCounter(f wire.Fields, a *directory.AttemptCounter) {
	f.Fixed(a.Key[:])
	wire.Int(f, &a.Tries)
	wire.Int(f, &a.Expires)
}
