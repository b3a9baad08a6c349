package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// ConnectGoogle creates an organization's directory.GoogleSync, or replaces its consent with another from the same Google customer.
type ConnectGoogle struct{ directory.GoogleConsent }

func (*ConnectGoogle) Kind() Kind             { return KindConnectGoogle }
func (c *ConnectGoogle) fields(f wire.Fields) { record.GoogleConsent(f, &c.GoogleConsent) }

// DisconnectGoogle deletes the directory.GoogleSync. Users and groups stay.
type DisconnectGoogle struct{}

func (*DisconnectGoogle) Kind() Kind         { return KindDisconnectGoogle }
func (*DisconnectGoogle) fields(wire.Fields) {}

// SelectGoogle changes what is provisioned.
type SelectGoogle struct {
	ExpectVersion uint64
	directory.GoogleSelection
}

func (*SelectGoogle) Kind() Kind { return KindSelectGoogle }
func (s *SelectGoogle) fields(f wire.Fields) {
	wire.Uint(f, &s.ExpectVersion)
	record.GoogleSelection(f, &s.GoogleSelection)
}

// RequestGoogleRun asks for a run at once.
type RequestGoogleRun struct {
	Approve string           // if set, the waiting plan that the run may apply
	Readmit []directory.Hash // the ID and the address of an account that the run may create or reactivate again
}

func (*RequestGoogleRun) Kind() Kind { return KindRequestGoogleRun }
func (r *RequestGoogleRun) fields(f wire.Fields) {
	wire.Text(f, &r.Approve)
	wire.List(f, &r.Readmit, func(f wire.Fields, key *directory.Hash) { f.Fixed(key[:]) })
}

// MaxGoogleMarks is the maximum number of marks, and of bindings, in one command.
const MaxGoogleMarks = 2000

// BeginGoogleRun makes a run the only one that may write, unless another has begun or reported since it started to read. A run
// repeats the command to store more marks. It fails with KindStale if a binding contradicts a stored one.
type BeginGoogleRun struct {
	ExpectVersion uint64
	Run           string // the SyncNote.Request of the run's writes
	Marks         []GoogleMark

	Bindings  []directory.GoogleBinding
	Questions []HoldSignIn       // each with the cause directory.HoldGoogleAccount
	Settled   []string           // the IDs of the questions that no longer arise
	Removed   []directory.Number // the users from whom the run is about to take access without an approval, sorted
}

// GoogleMark records that a run manages a user or group; see directory.GoogleAccount.
type GoogleMark struct {
	Key              directory.Hash
	Selected, Absent bool
	Excluded         bool // the run keeps the account out, and does not manage it
}

func (*BeginGoogleRun) Kind() Kind { return KindBeginGoogleRun }
func (b *BeginGoogleRun) fields(f wire.Fields) {
	wire.Uint(f, &b.ExpectVersion)
	wire.Text(f, &b.Run)
	wire.List(f, &b.Marks, func(f wire.Fields, m *GoogleMark) {
		f.Fixed(m.Key[:])
		f.Bool(&m.Selected)
		f.Bool(&m.Absent)
		f.Later(levels.V0_41, func(f wire.Fields) { f.Bool(&m.Excluded) })
	})
	f.Later(levels.V0_42, func(f wire.Fields) {
		wire.List(f, &b.Bindings, record.GoogleBinding)
		wire.List(f, &b.Questions, func(f wire.Fields, question *HoldSignIn) { question.fields(f) })
		wire.TextList(f, &b.Settled)
		wire.UintList(f, &b.Removed)
	})
}

// AnswerGoogleQuestion answers a hold with the cause directory.HoldGoogleAccount, and requests a run. It never activates a user.
type AnswerGoogleQuestion struct {
	ID            string
	ExpectVersion uint64
	// User is whose account it is. If it is empty, the account is none of the candidates', and Release frees its address.
	User        directory.ResourceID
	UserVersion uint64
	Release     Release
}

func (*AnswerGoogleQuestion) Kind() Kind { return KindAnswerGoogleQuestion }
func (a *AnswerGoogleQuestion) fields(f wire.Fields) {
	wire.Text(f, &a.ID)
	wire.Uint(f, &a.ExpectVersion)
	wire.Text(f, &a.User)
	wire.Uint(f, &a.UserVersion)
	a.Release.fields(f)
}

// ReportGoogleRun ends a run.
type ReportGoogleRun struct {
	ExpectVersion uint64
	directory.GoogleReport
}

func (*ReportGoogleRun) Kind() Kind { return KindReportGoogleRun }
func (r *ReportGoogleRun) fields(f wire.Fields) {
	wire.Uint(f, &r.ExpectVersion)
	record.GoogleReport(f, &r.GoogleReport)
}
