// Package feed generates the events of the change feed. For each record that a command touched, it compares the states
// before and after the command. The package never influences what a command does.
package feed
