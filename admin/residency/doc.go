// Package residency tells an auditor where a region's data is: on which nodes, under which keys, and whom the nodes call. It also seals stored
// secrets with a new key.
//
// It never guesses: a node or a backup that does not answer is named as unknown.
package residency
