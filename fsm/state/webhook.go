package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Webhooks holds the webhooks of the region and of all organizations. Region-level webhooks sort first.
var Webhooks = declareTable(table[*directory.Webhook]{
	frame: frameWebhook, fields: record.Webhook, secrets: (*directory.Webhook).Secrets,
	order: func(a, b *directory.Webhook) bool {
		return a.Organization < b.Organization || a.Organization == b.Organization && a.ID < b.ID
	},
	organization: func(w *directory.Webhook) directory.OrganizationID { return w.Organization },

	nothingToErase: "The table contains only settings and a feed position.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

// Webhook returns the organization's webhook with the given ID. An empty organization ID selects a region-level
// webhook.
func (t *tables) Webhook(organization directory.OrganizationID, id directory.WebhookID) (*directory.Webhook, bool) {
	return Webhooks.get(t, &directory.Webhook{Organization: organization, ID: id})
}

// Webhooks iterates over all webhooks, starting with the region-level ones.
func (t *tables) Webhooks() iter.Seq[*directory.Webhook] { return Webhooks.all(t) }

// WebhooksOf iterates over an organization's webhooks. An empty organization ID selects the region-level webhooks.
func (t *tables) WebhooksOf(organization directory.OrganizationID) iter.Seq[*directory.Webhook] {
	return tree.TakeWhile(Webhooks.from(t, &directory.Webhook{Organization: organization}),
		func(w *directory.Webhook) bool { return w.Organization == organization })
}
