// Package jobs runs background jobs that are needed once per region, not once per node. The leader runs them from a table of
// jobs.
// It never runs a job on a node that does not lead, and never lets one job, the mail server or an application block another
// job or stop the node.
//
// Mails and logouts at applications are messages in the ledger (directory.Message): written with the change that causes
// them, delivered at least once, and acknowledged afterwards. Mails about failed directory sync are collected instead.
package jobs
