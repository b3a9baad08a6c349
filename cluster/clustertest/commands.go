package clustertest

import (
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// CreateOrganizationCommand returns a command that creates an organization. The ID and slug are derived from the given number.
// Both must be unique, so the command succeeds only once.
func CreateOrganizationCommand(number int) command.Command {
	return command.Command{
		Organization: directory.OrganizationID(fmt.Sprintf("organization-%d", number)),
		Actor:        "operator",
		Payload: &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
			Slug:    fmt.Sprintf("organization-%d", number),
			Name:    fmt.Sprintf("Organization %d", number),
			Profile: directory.ProfileInterop,
		}},
	}
}

// RenameOrganizationCommand returns a command that renames an organization. The command can be applied any number of times.
func RenameOrganizationCommand(number int, name string) command.Command {
	c := CreateOrganizationCommand(number)
	fields := c.Payload.(*command.CreateOrganization).OrganizationFields
	fields.Name = name
	c.Payload = &command.UpdateOrganization{OrganizationFields: fields}
	return c
}
