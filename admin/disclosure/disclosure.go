package disclosure

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// CanRead reports whether the caller may read an attribute, assuming that it is not withheld. An API key may read only
// the attributes on its list.
func CanRead(call api.Call, name string) bool {
	return len(call.Rights) == 0 || directory.ListsAttribute(call.Attributes, name)
}

// CheckList validates the list of attributes that the caller grants to an application, API key or webhook. before is
// the previous list. It returns KindForbidden if an API key adds an attribute that it cannot read itself.
func CheckList(call api.Call, list, before []string) error {
	if err := directory.ValidateAttributes("attributes", list); err != nil {
		return err
	}
	for _, name := range list {
		if !directory.ListsAttribute(before, name) && !CanRead(call, name) {
			return directory.Errorf(directory.KindForbidden, "attributes",
				"this API key cannot grant the attribute %s because it cannot read that attribute itself", name)
		}
	}
	return nil
}
