// Package feed generates the events of the change feed by comparing the records that a command touched before and after
// the command. It never influences what a command does.
package feed
