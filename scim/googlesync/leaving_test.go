package googlesync

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestLimitLeaving_keepsUsersWithAgentsAndFitsACommand(t *testing.T) {
	const first, last = 1 << 22, 1<<22 + 200_000
	var users []directory.Number
	for user := directory.Number(first); user <= last; user++ {
		users = append(users, user)
	}
	report := directory.GoogleReport{Held: make([]byte, directory.MaxGoogleHeld*len(heldKey{}))}
	report.Leaving = limitLeaving(users, func(user directory.Number) bool { return user == last })
	if len(report.Leaving) != directory.MaxGoogleLeaving || !report.IsLeaving(first) || !report.IsLeaving(last) {
		t.Errorf("the report has %d users; the one with agents is among them: %t", len(report.Leaving), report.IsLeaving(last))
	}
	const roomForFindings = 200 << 10
	c := command.Command{Payload: &command.ReportGoogleRun{GoogleReport: report}}
	if size := len(c.Encode()); size+roomForFindings > command.MaxCommandBytes {
		t.Errorf("the report has %d bytes", size)
	}
}
