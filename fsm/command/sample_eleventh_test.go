package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// level11Samples contains the command that raises the level to 11, and the samples that require that level.
var level11Samples = []command.Payload{
	&command.RaiseLevel{Level: command.Level11},
	&command.PutApplication{ID: "application-1", SecretHash: sampleHash(15), ApplicationFields: directory.ApplicationFields{
		Name: "Git", RedirectURIs: []string{"https://git.example/callback"}, PKCEOptional: true, OmitTeams: true,
	}},
	&command.PutApplication{ID: "application-2", ApplicationFields: directory.ApplicationFields{
		Name: "Wiki", RedirectURIs: []string{"https://wiki.example/callback"}, GroupsClaim: true, OmitTeams: true,
	}},
	&command.RevokeAppTokens{
		Session: sampleHash(12), TokenCutoff: directory.TokenCutoff{Application: "application-1", Before: 9},
	},
}
