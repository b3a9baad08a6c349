// Package conflict gives a conflict its stable code, finds the resource that is in the way, and decides who may learn that
// resource's ID.
//
// The ledger stores its errors, and their bytes never change. So the node that serves a request adds the code afterward,
// from the command and the field that the ledger rejected. The package never decides whether there is a conflict.
package conflict
