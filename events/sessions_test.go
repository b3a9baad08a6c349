package events_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/packed"
	"domicile/internal/api"
)

// sessionLedger has organizations with one user each, whose sessions end.
type sessionLedger struct {
	*fsmtest.Ledger
	*events.Service
	t        *testing.T
	sessions uint64
}

func newSessionLedger(t *testing.T, organizations ...directory.OrganizationID) *sessionLedger {
	l := &sessionLedger{Ledger: admintest.NewLedger(t), t: t}
	l.Service = events.New(l.Ledger)
	for _, id := range organizations {
		l.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: string(id), Name: "Name"}})
		l.MustApply(id, &command.PutConnection{
			ID: directory.ConnectionID(id), Issuer: "https://idp.example/" + string(id), ClientID: "client", Enabled: true,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
		l.MustApply(id, &command.CreateUser{
			ID: "ada", Source: directory.SourceSCIM, UserFields: command.UserFields{Active: true, UserName: "ada", UserNameKey: "ada", Attributes: "{}"},
		})
	}
	return l
}

// signIn opens n sessions, which expire after a minute. Above the limit of a user, each also ends an earlier one.
func (l *sessionLedger) signIn(id directory.OrganizationID, n int) {
	o, _ := l.FSM.View().Organization(id)
	connection, _ := o.Connection(directory.ConnectionID(id))
	l.MustApplyMany(id, n, func(int) command.Payload {
		l.sessions++
		var hash directory.Hash
		binary.BigEndian.PutUint64(hash[:], l.sessions)
		return &command.OpenSession{
			ID: directory.SessionID(fmt.Sprint("session-", l.sessions)), Hash: hash, User: "ada", Connection: connection.ID,
			ConnectionVersion: connection.Version, Transaction: hash, TransactionExpiry: l.FSM.View().Timestamp() + 600_000_000,
			Lifetime: 60_000_000, Issuer: connection.Issuer, Subject: "ada",
		}
	})
}

func (l *sessionLedger) advanceAndSweep(d time.Duration) {
	l.Advance(d)
	for l.MustApply("", &command.AckMessages{}); l.FSM.View().HasExpiredRecords(l.FSM.View().Timestamp()); {
		l.MustApply("", &command.AckMessages{})
	}
}

// readAll reads a feed to its end, and returns the events and the last cursor.
func (l *sessionLedger) readAll(organization string, q api.EventQuery) (all []api.Event, next string) {
	l.t.Helper()
	for {
		page, err := l.List(l.t.Context(), api.Call{Organization: organization}, q)
		if err != nil {
			l.t.Fatalf("feed %q after %q: %v", organization, q.After, err)
		}
		if all, q.After, q.Last = append(all, page.Events...), page.Next, 0; !page.More {
			return all, page.Next
		}
	}
}

func (l *sessionLedger) assertGone(organization, after string) {
	l.t.Helper()
	if _, err := l.List(l.t.Context(), api.Call{Organization: organization}, api.EventQuery{After: after}); directory.KindOf(err) != directory.KindGone {
		l.t.Errorf("feed %q after %q: %v, want 410", organization, after, err)
	}
}

func countType(all []api.Event, eventType string) (n int) {
	for _, event := range all {
		if event.Type == eventType {
			n++
		}
	}
	return n
}

func eventIDs(all []api.Event) (ids []string) {
	for _, event := range all {
		ids = append(ids, event.ID)
	}
	return ids
}

func TestList_mergesEndsOfSessionsInOrder(t *testing.T) {
	l := newSessionLedger(t, acme, "other")
	for round := range 3 {
		l.signIn(acme, 55)
		l.signIn("other", 3)
		createUser(l.Ledger, fmt.Sprint("user", round))
		l.advanceAndSweep(2 * time.Minute) // One command ends the sessions of both organizations.
	}
	for organization, want := range map[string]int{"": 3 * 58, acme: 3 * 55} {
		all, _ := l.readAll(organization, api.EventQuery{Size: 1000})
		isOrdered := slices.IsSortedFunc(all, func(a, b api.Event) int {
			x, _ := events.ParseCursor(a.ID)
			y, _ := events.ParseCursor(b.ID)
			return map[bool]int{true: -1, false: 1}[x.Before(y)]
		})
		if got := countType(all, "session.ended"); got != want || !isOrdered {
			t.Errorf("feed %q has %d ends of sessions, want %d; in order: %t", organization, got, want, isOrdered)
		}
		if paged, _ := l.readAll(organization, api.EventQuery{Size: 1}); !slices.Equal(eventIDs(paged), eventIDs(all)) {
			t.Errorf("feed %q has other events in pages of one", organization)
		}
		for _, n := range []int{1, 4, 60} {
			if last, _ := l.readAll(organization, api.EventQuery{Last: n}); !slices.Equal(eventIDs(last), eventIDs(all[len(all)-n:])) {
				t.Errorf("feed %q has other last %d events", organization, n)
			}
		}
	}
}

func TestList_endsOfSessionsEvictNoOtherEvents(t *testing.T) {
	l := newSessionLedger(t, acme)
	l.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{EventMegabytes: 1}})
	l.signIn(acme, 51)
	_, before := l.readAll(acme, api.EventQuery{}) // the end of a session
	_, idle := l.readAll(acme, api.EventQuery{After: before, SkipSessions: true})
	createUser(l.Ledger, "bob")
	l.signIn(acme, 4000)
	for _, organization := range []string{acme, ""} {
		l.assertGone(organization, before)
		if all, _ := l.readAll(organization, api.EventQuery{After: "oldest"}); len(all) != (1<<20)/292 {
			t.Errorf("feed %q has %d events after the gap", organization, len(all))
		}
		if last, _ := l.readAll(organization, api.EventQuery{Last: 3, SkipSessions: true}); len(last) != 3 {
			t.Errorf("feed %q has %d of the last 3 events without sessions", organization, len(last))
		}
		for after, want := range map[string]int{"oldest": 2, "": 2, idle: 1} {
			all, _ := l.readAll(organization, api.EventQuery{After: after, Size: 2, SkipSessions: true})
			if countType(all, "user.created") != want || countType(all, "session.ended") > 0 {
				t.Errorf("without sessions, feed %q after %q has %+v", organization, after, all)
			}
		}
	}
	// The feed no longer knows this position, so it could as well be from before a restore.
	if _, err := l.List(t.Context(), api.Call{Organization: acme}, api.EventQuery{After: before, SkipSessions: true}); directory.KindOf(err) != directory.KindGone {
		t.Errorf("an unknown cursor returns %v", err)
	}
	_, err := l.ReadAfter(t.Context(), api.Call{Organization: acme}, events.StaleCursor(1), events.ReadOptions{Size: 1, Sessions: events.SessionsOptional})
	if directory.KindOf(err) != directory.KindGone {
		t.Errorf("the cursor of a restored webhook returns %v", err)
	}
}

func TestList_tellsOrganizationsWithSameHashApart(t *testing.T) {
	seen := make(map[uint32]directory.OrganizationID)
	var first, second directory.OrganizationID
	for i := 0; first == ""; i++ {
		second = directory.OrganizationID(fmt.Sprint("org-", i))
		hash := uint32(packed.TextKey(string(second)))
		first, seen[hash] = seen[hash], second
	}
	l := newSessionLedger(t, first, second)
	l.signIn(first, 2)
	l.signIn(second, 3)
	l.advanceAndSweep(2 * time.Minute)
	all, _ := l.readAll("", api.EventQuery{Logs: true})
	if ids := eventIDs(all); countType(all, "session.ended") != 5 || countType(all, "sign-in.succeeded") != 5 ||
		len(slices.Compact(ids)) != len(all) {
		t.Errorf("the feed has %+v", all)
	}
}

func TestList_idleReaderKeepsItsCursorWhenEventsExpire(t *testing.T) {
	l := newSessionLedger(t, acme, "other")
	_, behind := l.readAll("", api.EventQuery{})
	l.signIn(acme, 1)
	l.advanceAndSweep(2 * time.Minute)
	cursors := make(map[string]string)
	for _, organization := range []string{"", acme, "other"} {
		_, cursors[organization] = l.readAll(organization, api.EventQuery{})
	}
	l.advanceAndSweep(40 * 24 * time.Hour)
	for organization, cursor := range cursors {
		for _, after := range []string{cursor, "latest", "oldest"} {
			if all, _ := l.readAll(organization, api.EventQuery{After: after}); len(all) > 0 {
				t.Errorf("feed %q has %d events after %s", organization, len(all), after)
			}
		}
	}
	l.assertGone("", behind)
	createUser(l.Ledger, "bob")
	_, last := l.readAll("", api.EventQuery{After: cursors[""]})
	l.advanceAndSweep(40 * 24 * time.Hour)
	l.MustApply(acme, &command.DeleteOrganization{})
	if all, _ := l.readAll("", api.EventQuery{After: last}); len(all) != 1 {
		t.Errorf("after the deletion, the reader got %+v", all)
	}
}

func TestList_resumesAfterEndOfSessionOfDeletedOrganization(t *testing.T) {
	l := newSessionLedger(t, acme)
	l.signIn(acme, 52)
	all, _ := l.readAll("", api.EventQuery{})
	l.MustApply(acme, &command.DeleteOrganization{})
	if rest, _ := l.readAll("", api.EventQuery{After: all[len(all)-2].ID}); len(rest) != 1 || rest[0].Type != "organization.deleted" {
		t.Errorf("the reader got %+v", rest)
	}
}

func TestList_defaultSizeGrowsWithUsers(t *testing.T) {
	const users = 8000
	for megabytes, isKept := range map[int]bool{0: true, 8: false} {
		l := newSessionLedger(t, acme)
		l.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{EventMegabytes: megabytes}})
		l.MustApplyMany(acme, users, func(i int) command.Payload {
			name := fmt.Sprintf("%01000d", i)
			return &command.CreateUser{
				ID: directory.ResourceID(fmt.Sprint(i)), Source: directory.SourceSCIM,
				UserFields: command.UserFields{Active: true, UserName: name[990:], UserNameKey: name[990:], Attributes: `{"title":"` + name + `"}`},
			}
		})
		if _, err := l.List(t.Context(), api.Call{}, api.EventQuery{}); (err == nil) != isKept {
			t.Errorf("with event_megabytes %d, reading from the start returns %v", megabytes, err)
		}
	}
}

func TestLogs_regionFeedHasSameRowsAsOrganizations(t *testing.T) {
	l := newSessionLedger(t, acme, "other", "third")
	_, start := l.readAll("", api.EventQuery{Logs: true})
	for round := range 200 {
		l.signIn([]directory.OrganizationID{acme, "other", acme, "third"}[round%4], 1+round%2)
	}
	region, _ := l.readAll("", api.EventQuery{After: start, Logs: true, Size: 7})
	for _, organization := range []string{acme, "other", "third"} {
		own, _ := l.readAll(organization, api.EventQuery{Logs: true})
		want := slices.DeleteFunc(own, func(e api.Event) bool { return e.Type != "sign-in.succeeded" })
		got := slices.DeleteFunc(slices.Clone(region), func(e api.Event) bool { return e.Type != "sign-in.succeeded" || e.Organization != organization })
		if len(want) != 100 || !slices.Equal(eventIDs(got), eventIDs(want)) {
			t.Errorf("the region's feed has %d of the %d sign-ins of %s", len(got), len(want), organization)
		}
	}
}
