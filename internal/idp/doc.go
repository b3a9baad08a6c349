// Package idp describes the known identity providers. Each one has an entry in providers.json, which specifies how to
// recognize it and how it deviates from the standards. The entry also has the labels of the fields that an
// administrator must fill in.
//
// The package holds only data. SCIM deviations are not listed per identity provider: the SCIM service tolerates each
// kind of deviation from any client (see scim/schema).
package idp
