package node

import (
	"context"
	"net/http"

	"domicile/admin/phone"
	"domicile/cluster"
	"domicile/fsm/directory"
	"domicile/mail"
)

// A restored region is in quiet mode: it sends nothing until an operator confirms that it is the production region. The
// leader's jobs wait for that confirmation (see jobs.Deps.Quiet). The code in this file blocks the remaining outgoing
// calls, which are triggered by incoming requests.

var errQuiet = directory.Errorf(directory.KindConflict, "",
	"this region is in quiet mode after a restore and sends no emails, webhooks or logout requests. If this is the production region, run 'domicile quiet end' as an operator")

func blockEmailInQuietMode(
	node *cluster.Node, send func(context.Context, mail.Message) error,
) func(context.Context, mail.Message) error {
	return func(ctx context.Context, email mail.Message) error {
		if node.IsQuiet() {
			return errQuiet
		}
		return send(ctx, email)
	}
}

// quietModePhoneSender sends text messages unless the region is in quiet mode.
type quietModePhoneSender struct {
	node *cluster.Node
	next phone.Sender
}

// Send implements phone.Sender.
func (p quietModePhoneSender) Send(ctx context.Context, m phone.Message) error {
	if p.node.IsQuiet() {
		return errQuiet
	}
	return p.next.Send(ctx, m)
}

// blockRequestsInQuietMode returns a copy of client that fails all requests while the region is in quiet mode.
func blockRequestsInQuietMode(node *cluster.Node, client *http.Client) *http.Client {
	wrapped := *client
	wrapped.Transport = quietModeTransport{node, client.Transport}
	return &wrapped
}

type quietModeTransport struct {
	node *cluster.Node
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t quietModeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.node.IsQuiet() {
		return nil, errQuiet
	}
	return t.next.RoundTrip(r)
}
