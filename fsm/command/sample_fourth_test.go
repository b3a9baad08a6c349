package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level4Samples contains samples that require the level of v0.5.
var level4Samples = []command.Payload{
	&command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing", Description: "Sees invoices"}},
	&command.PutTeam{ID: "team-1", TeamFields: directory.TeamFields{Name: "Payments"}, NameKey: "payments"},
	&command.PutTeam{ID: "team-2", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support"},
	&command.ChangeGrants{
		Put: []command.Grant{
			{User: "user-1", Team: "team-1", Role: directory.RoleMember, Expires: start + 3_600_000_000},
			{User: "user-1", Role: "billing"},
		},
		Drop: []command.Grant{{User: "user-1", Team: "team-2", Override: true}},
	},
	&command.PutAccess{Settings: directory.AccessSettings{
		Mode: directory.AccessManual, OwnerByGroup: true,
		Guard: directory.LossThresholds{People: 20, Percent: 5, Window: 600_000_000},
		Auto:  directory.AccessRules{Filter: []string{"eng-*", "staff"}, TeamRole: directory.RoleAdministrator},
		Manual: directory.AccessRules{
			DefaultRole: directory.RoleMember, Roles: []directory.GroupRole{{Group: "group-1", Role: directory.RoleOwner}},
			Teams: []directory.GroupTeam{{Group: "group-1", Team: "team-1", Role: directory.RoleAdministrator}},
		},
	}},
	&command.DeleteTeam{ID: "team-2"},
	// The replay tests in package fsm create loss 15 by deleting the group.
	&command.RestoreLoss{Loss: 15, Users: []directory.ResourceID{"user-1"}},
	&command.EndRestored{Loss: 15, Users: []directory.ResourceID{"user-1"}},
	&command.PutRole{ID: "unused", RoleFields: directory.RoleFields{Name: "Unused"}},
	&command.DeleteRole{ID: "unused"},
	&command.CreateUser{
		ID: "user-invited", Source: directory.SourceInvited, UserFields: command.UserFields{
			Active: true, UserName: "Ann@acme.example", UserNameKey: "ann@acme.example", DisplayName: "Ann",
			Emails: []string{"ann@acme.example"}, Attributes: `{"userName":"Ann@acme.example"}`,
		},
		Invitation: command.Invitation{
			Expires: start + 3_600_000_000, Confirmed: true,
			Grants: []command.Grant{
				{Team: "team-1", Role: directory.RoleAdministrator}, {Role: "billing", Expires: start + 7_200_000_000},
			},
		},
	},
	&command.SendInvitation{ID: "user-invited", Expires: start + 7_200_000_000},
	&command.PutPhone{User: "user-1", Number: "+15550100199"},
	&command.ConfirmPhone{
		User: "user-1", Number: "+15550100199", Challenge: directory.Hash{1, 2, 3}, ChallengeExpiry: start + 900_000_000,
	},
	&command.MoveRoot{
		From: "root@acme.example", To: "it@acme.example", Challenge: sampleHash(25), ChallengeExpiry: start + 300_000_000,
	},
	&command.MoveRoot{RevertSeq: 8},
	&command.StepProvisioning{From: directory.SCIMOff, To: directory.SCIMRequested},
	&command.StepProvisioning{
		From: directory.SCIMRequested, To: directory.SCIMOff, Note: "Connect your identity provider first.",
	},
	&command.PutConnectionRequest{
		ID: "request-4", Connection: "connection-4",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://sync.example", ClientID: "client",
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
			DirectorySync:      true,
		},
	},
}
