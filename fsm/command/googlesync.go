package command

import (
	"domicile/fsm/directory"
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

// MaxGoogleMarks is the maximum number of marks in one command.
const MaxGoogleMarks = 2000

// BeginGoogleRun makes a run the only one that may write, unless another has begun or reported since it started to read. A run
// repeats the command to store more marks.
type BeginGoogleRun struct {
	ExpectVersion uint64
	Run           string // the SyncNote.Request of the run's writes
	Marks         []GoogleMark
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
		f.Later(wire.Level21, func(f wire.Fields) { f.Bool(&m.Excluded) })
	})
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
