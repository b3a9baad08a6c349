package api

import "time"

// WebhookOperations are the operations on webhooks.
type WebhookOperations struct {
	CreateWebhook         Operation[WebhookFields, CreatedWebhook] `call:"POST /webhooks" may:"owner events:write" doc:"Have the events of * sent to an address" is:"made" more:"Each event is sent at least once, in its order, signed as Standard Webhooks has it. It begins with what happens next."`
	ListWebhooks          Operation[None, Webhooks]                `call:"GET /webhooks" may:"owner events:read" doc:"List the webhooks of *"`
	GetWebhook            Operation[None, Webhook]                 `call:"GET /webhooks/:webhook" may:"owner events:read" doc:"Get a webhook of * and its last deliveries"`
	UpdateWebhook         Operation[Patch[WebhookFields], Webhook] `call:"PATCH /webhooks/:webhook" may:"owner events:write" doc:"Change a webhook of *"`
	DeleteWebhook         Operation[None, None]                    `call:"DELETE /webhooks/:webhook" may:"owner events:write" doc:"Delete a webhook of *"`
	RotateWebhookSecret   Operation[None, CreatedWebhook]          `call:"POST /webhooks/:webhook/rotate-secret" may:"owner events:write" doc:"Give a webhook of * a new secret" is:"refuses=409" more:"Events are signed with the secret before too, until the rotation is finished."`
	FinishWebhookRotation Operation[None, Webhook]                 `call:"POST /webhooks/:webhook/finish-rotation" may:"owner events:write" doc:"Sign the events of a webhook of * with its newest secret only"`
	ReplayWebhook         Operation[WebhookReplay, Webhook]        `call:"POST /webhooks/:webhook/replay" may:"owner events:write" doc:"Let a webhook of * go on after another event" is:"query refuses=409|410" more:"Sends events again, with the ids that they had, or passes over the one that is refused."`
	TestWebhook           Operation[None, Delivery]                `call:"POST /webhooks/:webhook/test" may:"owner events:write" doc:"Send a webhook of * a test event" is:"asks-others"`
}

// WebhookFields holds the editable fields of a webhook.
type WebhookFields struct {
	Name       string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"what to call it"`
	URL        string   `json:"url" is:"required length=2000 text=url" flag:"to" usage:"where events are sent, by POST"`
	Types      []string `json:"types" is:"items=30 text=word" none:"all" flag:"type" usage:"which events: a type, or how types begin, such as user." doc:"Which events: a type, or how types begin, such as user. with its dot. None: all."`
	Paused     bool     `json:"paused" flag:"paused" usage:"send nothing for now; --paused=false goes on where it was"`
	Attributes []string `json:"attributes" is:"items=100 length=400 text=word" none:"none" flag:"attribute" usage:"attribute of people that it gets, such as department" doc:"Attributes of people that it gets, unless an organization withholds them."`
}

// Webhook is a webhook and its delivery status, without its signing secret.
type Webhook struct {
	ID string `json:"id"`
	WebhookFields
	Rotating bool       `json:"rotating" doc:"Events are signed with the secret before, too."`
	Cursor   string     `json:"cursor" doc:"The last event that it took, or that was given up."`
	Failing  *time.Time `json:"failing_since" label:"failing since" none:"no" doc:"Since when the next event is refused; null: it is not."`
	Gone     *time.Time `json:"gone_since" label:"gone since" none:"no" doc:"Since when it is paused because its receiver answered 410; null: it did not. Change paused to false to go on where it was."`
	Resume   *time.Time `json:"waits_until" label:"waits until" none:"no" doc:"Nothing is sent before, because the receiver asked for that with Retry-After; null: it did not."`
	Created  time.Time  `json:"created_at"`
	Modified time.Time  `json:"updated_at"`
	Tries    []Delivery `json:"deliveries" label:"-" doc:"The last tries, the newest first."`
}

// Delivery is one attempt to deliver an event.
type Delivery struct {
	Event   string    `json:"event" doc:"Its id; empty for a test."`
	Type    string    `json:"type"`
	Time    time.Time `json:"time"`
	Status  int       `json:"status" doc:"Of the answer; 0: there was none."`
	Took    int       `json:"duration_ms"`
	Problem string    `json:"problem,omitempty" doc:"Why there was no answer, or where a redirect leads."`
}

// CreatedWebhook is a webhook with its new signing secret. No other response includes the secret.
type CreatedWebhook struct {
	Webhook
	Secret Secret `json:"secret" doc:"For checking signatures, as libraries for Standard Webhooks want it. It is shown here and never again."`
}

// Webhooks is a list of webhooks.
type Webhooks struct {
	Webhooks []Webhook `json:"webhooks"`
}

// WebhookReplay is a request to move a webhook to another position in the event feed.
type WebhookReplay struct {
	After string `json:"after" is:"length=60 text=word" flag:"after" usage:"the event after which it goes on; oldest: all that are kept" doc:"The event after which it goes on, earlier or later than where it is; oldest: all that are kept are sent again."`
	Skip  bool   `json:"skip" flag:"skip" usage:"pass over the event that is refused" doc:"In place of after: pass over the event that is refused now."`
}
