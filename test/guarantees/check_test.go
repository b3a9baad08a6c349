package guarantees

import (
	"bytes"
	"slices"
	"strings"
)

// The guarantees, as ARCHITECTURE.md calls them.
const (
	leavers      = "leavers"
	owners       = "owners"
	isolation    = "isolation"
	revocations  = "revocations"
	erasure      = "erasure"
	withholding  = "withholding"
	previews     = "previews"
	feed         = "feed"
	availability = "availability" // A valid request succeeds, and no request causes an internal error.
)

// model is what the test remembers about the past of an organization.
type model struct {
	names     map[string]string          // by id, for traces
	left      map[string]string          // the address of each user whom the identity provider deactivated or deleted, by id
	dormant   map[string]bool            // ids of owners who are deactivated or deleted
	revoked   map[string]bool            // ids of credentials and disabled connections
	secrets   map[string][]string        // the valid secrets of each webhook and connection, the newest last
	retired   map[string]string          // the webhook or connection of each replaced secret
	holders   map[string]map[string]bool // for each marker, the users who ever had it and are not erased
	erased    map[string]bool            // user ids
	forgotten []string                   // markers of erased people
}

func newModel() model {
	return model{
		names: map[string]string{}, left: map[string]string{}, dormant: map[string]bool{}, revoked: map[string]bool{}, secrets: map[string][]string{},
		retired: map[string]string{}, holders: map[string]map[string]bool{}, erased: map[string]bool{},
	}
}

// transition is the effect of an action on one organization.
type transition struct {
	*world
	*organization
	*action
	before, after *observation
}

func (t *transition) chose(name string) bool { return slices.Contains(t.chosen, name) }

// check observes all organizations, checks the guarantees, and updates the model.
func (w *world) check(a *action) {
	if a.response.status >= 500 {
		w.fail(availability, "an internal error", "%s", a.response.body)
	}
	w.checkResponse(a)
	if a.target != nil && a.target.deleted {
		w.sweep() // The organization may be back, with records that expired meanwhile.
	}
	var changed []*region
	for _, r := range w.regions {
		if seq := r.ledger.FSM.View().Seq(); seq != r.checked {
			changed, r.checked = append(changed, r), seq
		}
	}
	for _, o := range w.organizations {
		t := &transition{w, o, a, o.now, o.now}
		if slices.Contains(changed, o.region) {
			t.after = w.observe(o)
		} else if o.deleted {
			t.after = nil
		}
		if o != a.target && !a.global {
			t.checkUntouched()
		}
		if o.deleted = t.after == nil; o.deleted {
			continue
		}
		o.now = t.after
		t.checkLeavers()
		t.checkOwners()
		t.checkRevocations()
		t.checkErasure()
		o.lossy = false
	}
	w.checkClientSecrets()
	for _, r := range changed {
		w.checkState(r)
	}
}

// checkResponse checks that the caller was not served in another organization, and learned nothing about one.
func (w *world) checkResponse(a *action) {
	if own := a.actor.organization; own != nil && own != a.target && a.response.ok() {
		w.fail(isolation, "a caller acted in another organization", "%s of %s", a.actor.name, own.slug)
	}
	for _, o := range w.organizations {
		if o != a.target && bytes.Contains(a.response.body, []byte(o.markerPrefix())) {
			w.fail(isolation, "a response names a person of another organization", "%s", a.response.body)
		}
	}
}

func (t *transition) checkUntouched() {
	if t.deleted != (t.after == nil) {
		t.fail(isolation, "another organization was deleted or restored", "%s", t.slug)
	}
	if t.after != nil {
		if changed := diffFacts(t.before.facts, t.after.facts); len(changed) > 0 {
			t.fail(isolation, "another organization changed", "%s: %v", t.slug, changed)
		}
	}
}

// checkLeavers checks that nobody whom the identity provider deactivated or deleted has access.
func (t *transition) checkLeavers() {
	if user := t.before.find("user", t.removed); user != nil {
		t.left[user.id()] = primaryEmail(user)
		if slices.ContainsFunc(t.before.where("user", has("active", true), isNot("id", user.id())), hasEmail(primaryEmail(user))) {
			t.left[user.id()] = "" // The address is also another user's, who keeps their access.
		}
	}
	for id, email := range t.left {
		if t.chose(id) || t.action.operation == "SCIM POST Users" && t.chose(primaryEmail(t.after.find("user", id))) { // A POST can bring back a deleted user.
			delete(t.left, id)
			continue
		}
		if slices.ContainsFunc(t.chosen, func(chosen string) bool {
			return chosen == email || primaryEmail(t.after.find("user", chosen)) == email
		}) {
			t.left[id], email = "", ""
		}
		if user := t.after.find("user", id); user.is("active") || hasMoreAccess(user, nil) || len(t.after.where("session", has("user", id))) > 0 {
			t.fail(leavers, "a user whom the identity provider removed has access", "%s", encode(user))
		}
		if browser := t.browsers[id]; browser != nil && t.sessionUser(t.organization, browser) != "" {
			t.fail(leavers, "the browser of a removed user is signed in", "%s", id)
		}
		if successors := t.after.where("user", has("active", true), hasEmail(email)); len(successors) > 0 {
			t.fail(leavers, "a person whom the identity provider removed is back as another user", "%s", encode(successors))
		}
		if t.lossy && t.after.find("user", id) == nil && t.after.find("deleted user", id) == nil {
			delete(t.left, id) // Without a copy, the region knows nothing of a user who came and left after the backup.
		}
	}
}

func hasEmail(email string) func(object) bool {
	return func(user object) bool { return email != "" && primaryEmail(user) == email }
}

// ownerFields are the fields of an owner that only some callers may change.
var ownerFields = []string{"role", "active", "source", "user_name", "display_name", "emails"}

// rolePreservingOperations are operations that cannot take the role from an owner who is deactivated or deleted. The API does not show that role.
var rolePreservingOperations = []string{"sign-in", "SCIM PATCH Users", "SCIM DELETE Users", do.DeleteUser.ID, do.UpdateUser.ID, do.CreateOrganizationKey.ID}

func (t *transition) checkOwners() {
	for _, c := range diffFacts(t.before.facts, t.after.facts) {
		id := c.id
		switch {
		case c.kind == "link" && c.after == "":
			id = t.before.find("link", c.id).str("user")
		case c.kind != "user" && c.kind != "deleted user" || !slices.Contains(ownerFields, c.field):
			continue
		}
		wasOwner, isOwner := t.before.find("user", id)["role"] == "owner" || t.dormant[id], t.after.find("user", id)["role"] == "owner"
		if wasOwner && !t.actor.mayChangeOwners {
			t.fail(owners, "an owner was changed without permission", "%s: %v", t.actor.name, c)
		}
		if isOwner && !wasOwner && !t.actor.mayChangeOwners {
			t.fail(owners, "somebody became an owner without permission", "%s: %v", t.actor.name, c)
		}
	}
	if t.actor.mayChangeOwners && t.before != t.after && !slices.Contains(rolePreservingOperations, t.action.operation) {
		clear(t.dormant)
	}
	for _, user := range t.after.allUsers() {
		if user.is("active") && user["deleted"] == nil {
			delete(t.dormant, user.id())
		} else if t.before.find("user", user.id())["role"] == "owner" && slices.Contains(rolePreservingOperations, t.action.operation) {
			t.dormant[user.id()] = true
		}
	}
	if t.action.operation == do.ConsentToMove.ID && t.response.ok() && !t.actor.mayConsent {
		t.fail(owners, "consent to a move was given without an owner", "%s", t.actor.name)
	}
}

// checkState searches all that a region stores, and its log, for people who must not be there.
func (w *world) checkState(r *region) {
	state := r.snapshot()
	for _, o := range w.organizations {
		for _, marker := range o.forgotten {
			if i := bytes.Index(state, []byte(marker)); i >= 0 {
				w.fail(erasure, "the ledger has a value of an erased person", "%s: %q", marker, state[max(0, i-120):min(len(state), i+120)])
			}
		}
		if i := bytes.Index(state, []byte(o.markerPrefix())); i >= 0 && o.region != r {
			w.fail(isolation, "another region has personal data", "%q", state[max(0, i-120):min(len(state), i+120)])
		}
		if strings.Contains(r.log.String(), o.markerPrefix()) {
			w.fail(erasure, "the node's log has personal data", "%s", &r.log)
		}
	}
	r.log.Reset()
}
