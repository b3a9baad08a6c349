// Package agreement holds the rules by which nodes compare their data: a history of checksums, and the count of the voters'
// responses. It never talks to a node and never acts on a result; package cluster does both.
package agreement
