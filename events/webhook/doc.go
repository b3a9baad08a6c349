// Package webhook delivers the event feed to URLs that customers configure. Events are sent as JSON and signed
// according to the Standard Webhooks specification. Each event is delivered at least once, in order. Apart from test
// events and snapshot notices, only events from the feed are sent.
package webhook
