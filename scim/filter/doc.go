// Package filter parses the filter and path syntax of RFC 7644 §3.4.2.2 and §3.5.2, resolves attribute names against a
// resource type, and matches resources against filters. A filter that cannot be evaluated exactly causes an error,
// instead of silently matching everything or nothing.
//
// The RFC is ambiguous on two points, which this package interprets as follows. First, "ne" is the negation of "eq", so
// it matches resources that lack the attribute. Second, a multi-valued attribute matches if any of its values matches.
package filter
