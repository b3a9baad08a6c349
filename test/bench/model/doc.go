// Package model builds the ledger of a SaaS with many small organizations, a few large ones and a year of history. It applies real
// commands to a real state machine, on a fake clock. Shape.BackfillAge has the one exception.
//
// Everything that happens in the model is a function of its shape and of the time. A ledger that was built earlier can therefore be
// continued up to the present, and a benchmark knows every user and token without reading the ledger.
package model
