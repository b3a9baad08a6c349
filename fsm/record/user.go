package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func RootEmailChange(f wire.Fields, m *directory.RootEmailChange) {
	wire.Uint(f, &m.Seq)
	wire.Text(f, &m.From)
	wire.Int(f, &m.At)
}

func User(f wire.Fields, u *directory.User) {
	inlineUser(f, u)
	laterUser(f, u)
}

// laterUser reads or writes the user fields that were added after the first release.
func laterUser(f wire.Fields, u *directory.User) {
	f.Later(levels.V0_19, func(f wire.Fields) {
		f.Bool(&u.EmailUnverified)
		f.Later(levels.V0_42, func(f wire.Fields) { wire.Uint(f, &u.Restrictions) })
	})
}

// inlineUser reads or writes the user fields that existed in the first release. Do not append fields here, because an
// EventRow stores other fields directly after the user.
func inlineUser(f wire.Fields, u *directory.User) {
	wire.Text(f, &u.ID)
	wire.Uint(f, &u.Number)
	wire.Uint(f, &u.Source)
	f.Bool(&u.Active)
	wire.Text(f, &u.UserName)
	wire.Text(f, &u.UserNameKey)
	wire.Text(f, &u.ExternalID)
	wire.Text(f, &u.DisplayName)
	wire.TextList(f, &u.Emails)
	var document string
	if f.IsReading() {
		wire.Text(f, &document)
	} else {
		f.WriteTextFunc(u.Attributes.Len(), u.Attributes.Append)
	}
	wire.Int(f, &u.Created)
	wire.Int(f, &u.Modified)
	wire.Uint(f, &u.Version)
	if f.IsReading() {
		u.SetDocument(document)
	}
}

// DeletedUser reads or writes a directory.DeletedUser.
func DeletedUser(f wire.Fields, deleted *directory.DeletedUser) {
	wire.Text(f, &deleted.Organization)
	wire.UintList(f, &deleted.Groups)
	wire.Uint(f, &deleted.Seq)
	wire.Int(f, &deleted.Deleted)
	wire.Int(f, &deleted.Expires)
	wire.Text(f, &deleted.Actor)
	if f.IsReading() {
		deleted.User = new(directory.User)
	}
	f.Nested(func(f wire.Fields) { User(f, deleted.User) })
}

func Invitation(f wire.Fields, i *directory.Invitation) {
	wire.Text(f, &i.Organization)
	wire.Text(f, &i.User)
	wire.Int(f, &i.Sent)
	wire.Int(f, &i.Expires)
	wire.Text(f, &i.Actor)
	f.Later(levels.V0_19, func(f wire.Fields) {
		wire.Text(f, &i.ReturnURL)
		f.Bool(&i.NoEmail)
		f.Later(levels.V0_43, func(f wire.Fields) {
			wire.Text(f, &i.Sender.Creator)
			f.Later(levels.V0_44, func(f wire.Fields) { wire.Text(f, &i.Sender.Keys) })
		})
	})
}

func Phone(f wire.Fields, p *directory.Phone) {
	wire.Uint(f, &p.User)
	wire.Text(f, &p.Own)
	wire.TextList(f, &p.Confirmed)
}

func Schema(f wire.Fields, s *directory.Schema) {
	wire.Text(f, &s.URN)
	wire.Text(f, &s.Resource)
	wire.Text(f, &s.Document)
	wire.Int(f, &s.Created)
	wire.Int(f, &s.Modified)
	wire.Uint(f, &s.Version)
}

func Erased(f wire.Fields, e *directory.ErasedUser) {
	wire.Text(f, &e.User)
	wire.Int(f, &e.At)
	f.Later(levels.V0_19, func(f wire.Fields) {
		wire.Text(f, &e.Organization)
		wire.Text(f, &e.Hash)
	})
}

func FormerName(f wire.Fields, n *directory.FormerName) {
	wire.Text(f, &n.User)
	wire.Text(f, &n.Name)
	f.Bool(&n.External)
	wire.Uint(f, &n.Seq)
}

func Reference(f wire.Fields, r *directory.Reference) {
	wire.Uint(f, &r.Kind)
	wire.Text(f, &r.ID)
	wire.Text(f, &r.Value)
}

func UserMark(f wire.Fields, m *directory.UserMark) { wire.Text(f, &m.User) }
