// Package jobs runs the background jobs that are needed once per region rather than once per node. Only the leader runs
// them. A failing or slow job, mail server or application never blocks another job or stops the node.
//
// Emails and logout notifications to applications are outbox messages in the ledger (directory.Message). They are
// written together with the change that causes them, delivered at least once, and then acknowledged. Emails about
// directory sync failures are batched instead.
package jobs
