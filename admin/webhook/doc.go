// Package webhook delivers the event feed to URLs that customers configure, as JSON that is signed according to
// Standard Webhooks. Each event is delivered at least once, in order. Apart from test events and snapshot notices, it
// sends only events from the feed.
package webhook
