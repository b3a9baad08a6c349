// Package conformance replays the scripted SCIM request sequences (conversations) of scim/scimtest against a follower
// in a region of three real nodes. Each conversation runs twice: once with the SCIM profile that it specifies, and once
// with the strict profile. The results are printed per identity provider and per RFC section.
//
// The tests use only HTTP responses and never inspect the internals of a node.
package conformance
