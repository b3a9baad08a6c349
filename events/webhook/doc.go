// Package webhook delivers the event feed to URLs that customers configure. Events are sent as JSON and signed
// according to the Standard Webhooks specification. Each event is delivered at least once, in order. Apart from test
// events and notices of missed events, only events from the feed are sent.
//
// A log stream is a webhook for a SIEM. It shares the sender, the cursor and the retries. It differs in that it sends batches, adds names
// and a secret header, and neither skips nor reorders anything.
package webhook
