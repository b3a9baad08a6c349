package api

import "time"

// WebhookOperations are the operations on webhooks.
type WebhookOperations struct {
	CreateWebhook         Operation[WebhookInput, CreatedWebhook] `call:"POST /webhooks" may:"owner events:write" doc:"Create a webhook for *" is:"made" more:"Events are delivered in order, at least once, and are signed according to the Standard Webhooks specification. The webhook receives only events that occur after its creation."`
	ListWebhooks          Operation[None, Webhooks]               `call:"GET /webhooks" may:"owner events:read" doc:"List the webhooks for *"`
	GetWebhook            Operation[None, Webhook]                `call:"GET /webhooks/:webhook" may:"owner events:read" doc:"Get a webhook for *, including its recent deliveries"`
	UpdateWebhook         Operation[Patch[WebhookInput], Webhook] `call:"PATCH /webhooks/:webhook" may:"owner events:write" doc:"Update a webhook for *"`
	DeleteWebhook         Operation[None, None]                   `call:"DELETE /webhooks/:webhook" may:"owner events:write" doc:"Delete a webhook for *"`
	RotateWebhookSecret   Operation[None, CreatedWebhook]         `call:"POST /webhooks/:webhook/rotate-secret" may:"owner events:write" doc:"Rotate the signing secret of a webhook for *" is:"refuses=409" more:"Until you finish the rotation, events are signed with both the new and the previous secret."`
	FinishWebhookRotation Operation[None, Webhook]                `call:"POST /webhooks/:webhook/finish-rotation" may:"owner events:write" doc:"Finish rotating the signing secret of a webhook for *"`
	ReplayWebhook         Operation[WebhookReplay, Webhook]       `call:"POST /webhooks/:webhook/replay" may:"owner events:write" doc:"Replay or skip events on a webhook for *" is:"query refuses=409|410" more:"Resends events with their original IDs, skips an event that cannot be delivered, or retries it at once. Pass exactly one of after, from_delivery, skip and retry."`
	TestWebhook           Operation[None, Delivery]               `call:"POST /webhooks/:webhook/test" may:"owner events:write" doc:"Send a test event to a webhook for *" is:"asks-others"`
}

// WebhookFields holds the editable fields of a webhook.
type WebhookFields struct {
	Name       string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the webhook" doc:"A label for lists and logs, such as the name of the receiving system."`
	URL        string   `json:"url" is:"required length=2000 text=url" flag:"to" usage:"URL that receives events as POST requests" doc:"Where events are sent as POST requests. It must be public and use https on port 443, unless the operator allows other URLs."`
	Types      []string `json:"types" is:"items=30 text=word" none:"all" flag:"type" usage:"event type to send, or a type prefix such as \"user.\"" doc:"The events to send. Each entry is an event type, or a prefix that ends with a dot, such as \"user.\". If empty, a log stream gets everything, and any other webhook gets all events except for log entries, connection_request.submitted and held_sign_in.… events."`
	Paused     bool     `json:"paused" flag:"paused" usage:"pause delivery; use --paused=false to resume without skipping events" doc:"Whether delivery is stopped. When you resume, it continues where it stopped."`
	Attributes []string `json:"attributes" is:"items=100 length=400 text=word" none:"none" flag:"attribute" usage:"user attribute that the webhook receives, such as department" doc:"The user attributes that the webhook receives. An organization can withhold any of these attributes."`

	Format     string `json:"format,omitempty" is:"enum=json_lines|json_array|splunk" flag:"format" usage:"create a log stream for a SIEM, which sends batches in this format" doc:"Makes the webhook a log stream, which sends batches of entries in this format and never skips one by itself. Only an organization can have log streams. A stream's format can be changed, but a stream cannot become an ordinary webhook, nor the reverse. Omitted for an ordinary webhook."`
	HeaderName string `json:"header_name,omitempty" is:"length=100 text=word" flag:"header-name" usage:"name of the header that carries a log stream's token, such as Authorization" doc:"The name of the header that carries a log stream's token, such as Authorization. An empty string removes the header."`

	OAuthTokenURL string `json:"oauth_token_url,omitempty" label:"oauth token url" is:"length=2000 text=url" flag:"oauth-token-url" usage:"URL at which a log stream gets access tokens with OAuth client credentials" doc:"Makes a log stream authenticate with OAuth client credentials instead of a header, and get its access tokens from this URL. The same restrictions apply as to url. An empty string removes all OAuth settings."`
	OAuthClientID string `json:"oauth_client_id,omitempty" label:"oauth client id" is:"length=512 text=credential" flag:"oauth-client-id" usage:"client ID for the token URL" doc:"The client ID. Required with oauth_token_url."`
	OAuthScope    string `json:"oauth_scope,omitempty" label:"oauth scope" is:"length=1000 text=name" flag:"oauth-scope" usage:"scope to request from the token URL, such as https://monitor.azure.com/.default" doc:"The scope to request, such as https://monitor.azure.com/.default for Microsoft Sentinel. Separate several scopes with spaces."`
}

// WebhookInput is a request to create or update a webhook.
type WebhookInput struct {
	WebhookFields
	HeaderValue Secret `json:"header_value,omitempty" is:"length=4096 writeonly text=credential" flag:"header-value-file" usage:"file containing the header's value, or - for standard input" doc:"The value of the header. It is never returned, and is deleted when the URL changes. If omitted or empty, the stored value is kept."`

	OAuthClientSecret Secret `json:"oauth_client_secret,omitempty" is:"length=2048 writeonly text=credential" flag:"oauth-client-secret-file" usage:"file containing the client secret for the token URL, or - for standard input" doc:"The client secret. It is never returned. Required when you set up OAuth, and when you change url or an OAuth setting. Otherwise, omit it to keep the stored secret."`
}

// Webhook describes a webhook and its delivery status. It does not include the signing secret.
type Webhook struct {
	ID string `json:"id" doc:"Identifies the webhook in paths. It is not the webhook-id header, which identifies an event."`
	WebhookFields
	Rotating             bool            `json:"rotating" doc:"Whether events are also signed with the previous secret."`
	Cursor               string          `json:"cursor" doc:"The ID of the last event that was delivered or skipped."`
	FailingSince         *time.Time      `json:"failing_since" label:"failing since" none:"no" doc:"The time of the first failed attempt to deliver the pending event. Null if delivery is not failing."`
	GoneSince            *time.Time      `json:"gone_since" label:"gone since" none:"no" doc:"The time at which the webhook was paused because the receiver returned 410 Gone. Null if the webhook is not paused for this reason. To resume delivery without skipping events, set \"paused\" to false."`
	ResumeAt             *time.Time      `json:"waits_until" label:"waits until" none:"no" doc:"The time at which delivery will resume. Null unless the receiver requested a delay with a Retry-After header."`
	BlockedBy            *BlockingEvent  `json:"blocked_by,omitempty" label:"blocked by" doc:"What a skip would leave out. Omitted if delivery is not failing, and in a list of webhooks."`
	HasHeaderValue       bool            `json:"has_header_value,omitempty" doc:"Whether a value is stored for the header of a log stream."`
	HasOAuthClientSecret bool            `json:"has_oauth_client_secret,omitempty" label:"has oauth client secret" doc:"Whether a client secret is stored for a log stream."`
	Pruned               *PrunedEntries  `json:"pruned,omitempty" doc:"The entries that were pruned before a log stream could deliver them. Omitted if there were none."`
	CreatorLeft          bool            `json:"creator_left,omitempty" label:"maker has left" doc:"Whether the URL or the secret comes from a user who is no longer an active owner, or from a revoked key or link. Check the URL, and rotate the secret."`
	Created              time.Time       `json:"created_at" doc:"When the webhook was added."`
	Modified             time.Time       `json:"updated_at" doc:"When the webhook last changed. A successful delivery does not count as a change."`
	Deliveries           []Delivery      `json:"deliveries" label:"-" doc:"The most recent delivery attempts, newest first."`
	Outages              []WebhookOutage `json:"outages,omitempty" label:"-" doc:"The last ten outages that ended within a week, newest first. For the present one, see failing_since."`
}

// BlockingEvent is the event or batch that a failing webhook cannot deliver.
type BlockingEvent struct {
	ID      string `json:"id" doc:"Pass it as the event parameter of a skip, to skip nothing else."`
	Type    string `json:"type,omitempty" doc:"The type of the event. Omitted for a batch, and if the feed no longer has the event."`
	Entries int    `json:"entries,omitempty" doc:"The number of entries in the batch of a log stream."`
}

// WebhookOutage is a past period in which a webhook could not deliver its next event.
type WebhookOutage struct {
	Began   time.Time `json:"began_at" doc:"The time of the first failed attempt."`
	Ended   time.Time `json:"ended_at" doc:"When the event or batch was delivered or skipped, or the webhook was replayed or restarted."`
	Status  int       `json:"status" doc:"The HTTP status of the last failed attempt, or 0 if there was no response."`
	Problem string    `json:"problem,omitempty" doc:"The problem of the last failed attempt, as in a delivery."`
	Skipped bool      `json:"skipped" doc:"Whether the outage ended because the event or batch was skipped."`
}

// Delivery is one attempt to deliver an event.
type Delivery struct {
	ID             string    `json:"id,omitempty" doc:"Identifies the attempt, for the from_delivery parameter of a replay. Omitted for a test event."`
	Event          string    `json:"event" doc:"The ID of the event. For a log stream, the position at which the batch ends. Empty for a test event."`
	Type           string    `json:"type" doc:"The type of the event that was sent, or batch for a log stream."`
	Time           time.Time `json:"time" doc:"When the attempt was made."`
	Status         int       `json:"status" doc:"The HTTP status of the response, or 0 if there was no response, or if a log stream could not get an access token."`
	DurationMillis int       `json:"duration_ms" doc:"How long the attempt took, in milliseconds."`
	Problem        string    `json:"problem,omitempty" doc:"The error message if no response was received, the redirect URL if the response was a redirect, or the meaning of an error code from Splunk or a token URL. It never contains the body of a response."`
	Entries        int       `json:"entries,omitempty" doc:"The number of entries in the batch of a log stream."`
}

// CreatedWebhook is a webhook with its new signing secret. No other response includes the secret.
type CreatedWebhook struct {
	Webhook
	Secret Secret `json:"secret" doc:"The secret for verifying signatures, in the format that Standard Webhooks libraries expect. It is returned only once."`
}

// Webhooks is a list of webhooks.
type Webhooks struct {
	Webhooks []Webhook `json:"webhooks" doc:"All webhooks and log streams of the organization or the region, without their secrets."`
}

// WebhookReplay is a request to resume a webhook's deliveries from a different position in the event feed.
type WebhookReplay struct {
	After string `json:"after" is:"length=60 text=word" flag:"after" usage:"resume delivery after this event; use \"oldest\" to resend as many as possible" doc:"Resume delivery after the event with this ID. The event can be before or after the webhook's current cursor. Use \"oldest\" to resend every event from the point at which the feed is complete."`
	Skip  bool   `json:"skip" flag:"skip" usage:"skip the event that is blocking delivery" doc:"Whether to skip the event, or a log stream's batch, that is blocking delivery. Cannot be combined with the \"after\" parameter."`
	Event string `json:"event" is:"length=120 text=word" flag:"event" usage:"with --skip, the ID that 'webhook get' shows under 'blocked by'; nothing else is skipped" doc:"With skip, the id in the webhook's blocked_by. If something else is blocking delivery by now, nothing is skipped, and the response is 409."`

	FromDelivery string `json:"from_delivery" is:"length=60 text=word" flag:"from-delivery" usage:"resend the event of this recent delivery, and all later events" doc:"The id of one of the webhook's recent deliveries. Its event or batch is sent again, and so are all later ones. Unlike after, this never skips an event."`
	Retry        bool   `json:"retry" flag:"retry" usage:"make the next attempt now" doc:"Whether to make the next attempt now, even if the receiver asked for a delay. A paused webhook gets 409."`
}
