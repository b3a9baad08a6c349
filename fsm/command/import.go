package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Import applies other commands to the header's organization, in their order and by their rules, with three differences: nobody is mailed,
// new people get no invitation, and the audit log has one row for all of them. It ends before the first step that is refused; Result.Version
// counts those before it. Only a refusal of the first step is a refusal of the command.
type Import struct{ Steps []Payload }

// MaxImportSteps bounds the steps of an Import.
const MaxImportSteps = 1000

func (*Import) Kind() Kind { return KindImport }
func (p *Import) fields(f wire.Fields) {
	wire.List(f, &p.Steps, func(f wire.Fields, step *Payload) {
		var kind Kind
		if *step != nil {
			kind = (*step).Kind()
		}
		wire.Uint(f, &kind)
		if f.IsReading() && kind != KindImport && int(kind) < len(table) && table[kind].payload != nil {
			f.Detach() // so that one person's record does not keep the bytes of all
			*step = table[kind].payload()
		}
		if *step != nil {
			(*step).fields(f)
		}
	})
}

// PutSCIMID says by which id the identity provider knows one of its users or groups from the service that it had before. No other user, or no
// other group, may have it.
type PutSCIMID struct {
	ID     directory.ResourceID
	SCIMID string
}

func (*PutSCIMID) Kind() Kind { return KindPutSCIMID }
func (p *PutSCIMID) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Text(f, &p.SCIMID)
}

// PutSCIMPath sets the base path at which the identity provider of the header's organization is served besides the usual one.
type PutSCIMPath struct{ Path string }

func (*PutSCIMPath) Kind() Kind             { return KindPutSCIMPath }
func (p *PutSCIMPath) fields(f wire.Fields) { wire.Text(f, &p.Path) }

// PutLink ties an account at the provider of a connection to a user, as the first sign-in would.
type PutLink struct {
	Connection directory.ConnectionID
	Subject    string
	User       directory.ResourceID
	Unverified bool // see directory.Link
}

func (*PutLink) Kind() Kind { return KindPutLink }
func (p *PutLink) fields(f wire.Fields) {
	wire.Text(f, &p.Connection)
	wire.Text(f, &p.Subject)
	wire.Text(f, &p.User)
	f.Later(wire.TenthLevel, func(f wire.Fields) { f.Bool(&p.Unverified) })
}
