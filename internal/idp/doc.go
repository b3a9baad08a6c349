// Package idp describes the known identity providers, with one entry for each in providers.json. An entry specifies how
// to recognize the identity provider, how it deviates from the standards, and the labels of the fields that an
// administrator must fill in.
//
// The package holds only data. The SCIM service tolerates deviations by type, regardless of the identity provider (see
// scim/schema).
package idp
