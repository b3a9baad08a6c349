package directory

import "strings"

const (
	// MaxSchemas is the maximum number of extension schemas per organization.
	MaxSchemas = 20
	// MaxSchemaDocument is the maximum size of a schema document, in bytes.
	MaxSchemaDocument = 32 << 10

	maxURNLength = 255
)

// Schema is an organization's custom extension schema (RFC 7643 §3.3). The schema document is interpreted by the SCIM
// service.
type Schema struct {
	URN      string // must satisfy IsURN; unique in the organization, ignoring case
	Resource string // "User" or "Group"
	Document string // canonical JSON
	Created  Time
	Modified Time
	Version  uint64
}

// Validate checks the schema's fields, but not the content of its document.
func (s *Schema) Validate() error {
	if !IsURN(s.URN) {
		return Errorf(KindInvalid, "id", "id must be a URN of at most %d characters", maxURNLength)
	}
	if isStandardURN(s.URN) {
		return Errorf(KindInvalid, "id", "%s is reserved by the SCIM standard", s.URN)
	}
	if !IsExtensible(s.Resource) {
		return Errorf(KindInvalid, "resource", "resource must be User or Group")
	}
	if len(s.Document) > MaxSchemaDocument {
		return Errorf(KindTooLarge, "", "a schema must be at most %d bytes", MaxSchemaDocument)
	}
	return nil
}

// IsExtensible reports whether the resource type supports extension schemas.
func IsExtensible(resource string) bool { return resource == "User" || resource == "Group" }

// IsURN reports whether text has a URN prefix (RFC 8141 §2) and needs no escaping in JSON. Only visible ASCII
// characters other than quotes and backslashes are allowed. This rule must not change, because the ledger depends on
// it.
func IsURN(text string) bool {
	if len(text) > maxURNLength {
		return false
	}
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c >= 0x7f || c == '"' || c == '\\' {
			return false
		}
	}
	scheme, rest, _ := strings.Cut(text, ":")
	namespace, name, _ := strings.Cut(rest, ":")
	return strings.EqualFold(scheme, "urn") && len(namespace) >= 2 && name != ""
}

// isStandardURN reports whether RFC 7643 or RFC 7644 defines the URN. Other names under urn:ietf:params:scim are
// allowed, because IdPs suggest such names for extensions.
func isStandardURN(urn string) bool {
	urn = strings.ToLower(urn)
	return strings.HasPrefix(urn, "urn:ietf:params:scim:schemas:core:") ||
		strings.HasPrefix(urn, "urn:ietf:params:scim:api:") ||
		urn == "urn:ietf:params:scim:schemas:extension:enterprise:2.0:user"
}
