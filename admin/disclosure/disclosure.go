package disclosure

import (
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// CanRead reports whether the caller may have an attribute that is not withheld: a key only if it is on its list.
func CanRead(call api.Call, name string) bool {
	return len(call.Rights) == 0 || directory.ListsAttribute(call.Attributes, name)
}

// CheckList checks a new list of attributes that the caller gives an application, key or webhook. A key cannot pass on attributes that it
// does not get itself. Errors: KindInvalid, KindTooLarge, KindForbidden.
func CheckList(call api.Call, list, before []string) error {
	if err := directory.ValidateAttributes("attributes", list); err != nil {
		return err
	}
	for _, name := range list {
		if !directory.ListsAttribute(before, name) && !CanRead(call, name) {
			return directory.Errorf(directory.KindForbidden, "attributes", "the key that asks does not get the attribute %s, and cannot give it", name)
		}
	}
	return nil
}
