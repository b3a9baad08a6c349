package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// BlockUser blocks or unblocks a user. Blocking ends the user's sessions, and fails for the root user and the last owner. It is
// a no-op if the user already has that state.
type BlockUser struct {
	ID      directory.ResourceID
	Blocked bool
}

func (*BlockUser) Kind() Kind { return KindBlockUser }
func (b *BlockUser) fields(f wire.Fields) {
	wire.Text(f, &b.ID)
	f.Bool(&b.Blocked)
}

// ConfirmUser says whether a user who is directory.Unconfirmed is still the same person. If not, the former person's user is
// deleted, and a new user gets the SCIM ID, the attributes and the groups. That also works for any other SCIM user, whose record
// the identity provider has given to the person behind a held account.
//
// For a new user who matches a blocked person, the answer "same person" blocks the user, and NotBlocked activates them.
// For a leaver's twin, "same person" deactivates the user, and NotTwinOf activates them.
type ConfirmUser struct {
	ID            directory.ResourceID
	ExpectVersion uint64
	NewID         directory.ResourceID // the ID of the new user; empty for the same person
	// KeepGroups lists the groups that the new user keeps although they grant more than the default role.
	KeepGroups []directory.ResourceID
	NotBlocked bool // the user is none of the blocked people whom they match
	// NotTwinOf lists the SCIM users who are different people. The user need not be Unconfirmed yet.
	NotTwinOf []directory.ResourceID
}

func (*ConfirmUser) Kind() Kind { return KindConfirmUser }
func (c *ConfirmUser) fields(f wire.Fields) {
	wire.Text(f, &c.ID)
	wire.Uint(f, &c.ExpectVersion)
	wire.Text(f, &c.NewID)
	f.Later(levels.V0_43, func(f wire.Fields) {
		wire.TextList(f, &c.KeepGroups)
		f.Bool(&c.NotBlocked)
		wire.TextList(f, &c.NotTwinOf)
	})
}
