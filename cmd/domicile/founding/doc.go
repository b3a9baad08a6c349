// Package founding founds a region on an operator's request. It tells one empty node to found the region, waits until
// the others have joined, and keeps a record, so that a later run completes that founding and never starts a second one.
// It reaches the nodes only through their peer ports.
package founding
