package command_test

import "domicile/fsm/command"

var holderSamples = []command.Payload{
	&command.AnnounceKeys{},
	&command.AdoptKey{ID: "key-10", Hash: sampleHash(126), Hint: "k2Lm"},
}
