package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
)

// logStreamPages lists and creates log streams. A stream is a webhook, and shares the webhook's page.
var logStreamPages = []Page{{
	Path: "/log-streams", Title: "Log streams", Section: sectionLogs, File: "log-streams", Requires: api.Do.ListWebhooks.Spec,
	Guide: "docs/customers/siem.md",
	Show:  showLogStreams, Actions: map[string]Button{"create": {api.Do.CreateWebhook.Spec, createLogStream}},
	Tasks: []Task{{api.Do.CreateWebhook.Spec, "Send logs to a SIEM: Splunk, Datadog, Microsoft Sentinel, audit log, sign-ins, stream"}},
}}

func showLogStreams(req *Request) (any, error) {
	all, err := runOp(req, api.Do.ListWebhooks, api.None{})
	all.Webhooks = slices.DeleteFunc(all.Webhooks, func(w api.Webhook) bool { return w.Format == "" })
	return webhookList{all, webhookForm{api.WebhookFields{Format: string(directory.FormatSplunk)}}}, err
}

// createLogStream does not show the signing secret, which a SIEM has no use for. Rotating it shows a new one.
func createLogStream(req *Request) (Result, error) {
	created, err := runOpWithForm(req, api.Do.CreateWebhook, req.Form)
	return Result{Text: "The log stream was added. Send a test event to check it.", Redirect: "/webhooks/" + created.ID}, err
}

// checkLogStream adds a stream that is failing, or has lost entries.
func (l *attentionList) checkLogStream(stream *api.Webhook, isFailing bool) {
	add := func(guide ui.Guide, text string) *attentionItem {
		item := l.add(warning, guide, text).link("View the log stream", l.req.URL("/webhooks/"+stream.ID))
		item.Detail = stream.Name
		return item
	}
	if isFailing {
		add("docs/customers/siem.md#when-the-siem-fails", "A log stream is failing.")
	}
	if stream.Pruned != nil {
		add("docs/customers/siem-entries.md#gaps", "A log stream has lost entries.").
			DismissKey = l.req.dismissKey("pruned " + stream.ID + " " + stream.Pruned.Last.String())
	}
}

// logStreamEvents replaces the sentences of auditEvents for an entry about a log stream.
var logStreamEvents = map[string]string{
	"webhook.changed": "{actor} saved the log stream {subject}",
	"webhook.deleted": "{actor} deleted the log stream {subject}",
	"webhook.resent":  "{actor} resent entries of the log stream {subject}",
	"webhook.retried": "{actor} retried the log stream {subject}",
	"webhook.skipped": "{actor} skipped entries of the log stream {subject}",
}

// isAboutLogStream reports whether an audit log entry's subject is a log stream. Some entries show it even after its deletion.
func (req *Request) isAboutLogStream(row *api.AuditRow) bool {
	if logStreamEvents[row.Event] == "" || req.Organization.ID == "" {
		return false
	}
	has := func(field string) bool { return findAuditChange(row, field).Field != "" }
	isSkipBeforeV043 := row.Event == "webhook.skipped" && !has("event_id") // It was recorded only for streams.
	if has("format") || has("entries") || isSkipBeforeV043 {
		return true
	}
	webhook, _ := runOpIfAllowed(req, api.Do.GetWebhook, api.None{}, row.Subject)
	return webhook.Format != ""
}
