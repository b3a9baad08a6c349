package disclosure

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// CanRead reports whether the caller may read an attribute. It does not consider whether the attribute is withheld. An
// API key may read only the attributes that were granted to it.
func CanRead(call api.Call, name string) bool {
	return len(call.Rights) == 0 || directory.ListsAttribute(call.Attributes, name)
}

// CheckList validates a change to the attribute list of an application, API key or webhook. It returns KindForbidden if
// the caller is an API key and adds an attribute that the key itself cannot read.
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
