package record

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

func Webhook(f wire.Fields, w *directory.Webhook) {
	wire.Text(f, &w.ID)
	wire.Text(f, &w.Organization)
	WebhookFields(f, &w.WebhookFields)
	wire.Blob(f, &w.Secret)
	wire.Blob(f, &w.Previous)
	wire.Text(f, &w.Actor)
	wire.Int(f, &w.Created)
	wire.Int(f, &w.Modified)
	wire.Uint(f, &w.Version)
	EventPosition(f, &w.Cursor)
	wire.Int(f, &w.Failing)
	f.Bool(&w.Notified)
	wire.List(f, &w.Deliveries, Delivery)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Int(f, &w.Gone)
		wire.Int(f, &w.Resume)
		f.Later(levels.V0_42, func(f wire.Fields) {
			wire.Blob(f, &w.HeaderValue)
			wire.Uint(f, &w.Pruned.Count)
			wire.Uint(f, &w.Pruned.Reported)
			wire.Int(f, &w.Pruned.Last)
			wire.Int(f, &w.Pruned.Mailed)
			f.Later(levels.V0_43, func(f wire.Fields) {
				wire.Blob(f, &w.ClientSecret)
				wire.List(f, &w.Outages, outage)
				f.Later(levels.V0_44, func(f wire.Fields) { Authors(f, &w.Authors) })
			})
		})
	})
}

// WebhookFields reads or writes the configurable fields of a webhook.
func WebhookFields(f wire.Fields, w *directory.WebhookFields) {
	f.Nested(func(f wire.Fields) {
		wire.Text(f, &w.Name)
		wire.Text(f, &w.URL)
		wire.TextList(f, &w.Types)
		f.Bool(&w.Paused)
		f.Later(levels.V0_11, func(f wire.Fields) {
			wire.TextList(f, &w.Attributes)
			f.Later(levels.V0_42, func(f wire.Fields) {
				wire.Text(f, &w.Format)
				wire.Text(f, &w.HeaderName)
				f.Later(levels.V0_43, func(f wire.Fields) {
					wire.Text(f, &w.OAuth.TokenURL)
					wire.Text(f, &w.OAuth.ClientID)
					wire.Text(f, &w.OAuth.Scope)
				})
			})
		})
	})
}

func Delivery(f wire.Fields, d *directory.Delivery) {
	EventPosition(f, &d.Event)
	wire.Text(f, &d.Type)
	wire.Int(f, &d.At)
	wire.Uint(f, &d.Status)
	wire.Uint(f, &d.DurationMillis)
	wire.Text(f, &d.Problem)
	f.Later(levels.V0_42, func(f wire.Fields) {
		wire.Uint(f, &d.Entries)
		f.Later(levels.V0_43, func(f wire.Fields) {
			f.Bool(&d.HasStart)
			EventPosition(f, &d.Start)
		})
	})
}

func outage(f wire.Fields, o *directory.Outage) {
	wire.Int(f, &o.Began)
	wire.Int(f, &o.Ended)
	wire.Uint(f, &o.Status)
	wire.Text(f, &o.Problem)
	f.Bool(&o.Skipped)
}
