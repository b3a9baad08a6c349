package guarantees

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
)

// A mirror is an application that keeps a copy of a region's data by reading the event feed. It reads only
// occasionally, so it is often behind.
type mirror struct {
	keyID  string // ID of the mirror's API key; empty if the key has been revoked
	key    actor
	cursor string
	copies map[string]map[fact]string // the mirror's copy of each organization
}

// connect creates a new API key for the mirror. The mirror keeps its cursor.
func (m *mirror) connect(w *world, r *region) {
	key := w.runAsOperator(r, do.CreateKey.Spec, object{
		"name": "Mirror", "rights": []string{"events:read", "people:read"}, "attributes": listedAttributes,
	}).decodeJSON()
	m.keyID, m.key = key.id(), actor{token: key.getString("key")}
	if m.copies == nil {
		m.copies = map[string]map[fact]string{}
	}
}

// compareMirrors lets each mirror read the entire feed, and then compares the mirror's copy with the region.
func (w *world) compareMirrors() {
	w.operation = "reading the feed"
	for _, r := range w.regions {
		m := &r.mirror
		if m.keyID == "" {
			m.connect(w, r)
		}
		w.trace = append(w.trace, "the mirror of "+r.ID+" reads the feed")
		for m.readPage(w, r) {
		}
		copies := maps.Clone(m.copies)
		for _, o := range w.organizations {
			if o.region != r || o.deleted {
				continue
			}
			mirrored := maps.Clone(copies[o.id])
			maps.DeleteFunc(mirrored, func(f fact, _ string) bool { // Observations have no members for groups from SCIM.
				group := o.now.findResource("group", f.field)
				return f.kind == "group member" && group != nil && !isFromSignIn(group)
			})
			expected := o.expectedMirrorFacts()
			w.showFormerPeople(o, expected, mirrored)
			if differences := diffFacts(expected, mirrored); len(differences) > 0 {
				w.fail(feed, "the mirror differs in "+differences[0].kind+" "+differences[0].field,
					"changes from the region to the mirror: %v", differences)
			}
			delete(copies, o.id)
			w.checkWithheldAttributes(o, "a key",
				w.requireSuccess(w.send(r, &m.key, http.MethodGet, operationPath(do.ListUsers.Spec, o.id), nil)).body)
		}
		if len(copies) > 0 {
			w.fail(feed, "the mirror has an organization that the region lacks", "%v", copies)
		}
	}
}

// checkNoSilentGap checks that after some time has passed, each mirror can either read all events that were waiting for it, or gets
// an error because it has missed some. Comparing the mirror's copy would not notice a lost event that a later one supersedes.
func (w *world) checkNoSilentGap(passTime func()) {
	waiting := map[*region][]string{}
	for _, r := range w.regions {
		waiting[r], _ = r.mirror.listUnreadEvents(w, r)
	}
	passTime()
	for _, r := range w.regions {
		left, isGone := r.mirror.listUnreadEvents(w, r)
		if isGone {
			if len(waiting[r]) > 0 {
				w.succeeded["410 after idle expiry"]++
			}
			continue
		}
		for _, id := range waiting[r] {
			if !slices.Contains(left, id) {
				w.fail(feed, "an unread event expired without 410", "%s in %s", id, r.ID)
			}
		}
	}
}

// listUnreadEvents returns the IDs of the events after the mirror's cursor. It reads as the operator, whose token never expires.
func (m *mirror) listUnreadEvents(w *world, r *region) (ids []string, isGone bool) {
	for cursor := m.cursor; cursor != ""; { // Without a cursor, a reader starts wherever the feed does.
		page := w.send(r, operator, http.MethodGet, do.Region.ListEvents.Spec.Path+"?after="+url.QueryEscape(cursor), nil)
		if page.status == http.StatusGone {
			return nil, true
		}
		body := w.requireSuccess(page).decodeJSON()
		for _, event := range body.getObjects("events") {
			ids = append(ids, event.id())
		}
		if body.getString("next") == cursor {
			break
		}
		cursor = body.getString("next")
	}
	return ids, false
}

// readPage reads and applies one page of events. If the cursor has expired, it applies a snapshot instead. It reports
// whether there may be more events.
func (m *mirror) readPage(w *world, r *region) bool {
	page := w.send(r, &m.key, http.MethodGet, do.Region.ListEvents.Spec.Path+"?after="+url.QueryEscape(m.cursor), nil)
	events := page.decodeJSON().getObjects("events")
	next := page.decodeJSON().getString("next")
	if page.status == http.StatusGone {
		page = w.send(r, &m.key, http.MethodGet, do.Region.GetSnapshot.Spec.Path, nil)
		events = page.decodeJSONLines()
		events, next = events[:len(events)-1], events[len(events)-1].id()
		clear(m.copies)
	}
	w.requireSuccess(page)
	for _, o := range w.organizations {
		w.checkWithheldAttributes(o, "the feed", page.body)
	}
	for _, event := range events {
		m.apply(event)
	}
	moved := next != m.cursor
	m.cursor = next
	return moved
}

// apply applies an event as described in docs/apps/events.md.
func (m *mirror) apply(event object) {
	organization := event.getString("organization")
	user := event.getObject("user")
	team := event.getObject("team")
	group := event.getObject("group")
	if m.copies[organization] == nil {
		m.copies[organization] = map[fact]string{}
	}
	facts := m.copies[organization]
	remove := func(id string) {
		maps.DeleteFunc(facts, func(f fact, _ string) bool { return f.id == id || f.field == id })
	}
	switch event.getString("type") {
	case "organization.created", "organization.updated":
		setOrganizationFacts(facts, event)
	case "organization.deleted", "organization.moved":
		delete(m.copies, organization)
	case "user.created", "user.updated", "user.activated", "user.deactivated", "user.restored":
		setUserFacts(facts, user)
	case "user.deleted", "user.erased":
		remove(user.id())
	case "role.changed":
		setRoleFacts(facts, user.id(), event)
	case "group.created", "group.updated":
		facts[fact{"group", group.id(), "name"}] = group.getString("display_name")
	case "group.deleted":
		remove(group.id())
	case "group.member.added":
		facts[fact{"group member", user.id(), group.id()}] = "true"
	case "group.member.removed":
		delete(facts, fact{"group member", user.id(), group.id()})
	case "team.created", "team.updated":
		facts[fact{"team", team.id(), "name"}] = team.getString("name")
	case "team.deleted":
		remove(team.id())
	case "team.member.added", "team.member.changed":
		facts[fact{"membership", user.id(), team.id()}] = event.getString("role")
	case "team.member.removed":
		delete(facts, fact{"membership", user.id(), team.id()})
	case "connection.created", "connection.updated":
		facts[fact{
			"connection", event.getObject("connection").id(), "enabled",
		}] = mustEncodeJSON(event.getObject("connection").getBool("enabled"))
	case "connection.deleted":
		remove(event.getObject("connection").id())
	}
}

func setOrganizationFacts(facts map[fact]string, organization object) {
	facts[fact{"organization", "", "name"}] = organization.getString("name")
	facts[fact{"organization", "", "suspended"}] = mustEncodeJSON(organization.getBool("suspended"))
}

func setUserFacts(facts map[fact]string, user object) {
	for _, field := range []string{"user_name", "display_name", "source", "external_id", "reference_id"} {
		facts[fact{"user", user.id(), field}] = user.getString(field)
	}
	facts[fact{"user", user.id(), "emails"}] = mustEncodeJSON(user.getStrings("emails"))
	facts[fact{"user", user.id(), "email_verified"}] = mustEncodeJSON(user.getBool("email_verified"))
	facts[fact{"user", user.id(), "active"}] = mustEncodeJSON(user.getBool("active"))
	facts[fact{"user", user.id(), "attributes"}] = ""
	if attributes := user.getObject("attributes"); len(attributes) > 0 {
		facts[fact{"user", user.id(), "attributes"}] = mustEncodeJSON(attributes)
	}
}

func setRoleFacts(facts map[fact]string, user string, from object) {
	facts[fact{"user", user, "role"}], facts[fact{"user", user, "roles"}] = from.getString("role"), ""
	if roles := from.getStrings("roles"); len(roles) > 0 {
		facts[fact{"user", user, "roles"}] = mustEncodeJSON(roles)
	}
}

// expectedMirrorFacts returns the data that a mirror should hold for the organization.
func (o *organization) expectedMirrorFacts() map[fact]string {
	facts := map[fact]string{}
	setOrganizationFacts(facts, o.now.organizationRecord())
	for _, user := range o.now.resources["user"] {
		disclosed := maps.Clone(user)
		attributes := maps.Clone(user["attributes"].(map[string]any))
		maps.DeleteFunc(attributes, func(name string, _ any) bool { return !o.isDisclosed(name) })
		disclosed["attributes"] = attributes
		disclosed["emails"], disclosed["email_verified"] = o.now.expectedAddresses(user)
		setUserFacts(facts, disclosed)
		setRoleFacts(facts, user.id(), user)
		for team, role := range user.getObject("teams") {
			facts[fact{"membership", user.id(), team}] = role.(string)
		}
	}
	for _, group := range o.now.resources["group"] {
		facts[fact{"group", group.id(), "name"}] = group.getString("display_name")
		for _, user := range group.getStrings("member_ids") {
			facts[fact{"group member", user, group.id()}] = "true"
		}
	}
	for _, team := range o.now.resources["team"] {
		facts[fact{"team", team.id(), "name"}] = team.getString("name")
	}
	for _, connection := range o.now.resources["connection"] {
		facts[fact{"connection", connection.id(), "enabled"}] = mustEncodeJSON(connection.getBool("enabled"))
	}
	return facts
}
