// Package schema defines the attributes of the SCIM User and Group resources (RFC 7643 §4), and uses these definitions
// to parse, encode, project and describe resources. It never performs I/O, reads a clock or uses randomness, and it
// never keeps a password.
//
// A resource is an [Object], which maps canonical attribute names to JSON values. [Parse] creates one from the request
// of an identity provider, [Encode] and [Decode] convert it to and from its stored form, and [Marshal] encodes it for a
// response.
//
// Each deviation from the RFCs that can be tolerated in a request is a [Quirk]. A [Dialect] is the set of quirks that a
// connection may use, and each use is reported as a [QuirkUse].
//
// An organization's custom schemas are parsed by [ParseExtension] and added to a [ResourceType] by [ResourceType.With].
// All other behavior is derived from the resource type.
package schema
