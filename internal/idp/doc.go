// Package idp has what is known of each identity provider: one row for each, in providers.json. It says how a provider is recognized, how it
// differs from the standard, and the labels of the fields that an administrator has to fill in there.
//
// It holds only data, no rules. The SCIM service tolerates deviations by kind, not by provider: see scim/schema.
package idp
