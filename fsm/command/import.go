package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// Import applies a sequence of commands to the organization. Each step behaves like the standalone command, except that
// no emails are sent and new users get no invitation. The audit log gets a single row for the whole import.
//
// The import stops at the first rejected step. Result.Version is the number of steps that were applied. The command
// itself fails only if its first step is rejected.
type Import struct{ Steps []Payload }

// MaxImportSteps is the maximum number of steps in an Import.
const MaxImportSteps = 1000

func (*Import) Kind() Kind { return KindImport }
func (cmd *Import) fields(f wire.Fields) {
	wire.List(f, &cmd.Steps, func(f wire.Fields, step *Payload) {
		var kind Kind
		if *step != nil {
			kind = (*step).Kind()
		}
		wire.Uint(f, &kind)
		if f.IsReading() && kind != KindImport && int(kind) < len(table) && table[kind].payload != nil {
			f.Detach() // copy the data, so that one user's record does not keep the whole import in memory
			*step = table[kind].payload()
		}
		if *step != nil {
			(*step).fields(f)
		}
	})
}

// PutSCIMID records the ID that a user or group had in the previous SCIM service, because the identity provider still
// uses that ID. Within an organization, a SCIM ID must be unique among users and unique among groups.
type PutSCIMID struct {
	ID     directory.ResourceID
	SCIMID string
}

func (*PutSCIMID) Kind() Kind { return KindPutSCIMID }
func (p *PutSCIMID) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Text(f, &p.SCIMID)
}

// PutSCIMPath sets an additional base path for the organization's SCIM endpoint.
type PutSCIMPath struct{ Path string }

func (*PutSCIMPath) Kind() Kind             { return KindPutSCIMPath }
func (p *PutSCIMPath) fields(f wire.Fields) { wire.Text(f, &p.Path) }

// PutLink links a user to an account at a connection's identity provider, as the user's first sign-in would.
type PutLink struct {
	Connection directory.ConnectionID
	Subject    string
	User       directory.ResourceID
	Unverified bool // whether the user was imported with an unverified email address
}

func (*PutLink) Kind() Kind { return KindPutLink }
func (p *PutLink) fields(f wire.Fields) {
	wire.Text(f, &p.Connection)
	wire.Text(f, &p.Subject)
	wire.Text(f, &p.User)
	f.Later(levels.V0_19, func(f wire.Fields) { f.Bool(&p.Unverified) })
}

// AddSignInGroups creates groups of a connection, and adds a user to them until the user's first sign-in through it.
type AddSignInGroups struct {
	Connection directory.ConnectionID
	// The command is rejected unless the connection has this creation time, from which the groups' IDs are derived, and this claim.
	Created directory.Time
	Claim   string
	Groups  []SignInGroup
	User    directory.ResourceID // empty if the groups are only created
}

func (*AddSignInGroups) Kind() Kind { return KindAddSignInGroups }
func (a *AddSignInGroups) fields(f wire.Fields) {
	wire.Text(f, &a.Connection)
	wire.Int(f, &a.Created)
	wire.Text(f, &a.Claim)
	wire.List(f, &a.Groups, signInGroupFields)
	wire.Text(f, &a.User)
}
