package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// StepMove takes the move of the header's organization to its next state.
type StepMove struct {
	ExpectVersion uint64 // of the move; 0: whatever it is
	To            directory.MoveState
	Destination   directory.Cluster // with MoveRequested
	Slug          string            // with MoveLeft: the one that it has there
}

func (*StepMove) Kind() Kind { return KindStepMove }
func (p *StepMove) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	wire.Uint(f, &p.To)
	record.Cluster(f, &p.Destination)
	wire.Text(f, &p.Slug)
}

// NoteArchive has the audit logs tell that an archive of the header's organization is handed out.
type NoteArchive struct {
	For  directory.Cluster
	Copy bool // for tests
}

func (*NoteArchive) Kind() Kind { return KindNoteArchive }
func (p *NoteArchive) fields(f wire.Fields) {
	record.Cluster(f, &p.For)
	f.Bool(&p.Copy)
}

// StagePart keeps a part of an archive until the header's organization arrives.
type StagePart struct {
	ID      directory.PartID
	Content string
}

func (*StagePart) Kind() Kind { return KindStagePart }
func (p *StagePart) fields(f wire.Fields) {
	f.Fixed(p.ID[:])
	wire.Text(f, &p.Content)
}

// DropParts discards the parts that wait for the header's organization, and voids its final archives.
type DropParts struct{}

func (*DropParts) Kind() Kind         { return KindDropParts }
func (*DropParts) fields(wire.Fields) {}

// Arrive makes the header's organization from staged parts, whole or not at all. The ledger checks only that it fits into the region: the
// proposer checks on a dry run that its records agree with each other (state.View.CheckOrganization).
type Arrive struct {
	Why     directory.ArrivalKind
	From    directory.Cluster
	Frozen  uint64 // see directory.Move
	Slug    string // empty: the one that it has
	Parts   []directory.PartID
	Secrets []directory.Resealed
}

func (*Arrive) Kind() Kind { return KindArrive }
func (p *Arrive) fields(f wire.Fields) {
	wire.Uint(f, &p.Why)
	record.Cluster(f, &p.From)
	wire.Uint(f, &p.Frozen)
	wire.Text(f, &p.Slug)
	wire.List(f, &p.Parts, func(f wire.Fields, id *directory.PartID) { f.Fixed(id[:]) })
	wire.List(f, &p.Secrets, resealedFields)
}
