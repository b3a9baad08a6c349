// Package jobs runs the background jobs that are needed once per region rather than once per node. Only the leader runs
// them. A slow or failing job, mail server or application never blocks another job or stops the node.
//
// Emails and logout notifications for applications are stored in the ledger as outbox messages (directory.Message).
// Each message is written together with the change that causes it, delivered at least once, and then acknowledged.
// Emails about directory sync failures are an exception: they are batched and do not use the outbox.
package jobs
