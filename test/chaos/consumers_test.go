package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/region"
)

// userEvent returns an event for a user. The mirror treats a numeric display name as a change counter.
func userEvent(id, action, user, name string) api.Event {
	return api.Event{ID: id, Type: "user." + action, Organization: "o", User: &api.EventUser{ID: user, DisplayName: name}}
}

func TestMirror_detectsViolations(t *testing.T) {
	ada := userEvent("5.0.0", "created", "ada", "0")
	second := userEvent("6.0.0", "updated", "ada", "1")
	updatedFact := userFact("1", "", "")
	deleted := func(organization string, after time.Duration) api.Event {
		return api.Event{ID: "9.0.0", Type: "organization.deleted", Organization: organization, Time: time.Now().Add(after)}
	}
	for name, tc := range map[string]struct {
		events   []api.Event
		next     string      // defaults to the ID of the last event
		unsaved  []api.Event // events that were read before a crash
		snapshot facts       // snapshot at position 6.0.0
		want     string      // substring of the expected violation message; empty if none is expected
	}{
		"valid": {
			events: []api.Event{ada, second}, unsaved: []api.Event{ada}, snapshot: facts{"user ada": updatedFact},
		},
		"skipped event": {
			events: []api.Event{ada, userEvent("7.0.0", "updated", "ada", "2")}, want: "cannot follow",
		},
		"the first is missing": {events: []api.Event{second}, want: "cannot follow"},
		"duplicate":            {events: []api.Event{ada, ada}, want: "ORDER"},
		"duplicate with another ID": {
			events: []api.Event{ada, userEvent("6.0.0", "created", "ada", "0")}, want: "cannot follow",
		},
		"out of order":               {events: []api.Event{ada, userEvent("4.0.0", "created", "alan", "0")}, want: "ORDER"},
		"next cursor moves backward": {events: []api.Event{ada, second}, next: "5.0.0", want: "ORDER"},
		"different events after a crash": {
			events: []api.Event{ada}, unsaved: []api.Event{userEvent("4.0.0", "created", "alan", "0")},
			want: "when it was asked again",
		},
		"an organization is deleted before its events are read": {events: []api.Event{deleted("o", 0)}},
		"it is deleted before its events are read again": {
			events: []api.Event{deleted("o", 0)}, unsaved: []api.Event{ada},
		},
		"it is deleted after a snapshot": {
			events: []api.Event{deleted("o", 0)}, snapshot: facts{"user ada": updatedFact},
		},
		"another organization is deleted": {
			events: []api.Event{deleted("p", 0)}, unsaved: []api.Event{ada}, want: "when it was asked again",
		},
		"it is deleted only later": {
			events: []api.Event{deleted("o", time.Hour)}, unsaved: []api.Event{ada}, want: "when it was asked again",
		},
		"the snapshot has another name": {
			events: []api.Event{ada, second}, snapshot: facts{"user ada": userFact("0", "", "")},
			want: "the snapshot of 6.0.0 has",
		},
		"the snapshot has an extra user": {
			events: []api.Event{ada, second}, snapshot: facts{"user ada": updatedFact, "user alan": ""},
			want: `has "user alan"`,
		},
		"the snapshot lacks a user": {
			events: []api.Event{ada, second}, snapshot: facts{}, want: `has no "user ada"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			rec, err := newRecorder(filepath.Join(t.TempDir(), "history"))
			if err != nil {
				t.Fatal(err)
			}
			m := newMirror(&testCluster{region: &region.Region{}, recorder: rec}, 1, nil)
			m.unsaved = tc.unsaved
			if tc.snapshot != nil {
				m.pending = &feedSnapshot{regionFacts: regionFacts{"o": tc.snapshot}}
				m.pending.position = directory.EventPosition{Seq: 6}
			}
			page := api.Events{Events: tc.events, Next: cmp.Or(tc.next, tc.events[len(tc.events)-1].ID)}
			m.applyPage(&page)
			m.reportDiscrepancies()
			found := rec.takeStats()
			if (found.violations > 0) != (tc.want != "") || !strings.Contains(strings.Join(found.examples, "\n"), tc.want) {
				t.Errorf("violations: %q, want %q", found.examples, tc.want)
			}
		})
	}
}

func TestDeliveryChecker_detectsViolations(t *testing.T) {
	feed := []api.Event{
		userEvent("1.0.0", "created", "old", ""),
		userEvent("5.0.0", "created", "ada", ""),
		userEvent("6.0.0", "created", "alan", ""),
		userEvent("7.0.0", "deleted", "ada", ""),
	}
	for name, tc := range map[string]struct {
		delivered string // delivered IDs; a "!" suffix marks a modified body, and "?" marks a snapshot.needed event
		pending   int    // number of events that remain undelivered
		want      string // substring of the error; empty if none is expected
	}{
		"in order":                             {delivered: "5.0.0 6.0.0 7.0.0"},
		"repeats":                              {delivered: "5.0.0 6.0.0 5.0.0 6.0.0 7.0.0 7.0.0"},
		"early deletion":                       {delivered: "4.0.0~7.0.0 5.0.0 6.0.0 7.0.0"},
		"early deletion is not repeated":       {delivered: "4.0.0~7.0.0 5.0.0 6.0.0", pending: 1},
		"early deletion without a separate ID": {delivered: "7.0.0", want: "7.0.0 passed 2 others"},
		"early creation with a separate ID":    {delivered: "4.0.0~6.0.0", pending: 3, want: "4.0.0~6.0.0 passed others"},
		"missing events":                       {delivered: "5.0.0", pending: 2},
		"creation out of order":                {delivered: "6.0.0 7.0.0", want: "6.0.0 passed 1 others, the first is 5.0.0"},
		"event that is not in the feed":        {delivered: "5.0.0 5.1.0", pending: 2, want: "the feed has no event 5.1.0"},
		"event that predates the webhook":      {delivered: "1.0.0", pending: 3, want: "the feed has no event 1.0.0"},
		"unnecessary snapshot":                 {delivered: "5.0.0?", pending: 2, want: "a snapshot is needed already"},
		"repeat with a different body": {
			delivered: "5.0.0 5.0.0!", pending: 2, want: "the feed has another event 5.0.0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			checker := deliveryChecker{organization: "o", feed: make(map[string]expectedEvent)}
			checker.start.Seq = 4
			bodies := make(map[string]string)
			for i := range feed {
				checker.addExpectedEvent(&feed[i])
				text, _ := json.Marshal(feed[i])
				bodies[feed[i].ID] = string(text)
			}
			var errs []string
			for entry := range strings.FieldsSeq(tc.delivered) {
				id, modified := strings.CutSuffix(entry, "!")
				text := bodies[id]
				if _, event, early := strings.Cut(id, "~"); early {
					text = strings.Replace(bodies[event], event, id, 1)
				}
				if modified {
					text += " "
				}
				if position, needsSnapshot := strings.CutSuffix(entry, "?"); needsSnapshot {
					id, text = position, `{"type":"snapshot.needed"}`
				}
				if err := checker.check(delivery{id, text, time.Now()}); err != nil {
					errs = append(errs, err.Error())
				}
			}
			if len(checker.pending) != tc.pending || (len(errs) > 0) != (tc.want != "") ||
				!strings.Contains(fmt.Sprint(errs), tc.want) {
				t.Errorf("%d events pending, errors %q; want %d and %q", len(checker.pending), errs, tc.pending, tc.want)
			}
		})
	}
}

func TestDeliveryChecker_allowsSnapshotOnlyIfFeedIsFull(t *testing.T) {
	now := time.Now()
	for name, tc := range map[string]struct {
		written time.Time // write time of the events that follow snapshot.needed
		wantErr bool
	}{
		"the feed was full":       {written: now.Add(-time.Second)},
		"it filled up only later": {written: now.Add(time.Second), wantErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			checker := deliveryChecker{organization: "o", feed: make(map[string]expectedEvent)}
			for seq := range minRetainedEvents + 1 {
				event := userEvent(fmt.Sprint(seq+1, ".0.0"), "created", "ada", "")
				event.Time = tc.written
				checker.addExpectedEvent(&event)
			}
			err := checker.check(delivery{"1.0.0", `{"type":"snapshot.needed"}`, now})
			if (err != nil) != tc.wantErr || len(checker.pending) != minRetainedEvents {
				t.Errorf("error %v, %d events pending", err, len(checker.pending))
			}
		})
	}
}
