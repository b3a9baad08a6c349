// Package residency reports to auditors where a region's data is: which nodes store it, which keys encrypt it, and
// which hosts the nodes connect to. It also re-encrypts stored secrets with a new key.
//
// A report never guesses. Nodes that do not respond and backups that cannot be read are listed as unknown.
package residency
