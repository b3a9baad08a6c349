// Package statetest lets tests search everything that a ledger stores. It never changes a view.
package statetest
