package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var breakGlassSamples = []command.Payload{
	&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop, BreakGlass: []string{"ann@acme.example"},
	}},
	&command.ClearBreakGlassMark{Email: "ann@acme.example"},
}
