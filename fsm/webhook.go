package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putWebhook(tx *txn, p *command.PutWebhook) (command.Result, *directory.Error) {
	next := &directory.Webhook{
		ID: p.ID, Organization: tx.organizationID, WebhookFields: p.WebhookFields, Secret: p.Secret, Previous: p.Previous,
		HeaderValue: p.NewHeaderValue, ClientSecret: p.NewClientSecret, Actor: tx.actor, Created: tx.now, Modified: tx.now, Version: tx.seq,
	}
	next.Authors = cmp.Or(p.Authors, tx.nextAuthors(directory.Authors{}, newReceivers, true, false))
	newest := directory.HoldResolved
	switch level := tx.state.Level(); {
	case level < levels.V0_19:
		newest = directory.OrganizationMoved
	case level < levels.V0_42:
		newest = directory.ConnectionRequestSubmittedEvent
	}
	if refusal := asRefusal(next.ValidateWithEventsUpTo(newest)); refusal != nil {
		return command.Result{}, refusal
	}
	if next.Organization == "" && next.SubscribesToLogs() && tx.state.Level() < levels.V0_11 {
		return command.Result{}, directory.Errorf(directory.KindInvalid, "types",
			"only an organization's webhooks can receive log events")
	}
	o, ok := tx.state.Organization(next.Organization)
	if !ok && next.Organization != "" {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "organization %q not found", next.Organization)
	}
	old, exists := tx.state.Webhook(next.Organization, p.ID)
	switch {
	case !exists && p.ExpectVersion != 0:
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "webhook %q not found", p.ID)
	case exists && old.Version != p.ExpectVersion:
		return command.Result{}, directory.Errorf(directory.KindStale, "", "the resource is at version %d (expected %d)",
			old.Version, p.ExpectVersion)
	case exists && old.IsStream() != next.IsStream():
		return command.Result{}, directory.Errorf(directory.KindInvalid, "format",
			"a webhook cannot become a log stream, nor a log stream a webhook; create a new one")
	case exists && isOutdatedSkip(old, &p.Replay):
		return command.Result{}, directory.OutdatedSkipError()
	case exists:
		keepStreamCredentials(old, next)
		next.Actor = old.Actor
		next.Authors = tx.nextAuthors(old.Authors, compareReceivers([]string{old.URL}, []string{next.URL}),
			!bytes.Equal(next.Secret, old.Secret), len(next.Previous) > 0)
		next.Created = old.Created
		next.WebhookProgress = old.WebhookProgress
		next.Resume = 0 // retry immediately, so that the caller sees whether the change works
		if old.Gone != 0 && !next.Paused {
			// The webhook is being resumed. Reset its failure state, so that the event gets a full retry period and a
			// new alert is sent if it keeps failing.
			next.Gone = 0
			next.Failing = 0
			next.Notified = false
		}
	case len(slices.Collect(tx.state.WebhooksOf(next.Organization))) >= directory.MaxWebhooks:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"at most %d webhooks are allowed; delete one first", directory.MaxWebhooks)
	case next.IsStream():
		next.Cursor = directory.PositionBeforeSeq(tx.seq)
	case ok:
		next.Cursor = o.Feed().PositionBeforeLast(0)
	default:
		next.Cursor = tx.state.EndOfFeed()
	}
	event := "webhook.changed"
	if p.SetCursor {
		if next.IsStream() && next.Cursor.Before(p.From) {
			event = "webhook.skipped" // An auditor must be able to tell that the SIEM lacks entries.
		}
		next.WebhookProgress = next.WithAttempts(p.From, 0, nil)
	}
	if exists {
		recordOutage(tx, old, next, p.SetCursor && old.Cursor.Before(p.From))
	}
	state.Webhooks.Put(tx.state, next)
	if p.Replay.Kind != 0 {
		auditReplay(tx, next, &p.Replay)
	} else {
		tx.audit(event, string(p.ID), next.Name, auditDiff(tx, old, next, webhookAuditValues)...)
	}
	return tx.resultForChange(next.Created), nil
}

// keepStreamCredentials keeps the credentials that a change does not replace, unless they would go to another destination. Whoever may
// edit a stream must not be able to learn them.
func keepStreamCredentials(old, next *directory.Webhook) {
	if len(next.HeaderValue) == 0 && next.URL == old.URL && next.HeaderName == old.HeaderName {
		next.HeaderValue = old.HeaderValue
	}
	if len(next.ClientSecret) == 0 && next.HasSameOAuthTarget(&old.WebhookFields) {
		next.ClientSecret = old.ClientSecret
	}
}

func deleteWebhook(tx *txn, w *command.DeleteWebhook) (command.Result, *directory.Error) {
	webhook, ok := tx.state.Webhook(tx.organizationID, w.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "webhook %q not found", w.ID)
	}
	state.Webhooks.Delete(tx.state, webhook)
	tx.audit("webhook.deleted", string(w.ID), webhook.Name, auditDiff(tx, webhook, nil, webhookAuditValues)...)
	return tx.resultForChange(webhook.Created), nil
}

// ackWebhook records a webhook's delivery progress. If the same event keeps failing for a long time, it sends one alert
// email. If the receiver reports that the endpoint no longer exists, it sends an alert and also pauses the webhook.
func ackWebhook(tx *txn, w *command.AckWebhook) (command.Result, *directory.Error) {
	old, ok := tx.state.Webhook(tx.organizationID, w.ID)
	if !ok || old.Cursor != w.Before {
		return command.Result{}, nil
	}
	if move := tx.state.LatestMove(tx.organizationID); move.State == directory.MoveLeft &&
		w.Cursor == move.FinalEvent().EventPosition {
		state.Webhooks.Delete(tx.state, old) // the organization has moved, and its final event has been delivered
		return tx.resultForChange(old.Created), nil
	}
	next := *old
	next.WebhookProgress = old.WithAttempts(w.Cursor, w.Failing, withStarts(tx, w))
	recordOutage(tx, old, &next, hasGivenUp(w))
	next.Resume = w.Resume
	if tx.state.Level() >= levels.V0_11 && !next.Paused &&
		slices.ContainsFunc(w.Attempts, func(d directory.Delivery) bool { return d.IsGone() }) {
		next.Paused = true
		next.Gone = tx.now
		next.Notified = true
		next.Modified = tx.now
		next.Version = tx.seq
		gone := directory.Message{Kind: directory.MessageWebhook, Subject: string(next.ID), Detail: directory.DetailGone}
		if next.IsStream() && tx.state.Level() >= levels.V0_43 {
			gone.Detail = directory.DetailStreamGone
		}
		tx.enqueueMessage(gone)
	}
	if next.Failing != 0 && !next.Notified && tx.now >= next.Failing+directory.WebhookAlertDelay {
		next.Notified = true
		failure := directory.Message{Kind: directory.MessageWebhook, Subject: string(next.ID)}
		if next.IsStream() {
			failure.Detail = directory.DetailStreamFailing
		}
		tx.enqueueMessage(failure)
	}
	next.Pruned.Reported = min(max(next.Pruned.Reported, w.Reported), next.Pruned.Count)
	if next.Pruned.IsEmailDue(tx.now) {
		next.Pruned.Mailed = tx.now
		tx.enqueueMessage(directory.Message{Kind: directory.MessageWebhook, Subject: string(next.ID), Detail: directory.DetailStreamPruned})
	}
	state.Webhooks.Put(tx.state, &next)
	return command.Result{Version: next.Version, Changed: true, Created: next.Created, Modified: next.Modified}, nil
}

// requireSnapshots makes every webhook tell its receiver to read a snapshot. In a restored region, the receiver may have had events
// that the region has lost. Webhooks from after the restore are included, because the clock that dated the restore may be behind.
func requireSnapshots(tx *txn) {
	for _, old := range slices.Collect(tx.state.Webhooks()) {
		next := *old
		next.WebhookProgress, next.Modified = old.WithAttempts(old.Cursor.WithSnapshotDue(), 0, nil), tx.now
		next.Version = tx.seq // A replay that has read the unmarked cursor must not overwrite the mark.
		state.Webhooks.Put(tx.state, &next)
	}
}
