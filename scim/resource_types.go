package scim

import (
	"fmt"
	"strings"
	"sync"
	"unicode"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// resourceTypes holds the resource types of an organization: the standard ones, extended by the organization's own
// schemas. It is immutable.
type resourceTypes struct {
	version uint64 // the SchemasVersion of the organization when these types were built
	byKind  [kinds]*schema.ResourceType
	// returnsAll is true if every stored attribute is returned by default.
	returnsAll bool
	// secrets holds the case-folded names of the attributes that are never returned. The set is small.
	secrets map[string]bool
}

func newResourceTypes(version uint64, byKind [kinds]*schema.ResourceType) *resourceTypes {
	t := &resourceTypes{version: version, byKind: byKind, returnsAll: true, secrets: make(map[string]bool)}
	for _, rt := range byKind {
		t.returnsAll = t.returnsAll && schema.NewProjection(rt, nil, nil).IncludesAll()
		t.collectSecretNames(rt.Core.Attributes)
		for _, extension := range rt.Extensions {
			t.collectSecretNames(extension.Schema.Attributes)
		}
	}
	return t
}

func (t *resourceTypes) collectSecretNames(attributes []schema.Attribute) {
	for i := range attributes {
		a := &attributes[i]
		if a.Returned == schema.ReturnedNever || a.Mutability == schema.WriteOnly {
			t.secrets[schema.Fold(a.Name)] = true
		}
		t.collectSecretNames(a.SubAttributes)
	}
}

// mentionsSecret reports whether a name, path or filter refers to an attribute that is never returned.
func (t *resourceTypes) mentionsSecret(text string) bool {
	isSeparator := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '_' && c != '-' && c != '$'
	}
	for word := range strings.FieldsFuncSeq(text, isSeparator) {
		if t.secrets[schema.Fold(word)] {
			return true
		}
	}
	return false
}

// maxDocument is the maximum size of a stored document in bytes. Resources are not meant to hold files.
const maxDocument = 256 << 10

// encodeResource returns the stored form of a resource, if it has at most limit bytes.
func (t *resourceTypes) encodeResource(kind Kind, o schema.Object, limit int) (string, error) {
	document := schema.Encode(t.byKind[kind], o)
	if len(document) > limit {
		return "", directory.Errorf(directory.KindTooLarge, "", "the %s would be too large (%d bytes, limit %d)",
			kind, len(document), limit)
	}
	return string(document), nil
}

// maxCachedTypes is the maximum number of organizations in the cache. Rebuilding an entry takes well under a
// millisecond.
const maxCachedTypes = 1000

// typeCache caches the resource types of organizations with custom schemas. All other organizations share the standard
// types.
type typeCache struct {
	standard *resourceTypes

	mu      sync.RWMutex // guards entries
	entries map[directory.OrganizationID]*resourceTypes
}

func newTypeCache() typeCache {
	return typeCache{
		standard: newResourceTypes(0, [kinds]*schema.ResourceType{Users: schema.User(), Groups: schema.Group()}),
		entries:  make(map[directory.OrganizationID]*resourceTypes),
	}
}

func (c *typeCache) isStandard(rt *schema.ResourceType) bool {
	return rt == c.standard.byKind[Users] || rt == c.standard.byKind[Groups]
}

// get returns the resource types for the organization's schemas. It fails only if the ledger contains a schema that
// cannot be parsed, which is an internal error.
func (c *typeCache) get(o *state.Organization) (*resourceTypes, error) {
	if o.SchemaCount() == 0 {
		return c.standard, nil
	}
	org, version := o.Record().ID, o.SchemasVersion()
	c.mu.RLock()
	t := c.entries[org]
	c.mu.RUnlock()
	if t != nil && t.version == version {
		return t, nil
	}
	t, err := c.build(o)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached := c.entries[org]; cached == nil || cached.version < version {
		if len(c.entries) >= maxCachedTypes {
			clear(c.entries)
		}
		c.entries[org] = t
	}
	return t, nil
}

func (c *typeCache) build(o *state.Organization) (*resourceTypes, error) {
	byKind := c.standard.byKind
	for stored := range o.Schemas() {
		extension, err := schema.ParseExtension([]byte(stored.Document))
		if err != nil {
			return nil, fmt.Errorf("cannot parse schema %s of organization %s: %w", stored.URN, o.Record().ID,
				directory.Errorf(directory.KindInternal, "", "%v", err))
		}
		for kind := range byKind {
			if Kind(kind).String() == stored.Resource {
				byKind[kind] = byKind[kind].With(schema.Extension{Schema: extension})
			}
		}
	}
	return newResourceTypes(o.SchemasVersion(), byKind), nil
}
