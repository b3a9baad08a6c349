package console

import (
	"slices"

	"domicile/internal/api"
)

var (
	webhookPages       = newWebhookPages(api.Do.EventOperations, api.Do.WebhookOperations)
	regionWebhookPages = newWebhookPages(api.Do.Region.EventOperations, api.Do.Region.WebhookOperations)
)

// newWebhookPages returns the event page and the webhook pages for an organization or for the region.
func newWebhookPages(feed api.EventOperations, do api.WebhookOperations) []Page {
	return []Page{
		{
			Path:     "/events",
			Guide:    "docs/customers/logs.md",
			Title:    "Events",
			Section:  sectionLogs,
			File:     "events",
			Requires: feed.ListEvents.Spec,
			Show:     showEvents,
		},
		{
			Path: "/webhooks", Title: "Webhooks", Section: sectionSettings, File: "webhooks", Requires: do.ListWebhooks.Spec,
			Guide: "docs/customers/webhooks.md",
			Show:  newWebhookListLoader(do.ListWebhooks), Actions: map[string]Button{
				"create": {do.CreateWebhook.Spec, newWebhookSecretAction(do.CreateWebhook)},
			},
			Tasks: []Task{{do.CreateWebhook.Spec, "Send events to another system: webhook, notifications, integration"}},
		},
		newWebhookPage(do),
	}
}

// webhookList is the template data for a list of webhooks or log streams.
type webhookList struct {
	api.Webhooks
	InitialValues webhookForm
}

func newWebhookListLoader(list api.Operation[api.None, api.Webhooks]) func(*Request) (any, error) {
	return func(req *Request) (any, error) {
		all, err := runOp(req, list, api.None{})
		all.Webhooks = slices.DeleteFunc(all.Webhooks, func(w api.Webhook) bool { return w.Format != "" })
		return webhookList{Webhooks: all}, err
	}
}

// newWebhookSecretAction returns an action that creates a webhook or rotates its secret, and then shows the secret once.
func newWebhookSecretAction[In any](op api.Operation[In, api.CreatedWebhook]) Action {
	return func(req *Request) (Result, error) {
		created, err := runOpWithForm(req, op, req.Form, req.ID)
		data := keySecretData{Name: created.Name, Secret: string(created.Secret), IsWebhook: true}
		return Result{Data: data, File: "key", Created: true}, err
	}
}
