package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/admin/events"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// mirror is an application that keeps a copy of the region by following its change feed, each time at another node.
type mirror struct {
	side   *side
	rng    *rand.Rand
	client *client
	told   func(*api.Event) // is given each event once; nil: nobody is

	has    regionFacts
	cursor string      // saved with the copy
	lost   []api.Event // of the page that it had read when it crashed
	ahead  *mirrored   // a snapshot that was read, until the copy has come as far
	doubts []doubt
	lags   []time.Duration
}

// doubt is a discrepancy that is a fault unless an organization had been deleted or moved by then. That event replaces the events of the
// organization that were not read yet, and it comes later in the feed.
type doubt struct {
	organization string // "": any
	at           time.Time
	text         string
}

// mirrored is a region as of a place in its feed.
type mirrored struct {
	regionFacts
	place directory.EventPosition
}

func newMirror(s *side, seed uint64, told func(*api.Event)) *mirror {
	return &mirror{
		side: s, rng: random(seed, "mirror-"+s.region.ID, 0), client: newClient(s.places, s.region.Operator), told: told, has: regionFacts{},
	}
}

func (m *mirror) run(ctx context.Context) {
	defer m.client.close()
	for ctx.Err() == nil {
		m.side.gate.RLock()
		pause := m.step(ctx)
		m.side.gate.RUnlock()
		_ = rest(ctx, pause)
	}
}

// step reads a page, and now and then crashes before it has saved it, hangs, or reads a snapshot.
func (m *mirror) step(ctx context.Context) (pause time.Duration) {
	page, ok := m.page(1)
	if !ok {
		return 50 * time.Millisecond
	}
	switch dice := m.rng.IntN(400); {
	case dice < 20:
		m.lost = page.Events
		return 0
	case dice < 22:
		pause = time.Duration(m.rng.IntN(3000)) * time.Millisecond
	case dice < 24 && m.ahead == nil:
		m.snapshot()
	}
	m.take(&page)
	return max(pause, 20*time.Millisecond)
}

// get reads from a node that a balancer chooses.
func (m *mirror) get(kind, path string) (answer, bool) {
	node := m.side.route(m.rng.IntN(len(m.side.places)), 0)
	began := time.Now()
	a := m.client.do(node, http.MethodGet, "/api/v1/events"+path, nil)
	m.side.score.record(op{
		client: "mirror", kind: kind, key: m.cursor, place: m.side.places[node], began: began, ended: time.Now(), answer: a, good: a.status == http.StatusOK,
	})
	return a, a.outcome == answered && a.status == http.StatusOK
}

// page reads what comes after the cursor.
func (m *mirror) page(wait int) (page api.Events, ok bool) {
	a, ok := m.get("events", "?"+url.Values{"after": {m.cursor}, "page_size": {"1000"}, "wait": {strconv.Itoa(wait)}}.Encode())
	if !ok {
		return page, false
	}
	if err := json.Unmarshal(a.body, &page); err != nil {
		m.fault("unreadable events: %v", err)
		return page, false
	}
	return page, true
}

// snapshot reads the region as it is. The copy has to be the same once it has come to that place.
func (m *mirror) snapshot() {
	a, ok := m.get("snapshot", "/snapshot")
	if !ok {
		return
	}
	found := &mirrored{regionFacts: regionFacts{}}
	lines := json.NewDecoder(bytes.NewReader(a.body))
	for {
		var event api.Event
		err := lines.Decode(&event)
		if err == nil && event.Type == "snapshot.end" {
			found.place, err = events.ParseCursor(event.ID)
			m.ahead = found
		}
		if err == nil && m.ahead == nil {
			err = found.apply(&event)
		}
		switch {
		case err != nil:
			m.fault("a snapshot: %v", err)
			return
		case m.ahead != nil:
			return
		}
	}
}

// take applies a page to the copy, and saves it with its cursor.
func (m *mirror) take(page *api.Events) {
	m.compareLost(page.Events)
	m.compareAhead()
	for i := range page.Events {
		event := &page.Events[i]
		m.advance(event.ID)
		if err := m.has.apply(event); err != nil {
			m.fault("%v", err)
		}
		if endsOrganization(event) {
			m.doubts = slices.DeleteFunc(m.doubts, func(d doubt) bool {
				return cmp.Or(d.organization, event.Organization) == event.Organization && !event.Time.After(d.at)
			})
		}
		m.compareAhead()
		m.lags = append(m.lags, time.Since(event.Time))
		if m.told != nil {
			m.told(event)
		}
	}
	if page.Next != m.cursor {
		m.fault("ORDER: after %s the feed goes on at %s", m.cursor, page.Next)
	}
}

// compareLost checks that a page that was requested again begins with the same events.
func (m *mirror) compareLost(again []api.Event) {
	for _, event := range m.lost {
		if len(again) > 0 && again[0].ID == event.ID {
			again = again[1:]
		} else {
			m.doubt(event.Organization, "after %s came %s, but not when it was asked again", m.cursor, event.ID)
		}
	}
	m.lost = nil
}

// advance goes to the place of the next event.
func (m *mirror) advance(next string) {
	from, err := events.ParseCursor(m.cursor)
	to, err2 := events.ParseCursor(next)
	if err := errors.Join(err, err2); err != nil {
		m.fault("%v", err)
	}
	if !from.Before(to) {
		m.fault("ORDER: after %s came %s", m.cursor, next)
	}
	if m.ahead != nil && m.ahead.place.Before(to) {
		m.doubt("", "a snapshot leads to %s, where no event is", events.Cursor(m.ahead.place))
		m.ahead = nil
	}
	m.cursor = next
}

// compareAhead compares the copy with the snapshot once it has come to its place, and goes on with the snapshot.
func (m *mirror) compareAhead() {
	if m.ahead == nil || events.Cursor(m.ahead.place) != m.cursor {
		return
	}
	for id, want := range m.ahead.regionFacts {
		for _, difference := range m.has[id].differences(want) {
			m.doubt(id, "the snapshot of %s %s", m.cursor, difference)
		}
	}
	m.has, m.ahead = m.ahead.regionFacts, nil
}

func (m *mirror) fault(format string, args ...any) { m.side.score.fault("MIRROR: "+format, args...) }

func (m *mirror) doubt(organization, format string, args ...any) {
	m.doubts = append(m.doubts, doubt{organization, time.Now(), fmt.Sprintf(format, args...)})
}

// reportDoubts reports the discrepancies that no deletion has explained. The mirror must be at the end of the feed.
func (m *mirror) reportDoubts() {
	for _, d := range m.doubts {
		m.fault("%s", d.text)
	}
	m.doubts = nil
}

// catchUp reads all that there is, while nobody writes.
func (m *mirror) catchUp(ctx context.Context) {
	for heard := time.Now(); ctx.Err() == nil; {
		page, ok := m.page(0)
		if !ok && time.Since(heard) > settleTimeout {
			m.fault("no events could be read for %s", settleTimeout)
			return
		}
		if !ok {
			_ = rest(ctx, 50*time.Millisecond)
			continue
		}
		heard = time.Now()
		m.take(&page)
		if len(page.Events) == 0 {
			m.reportDoubts()
			return
		}
	}
}

// compare compares the copy with what a node lists, while nobody writes.
func (m *mirror) compare(b *book, found *inventory, p *place) {
	for _, difference := range m.has[b.organization].differences(found.facts(b)) {
		m.fault("%s %s", p.node.Name, difference)
	}
}

// regionFacts are what a mirror knows, by organization.
type regionFacts map[string]facts

// facts are what is known of an organization: what each thing is called, and who is where.
type facts map[string]string

func (r regionFacts) apply(e *api.Event) error {
	if endsOrganization(e) { // The mirror may not know the organization, because this event replaces its unread ones.
		delete(r, e.Organization)
		return nil
	}
	if r[e.Organization] == nil {
		r[e.Organization] = facts{}
	}
	return r[e.Organization].apply(e)
}

func endsOrganization(e *api.Event) bool {
	return e.Type == "organization.deleted" || e.Type == "organization.moved"
}

// apply changes the facts as an event says. It is an error if the event cannot follow those before it.
func (f facts) apply(e *api.Event) error {
	key, value := factOf(e)
	old, there := f[key]
	due := there
	switch verb := e.Type[strings.LastIndexByte(e.Type, '.')+1:]; {
	case verb == "created", verb == "added", verb == "restored":
		due, f[key] = !there, value
	case verb == "deleted", verb == "removed", e.Type == "role.changed" && value == "":
		delete(f, key)
	case e.Type == "role.changed":
		due, f[key] = old != value, value
	case verb == "erased", verb == "ended":
		due = !there
	default:
		due, f[key] = there && follows(old, value), value
	}
	if !due {
		return fmt.Errorf("%s %s of %q cannot follow %q", e.ID, e.Type, key+": "+value, old)
	}
	return nil
}

// follows reports whether no change was left out between two states of a user. Names that are numbers count the changes.
func follows(old, next string) bool {
	before, _, _ := strings.Cut(old, " ")
	after, _, _ := strings.Cut(next, " ")
	a, err := strconv.Atoi(before)
	return err != nil || after == strconv.Itoa(a+1)
}

// factOf returns what an event is about, and what it says of that.
func factOf(e *api.Event) (key, value string) {
	key, _, _ = strings.Cut(e.Type, ".")
	switch {
	case e.Team != nil:
		key, value = key+" "+e.Team.ID, e.Team.Name
	case e.Connection != nil:
		key, value = key+" "+e.Connection.ID, e.Connection.Issuer
	case e.Group != nil:
		key, value = key+" "+e.Group.ID, e.Group.DisplayName
	case key == "organization":
		value = e.Name
	}
	if e.User != nil {
		key, value = key+" "+e.User.ID, e.Role
	}
	if e.User != nil && strings.HasPrefix(key, "user ") {
		value = userFact(e.User.DisplayName, e.User.UserName, e.User.ExternalID)
	}
	return key, value
}

// userFact is what is known of a person, who is called by the user name where there is no other.
func userFact(displayName, userName, externalID string) string {
	return cmp.Or(displayName, userName) + " " + userName + " " + externalID
}

// differences says where facts are not those that they should be.
func (f facts) differences(want facts) (all []string) {
	for key := range want {
		if has, there := f[key]; !there || has != want[key] {
			all = append(all, fmt.Sprintf("has %q as %q, the mirror %q (%t)", key, want[key], has, there))
		}
	}
	for key := range f {
		if _, there := want[key]; !there {
			all = append(all, fmt.Sprintf("has no %q, the mirror has", key))
		}
	}
	return slices.Sorted(slices.Values(all))
}

// facts returns what a mirror should know of an organization whose people and group were listed.
func (i *inventory) facts(b *book) facts {
	team := "team " + string(directory.AutomaticTeam(directory.OrganizationID(b.organization), directory.ResourceID(b.group)))
	all := facts{"organization": b.slug, "group " + b.group: groupName, team: groupName}
	for _, users := range i.byName {
		for _, u := range users {
			all["user "+u.ID], all["role "+u.ID] = userFact(u.DisplayName, u.UserName, u.ExternalID), string(directory.RoleMember)
		}
	}
	for member := range i.members {
		all["group "+b.group+" "+member], all[team+" "+member] = "", string(directory.RoleMember)
	}
	return all
}
