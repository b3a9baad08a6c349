package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func GoogleSync(f wire.Fields, s *directory.GoogleSync) {
	wire.Text(f, &s.Organization)
	GoogleConsent(f, &s.GoogleConsent)
	GoogleSelection(f, &s.GoogleSelection)
	f.Bool(&s.Started)
	wire.Text(f, &s.Approved)
	wire.Uint(f, &s.Requests)
	wire.Text(f, &s.Run)
	GoogleReport(f, &s.Report)
	wire.Int(f, &s.LastRun)
	wire.Int(f, &s.FailingSince)
	wire.Uint(f, &s.Notified)
	wire.Int(f, &s.Created)
	wire.Uint(f, &s.Version)
}

func GoogleConsent(f wire.Fields, c *directory.GoogleConsent) {
	f.Nested(func(f wire.Fields) {
		wire.Text(f, &c.Connection)
		wire.Text(f, &c.ClientID)
		wire.Text(f, &c.Customer)
		wire.Blob(f, &c.Token)
	})
}

func GoogleSelection(f wire.Fields, s *directory.GoogleSelection) {
	f.Nested(func(f wire.Fields) {
		f.Bool(&s.Everybody)
		wire.TextList(f, &s.Groups)
	})
}

// GoogleReport nests each array, so that a later level can add kinds to it.
func GoogleReport(f wire.Fields, r *directory.GoogleReport) {
	f.Nested(func(f wire.Fields) {
		wire.Uint(f, &r.Requests)
		wire.Uint(f, &r.Failure)
		wire.Text(f, &r.Plan)
		f.Nested(func(f wire.Fields) {
			for kind := range directory.NumGoogleChanges {
				wire.Uint(f, &r.Applied[kind])
				wire.Uint(f, &r.Waiting[kind])
			}
		})
		f.Nested(func(f wire.Fields) {
			for kind := range directory.NumGoogleFindings {
				wire.Uint(f, &r.Findings[kind].Count)
				wire.TextList(f, &r.Findings[kind].IDs)
			}
		})
		wire.TextList(f, &r.Rejected)
	})
}

func GoogleAccount(f wire.Fields, a *directory.GoogleAccount) {
	f.Fixed(a.Key[:])
	f.Bool(&a.Managed)
	f.Bool(&a.Selected)
	f.Bool(&a.Excluded)
	wire.Int(f, &a.AbsentSince)
}
