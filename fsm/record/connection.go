package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Connection(f wire.Fields, c *directory.Connection) {
	wire.Text(f, &c.ID)
	wire.Text(f, &c.Organization)
	wire.Text(f, &c.Issuer)
	wire.Text(f, &c.ClientID)
	wire.Blob(f, &c.ClientSecret)
	wire.Text(f, &c.AuthMethod)
	wire.TextList(f, &c.Scopes)
	f.Bool(&c.Enabled)
	wire.Int(f, &c.Created)
	wire.Int(f, &c.Modified)
	wire.Uint(f, &c.Version)
	f.Later(levels.V0_2, func(f wire.Fields) {
		ConnectionSettings(f, &c.ConnectionSettings)
		wire.Int(f, &c.SecretExpires)
		wire.Blob(f, &c.PreviousSecret)
		wire.Uint(f, &c.Reminded)
		wire.TextList(f, &c.Domains)
		wire.Text(f, &c.Algorithm)
		wire.Text(f, &c.AlgorithmOffered)
		f.Later(levels.V0_5, func(f wire.Fields) {
			f.Bool(&c.Authoritative)
			f.Later(levels.V0_11, func(f wire.Fields) {
				wire.Text(f, &c.Name)
				f.Later(levels.V0_19, func(f wire.Fields) {
					SAMLAndGroupSettings(f, &c.ConnectionSettings)
					wire.Uint(f, &c.GroupProblem.Status)
					wire.Int(f, &c.GroupProblem.At)
					f.Later(levels.V0_41, func(f wire.Fields) {
						SAMLAndGroupOptions(f, &c.ConnectionSettings)
						groupHistory(f, &c.GroupHistory)
						f.Later(levels.V0_41, func(f wire.Fields) {
							Legacy(f, &c.Legacy)
							f.Later(levels.V0_42, func(f wire.Fields) {
								wire.TextList(f, &c.SAML.KeptCertificates)
								f.Bool(&c.HasSwitched)
								wire.Int(f, &c.Tested)
								wire.Text(f, &c.AssertionIssuer)
								f.Bool(&c.IdentityAssertions)
								f.Later(levels.V0_43, func(f wire.Fields) {
									wire.Text(f, &c.EmailClaim)
									f.Bool(&c.Groups.SCIMUsers)
									f.Bool(&c.GroupHistory.HasIgnored)
								})
							})
						})
					})
				})
			})
		})
	})
}

func Legacy(f wire.Fields, l *directory.Legacy) {
	wire.Text(f, &l.EntityID)
	wire.Text(f, &l.ACSURL)
	wire.Text(f, &l.NameIDFormat)
	wire.Blob(f, &l.Key)
	wire.Text(f, &l.RedirectURI)
}

// ConnectionSettings reads or writes the connection settings that were added in v0.2.
func ConnectionSettings(f wire.Fields, s *directory.ConnectionSettings) {
	wire.Text(f, &s.ResponseMode)
	wire.Text(f, &s.Prompt)
	wire.Int(f, &s.MaxAge)
	wire.TextList(f, &s.ACRValues)
	f.Bool(&s.SharedRedirect)
	f.Bool(&s.JustInTime)
	f.Bool(&s.NamesIssuer)
}

// SAMLAndGroupSettings reads or writes the connection settings that were added in v0.19.
func SAMLAndGroupSettings(f wire.Fields, s *directory.ConnectionSettings) {
	wire.Text(f, &s.SAML.MetadataURL)
	wire.Text(f, &s.SAML.SSOURL)
	f.Bool(&s.SAML.PostRequests)
	f.Bool(&s.SAML.SignRequests)
	wire.TextList(f, &s.SAML.Certificates)
	wire.Int(f, &s.SAML.Expires)
	f.Bool(&s.SAML.EncryptAssertions)
	wire.Text(f, &s.SAML.Attributes.ID)
	wire.Text(f, &s.SAML.Attributes.Email)
	wire.Text(f, &s.SAML.Attributes.Name)
	wire.Text(f, &s.Groups.Name)
	wire.Int(f, &s.Groups.TTL)
}

// SAMLAndGroupOptions reads or writes the connection settings that were added in v0.41.
func SAMLAndGroupOptions(f wire.Fields, s *directory.ConnectionSettings) {
	samlValidity(f, &s.SAML)
	groupClaimOptions(f, &s.Groups)
}

func ConnectionRequest(f wire.Fields, cr *directory.ConnectionRequest) {
	wire.Text(f, &cr.ID)
	wire.Text(f, &cr.Organization)
	wire.Text(f, &cr.Connection)
	wire.Text(f, &cr.Issuer)
	wire.Text(f, &cr.ClientID)
	wire.Blob(f, &cr.ClientSecret)
	wire.Int(f, &cr.SecretExpires)
	wire.Text(f, &cr.AuthMethod)
	wire.TextList(f, &cr.Scopes)
	ConnectionSettings(f, &cr.ConnectionSettings)
	wire.TextList(f, &cr.Domains)
	wire.TextList(f, &cr.BreakGlass)
	f.Bool(&cr.Phone.MayChange)
	f.Bool(&cr.Phone.MustConfirm)
	wire.Uint(f, &cr.State)
	wire.Text(f, &cr.Note)
	wire.Text(f, &cr.Author)
	wire.Text(f, &cr.Reviewer)
	wire.Int(f, &cr.Created)
	wire.Int(f, &cr.Modified)
	wire.Uint(f, &cr.Version)
	f.Later(levels.V0_5, func(f wire.Fields) {
		f.Bool(&cr.Authoritative)
		f.Later(levels.V0_5, func(f wire.Fields) {
			f.Bool(&cr.DirectorySync)
			f.Later(levels.V0_11, func(f wire.Fields) {
				wire.Text(f, &cr.Name)
				wire.Uint(f, &cr.Kept)
				f.Later(levels.V0_19, func(f wire.Fields) {
					wire.Int(f, &cr.Tested)
					f.Later(levels.V0_19, func(f wire.Fields) {
						SAMLAndGroupSettings(f, &cr.ConnectionSettings)
						f.Later(levels.V0_41, func(f wire.Fields) {
							SAMLAndGroupOptions(f, &cr.ConnectionSettings)
							wire.TextList(f, &cr.Sets)
							f.Bool(&cr.Outdated)
							f.Bool(&cr.KeepsDisabled)
							f.Later(levels.V0_42, func(f wire.Fields) {
								wire.TextList(f, &cr.SAML.KeptCertificates)
								wire.Text(f, &cr.AssertionIssuer)
								f.Later(levels.V0_43, func(f wire.Fields) {
									wire.Text(f, &cr.EmailClaim)
									f.Bool(&cr.Groups.SCIMUsers)
								})
							})
						})
					})
				})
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
	wire.Uint(f, &domain.Misses) // the count is never negative, so it is encoded as unsigned
	wire.Uint(f, &domain.Version)
	f.Later(levels.V0_43, func(f wire.Fields) {
		wire.Text(f, &domain.Parent)
		wire.Text(f, &domain.ClaimedBy)
	})
}
