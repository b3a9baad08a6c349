package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Token(f wire.Fields, t *directory.Token) {
	wire.Text(f, &t.ID)
	wire.Text(f, &t.Organization)
	f.Fixed(t.Hash[:])
	wire.Text(f, &t.Name)
	wire.Text(f, &t.Hint)
	wire.Int(f, &t.Created)
	wire.Int(f, &t.Expires)
	wire.Uint(f, &t.Kind)
	wire.Text(f, &t.Client)
	wire.Int(f, &t.LastUsed)
	wire.Text(f, &t.LastIP)
	f.Later(levels.V0_42, func(f wire.Fields) {
		wire.Uint(f, &t.Days)
		f.Later(levels.V0_43, func(f wire.Fields) {
			wire.Text(f, &t.Creator)
			f.Later(levels.V0_44, func(f wire.Fields) { wire.Text(f, &t.Keys) })
		})
	})
}

func SCIMClient(f wire.Fields, scimclient *directory.SCIMClient) {
	wire.Text(f, &scimclient.ID)
	wire.Text(f, &scimclient.Organization)
	wire.Text(f, &scimclient.Name)
	f.Fixed(scimclient.SecretHash[:])
	wire.TextList(f, &scimclient.RedirectURIs)
	wire.Int(f, &scimclient.Created)
	wire.Uint(f, &scimclient.Version)
	f.Later(levels.V0_41, func(f wire.Fields) {
		wire.Int(f, &scimclient.SecretExpires)
		wire.Int(f, &scimclient.Reminded)
		SCIMSecret(f, &scimclient.Previous)
		f.Later(levels.V0_42, func(f wire.Fields) {
			wire.Int(f, &scimclient.LastUsed)
			wire.Uint(f, &scimclient.Days)
			f.Later(levels.V0_43, func(f wire.Fields) {
				wire.Text(f, &scimclient.Creator)
				wire.Text(f, &scimclient.PreviousAuthor.Creator)
				f.Later(levels.V0_44, func(f wire.Fields) {
					wire.Text(f, &scimclient.Keys)
					wire.Text(f, &scimclient.PreviousAuthor.Keys)
				})
			})
		})
	})
}

func SCIMSecret(f wire.Fields, s *directory.SCIMSecret) {
	f.Fixed(s.Hash[:])
	wire.Int(f, &s.Expires)
}

func Key(f wire.Fields, k *directory.Key) {
	wire.Text(f, &k.ID)
	wire.Text(f, &k.Organization)
	f.Fixed(k.Hash[:])
	wire.Uint(f, &k.Kind)
	KeyFields(f, &k.KeyFields)
	wire.Text(f, &k.Actor)
	wire.Int(f, &k.Created)
	wire.Int(f, &k.Opened)
	wire.Int(f, &k.LastUsed)
	wire.Text(f, &k.LastIP)
	f.Later(levels.V0_43, func(f wire.Fields) {
		wire.Int(f, &k.GraceEnds)
		wire.Uint(f, &k.Announced)
		f.Bool(&k.SharesName)
		f.Later(levels.V0_44, func(f wire.Fields) { f.Bool(&k.IsSpent) })
	})
}

// KeyFields reads or writes the fields that are set when a key is created.
func KeyFields(f wire.Fields, k *directory.KeyFields) {
	f.Nested(func(f wire.Fields) {
		wire.Text(f, &k.Name)
		wire.Text(f, &k.Hint)
		wire.TextList(f, &k.Rights)
		wire.TextList(f, &k.Organizations)
		wire.Text(f, &k.ReturnURL)
		wire.Int(f, &k.Expires)
		f.Later(levels.V0_11, func(f wire.Fields) {
			wire.TextList(f, &k.Attributes)
			f.Later(levels.V0_19, func(f wire.Fields) {
				wire.TextList(f, &k.Creators)
				f.Bool(&k.SeparateOwners)
				f.Later(levels.V0_43, func(f wire.Fields) {
					wire.Int(f, &k.SessionEnds)
					f.Later(levels.V0_44, func(f wire.Fields) { f.Bool(&k.TeamsWithoutOwners) })
				})
			})
		})
	})
}

func RetiredCredential(f wire.Fields, c *directory.RetiredCredential) {
	wire.Text(f, &c.Organization)
	f.Fixed(c.Hash[:])
	wire.Uint(f, &c.Kind)
	wire.Text(f, &c.ID)
	wire.Text(f, &c.Name)
	wire.Text(f, &c.Hint)
	wire.Uint(f, &c.End)
	wire.Int(f, &c.Retired)
	wire.Int(f, &c.LastRejected)
	f.Later(levels.V0_42, func(f wire.Fields) {
		wire.Int(f, &c.Created)
		wire.Int(f, &c.LastUsed)
		wire.Text(f, &c.Client)
		f.Bool(&c.IsEmailed)
		f.Bool(&c.IsMarked)
	})
}

func SyncContact(f wire.Fields, c *directory.SyncContact) {
	wire.Int(f, &c.LastRequest)
	wire.Uint(f, &c.Days)
	wire.Int(f, &c.LastRejected)
	wire.Int(f, &c.AwaitedSince)
	wire.Uint(f, &c.RejectedRequests)
	f.Later(levels.V0_42, func(f wire.Fields) { wire.Int(f, &c.NewestFirstUse) })
}
