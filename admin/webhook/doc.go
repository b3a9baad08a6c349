// Package webhook sends signed JSON to addresses that customers choose (Standard Webhooks), and delivers the event feed:
// each event at least once, in order.
// It never sends an event that is not in the feed.
package webhook
