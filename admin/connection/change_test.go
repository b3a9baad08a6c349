package connection

import (
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// Every field that can appear in a connection request's list of changes must have a label in the console.
func TestDiffConnectionRequest_everyFieldHasLabel(t *testing.T) {
	all := slices.Concat(connectionDisplayFields(new(directory.Connection)),
		organizationDisplayFields(nil, nil, directory.PhonePolicy{}))
	request := &directory.ConnectionRequest{
		ConnectionRequestChoices: directory.ConnectionRequestChoices{DirectorySync: true, ClientSecret: []byte("x")},
	}
	for _, change := range diffConnectionRequest(request, nil, new(directory.Organization)) {
		all = append(all, displayField{name: change.Field})
	}
	for _, f := range all {
		if label := ui.New().LanguageFor("en", "").Label(f.name); label == f.name {
			t.Errorf("%s has no label", f.name)
		}
	}
}
