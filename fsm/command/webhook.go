package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutWebhook creates or updates a webhook. The webhook belongs to the organization, or to the region if the command has
// no organization. By default, a new webhook receives only events that occur after its creation. If SetCursor is true,
// delivery continues from the position in the From field.
type PutWebhook struct {
	ID            directory.WebhookID
	ExpectVersion uint64 // 0 if the webhook must not exist yet
	directory.WebhookFields
	Secret    []byte
	Previous  []byte
	SetCursor bool
	From      directory.EventPosition
	// NewHeaderValue replaces the sealed value of a log stream's header. If it is empty, the stream keeps its value as long as the URL
	// and the header's name stay the same.
	NewHeaderValue []byte
	// NewClientSecret replaces a log stream's sealed client secret. If it is empty, the stream keeps its secret as long as the URL and
	// the OAuth settings stay the same.
	NewClientSecret []byte
	Replay          WebhookReplay     // zero for a change of the settings, and for a replay after a position
	Authors         directory.Authors // set only to restore a deleted webhook
}

// WebhookReplay says what a PutWebhook does about a delivery.
type WebhookReplay struct {
	Kind ReplayKind
	// Before is the cursor that a skip was decided on. The ledger refuses the skip if the webhook has moved since, or no longer fails.
	Before directory.EventPosition

	// The audit log gets these fields, which describe what is skipped or where the resending starts.
	EventID   string
	EventType string // empty for a batch
	Entries   int    // size of a log stream's batch
}

// ReplayKind is the purpose of a WebhookReplay. The values are stored.
type ReplayKind uint8

// The kinds of replays.
const (
	ReplaySkip ReplayKind = iota + 1
	ReplayResend
	ReplayRetry
)

func (*PutWebhook) Kind() Kind { return KindPutWebhook }
func (p *PutWebhook) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Uint(f, &p.ExpectVersion)
	record.WebhookFields(f, &p.WebhookFields)
	wire.Blob(f, &p.Secret)
	wire.Blob(f, &p.Previous)
	f.Bool(&p.SetCursor)
	record.EventPosition(f, &p.From)
	f.Later(levels.V0_42, func(f wire.Fields) {
		wire.Blob(f, &p.NewHeaderValue)
		f.Later(levels.V0_43, func(f wire.Fields) {
			wire.Blob(f, &p.NewClientSecret)
			wire.Uint(f, &p.Replay.Kind)
			record.EventPosition(f, &p.Replay.Before)
			wire.Text(f, &p.Replay.EventID)
			wire.Text(f, &p.Replay.EventType)
			wire.Uint(f, &p.Replay.Entries)
			f.Later(levels.V0_44, func(f wire.Fields) { record.Authors(f, &p.Authors) })
		})
	})
}

// DeleteWebhook deletes a webhook of the organization or the region.
type DeleteWebhook struct{ ID directory.WebhookID }

func (*DeleteWebhook) Kind() Kind             { return KindDeleteWebhook }
func (w *DeleteWebhook) fields(f wire.Fields) { wire.Text(f, &w.ID) }

// AckWebhook records a webhook's delivery progress. It is a no-op if the webhook's cursor no longer equals the Before
// field, for example because an API request moved the cursor in the meantime.
type AckWebhook struct {
	ID       directory.WebhookID
	Before   directory.EventPosition // the cursor before these deliveries
	Cursor   directory.EventPosition
	Failing  directory.Time
	Attempts []directory.Delivery
	Resume   directory.Time // earliest time of the next delivery, as requested by the receiver
	Reported uint64         // the count of pruned entries that the receiver of a log stream has been told of
}

func (*AckWebhook) Kind() Kind { return KindAckWebhook }
func (w *AckWebhook) fields(f wire.Fields) {
	wire.Text(f, &w.ID)
	record.EventPosition(f, &w.Before)
	record.EventPosition(f, &w.Cursor)
	wire.Int(f, &w.Failing)
	wire.List(f, &w.Attempts, record.Delivery)
	f.Later(levels.V0_11, func(f wire.Fields) {
		wire.Int(f, &w.Resume)
		f.Later(levels.V0_42, func(f wire.Fields) { wire.Uint(f, &w.Reported) })
	})
}
