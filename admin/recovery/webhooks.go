package recovery

import (
	"bytes"
	"slices"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// restoreWebhooks restores deleted and changed webhooks. A receiver may have missed events while its webhook was
// deleted or had a different URL. In that case, the receiver is notified that it must read a snapshot.
func (p *planner) restoreWebhooks() {
	for old := range p.then.region.WebhooksOf(p.now.Record().ID) {
		if current, exists := p.now.region.Webhook(old.Organization, old.ID); exists {
			p.restoreWebhook(old, current)
			continue
		}
		put := toPutWebhook(old)
		put.SetCursor, put.From = true, p.staleCursor(old)
		put.NewHeaderValue, put.NewClientSecret = old.HeaderValue, old.ClientSecret
		put.Authors = directory.Authors{
			Receiver: p.currentAuthor(old.Authors.Receiver), Secret: p.currentAuthor(old.Authors.Secret), Previous: p.currentAuthor(old.Authors.Previous),
		}
		s := newWebhookStep(changeRestore, old, &put)
		s.WidensAccess = !old.Paused
		if !p.wasOnlyDeleted(old) {
			s = s.requireOptIn("this item may have been disabled or given a new secret after the backup was created")
		}
		p.applyStep(s)
	}
}

// staleCursor returns the cursor for a restored webhook. If the region was restored too, rows that are newer than the backup can have
// lower seqs than the webhook's cursor, although the webhook has not had them.
func (p *planner) staleCursor(old *directory.Webhook) directory.EventPosition {
	seq, newer := min(old.Cursor.Seq, p.now.region.Seq()), state.LogQuery{Since: p.now.region.EarliestTimeAfter(p.then.region) + 1}
	for row := range p.now.FindOldestAuditRows(newer) {
		seq = min(seq, row.Seq)
		break
	}
	for row := range p.now.FindOldestSignIns(state.AnyOutcome, newer) {
		seq = min(seq, row.Seq)
		break
	}
	return events.StaleCursor(seq)
}

func (p *planner) restoreWebhook(old, current *directory.Webhook) {
	type fields = command.PutWebhook
	id := string(old.ID) + ":"
	secret := safeguard[fields]{
		id: id + "secret", reason: "this secret was replaced",
		weakens: func(now, then *fields) bool { return !bytes.Equal(now.Secret, then.Secret) },
		copy:    func(to, from *fields) { to.Secret, to.Previous = from.Secret, from.Previous },
	}
	wanted, now := toPutWebhook(old), toPutWebhook(current)
	if old.Version == current.Version || !secret.weakens(&now, &wanted) {
		// Keep the current secret if it was only re-encrypted, which changes its bytes but not the webhook's version.
		secret.copy(&wanted, &now)
	}
	// The credentials of a log stream are never reverted, because the old ones may have leaked.
	wanted.HeaderName, wanted.OAuth = now.HeaderName, now.OAuth
	guards := []safeguard[fields]{
		secret,
		{
			id: id + "url", reason: "this webhook now has a different URL",
			weakens: func(now, then *fields) bool { return now.URL != then.URL },
			copy:    func(to, from *fields) { to.URL, to.Format = from.URL, from.Format }, // The format depends on the receiver.
		},
		newSafeguard(id+"types", reasonStricter, func(w *fields) *[]string { return &w.Types }, wouldAddEventTypes),
		newSafeguard(id+"attributes", reasonStricter, func(w *fields) *[]string { return &w.Attributes }, wouldAddItems),
		newSafeguard(string(old.ID), "this webhook is paused", func(w *fields) *bool { return &w.Paused }, wouldTurnOff),
	}
	latest := func() *directory.Webhook {
		// If the webhook has been deleted in the meantime, fall back to its last known version, so that the ledger
		// rejects the step.
		if w, ok := p.now.region.Webhook(old.Organization, old.ID); ok {
			return w
		}
		return current
	}
	restoreFields(p, newWebhookStep(changeRevert, old, nil), wanted, guards, func() fields {
		return toPutWebhook(latest())
	}, func(next fields) command.Payload {
		if next.ExpectVersion = latest().Version; next.URL != latest().URL {
			next.SetCursor, next.From = true, p.staleCursor(old)
		}
		return &next
	})
}

// wouldAddEventTypes reports whether the old list includes event types that the current list does not. For an empty list, see
// directory.Webhook.SubscribesTo.
func wouldAddEventTypes(current, old []string) bool {
	now := directory.Webhook{WebhookFields: directory.WebhookFields{Types: current}}
	return len(old) == 0 && len(current) > 0 ||
		slices.ContainsFunc(old, func(eventType string) bool { return !now.SubscribesTo(eventType) })
}

func (p *planner) removeWebhooks() {
	for current := range p.now.region.WebhooksOf(p.now.Record().ID) {
		if _, existed := p.then.region.Webhook(current.Organization, current.ID); !existed {
			p.applyStep(newWebhookStep(changeRemove, current, &command.DeleteWebhook{ID: current.ID}))
		}
	}
}

func toPutWebhook(w *directory.Webhook) command.PutWebhook {
	return command.PutWebhook{ID: w.ID, WebhookFields: w.WebhookFields, Secret: w.Secret, Previous: w.Previous}
}

// newWebhookStep returns a step for a webhook. The step reports a URL change even if only the path differs. The audit
// log does not show such changes, because URL paths may contain secrets.
func newWebhookStep(change string, w *directory.Webhook, payload command.Payload) step {
	return newStep(change, w.ID, w.Name, payload).withFields(func(org orgView) []fieldValue {
		return []fieldValue{hiddenField("url", orZero(org.region.Webhook(w.Organization, w.ID)).URL)}
	})
}
