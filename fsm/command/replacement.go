package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// StartReplacement begins a directory.Replacement, or changes its provider. It fails if another connection has one.
type StartReplacement struct {
	Connection directory.ConnectionID
	Provider   string
}

func (*StartReplacement) Kind() Kind { return KindStartReplacement }
func (s *StartReplacement) fields(f wire.Fields) {
	wire.Text(f, &s.Connection)
	wire.Text(f, &s.Provider)
}

// StartHandover begins to record claims. The connection must have been switched. It is a no-op if the handover has begun.
type StartHandover struct{}

func (*StartHandover) Kind() Kind         { return KindStartHandover }
func (*StartHandover) fields(wire.Fields) {}

// EndReplacement deletes the directory.Replacement and its claims, and nothing else.
type EndReplacement struct{}

func (*EndReplacement) Kind() Kind         { return KindEndReplacement }
func (*EndReplacement) fields(wire.Fields) {}

// MaxClaims is the maximum number of claims in one RecordClaims.
const MaxClaims = 10_000

// RecordClaims records what an identity provider has looked up singly or is about to write. It is a no-op outside a handover.
type RecordClaims struct {
	Group   directory.Number // as in directory.ClaimBlock
	Numbers []directory.Number
}

func (*RecordClaims) Kind() Kind { return KindRecordClaims }
func (c *RecordClaims) fields(f wire.Fields) {
	wire.Uint(f, &c.Group)
	wire.UintList(f, &c.Numbers)
}

// RemoveLeftover deletes a user or a group, or removes the user from the group if both are set. It fails unless that is a
// leftover, and if it would lock out the owners.
type RemoveLeftover struct{ Group, User directory.ResourceID }

func (*RemoveLeftover) Kind() Kind { return KindRemoveLeftover }
func (r *RemoveLeftover) fields(f wire.Fields) {
	wire.Text(f, &r.Group)
	wire.Text(f, &r.User)
}
