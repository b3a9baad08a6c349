package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

var otherCluster = directory.Cluster{
	Region: directory.Region{
		ID: "us", Name: "United States", URL: "https://us.example.com", LoginURL: "https://us.example.com/login",
	},
	ID: "cluster-2", Key: "public",
}

// smallestArchive has three frames: the header, an organization and the end marker. The organization has only an ID, a
// slug and a name.
const smallestArchive = "\x01\x11\x01\x02us\x09cluster-2\x07\x01\x00" +
	"\x02\x1a\x0eorganization-1\x01\x04acme\x04Acme" + "\x0b\x01\x02"

// level7Samples contains samples that require the level of v0.11.
var level7Samples = []command.Payload{
	&command.StepMove{To: directory.MoveRequested, Destination: otherCluster},
	&command.StepMove{ExpectVersion: 3, To: directory.MoveConsented},
	&command.NoteArchive{Destination: otherCluster, Copy: true},
	&command.StepMove{To: directory.MoveFrozen},
	&command.StepMove{To: directory.MoveLeft, Slug: "acme-us"},
	&command.DropParts{},
	&command.StagePart{ID: directory.PartID{1, 2}, Content: smallestArchive},
	&command.Arrive{
		Reason: directory.ArrivalMoved, From: otherCluster, Frozen: 1, Slug: "acme-eu", Parts: []directory.PartID{{1, 2}},
		Secrets: []directory.ResealedSecret{{Old: seal.Sealed("old"), New: seal.Sealed("new")}},
	},
	&command.Reseal{Secrets: []directory.ResealedSecret{{Old: seal.Sealed("sealed\x00bytes"), New: seal.Sealed("new")}}},
}
