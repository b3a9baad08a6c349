package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// MaxNodes bounds how many nodes one NoteNodes names.
const MaxNodes = 256

// NoteNodes notes nodes that have become members under names which the region did not know. The leader proposes it.
type NoteNodes struct{ Names []string }

// RemoveNode shuts a node out: nobody joins under its name until AllowNode.
type RemoveNode struct{ Name string }

// AllowNode lets a node join again that was removed.
type AllowNode struct{ Name string }

// KeepNode records in the audit log that an operator chose the data of one node over that of others.
type KeepNode struct{ Name string }

// EndQuiet says that a restored region is the real one: it sends again what it has to. With Drop it forgets the mails and logouts that
// waited until now.
type EndQuiet struct{ Drop bool }

func (*NoteNodes) Kind() Kind             { return KindNoteNodes }
func (p *NoteNodes) fields(f wire.Fields) { wire.Texts(f, &p.Names) }

func (*RemoveNode) Kind() Kind             { return KindRemoveNode }
func (p *RemoveNode) fields(f wire.Fields) { wire.Text(f, &p.Name) }

func (*KeepNode) Kind() Kind             { return KindKeepNode }
func (p *KeepNode) fields(f wire.Fields) { wire.Text(f, &p.Name) }

func (*AllowNode) Kind() Kind             { return KindAllowNode }
func (p *AllowNode) fields(f wire.Fields) { wire.Text(f, &p.Name) }

func (*EndQuiet) Kind() Kind             { return KindEndQuiet }
func (p *EndQuiet) fields(f wire.Fields) { f.Bool(&p.Drop) }

// SettingsFields is what the operator decides for the region, see directory.Settings.
type SettingsFields struct {
	Plans             []directory.Plan
	DefaultPlan       string
	NewSCIM           directory.ProvisioningState
	SCIMWithoutSignIn bool
	RequestRate       int
	ProviderPorts     []uint16
	EventDays         int
	EventMegabytes    int
}

// PutSettings replaces the region's settings; the header names no organization.
type PutSettings struct {
	ExpectVersion uint64 // 0: nobody has put any yet; before the third level, whatever it is
	SettingsFields
}

func (*PutSettings) Kind() Kind { return KindPutSettings }
func (p *PutSettings) fields(f wire.Fields) {
	wire.Uint(f, &p.ExpectVersion)
	wire.List(f, &p.Plans, func(f wire.Fields, plan *directory.Plan) {
		wire.Text(f, &plan.Name)
		f.Bool(&plan.SignIn)
		f.Bool(&plan.SCIM)
	})
	wire.Text(f, &p.DefaultPlan)
	wire.Uint(f, &p.NewSCIM)
	f.Bool(&p.SCIMWithoutSignIn)
	wire.Int(f, &p.RequestRate)
	f.Later(wire.ThirdLevel, func(f wire.Fields) {
		wire.Uints(f, &p.ProviderPorts)
		f.Later(wire.FifthLevel, func(f wire.Fields) {
			wire.Uint(f, &p.EventDays)
			wire.Uint(f, &p.EventMegabytes)
		})
	})
}

// NoteBackup notes that a backup of the region was sent whole; the header names no organization. One of an older moment than the
// backup that is noted changes nothing.
type NoteBackup struct {
	Began directory.Time
	Seq   uint64
	Size  uint64
}

func (*NoteBackup) Kind() Kind { return KindNoteBackup }
func (p *NoteBackup) fields(f wire.Fields) {
	wire.Int(f, &p.Began)
	wire.Uint(f, &p.Seq)
	wire.Uint(f, &p.Size)
}

// MaxMessageIDs bounds the messages that one command acknowledges.
const MaxMessageIDs = 1000

// AckMessages takes messages that were delivered, or given up, out of the outbox; one that is not there is passed over. The header names no
// organization.
type AckMessages struct{ IDs []directory.MessageID }

func (*AckMessages) Kind() Kind { return KindAckMessages }
func (p *AckMessages) fields(f wire.Fields) {
	wire.List(f, &p.IDs, func(f wire.Fields, id *directory.MessageID) {
		wire.Uint(f, &id.Seq)
		wire.Uint(f, &id.Ordinal)
	})
}

// Reseal exchanges sealed secrets of the header's organization, or of the region. One that was replaced meanwhile stays.
type Reseal struct{ Secrets []directory.Resealed }

func (*Reseal) Kind() Kind             { return KindReseal }
func (p *Reseal) fields(f wire.Fields) { wire.List(f, &p.Secrets, resealedFields) }

func resealedFields(f wire.Fields, s *directory.Resealed) {
	wire.Blob(f, &s.Old)
	wire.Blob(f, &s.New)
}
