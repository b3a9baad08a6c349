package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Application(f wire.Fields, a *directory.Application) {
	wire.Text(f, &a.ID)
	wire.Text(f, &a.Name)
	f.Fixed(a.SecretHash[:])
	f.Fixed(a.PreviousHash[:])
	wire.TextList(f, &a.RedirectURIs)
	wire.TextList(f, &a.LogoutURIs)
	wire.Text(f, &a.BackChannelURI)
	wire.Int(f, &a.Created)
	wire.Int(f, &a.Modified)
	wire.Uint(f, &a.Version)
	f.Later(levels.V0_5, func(f wire.Fields) {
		wire.Text(f, &a.InitiateURI)
		f.Bool(&a.Default)
		wire.Text(f, &a.Description)
		f.Later(levels.V0_11, func(f wire.Fields) {
			wire.Text(f, &a.Algorithm)
			f.Bool(&a.RefreshTokens)
			wire.TextList(f, &a.Attributes)
			f.Later(levels.V0_19, func(f wire.Fields) {
				f.Bool(&a.PKCEOptional)
				f.Bool(&a.GroupsClaim)
				f.Bool(&a.OmitTeams)
				f.Bool(&a.RequireConfirmation)
				wire.TextList(f, &a.Organizations)
				f.Later(levels.V0_41, func(f wire.Fields) {
					f.Bool(&a.BindAPIs)
					LaterApplicationFields(f, &a.ApplicationFields, &a.Authors)
				})
			})
		})
	})
}

// LaterApplicationFields reads or writes the application fields that were added in v0.42 or later. They come last in both
// commands and snapshots. The authors are always zero in a command.
func LaterApplicationFields(f wire.Fields, a *directory.ApplicationFields, authors *directory.Authors) {
	f.Later(levels.V0_42, func(f wire.Fields) {
		f.Bool(&a.AgentGrants)
		wire.Int(f, &a.AgentIdleSeconds)
		wire.Int(f, &a.AgentLifetimeSeconds)
		wire.TextList(f, &a.ClientDocuments)
		f.Bool(&a.IdentityAssertions)
		f.Later(levels.V0_43, func(f wire.Fields) {
			f.Bool(&a.KeepGrantsOnReuse)
			f.Later(levels.V0_44, func(f wire.Fields) { Authors(f, authors) })
		})
	})
}

func SigningKey(f wire.Fields, k *directory.SigningKey) {
	wire.Text(f, &k.ID)
	wire.Text(f, &k.Use)
	wire.Blob(f, &k.Private)
	wire.Text(f, &k.Public)
	wire.Int(f, &k.Created)
}

func Provider(f wire.Fields, p *directory.Provider) {
	wire.Text(f, &p.Issuer)
	providerCopy(f, &p.Metadata)
	providerCopy(f, &p.Keys)
	wire.List(f, &p.Moves, func(f wire.Fields, m *directory.EndpointMove) {
		wire.Text(f, &m.Endpoint)
		wire.Text(f, &m.From)
		wire.Text(f, &m.To)
		wire.Int(f, &m.At)
	})
	wire.Uint(f, &p.Version)
}

func providerCopy(f wire.Fields, c *directory.ProviderCopy) {
	wire.Text(f, &c.Text)
	wire.Int(f, &c.Fetched)
	wire.Int(f, &c.TTL)
}
