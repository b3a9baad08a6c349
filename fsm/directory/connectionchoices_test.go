package directory_test

import (
	"reflect"
	"testing"

	"domicile/fsm/directory"
)

// Activating a connection request applies only the settings that the request changes. All other settings keep their
// current values.
func TestConnectionRequestChoices_mergeKeepsUnchangedSettings(t *testing.T) {
	current := directory.ConnectionRequestChoices{
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	}
	// These fields have no counterpart in the current settings.
	skipped := map[string]bool{"ClientSecret": true, "SecretExpires": true, "DirectorySync": true, "Kept": true, "Sets": true}
	seen := 0
	for _, field := range reflect.VisibleFields(reflect.TypeFor[directory.ConnectionRequestChoices]()) {
		fields := []reflect.StructField{field}
		if field.Name == "Phone" || field.Name == "SAML" || field.Name == "Groups" {
			fields = reflect.VisibleFields(field.Type)
			for i := range fields {
				fields[i].Index = append(append([]int{}, field.Index...), fields[i].Index...)
			}
		}
		if field.Anonymous || skipped[field.Name] {
			continue
		}
		for _, field := range fields {
			if field.Name == "Expires" { // follows from the certificates
				continue
			}
			seen++
			requested, later := current, current
			mutateChoiceField(t, &requested, field.Index)
			requested.MarkUnchanged(&current)
			if got := requested.MergeWith(&current); !reflect.DeepEqual(got, requested) {
				t.Errorf("the requested change of %s was lost: %+v", field.Name, got)
			}
			unchanged := current
			unchanged.MarkUnchanged(&current)
			mutateChoiceField(t, &later, field.Index)
			later.Kept = unchanged.Kept
			if got := unchanged.MergeWith(&later); !reflect.DeepEqual(got, later) {
				t.Errorf("a concurrent change of %s was overwritten: %+v", field.Name, got)
			}
		}
	}
	if seen < 16 {
		t.Errorf("checked only %d fields", seen)
	}
}

func mutateChoiceField(t *testing.T, c *directory.ConnectionRequestChoices, index []int) {
	t.Helper()
	switch value := reflect.ValueOf(c).Elem().FieldByIndex(index); value.Kind() {
	case reflect.String:
		value.SetString("other")
	case reflect.Bool:
		value.SetBool(true)
	case reflect.Int64:
		value.SetInt(7)
	case reflect.Slice:
		value.Set(reflect.ValueOf([]string{"other"}))
	case reflect.Struct:
		mutateChoiceField(t, c, append(index[:len(index):len(index)], 0))
	default:
		t.Fatalf("unsupported field kind %s", value.Kind())
	}
}

// A request from release 0.5 always specified every setting, so its values must be applied. Empty organization settings
// must be ignored, because the owner may have left them empty by accident.
func TestConnectionRequestChoices_mergesLegacyRequest(t *testing.T) {
	current := directory.ConnectionRequestChoices{
		ConnectionSettings: directory.ConnectionSettings{Prompt: "login", JustInTime: true, Groups: directory.GroupClaim{Name: "groups"}},
		BreakGlass:         []string{"it@acme.example"},
		Phone:              directory.PhonePolicy{MayChange: true, MustConfirm: true},
	}
	legacy := directory.ConnectionRequestChoices{Issuer: "https://idp.example"}
	want := legacy
	want.BreakGlass, want.Phone, want.Groups = current.BreakGlass, current.Phone, current.Groups
	if got := legacy.MergeWith(&current); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}
