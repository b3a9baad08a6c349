package events_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestListNewest_pagesThroughFeedInReverse(t *testing.T) {
	l := newSessionLedger(t, acme, "other")
	var members []directory.ResourceID
	for round := range 3 {
		l.signIn(acme, 5)
		l.signIn("other", 3)
		name := fmt.Sprint("user", round)
		members = append(members, directory.ResourceID(name))
		l.MustApply(acme, &command.CreateUser{ID: members[round], Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: name, Attributes: "{}",
		}})
		l.advanceAndSweep(2 * time.Minute)
	}
	l.MustApply(acme, &command.CreateGroup{ // One row of the feed has an event for each member.
		ID: "all", Source: directory.SourceSCIM, Members: members, GroupFields: command.GroupFields{DisplayName: "all", DisplayNameKey: "all"},
	})
	for _, organization := range []string{"", acme} {
		for _, prefix := range []string{"", "session", "group", "user"} {
			want, _ := l.readAll(organization, api.EventQuery{Size: 1000})
			want = slices.DeleteFunc(want, func(e api.Event) bool { return !strings.HasPrefix(e.Type, prefix) })
			slices.Reverse(want)
			var got []api.Event
			for query := (events.NewestQuery{Type: prefix, Paging: api.Paging{PageSize: 2}}); ; {
				page, next, err := l.ListNewest(t.Context(), api.Call{Organization: organization}, query)
				if err != nil {
					t.Fatal(err)
				}
				if got, query.PageToken = append(got, page...), next.NextPageToken; query.PageToken == "" {
					break
				}
			}
			if len(want) < 3 || !slices.Equal(eventIDs(got), eventIDs(want)) {
				t.Errorf("feed %q, type %q:\n%v, want\n%v", organization, prefix, eventIDs(got), eventIDs(want))
			}
			if !slices.EqualFunc(got, want, func(a, b api.Event) bool { return a.Time.Equal(b.Time) }) {
				t.Errorf("feed %q, type %q: the times differ", organization, prefix)
			}
		}
	}
}
