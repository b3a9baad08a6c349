package pages

import (
	"slices"

	"domicile/internal/api"
)

var (
	webhookPages       = webhookPagesOf(api.Do.EventOperations, api.Do.WebhookOperations, groupLogs, "Settings")
	regionWebhookPages = webhookPagesOf(api.Do.Region.EventOperations, api.Do.Region.WebhookOperations, "", "")
)

// webhookPagesOf makes the pages of an organization, or of the region, with the groups of the menu that list events and webhooks.
func webhookPagesOf(feed api.EventOperations, do api.WebhookOperations, logs, settings string) []Page {
	return []Page{
		{Path: "/events", Title: "Events", File: "events", Group: logs, For: feed.ListEvents, Show: eventsOf(feed.ListEvents)},
		{Path: "/webhooks", Title: "Webhooks", File: "webhooks", Group: settings, For: do.ListWebhooks, Show: webhooksOf(do.ListWebhooks), Acts: map[string]Act{
			"create": createWebhook(do.CreateWebhook),
		}},
		{Path: "/webhooks/:id", Title: "Webhook", File: "webhook", Group: noMenu, For: do.GetWebhook, Show: webhookOf(do.GetWebhook), Acts: map[string]Act{
			"save":   submit(do.UpdateWebhook, Done{Text: "The webhook was updated."}),
			"rotate": createWebhook(do.RotateWebhookSecret),
			"finish": stepWebhook(do.FinishWebhookRotation, api.None{}, "The rotation is finished. Events are signed with the new secret only."),
			"start":  startWebhook(do.UpdateWebhook),
			"skip":   stepWebhook(do.ReplayWebhook, api.WebhookReplay{Skip: true}, "The event was skipped."),
			"test":   tryWebhook(do.TestWebhook),
			"delete": sure(lostWebhook, press(do.DeleteWebhook, Done{Text: "The webhook was deleted.", To: "/webhooks"})),
		}, CallsOut: true},
	}
}

// eventsShown is how many of the last events a page has.
const eventsShown = 100

// eventShown is an event with the name of whom it is about, and on the region's page that of the organization.
type eventShown struct {
	api.Event
	Who doer
	At  string
}

func eventsOf(list api.Operation[api.EventQuery, api.Events]) func(*Visit) (any, error) {
	return func(v *Visit) (any, error) {
		page, err := ask(v, list, api.EventQuery{Last: eventsShown, Size: eventsShown})
		slices.Reverse(page.Events)
		visits := map[string]*Visit{v.Organization.ID: v} // of the organizations, by id
		people := make(map[string]doer)
		shown := make([]eventShown, len(page.Events))
		for i, event := range page.Events {
			at := visits[event.Organization]
			if at == nil {
				at = v.in(event.Organization)
				visits[event.Organization] = at
			}
			shown[i].Event = event
			if at != v {
				shown[i].At = at.Organization.Name
			}
			if event.User != nil {
				shown[i].Who = at.actor("user:"+event.User.ID, people)
				if shown[i].Who.URL == "" && event.User.UserName != "" { // somebody who is gone
					shown[i].Who.Name = event.User.UserName
				}
			}
		}
		return shown, err
	}
}

// in returns the visit of a page of the region, as one of a page of an organization's.
func (v *Visit) in(organization string) *Visit {
	at := *v
	at.Organization = Organization{ID: organization}
	if o, err := ask(&at, api.Do.GetOrganization, api.None{}); err == nil {
		at.Organization.Slug, at.Organization.Name = o.Slug, o.Name
	}
	return &at
}

// webhookList is what webhooks shows, webhookShown what webhook does. Begins is what the form has at first.
type (
	webhookList struct {
		api.Webhooks
		Begins api.WebhookFields
	}
	webhookShown struct {
		api.Webhook
		Begins api.WebhookFields
	}
)

func webhooksOf(list api.Operation[api.None, api.Webhooks]) func(*Visit) (any, error) {
	return func(v *Visit) (any, error) {
		webhooks, err := ask(v, list, api.None{})
		return webhookList{Webhooks: webhooks}, err
	}
}

func webhookOf(get api.Operation[api.None, api.Webhook]) func(*Visit) (any, error) {
	return func(v *Visit) (any, error) {
		webhook, err := ask(v, get, api.None{}, v.ID)
		return webhookShown{webhook, webhook.WebhookFields}, err
	}
}

// createWebhook makes a webhook or gives one a new secret, and shows that once.
func createWebhook[In any](make api.Operation[In, api.CreatedWebhook]) Act {
	return func(v *Visit) (Done, error) {
		made, err := askWith(v, make, v.Form, v.ID)
		return Done{Once: secretShown{Name: made.Name, Secret: string(made.Secret)}, File: "key", Made: true}, err
	}
}

// startWebhook lets a webhook go on that its receiver stopped.
func startWebhook(change api.Operation[api.Patch[api.WebhookFields], api.Webhook]) Act {
	return func(v *Visit) (Done, error) {
		started, err := api.Named[api.WebhookFields](map[string]bool{"paused": false})
		if err == nil {
			_, err = ask(v, change, started, v.ID)
		}
		return Done{Text: "The webhook was restarted."}, err
	}
}

func stepWebhook[In any](step api.Operation[In, api.Webhook], in In, said string) Act {
	return func(v *Visit) (Done, error) {
		_, err := ask(v, step, in, v.ID)
		return Done{Text: said}, err
	}
}

func tryWebhook(try api.Operation[api.None, api.Delivery]) Act {
	return func(v *Visit) (Done, error) {
		tried, err := ask(v, try, api.None{}, v.ID)
		if tried.Status == 0 {
			return Done{Text: "No response: %s", About: []any{Saying(tried.Problem)}}, err
		}
		if tried.Problem != "" {
			return Done{Text: "Response: %d after %d ms. %s", About: []any{tried.Status, tried.Took, Saying(tried.Problem)}}, err
		}
		return Done{Text: "Response: %d after %d ms.", About: []any{tried.Status, tried.Took}}, err
	}
}

var lostWebhook = question{Title: "Delete the webhook?", Text: "No more events are sent to its address.", Button: "Delete"}
