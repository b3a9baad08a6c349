package console

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func (p webhookPage) buttons() map[string]Button {
	do := p.do
	return map[string]Button{
		"save": {do.UpdateWebhook.Spec, p.choose(
			newFormAction(do.UpdateWebhook, Result{Text: "The webhook was updated."}),
			newFormAction(do.UpdateWebhook, Result{Text: "The log stream was updated."}))},
		"pause":  {do.UpdateWebhook.Spec, p.setPaused(true, Result{Text: "Delivery was paused."})},
		"start":  {do.UpdateWebhook.Spec, p.setPaused(false, Result{Text: "Delivery continues where it stopped."})},
		"rotate": {do.RotateWebhookSecret.Spec, newWebhookSecretAction(do.RotateWebhookSecret)},
		"finish": newButton(do.FinishWebhookRotation,
			Result{Text: "The rotation is complete. Events are now signed only with the new secret."}),
		"test":       {do.TestWebhook.Spec, p.sendTestEvent},
		"retry":      {do.ReplayWebhook.Spec, p.replay(api.WebhookReplay{Retry: true}, Result{Text: "The next attempt starts now."})},
		"skip":       {do.ReplayWebhook.Spec, p.skip(Result{Text: "The event was skipped."})},
		"skip-batch": {do.ReplayWebhook.Spec, withConfirmation(confirmSkipBatch, p.skip(Result{Text: "The batch was skipped."}))},
		"resend": {do.ReplayWebhook.Spec, withConfirmation(confirmResendAll,
			p.replay(api.WebhookReplay{After: "oldest"}, Result{Text: "The earlier entries are being sent."}))},
		"resend-from": {do.ReplayWebhook.Spec, p.choose(
			withConfirmation(confirmResendEvents, p.resendFromDelivery), withConfirmation(confirmResendEntries, p.resendFromDelivery))},
		"delete": {do.DeleteWebhook.Spec, p.choose(
			withConfirmation(confirmDeleteWebhook,
				newButtonAction(do.DeleteWebhook, Result{Text: "The webhook was deleted.", Redirect: "/webhooks"})),
			withConfirmation(confirmDeleteLogStream,
				newButtonAction(do.DeleteWebhook, Result{Text: "The log stream was deleted.", Redirect: "/log-streams"})))},
	}
}

// choose returns an action whose texts depend on whether the page shows a webhook or a log stream.
func (p webhookPage) choose(forWebhook, forStream Action) Action {
	return func(req *Request) (Result, error) {
		webhook, err := runOp(req, p.do.GetWebhook, api.None{}, req.ID)
		if err != nil {
			return Result{}, err
		}
		if webhook.Format != "" {
			return forStream(req)
		}
		return forWebhook(req)
	}
}

func (p webhookPage) setPaused(isPaused bool, result Result) Action {
	return func(req *Request) (Result, error) {
		patch, err := api.NewPatch[api.WebhookInput](map[string]bool{"paused": isPaused})
		if err == nil {
			_, err = runOp(req, p.do.UpdateWebhook, patch, req.ID)
		}
		return result, err
	}
}

func (p webhookPage) replay(in api.WebhookReplay, result Result) Action {
	return func(req *Request) (Result, error) {
		_, err := runOp(req, p.do.ReplayWebhook, in, req.ID)
		return result, err
	}
}

// skip skips the event or batch that the page showed.
func (p webhookPage) skip(result Result) Action {
	return func(req *Request) (Result, error) {
		shown := req.Form.Get("event")
		if shown == "" { // Without an ID, the operation would skip whatever fails now.
			return Result{}, directory.OutdatedSkipError()
		}
		return p.replay(api.WebhookReplay{Skip: true, Event: shown}, result)(req)
	}
}

func (p webhookPage) resendFromDelivery(req *Request) (Result, error) {
	in := api.WebhookReplay{FromDelivery: req.Form.Get("from_delivery")}
	return p.replay(in, Result{Text: "This delivery and all later ones will be sent again."})(req)
}

func (p webhookPage) sendTestEvent(req *Request) (Result, error) {
	delivery, err := runOp(req, p.do.TestWebhook, api.None{}, req.ID)
	if err == nil && (delivery.Status/100 != 2 || delivery.Problem != "") {
		data, err := p.load(req)
		data.FailedTest = &delivery
		return Result{File: "webhook", Data: data}, err
	}
	return Result{Text: "Response: %d after %d ms.", Args: []any{delivery.Status, delivery.DurationMillis}}, err
}

var (
	confirmDeleteWebhook = confirmPrompt{
		Title: "Delete the webhook?", Text: "Events will no longer be sent to its URL.", Button: "Delete",
	}
	confirmDeleteLogStream = confirmPrompt{
		Title: "Delete the log stream?", Text: "Your SIEM will no longer receive entries.", Button: "Delete",
	}
	confirmSkipBatch = confirmPrompt{
		Title: "Skip the batch?", Text: "Your SIEM will not receive the entries of this batch.", Button: "Skip",
	}
	confirmResendAll = confirmPrompt{
		Title: "Send the earlier entries?", Button: "Send",
		Text: "The stream starts again with the oldest entry that the logs still have. Your SIEM gets some entries twice.",
	}
	confirmResendEvents = confirmPrompt{
		Title: "Resend from here?", Button: "Send",
		Text: "Your application gets this event and all later ones again, with the same IDs.",
	}
	confirmResendEntries = confirmPrompt{
		Title: "Resend from here?", Button: "Send",
		Text: "Your SIEM gets this batch and all later entries again, with the same IDs.",
	}
)
