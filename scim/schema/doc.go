// Package schema defines the attributes of the SCIM User and Group resources (RFC 7643 §4). It uses these definitions
// to parse, encode, project and describe resources. It never performs I/O, reads a clock, uses randomness or retains a
// password.
//
// A resource is an [Object], which maps canonical attribute names to JSON values. [Parse] creates a resource from an
// identity provider's request. [Encode] and [Decode] convert a resource to and from its stored form, and [Marshal]
// encodes it for a response.
//
// A [Quirk] is a deviation from the RFCs that can be tolerated in a request. A [Dialect] is the set of quirks that a
// client may use. Each use of a quirk is reported as a [QuirkUse].
//
// An organization's custom schemas are parsed by [ParseExtension] and added to a [ResourceType] by [ResourceType.With].
// All other behavior is derived from the resource type.
package schema
