package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// StepMove advances the organization's move to its next state.
type StepMove struct {
	ExpectVersion uint64 // version of the move; 0 matches any version
	To            directory.MoveState
	Destination   directory.Cluster // set for MoveRequested
	Slug          string            // the organization's slug at the destination; set only for MoveLeft
}

func (*StepMove) Kind() Kind { return KindStepMove }
func (m *StepMove) fields(f wire.Fields) {
	wire.Uint(f, &m.ExpectVersion)
	wire.Uint(f, &m.To)
	record.Cluster(f, &m.Destination)
	wire.Text(f, &m.Slug)
}

// NoteArchive records in the audit logs that the organization is being exported to an archive.
type NoteArchive struct {
	Destination directory.Cluster
	Copy        bool // whether the archive is for a test copy
}

func (*NoteArchive) Kind() Kind { return KindNoteArchive }
func (a *NoteArchive) fields(f wire.Fields) {
	record.Cluster(f, &a.Destination)
	f.Bool(&a.Copy)
}

// StagePart stores part of an archive for a later Arrive command.
type StagePart struct {
	ID      directory.PartID
	Content string
}

func (*StagePart) Kind() Kind { return KindStagePart }
func (p *StagePart) fields(f wire.Fields) {
	f.Fixed(p.ID[:])
	wire.Text(f, &p.Content)
}

// DropParts cancels an incoming move. It discards the organization's staged archive parts and invalidates any final
// archive that was already created for the move.
type DropParts struct{}

func (*DropParts) Kind() Kind         { return KindDropParts }
func (*DropParts) fields(wire.Fields) {}

// Arrive atomically creates the organization from its staged archive parts. The ledger checks only that the
// organization is compatible with the region. The caller must first use a dry run to verify that the organization's
// records are consistent (see state.View.CheckOrganization).
type Arrive struct {
	Reason  directory.ArrivalKind
	From    directory.Cluster
	Frozen  uint64 // seq at which the source cluster stopped accepting writes for the organization
	Slug    string // empty to keep the archive's slug
	Parts   []directory.PartID
	Secrets []directory.ResealedSecret
	// WithoutCopy is set if a deleted organization is restored from an older backup, so that its logs have a gap.
	WithoutCopy bool
}

func (*Arrive) Kind() Kind { return KindArrive }
func (cmd *Arrive) fields(f wire.Fields) {
	wire.Uint(f, &cmd.Reason)
	record.Cluster(f, &cmd.From)
	wire.Uint(f, &cmd.Frozen)
	wire.Text(f, &cmd.Slug)
	wire.List(f, &cmd.Parts, func(f wire.Fields, id *directory.PartID) { f.Fixed(id[:]) })
	wire.List(f, &cmd.Secrets, resealedSecretFields)
	f.Later(levels.V0_41, func(f wire.Fields) { f.Bool(&cmd.WithoutCopy) })
}
