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

	"domicile/events"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// mirror is an application that maintains a copy of the region's data by reading the change feed. It sends each request
// to a random node.
type mirror struct {
	cluster *testCluster
	rng     *rand.Rand
	client  *client
	onEvent func(*api.Event) // called once for each event; may be nil

	state         regionFacts
	cursor        string        // position in the feed up to which events have been applied
	unsaved       []api.Event   // events that were read but not saved before a simulated crash
	pending       *feedSnapshot // snapshot to verify once the cursor reaches the snapshot's position
	discrepancies []discrepancy
	lags          []time.Duration
}

// A discrepancy is a possible violation. It is dismissed if the organization turns out to have been deleted or moved,
// because the feed then drops the organization's unread events. The mirror learns this only when it reaches the single
// event that replaces them.
type discrepancy struct {
	organization string // if empty, matches any organization
	at           time.Time
	text         string
}

// feedSnapshot is the state of a region at a position in its feed.
type feedSnapshot struct {
	regionFacts
	position directory.EventPosition
}

func newMirror(tc *testCluster, seed uint64, onEvent func(*api.Event)) *mirror {
	return &mirror{
		cluster: tc,
		rng:     newRand(seed, "mirror-"+tc.region.ID, 0),
		client:  newClient(tc.nodes, tc.region.Operator),
		onEvent: onEvent,
		state:   regionFacts{},
	}
}

func (m *mirror) run(ctx context.Context) {
	defer m.client.close()
	for ctx.Err() == nil {
		m.cluster.gate.RLock()
		pause := m.processNextPage(ctx)
		m.cluster.gate.RUnlock()
		_ = sleep(ctx, pause)
	}
}

// processNextPage reads and applies one page of events. At random, it also simulates a hang, reads a snapshot, or simulates a
// crash before the page is saved.
func (m *mirror) processNextPage(ctx context.Context) (pause time.Duration) {
	page, ok := m.readPage(1)
	if !ok {
		return 50 * time.Millisecond
	}
	switch roll := m.rng.IntN(400); {
	case roll < 20:
		m.unsaved = page.Events
		return 0
	case roll < 22:
		pause = time.Duration(m.rng.IntN(3000)) * time.Millisecond
	case roll < 24 && m.pending == nil:
		m.readSnapshot()
	}
	m.applyPage(&page)
	return max(pause, 20*time.Millisecond)
}

// get sends a request to the events API through the load balancer.
func (m *mirror) get(kind, path string) (response, bool) {
	node := m.cluster.pickNode(m.rng.IntN(len(m.cluster.nodes)), 0)
	began := time.Now()
	resp := m.client.do(node, http.MethodGet, "/api/v1/events"+path, nil)
	m.cluster.recorder.record(completedRequest{
		client:   "mirror",
		kind:     kind,
		key:      m.cursor,
		target:   m.cluster.nodes[node],
		began:    began,
		ended:    time.Now(),
		response: resp,
		expected: resp.status == http.StatusOK,
	})
	return resp, resp.outcome == outcomeResponded && resp.status == http.StatusOK
}

// readPage reads the next page of events from the feed.
func (m *mirror) readPage(wait int) (page api.Events, ok bool) {
	resp, ok := m.get("events", "?"+url.Values{
		"after": {m.cursor}, "page_size": {"1000"}, "wait": {strconv.Itoa(wait)},
	}.Encode())
	if !ok {
		return page, false
	}
	if err := json.Unmarshal(resp.body, &page); err != nil {
		m.recordViolationf("cannot decode events: %v", err)
		return page, false
	}
	return page, true
}

// readSnapshot reads a snapshot of the region. The mirror's state must equal the snapshot once the cursor reaches the
// snapshot's position.
func (m *mirror) readSnapshot() {
	resp, ok := m.get("snapshot", "/snapshot")
	if !ok {
		return
	}
	snapshot := &feedSnapshot{regionFacts: regionFacts{}}
	decoder := json.NewDecoder(bytes.NewReader(resp.body))
	for {
		var event api.Event
		err := decoder.Decode(&event)
		if err == nil && event.Type == "snapshot.end" {
			snapshot.position, err = events.ParseCursor(event.ID)
			m.pending = snapshot
		}
		if err == nil && m.pending == nil {
			err = snapshot.apply(&event)
		}
		switch {
		case err != nil:
			m.recordViolationf("read snapshot: %v", err)
			return
		case m.pending != nil:
			return
		}
	}
}

// applyPage applies a page of events to the mirror's state and advances the cursor.
func (m *mirror) applyPage(page *api.Events) {
	m.checkPageAfterCrash(page.Events)
	m.checkPendingSnapshot()
	for i := range page.Events {
		event := &page.Events[i]
		m.advanceCursor(event.ID)
		if err := m.state.apply(event); err != nil {
			m.recordViolationf("%v", err)
		}
		if removesOrganization(event) {
			m.discrepancies = slices.DeleteFunc(m.discrepancies, func(d discrepancy) bool {
				return cmp.Or(d.organization, event.Organization) == event.Organization && !event.Time.After(d.at)
			})
		}
		m.checkPendingSnapshot()
		m.lags = append(m.lags, time.Since(event.Time))
		if m.onEvent != nil {
			m.onEvent(event)
		}
	}
	if page.Next != m.cursor {
		m.recordViolationf("ORDER: the page ends at %s, but its next cursor is %s", m.cursor, page.Next)
	}
}

// checkPageAfterCrash checks a page that was read again after a crash. The page must start with the events that were read
// before the crash.
func (m *mirror) checkPageAfterCrash(reread []api.Event) {
	for _, event := range m.unsaved {
		if len(reread) > 0 && reread[0].ID == event.ID {
			reread = reread[1:]
		} else {
			m.addDiscrepancy(event.Organization, "after %s the feed returned %s, but not when it was asked again",
				m.cursor, event.ID)
		}
	}
	m.unsaved = nil
}

// advanceCursor moves the cursor to the next event and checks that the events are in order.
func (m *mirror) advanceCursor(next string) {
	from, err := events.ParseCursor(m.cursor)
	to, err2 := events.ParseCursor(next)
	if err := errors.Join(err, err2); err != nil {
		m.recordViolationf("%v", err)
	}
	if !from.Before(to) {
		m.recordViolationf("ORDER: %s was followed by %s", m.cursor, next)
	}
	if m.pending != nil && m.pending.position.Before(to) {
		m.addDiscrepancy("", "a snapshot ends at %s, but the feed has no event at that position",
			events.FormatCursor(m.pending.position))
		m.pending = nil
	}
	m.cursor = next
}

// checkPendingSnapshot compares the mirror's state with the pending snapshot, once the cursor has reached the snapshot's
// position. It then replaces the state with the snapshot.
func (m *mirror) checkPendingSnapshot() {
	if m.pending == nil || events.FormatCursor(m.pending.position) != m.cursor {
		return
	}
	for id, want := range m.pending.regionFacts {
		for _, difference := range m.state[id].describeDifferences(want) {
			m.addDiscrepancy(id, "the snapshot of %s %s", m.cursor, difference)
		}
	}
	m.state, m.pending = m.pending.regionFacts, nil
}

func (m *mirror) recordViolationf(format string, args ...any) {
	m.cluster.recorder.recordViolationf("MIRROR: "+format, args...)
}

func (m *mirror) addDiscrepancy(organization, format string, args ...any) {
	m.discrepancies = append(m.discrepancies, discrepancy{organization, time.Now(), fmt.Sprintf(format, args...)})
}

// reportDiscrepancies records a violation for each discrepancy that is not explained by a deletion. The mirror must
// have read the entire feed.
func (m *mirror) reportDiscrepancies() {
	for _, d := range m.discrepancies {
		m.recordViolationf("%s", d.text)
	}
	m.discrepancies = nil
}

// catchUp reads the feed to its end. The writers must be paused.
func (m *mirror) catchUp(ctx context.Context) {
	for lastRead := time.Now(); ctx.Err() == nil; {
		page, ok := m.readPage(0)
		if !ok && time.Since(lastRead) > settleTimeout {
			m.recordViolationf("no events could be read for %s", settleTimeout)
			return
		}
		if !ok {
			_ = sleep(ctx, 50*time.Millisecond)
			continue
		}
		lastRead = time.Now()
		m.applyPage(&page)
		if len(page.Events) == 0 {
			m.reportDiscrepancies()
			return
		}
	}
}

// compareWithInventory compares the mirror's state with a node's inventory. The writers must be paused.
func (m *mirror) compareWithInventory(org *orgModel, found *inventory, tn *testNode) {
	for _, difference := range m.state[org.id].describeDifferences(found.toFacts(org)) {
		m.recordViolationf("%s %s", tn.node.Name, difference)
	}
}

// regionFacts is the state of a mirror, indexed by organization ID.
type regionFacts map[string]facts

// facts is the state of an organization as key-value pairs. It covers resource names, memberships and roles.
type facts map[string]string

func (r regionFacts) apply(e *api.Event) error {
	if removesOrganization(e) {
		// The organization may be missing from the map, because the feed drops the unread events of a deleted or moved
		// organization.
		delete(r, e.Organization)
		return nil
	}
	if r[e.Organization] == nil {
		r[e.Organization] = facts{}
	}
	return r[e.Organization].apply(e)
}

func removesOrganization(e *api.Event) bool {
	return e.Type == "organization.deleted" || e.Type == "organization.moved"
}

// apply updates the facts with an event. It returns an error if the event is inconsistent with the earlier events.
func (f facts) apply(e *api.Event) error {
	if e.Hold != nil {
		return nil // A question to the owners changes no fact.
	}
	key, value := factForEvent(e)
	old, exists := f[key]
	valid := exists
	switch verb := e.Type[strings.LastIndexByte(e.Type, '.')+1:]; {
	case verb == "created", verb == "added", verb == "restored":
		valid, f[key] = !exists, value
	case verb == "deleted", verb == "removed", e.Type == "role.changed" && value == "":
		delete(f, key)
	case e.Type == "role.changed":
		valid, f[key] = old != value, value
	case verb == "erased", verb == "ended":
		valid = !exists
	default:
		valid, f[key] = exists && isNextVersion(old, value), value
	}
	if !valid {
		return fmt.Errorf("%s %s of %q cannot follow %q", e.ID, e.Type, key+": "+value, old)
	}
	return nil
}

// isNextVersion reports whether a user's new state is exactly one version after the old state. The version is stored in
// the display name. If the old display name is not a number, the result is true.
func isNextVersion(old, next string) bool {
	before, _, _ := strings.Cut(old, " ")
	after, _, _ := strings.Cut(next, " ")
	a, err := strconv.Atoi(before)
	return err != nil || after == strconv.Itoa(a+1)
}

// factForEvent returns the key and new value of the fact that an event changes.
func factForEvent(e *api.Event) (key, value string) {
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

// userFact returns the value that represents a user in a facts map. The display name defaults to the user name.
func userFact(displayName, userName, externalID string) string {
	return cmp.Or(displayName, userName) + " " + userName + " " + externalID
}

// describeDifferences returns sorted messages that describe how f differs from the expected facts.
func (f facts) describeDifferences(want facts) (all []string) {
	for key := range want {
		if got, ok := f[key]; !ok || got != want[key] {
			all = append(all, fmt.Sprintf("has %q with value %q, but the mirror has %q (exists: %t)", key, want[key], got, ok))
		}
	}
	for key := range f {
		if _, ok := want[key]; !ok {
			all = append(all, fmt.Sprintf("has no %q, but the mirror does", key))
		}
	}
	return slices.Sorted(slices.Values(all))
}

// toFacts converts the inventory to the key-value pairs that a mirror should hold for the organization.
func (i *inventory) toFacts(org *orgModel) facts {
	team := "team " + string(directory.AutomaticTeamID(directory.OrganizationID(org.id), directory.ResourceID(org.group)))
	all := facts{"organization": org.slug, "group " + org.group: groupName, team: groupName}
	for _, users := range i.byName {
		for _, u := range users {
			all["user "+u.ID], all["role "+u.ID] = userFact(u.DisplayName, u.UserName,
				u.ExternalID), string(directory.RoleMember)
		}
	}
	for member := range i.members {
		all["group "+org.group+" "+member], all[team+" "+member] = "", string(directory.RoleMember)
	}
	return all
}
