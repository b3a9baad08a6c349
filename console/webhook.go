package console

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// webhookPage is the page of one webhook or log stream. It shows the state and the deliveries or, depending on the query, one
// delivery or the settings.
type webhookPage struct{ do api.WebhookOperations }

func newWebhookPage(do api.WebhookOperations) Page {
	p := webhookPage{do}
	return Page{
		Path: "/webhooks/:id", Title: "Webhook", Parent: "/webhooks", File: "webhook", Requires: do.GetWebhook.Spec,
		Guide: "docs/customers/webhooks.md", Adapt: p.adapt, Show: p.show, Actions: p.buttons(), CallsExternalHost: true,
		Name: nameFrom(do.GetWebhook, func(_ *Request, w api.Webhook) string { return w.Name }),
	}
}

func (p webhookPage) adapt(req *Request, page *Page) {
	switch {
	case req.Query.Has("delivery"):
		page.File = "webhook-delivery"
	case req.Query.Has("settings"), req.Form.Get("do") == "save":
		page.File = "webhook-settings"
	}
	if webhook, _ := runOp(req, p.do.GetWebhook, api.None{}, req.ID); webhook.Format != "" { // The page itself reports an error.
		page.Title, page.Parent, page.Guide = "Log stream", "/log-streams", "docs/customers/siem.md"
	}
}

// webhookData is the template data for the page.
type webhookData struct {
	api.Webhook
	InitialValues webhookForm
	FailedTest    *api.Delivery // set after a test event that the receiver did not accept
	Opened        *deliveryView // the delivery that the query names; nil if there is none, or it is no longer kept
}

// deliveryView is a delivery with its events.
type deliveryView struct {
	api.Delivery
	Events                           []deliveredEvent
	NeedsLogs, HasNoEvent, CanResend bool
}

type deliveredEvent struct {
	api.Event
	JSON string
}

func (p webhookPage) show(req *Request) (any, error) { return p.load(req) }

func (p webhookPage) load(req *Request) (webhookData, error) {
	webhook, err := runOp(req, p.do.GetWebhook, api.None{}, req.ID)
	data := webhookData{Webhook: webhook, InitialValues: webhookForm{webhook.WebhookFields}}
	if i := slices.IndexFunc(webhook.Deliveries, func(d api.Delivery) bool { return d.ID == req.Query.Get("delivery") }); i >= 0 {
		data.Opened, err = loadDelivery(req, webhook.Deliveries[i])
	}
	return data, err
}

func loadDelivery(req *Request, delivery api.Delivery) (*deliveryView, error) {
	details, err := req.Console.GetWebhookDelivery(req, req.NewCall(req.ID, delivery.ID))
	if directory.KindOf(err) == directory.KindNotFound { // Newer deliveries have just taken its place.
		return nil, nil
	}
	view := &deliveryView{Delivery: delivery, NeedsLogs: details.NeedsLogs, HasNoEvent: details.HasNoEvent, CanResend: details.CanResend}
	for _, event := range details.Events {
		text, jsonErr := json.MarshalIndent(event, "", "  ")
		view.Events, err = append(view.Events, deliveredEvent{event, string(text)}), cmp.Or(err, jsonErr)
	}
	return view, err
}

// visibleDeliveries is the number of deliveries that the page lists before the reader asks for more.
const visibleDeliveries = 10

// deliveryRow is a delivery in the page's list.
type deliveryRow struct {
	api.Delivery
	Response webhookResponse
}

// NewerDeliveries returns the deliveries that are listed at once, and OlderDeliveries the rest.
func (d webhookData) NewerDeliveries() []deliveryRow {
	return toDeliveryRows(d.Deliveries[:min(len(d.Deliveries), visibleDeliveries)])
}

func (d webhookData) OlderDeliveries() []deliveryRow {
	return toDeliveryRows(d.Deliveries[min(len(d.Deliveries), visibleDeliveries):])
}

func toDeliveryRows(deliveries []api.Delivery) (rows []deliveryRow) {
	for _, d := range deliveries {
		rows = append(rows, deliveryRow{d, newWebhookResponse(d.Status, d.Problem)})
	}
	return rows
}

// webhookResponse is the result of an attempt.
type webhookResponse struct {
	Status     string // such as "503 Service Unavailable"; empty if there was no response
	Problem    string
	IsAccepted bool
}

func newWebhookResponse(status int, problem string) webhookResponse {
	response := webhookResponse{Problem: problem, IsAccepted: status/100 == 2}
	if status != 0 {
		response.Status = strings.TrimSpace(strconv.Itoa(status) + " " + http.StatusText(status))
	}
	return response
}

// Response lets a template describe the status and the problem of a delivery or an outage.
func (webhookData) Response(status int, problem string) webhookResponse {
	return newWebhookResponse(status, problem)
}
