package command

import (
	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/wire"
)

// PutWebhook creates or updates a webhook of the organization, or of the region if the command has no organization. A
// new webhook receives only later events. If Moves is set, delivery continues from the position From instead.
type PutWebhook struct {
	ID            directory.WebhookID
	ExpectVersion uint64 // 0 if the webhook must not exist yet
	directory.WebhookFields
	Secret   []byte
	Previous []byte
	Moves    bool
	From     directory.EventPosition
}

func (*PutWebhook) Kind() Kind { return KindPutWebhook }
func (p *PutWebhook) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	wire.Uint(f, &p.ExpectVersion)
	record.WebhookFields(f, &p.WebhookFields)
	wire.Blob(f, &p.Secret)
	wire.Blob(f, &p.Previous)
	f.Bool(&p.Moves)
	record.EventPosition(f, &p.From)
}

// DeleteWebhook deletes a webhook of the organization or the region.
type DeleteWebhook struct{ ID directory.WebhookID }

func (*DeleteWebhook) Kind() Kind             { return KindDeleteWebhook }
func (p *DeleteWebhook) fields(f wire.Fields) { wire.Text(f, &p.ID) }

// AckWebhook records a webhook's delivery progress. It is a no-op if the webhook's cursor is no longer at Before, for
// example because a caller has moved it.
type AckWebhook struct {
	ID      directory.WebhookID
	Before  directory.EventPosition // the cursor before these deliveries
	Cursor  directory.EventPosition
	Failing directory.Time
	Tries   []directory.Delivery
	Resume  directory.Time // the receiver asked for no deliveries before this time
}

func (*AckWebhook) Kind() Kind { return KindAckWebhook }
func (p *AckWebhook) fields(f wire.Fields) {
	wire.Text(f, &p.ID)
	record.EventPosition(f, &p.Before)
	record.EventPosition(f, &p.Cursor)
	wire.Int(f, &p.Failing)
	wire.List(f, &p.Tries, record.Delivery)
	f.Later(wire.SixthLevel, func(f wire.Fields) { wire.Int(f, &p.Resume) })
}
