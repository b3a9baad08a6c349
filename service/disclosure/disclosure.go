package disclosure

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// CanReadAttribute reports whether the caller may read an attribute. It does not consider whether the attribute is withheld. An
// API key may read only the attributes that were granted to it.
func CanReadAttribute(call api.Call, name string) bool {
	return len(call.Permissions) == 0 || directory.ContainsAttribute(call.Attributes, name)
}

// ValidateAttributeListChange validates a change to the list of attributes granted to an application, API key or
// webhook. It returns KindForbidden if the caller is an API key and tries to add an attribute that it cannot read
// itself.
func ValidateAttributeListChange(call api.Call, list, before []string) error {
	if err := directory.ValidateAttributes("attributes", list); err != nil {
		return err
	}
	for _, name := range list {
		if !directory.ContainsAttribute(before, name) && !CanReadAttribute(call, name) {
			return directory.Errorf(directory.KindForbidden, "attributes",
				"this API key cannot read the attribute %s and therefore cannot grant access to it", name)
		}
	}
	return nil
}
