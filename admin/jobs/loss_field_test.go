package jobs

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// A renamed group that costs many people their team is mailed with its cause, as what an identity provider removes is.
func TestField_typed04_mail(t *testing.T) {
	w := newWorld(t)
	w.organization("acme", "rosa@acme.example")
	group := &command.CreateGroup{ID: "site", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "site-a", DisplayNameKey: "site-a"}}
	for i := range 12 {
		id := directory.ResourceID(fmt.Sprint("person-", i))
		w.Must("acme", &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: string(id), UserNameKey: string(id), Attributes: "{}",
		}})
		group.Members = append(group.Members, id)
	}
	w.Must("acme", group)
	w.Must("acme", &command.PutAccess{Settings: directory.AccessSettings{Auto: directory.AccessRules{Filter: []string{"site-*"}}}})
	w.Must("acme", &command.UpdateGroup{ID: "site", Fields: &command.GroupFields{DisplayName: "Standort A", DisplayNameKey: "standort a"}})
	mails := 0
	for message := range w.FSM.View().Messages() {
		if message.Kind != directory.MessageLoss {
			continue
		}
		mails++
		to, _, text := w.sent(message)
		if len(to) != 3 || !strings.Contains(text, "Cause: the group site-a was renamed to Standort A, which the filter site-* excludes") ||
			!strings.Contains(text, "12 of 12 people of The acme have lost") {
			t.Errorf("to %v:\n%s", to, text)
		}
	}
	if mails != 1 {
		t.Errorf("%d mails about one loss", mails)
	}
}
