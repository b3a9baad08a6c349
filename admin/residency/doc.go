// Package residency creates reports that show auditors where a region's data is: which nodes store it, which keys
// encrypt it, and which hosts the nodes connect to. It also re-encrypts stored secrets with a new key.
//
// A report contains only verified facts. Unresponsive nodes and unreadable backups are listed as unknown.
package residency
