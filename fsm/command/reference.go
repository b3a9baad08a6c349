package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutReferences gives users and teams of the header's organization the SaaS's own ids: all of them, or none.
type PutReferences struct {
	References []directory.Reference
	OnlyFirst  bool // refuse to replace one
}

func (*PutReferences) Kind() Kind { return KindPutReferences }
func (p *PutReferences) fields(f wire.Fields) {
	wire.List(f, &p.References, record.Reference)
	f.Bool(&p.OnlyFirst)
}
