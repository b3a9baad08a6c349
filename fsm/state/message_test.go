package state

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestAddMessage_burstOfLogoutsKeepsMessagesOfOtherOrganizations(t *testing.T) {
	for level, want := range map[uint64]int{levels.V0_11: 100, levels.V0_19: 200} {
		s := New(testIdentity)
		s.level = level
		add := func(organization directory.OrganizationID, count int) {
			s.seq++
			for range count {
				s.AddMessage(directory.Message{Kind: directory.MessageLogout, Organization: organization})
			}
		}
		add("small", 100)
		add("large", directory.MaxMessages+1000)
		add("small", 100)
		kept := 0
		for message := range s.Messages() {
			if message.Organization == "small" {
				kept++
			}
		}
		if kept != want || s.MessageCount() != directory.MaxMessages {
			t.Errorf("level %d: the small organization has %d of %d messages, want %d", level, kept, s.MessageCount(), want)
		}
	}
}
