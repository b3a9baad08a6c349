// Package agreement implements the rules that nodes use to compare their data. It keeps a history of checksums and
// counts the responses of the voters. It never contacts a node or acts on a result; package cluster does both.
package agreement
