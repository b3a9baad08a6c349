package connection

import (
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// Each field that a review shows has words in the console.
func TestChangesOf_haveWords(t *testing.T) {
	all := slices.Concat(fieldsOfConnection(new(directory.Connection)), fieldsOfOrganization(nil, nil, directory.PhonePolicy{}))
	request := &directory.ConnectionRequest{ConnectionRequestChoices: directory.ConnectionRequestChoices{DirectorySync: true, ClientSecret: []byte("x")}}
	for _, change := range changesOf(request, nil, new(directory.Organization)) {
		all = append(all, field{name: change.Field})
	}
	for _, f := range all {
		if words := ui.New().LanguageFor("en", "").Label(f.name); words == f.name {
			t.Errorf("%s has no words", f.name)
		}
	}
}
