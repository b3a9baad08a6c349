package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// DeleteLink unlinks an identity from its user. It also ends the user's sessions for that connection. The user's retired links
// stop identifying the user, so that the next sign-in is matched afresh.
type DeleteLink struct {
	Connection directory.ConnectionID
	Issuer     string
	Subject    string
	// All selects several links instead of one: those of User if it is set, and otherwise those of all active users at
	// Connection. The command is then a no-op if there is nothing to unlink.
	All  bool
	User directory.ResourceID
	// Batch limits All to some users at Connection. It may be nil. With a batch, Issuer is the connection's when the reset began.
	Batch *LinkBatch
}

// LinkBatch is one part of a reset of a connection's links.
type LinkBatch struct {
	Users []LinkedUser
	// FirstAt is the time of the reset's first batch that changed something, or 0 if there is none yet. Only that batch is audited.
	FirstAt directory.Time
}

func (b *LinkBatch) fields(f wire.Fields) {
	wire.List(f, &b.Users, func(f wire.Fields, u *LinkedUser) {
		wire.Text(f, &u.ID)
		wire.Int(f, &u.LinkCreated)
	})
	wire.Int(f, &b.FirstAt)
}

// LinkedUser is a user who had a link or a retired link when a reset began.
type LinkedUser struct {
	ID          directory.ResourceID
	LinkCreated directory.Time // tells that link from a later one; 0 if the user had only retired links
}

func (*DeleteLink) Kind() Kind { return KindDeleteLink }
func (d *DeleteLink) fields(f wire.Fields) {
	wire.Text(f, &d.Connection)
	wire.Text(f, &d.Issuer)
	wire.Text(f, &d.Subject)
	f.Later(levels.V0_41, func(f wire.Fields) {
		f.Bool(&d.All)
		wire.Text(f, &d.User)
		f.Later(levels.V0_43, func(f wire.Fields) { wire.Optional(f, &d.Batch, (*LinkBatch).fields) })
	})
}

// LinkUpdate holds what a sign-in changes about its link and its user. It is the zero value if nothing changes.
type LinkUpdate struct {
	// UserVersion is the version of the user on which the update is based. The sign-in is refused if the user has changed.
	UserVersion uint64
	Evidence    directory.Evidence // why the link is created; ignored if it exists
	Account     directory.Account
	// Continues is the subject under which the same account was linked so far. That link takes the new subject.
	Continues string
	Retires   []string    // subjects of outdated links at the same connection
	Profile   *UserFields // a just-in-time user's new names and address, an invited user's new names, or nil
}

func (u *LinkUpdate) fields(f wire.Fields) {
	wire.Uint(f, &u.UserVersion)
	wire.Uint(f, &u.Evidence)
	record.Account(f, &u.Account)
	wire.Text(f, &u.Continues)
	wire.TextList(f, &u.Retires)
	wire.Optional(f, &u.Profile, (*UserFields).fields)
}
