package dev

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"domicile/internal/api"
	"domicile/test/region"
)

func (o *Options) receiverAddr() string { return region.LoopbackAddress(o.BasePort + 204) }

// startReceiver accepts and discards whatever the sample's webhooks and log streams send.
func (in *installation) startReceiver() error {
	listener, err := net.Listen("tcp", in.receiverAddr())
	if err != nil {
		return fmt.Errorf("cannot start the receiver for webhooks: %w", err)
	}
	in.serve(listener, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	return nil
}

// sampleDeliveries is the number of past events that the sample's webhook is sent.
const sampleDeliveries = 15

// addSampleWebhooks gives an organization a log stream and a webhook, which both have deliveries soon.
func (in *installation) addSampleWebhooks(ctx context.Context, admin client, organization string) error {
	path, receiver := "/organizations/"+organization, "http://"+in.receiverAddr()
	stream := map[string]string{"name": "Splunk", "url": receiver + "/services/collector/event", "format": "splunk"}
	if _, err := createWebhook(ctx, admin, path+"/webhooks", stream); err != nil {
		return err
	}
	webhook, err := createWebhook(ctx, admin, path+"/webhooks", map[string]string{"name": "Helpdesk", "url": receiver + "/events"})
	if err != nil {
		return err
	}
	var first api.Events
	query := fmt.Sprintf("/events?last=%d&page_size=1", sampleDeliveries+1)
	if err := admin.do(ctx, http.MethodGet, path+query, nil, &first); err != nil {
		return err
	}
	return admin.do(ctx, http.MethodPost, path+"/webhooks/"+webhook+"/replay?after="+first.Next, nil, nil)
}

func createWebhook(ctx context.Context, admin client, path string, fields map[string]string) (id string, err error) {
	return admin.create(ctx, path, fields, func() (string, error) {
		var found api.Webhooks
		err := admin.do(ctx, http.MethodGet, path, nil, &found)
		for _, webhook := range found.Webhooks {
			if webhook.Name == fields["name"] {
				return webhook.ID, nil
			}
		}
		return "", err
	})
}
