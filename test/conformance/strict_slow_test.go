//go:build slow

package conformance

import (
	"slices"

	"domicile/scim/scimtest"
)

// A strictRejection describes how the strict profile must respond to a step that relies on an identity provider's
// quirk.
type strictRejection struct {
	conversation string
	step         string
	status       int // 2xx if the request succeeds but the quirk is not applied
	scimType     string
}

// strictRejections lists every step whose response differs between the strict and interop profiles. Under the strict
// profile, each listed step must get exactly the listed response, and all other steps must pass.
var strictRejections = []strictRejection{
	{"entra-02-create-default-mapping", "match by externalId unquoted", 400, "invalidFilter"},
	{"interop-01-filtered-path-upsert", "upsert by replace", 400, "noTarget"},
	{"interop-02-restore-inactive", "restore", 409, "uniqueness"},
	{"interop-03-missing-schemas", "create without schemas", 400, "invalidSyntax"},
	{"interop-03-missing-schemas", "replace without schemas", 400, "invalidSyntax"},
	{"interop-03-missing-schemas", "patch without schemas", 400, "invalidSyntax"},
	{"interop-03-missing-schemas", "search without schemas", 400, "invalidSyntax"},
	{"interop-03-missing-schemas", "patch that names another schema", 400, "invalidSyntax"},
	{"interop-03-missing-schemas", "bulk without schemas", 400, "invalidSyntax"},
	{"interop-04-extra-members", "with id and name", 400, "invalidSyntax"},
	{"interop-05-put-keeps-external-id", "put without externalId", 200, ""},
	{"interop-06-loose-values", "an object for a text", 400, "invalidValue"},
	{"interop-06-loose-values", "JSON within a text", 400, "invalidValue"},
	{"interop-06-loose-values", "manager as a list", 400, "invalidValue"},
	{"interop-06-loose-values", "manager as text", 400, "invalidValue"},
	{"interop-09-value-of-remove", "a text in place of the list", 400, "invalidValue"},
	{"interop-09-value-of-remove", "the same in a PUT", 400, "invalidValue"},
	{"interop-10-filters", "typographic quotes", 400, "invalidFilter"},
	{"field-13-emails-as-text", "change", 400, "invalidValue"},
	{"field-13-emails-as-text", "still the address at work", 200, ""},
}

// isExpectedRejection reports whether a failure under the strict profile is listed in strictRejections and has the
// expected status and scimType.
func isExpectedRejection(f scimtest.Failure) bool {
	i := slices.IndexFunc(strictRejections, func(r strictRejection) bool {
		return r.conversation == f.Conversation && r.step == f.Step
	})
	if i < 0 {
		return false
	}
	want := strictRejections[i]
	return f.Response.Status == want.status && f.Response.ScimType == want.scimType &&
		(want.status < 300) == (f.Response.Detail == "")
}
