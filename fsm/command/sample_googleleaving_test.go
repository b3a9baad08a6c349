package command_test

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

var googleLeavingSamples = []command.Payload{
	&command.ReportGoogleRun{GoogleReport: directory.GoogleReport{Plan: "plan", Leaving: []directory.Number{1, 3}}},
}
