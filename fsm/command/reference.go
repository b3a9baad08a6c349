package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutReferences atomically assigns reference IDs to users and teams. A reference ID identifies the user or team in the
// operator's own product.
type PutReferences struct {
	References []directory.Reference
	OnlyFirst  bool // fail instead of replacing an existing reference ID
}

func (*PutReferences) Kind() Kind { return KindPutReferences }
func (p *PutReferences) fields(f wire.Fields) {
	wire.List(f, &p.References, record.Reference)
	f.Bool(&p.OnlyFirst)
}
