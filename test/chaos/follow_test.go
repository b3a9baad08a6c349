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

// userEvent is an event about somebody whose name counts the changes.
func userEvent(id, what, user, name string) api.Event {
	return api.Event{ID: id, Type: "user." + what, Organization: "o", User: &api.EventUser{ID: user, DisplayName: name}}
}

func TestMirror_noticesWhatIsBroken(t *testing.T) {
	ada, second := userEvent("5.0.0", "created", "ada", "0"), userEvent("6.0.0", "updated", "ada", "1")
	there := userFact("1", "", "")
	deleted := func(organization string, after time.Duration) api.Event {
		return api.Event{ID: "9.0.0", Type: "organization.deleted", Organization: organization, Time: time.Now().Add(after)}
	}
	for name, tc := range map[string]struct {
		events   []api.Event
		next     string      // "": the last one
		lost     []api.Event // came before a crash
		snapshot facts       // as of 6.0
		want     string      // part of the fault; "": none
	}{
		"nothing":              {events: []api.Event{ada, second}, lost: []api.Event{ada}, snapshot: facts{"user ada": there}},
		"one is left out":      {events: []api.Event{ada, userEvent("7.0.0", "updated", "ada", "2")}, want: "cannot follow"},
		"the first is missing": {events: []api.Event{second}, want: "cannot follow"},
		"twice":                {events: []api.Event{ada, ada}, want: "ORDER"},
		"twice, with two ids":  {events: []api.Event{ada, userEvent("6.0.0", "created", "ada", "0")}, want: "cannot follow"},
		"out of order":         {events: []api.Event{ada, userEvent("4.0.0", "created", "alan", "0")}, want: "ORDER"},
		"next leads back":      {events: []api.Event{ada, second}, next: "5.0.0", want: "ORDER"},
		"another after a crash": {
			events: []api.Event{ada}, lost: []api.Event{userEvent("4.0.0", "created", "alan", "0")}, want: "when it was asked again",
		},
		"an organization is deleted before its events are read": {events: []api.Event{deleted("o", 0)}},
		"it is deleted before its events are read again":        {events: []api.Event{deleted("o", 0)}, lost: []api.Event{ada}},
		"it is deleted after a snapshot":                        {events: []api.Event{deleted("o", 0)}, snapshot: facts{"user ada": there}},
		"another is deleted":                                    {events: []api.Event{deleted("p", 0)}, lost: []api.Event{ada}, want: "when it was asked again"},
		"it is deleted only later":                              {events: []api.Event{deleted("o", time.Hour)}, lost: []api.Event{ada}, want: "when it was asked again"},
		"the snapshot has another name":                         {events: []api.Event{ada, second}, snapshot: facts{"user ada": userFact("0", "", "")}, want: "the snapshot of 6.0.0 has"},
		"the snapshot has more":                                 {events: []api.Event{ada, second}, snapshot: facts{"user ada": there, "user alan": ""}, want: `has "user alan"`},
		"the snapshot has less":                                 {events: []api.Event{ada, second}, snapshot: facts{}, want: `has no "user ada"`},
	} {
		t.Run(name, func(t *testing.T) {
			score, err := newScore(filepath.Join(t.TempDir(), "history"))
			if err != nil {
				t.Fatal(err)
			}
			m := newMirror(&side{region: &region.Region{}, score: score}, 1, nil)
			m.lost = tc.lost
			if tc.snapshot != nil {
				m.ahead = &mirrored{regionFacts: regionFacts{"o": tc.snapshot}}
				m.ahead.place = directory.EventPosition{Seq: 6}
			}
			page := api.Events{Events: tc.events, Next: cmp.Or(tc.next, tc.events[len(tc.events)-1].ID)}
			m.take(&page)
			m.reportDoubts()
			found := score.turn()
			if (found.faults > 0) != (tc.want != "") || !strings.Contains(strings.Join(found.examples, "\n"), tc.want) {
				t.Errorf("faults: %q, want %q", found.examples, tc.want)
			}
		})
	}
}

func TestDeliveries_noticesWhatIsBroken(t *testing.T) {
	feed := []api.Event{userEvent("1.0.0", "created", "old", ""), userEvent("5.0.0", "created", "ada", ""), userEvent("6.0.0", "created", "alan", ""), userEvent("7.0.0", "deleted", "ada", "")}
	for name, tc := range map[string]struct {
		came string // ids; ! marks another text, ? that a snapshot is needed
		due  int    // what is left
		want string // part of the fault; "": none
	}{
		"in order":                     {came: "5.0.0 6.0.0 7.0.0"},
		"repeats":                      {came: "5.0.0 6.0.0 5.0.0 6.0.0 7.0.0 7.0.0"},
		"a deletion passes":            {came: "4.0.0~7.0.0 5.0.0 6.0.0 7.0.0"},
		"a deletion passes only":       {came: "4.0.0~7.0.0 5.0.0 6.0.0", due: 1},
		"a deletion passes as itself":  {came: "7.0.0", want: "7.0.0 passed 2 others"},
		"a creation passes by its id":  {came: "4.0.0~6.0.0", due: 3, want: "4.0.0~6.0.0 passed others"},
		"one does not come":            {came: "5.0.0", due: 2},
		"a creation passes":            {came: "6.0.0 7.0.0", want: "6.0.0 passed 1 others, the first is 5.0.0"},
		"one that is not in the feed":  {came: "5.0.0 5.1.0", due: 2, want: "the feed has no event 5.1.0"},
		"one from before":              {came: "1.0.0", due: 3, want: "the feed has no event 1.0.0"},
		"a snapshot for nothing":       {came: "5.0.0?", due: 2, want: "a snapshot is needed already"},
		"a repeat that says otherwise": {came: "5.0.0 5.0.0!", due: 2, want: "the feed has another event 5.0.0"},
	} {
		t.Run(name, func(t *testing.T) {
			d := deliveries{organization: "o", feed: make(map[string]sent)}
			d.began.Seq = 4
			texts := make(map[string]string)
			for i := range feed {
				d.tell(&feed[i])
				text, _ := json.Marshal(feed[i])
				texts[feed[i].ID] = string(text)
			}
			var faults []string
			for came := range strings.FieldsSeq(tc.came) {
				id, other := strings.CutSuffix(came, "!")
				text := texts[id]
				if _, event, passed := strings.Cut(id, "~"); passed {
					text = strings.Replace(texts[event], event, id, 1)
				}
				if other {
					text += " "
				}
				if place, needs := strings.CutSuffix(came, "?"); needs {
					id, text = place, `{"type":"snapshot.needed"}`
				}
				if err := d.take(letter{id, text, time.Now()}); err != nil {
					faults = append(faults, err.Error())
				}
			}
			if len(d.due) != tc.due || (len(faults) > 0) != (tc.want != "") || !strings.Contains(fmt.Sprint(faults), tc.want) {
				t.Errorf("%d are due, faults %q; want %d and %q", len(d.due), faults, tc.due, tc.want)
			}
		})
	}
}

func TestDeliveries_snapshotIsJustifiedOnlyByAFullFeed(t *testing.T) {
	now := time.Now()
	for name, tc := range map[string]struct {
		written time.Time // of the events after the position of snapshot.needed
		fault   bool
	}{
		"the feed was full":       {written: now.Add(-time.Second)},
		"it filled up only later": {written: now.Add(time.Second), fault: true},
	} {
		t.Run(name, func(t *testing.T) {
			d := deliveries{organization: "o", feed: make(map[string]sent)}
			for seq := range minKept + 1 {
				event := userEvent(fmt.Sprint(seq+1, ".0.0"), "created", "ada", "")
				event.Time = tc.written
				d.tell(&event)
			}
			err := d.take(letter{"1.0.0", `{"type":"snapshot.needed"}`, now})
			if (err != nil) != tc.fault || len(d.due) != minKept {
				t.Errorf("error %v, %d events are due", err, len(d.due))
			}
		})
	}
}
