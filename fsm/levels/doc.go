// Package levels names the versions of the ledger's formats and rules. A region's level rises in one step, from that of
// one release to that of a later one, so released data has no level in between.
package levels
