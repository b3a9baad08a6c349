package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func Connection(f wire.Fields, c *directory.Connection) {
	wire.Text(f, &c.ID)
	wire.Text(f, &c.Organization)
	wire.Text(f, &c.Issuer)
	wire.Text(f, &c.ClientID)
	wire.Blob(f, &c.ClientSecret)
	wire.Text(f, &c.AuthMethod)
	wire.Texts(f, &c.Scopes)
	f.Bool(&c.Enabled)
	wire.Int(f, &c.Created)
	wire.Int(f, &c.Modified)
	wire.Uint(f, &c.Version)
	f.Later(wire.SecondLevel, func(f wire.Fields) {
		ConnectionSettings(f, &c.ConnectionSettings)
		wire.Int(f, &c.SecretExpires)
		wire.Blob(f, &c.PreviousSecret)
		wire.Uint(f, &c.Reminded)
		wire.Texts(f, &c.Domains)
		wire.Text(f, &c.Algorithm)
		wire.Text(f, &c.AlgorithmOffered)
		f.Later(wire.ThirdLevel, func(f wire.Fields) {
			f.Bool(&c.Authoritative)
			f.Later(wire.SixthLevel, func(f wire.Fields) { wire.Text(f, &c.Name) })
		})
	})
}

// ConnectionSettings reads or writes the connection settings that were added at level 2.
func ConnectionSettings(f wire.Fields, s *directory.ConnectionSettings) {
	wire.Text(f, &s.ResponseMode)
	wire.Text(f, &s.Prompt)
	wire.Int(f, &s.MaxAge)
	wire.Texts(f, &s.ACRValues)
	f.Bool(&s.SharedRedirect)
	f.Bool(&s.JustInTime)
	f.Bool(&s.NamesIssuer)
}

func ConnectionRequest(f wire.Fields, q *directory.ConnectionRequest) {
	wire.Text(f, &q.ID)
	wire.Text(f, &q.Organization)
	wire.Text(f, &q.Connection)
	wire.Text(f, &q.Issuer)
	wire.Text(f, &q.ClientID)
	wire.Blob(f, &q.ClientSecret)
	wire.Int(f, &q.SecretExpires)
	wire.Text(f, &q.AuthMethod)
	wire.Texts(f, &q.Scopes)
	ConnectionSettings(f, &q.ConnectionSettings)
	wire.Texts(f, &q.Domains)
	wire.Texts(f, &q.BreakGlass)
	f.Bool(&q.Phone.MayChange)
	f.Bool(&q.Phone.MustConfirm)
	wire.Uint(f, &q.State)
	wire.Text(f, &q.Note)
	wire.Text(f, &q.Author)
	wire.Text(f, &q.Reviewer)
	wire.Int(f, &q.Created)
	wire.Int(f, &q.Modified)
	wire.Uint(f, &q.Version)
	f.Later(wire.ThirdLevel, func(f wire.Fields) {
		f.Bool(&q.Authoritative)
		f.Later(wire.FourthLevel, func(f wire.Fields) {
			f.Bool(&q.DirectorySync)
			f.Later(wire.SixthLevel, func(f wire.Fields) {
				wire.Text(f, &q.Name)
				wire.Uint(f, &q.Kept)
			})
		})
	})
}

func Domain(f wire.Fields, domain *directory.Domain) {
	wire.Text(f, &domain.Organization)
	wire.Text(f, &domain.Name)
	wire.Text(f, &domain.Challenge)
	wire.Uint(f, &domain.State)
	wire.Int(f, &domain.Created)
	wire.Int(f, &domain.Verified)
	wire.Int(f, &domain.Checked)
	wire.Int(f, &domain.Missing)
	wire.Uint(f, &domain.Misses) // never negative
	wire.Uint(f, &domain.Version)
}

func Link(f wire.Fields, l *directory.Link) {
	wire.Text(f, &l.Connection)
	wire.Text(f, &l.Issuer)
	wire.Text(f, &l.Subject)
	wire.Text(f, &l.User)
	wire.Int(f, &l.Created)
	f.Later(wire.TenthLevel, func(f wire.Fields) { f.Bool(&l.Unverified) })
}
