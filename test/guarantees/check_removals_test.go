package guarantees

import (
	"slices"
	"time"
)

// googlePlan is what a report has shown to the owners.
type googlePlan struct {
	matches []binding
	losing  []string // user IDs
}

// removalModel records what waits for an owner, and what runs have taken away without one.
type removalModel struct {
	shown      googlePlan // the plan of the last report
	approved   googlePlan
	unapproved map[string]time.Time // when each user last lost access without an approval
}

const removalWindow = 24 * time.Hour

func (o *observation) listedAs(kind string) (ids []string) {
	for _, item := range o.findFinding(kind).getObjects("items") {
		ids = append(ids, item.id())
	}
	return ids
}

// recordPlan records the plan that a run has reported. A run that fails early keeps the previous one.
func (t *transition) recordPlan() {
	ws := t.workspace
	if t.after.sync["plan"] != t.before.sync["plan"] {
		ws.shown, ws.approved = googlePlan{}, googlePlan{}
	}
	ws.shown.losing = append(ws.shown.losing, t.after.listedAs("loses_access")...)
	// An approval covers a group's deletion as a whole. The report does not name the members whom its own run has reactivated.
	if slices.ContainsFunc(t.after.sync.getObjects("waiting"), fieldIs("kind", "delete_group")) {
		for _, user := range t.before.filterResources("user", isRemoved) {
			if isActiveAtSource(t.after.findUser(user.id())) && len(t.before.groupsOf(user.id())) > 0 {
				ws.shown.losing = append(ws.shown.losing, user.id())
			}
		}
	}
	for _, user := range t.after.listedAs("matched_by_address") {
		if slices.ContainsFunc(ws.shown.matches, func(b binding) bool { return b.user == user }) {
			continue
		}
		i := len(ws.shown.matches)
		for id, account := range t.run.read.accounts {
			if account.status != accountDeleted && namesOf(t.after.findUser(user)).has(account.email) {
				ws.shown.matches = append(ws.shown.matches, binding{id, user})
			}
		}
		if len(ws.shown.matches) == i {
			t.fail(previews, "a plan matches a user whose address no account has", "%s", t.describe(t.after.findUser(user)))
		}
	}
}

// checkThresholds checks that the users who have lost access without an approval within a day are too few for the guard.
// Suspensions never wait, and do not count.
func (t *transition) checkThresholds() {
	ws, now, hasRemoved := t.workspace, t.clock.Now(), false
	for _, old := range t.before.filterResources("user", isActiveAtSource) {
		id, user := old.id(), t.after.findResource("user", old.id())
		account := t.after.findUser(id).getString("external_id")
		isSuspended := t.wasTrueInRun(func(d googleDirectory) bool { return d.accounts[account].isBlocked() })
		hasLeftGroup := slices.ContainsFunc(t.before.groupsOf(id), func(group string) bool { return !slices.Contains(t.after.members[group], id) })
		hasLost := slices.Contains(t.removedByRun, id) || (user != nil && hasLeftGroup)
		if hasLost && !isSuspended && !slices.Contains(ws.approved.losing, id) {
			ws.unapproved[id], hasRemoved = now, true
		}
	}
	recent := 0
	for _, at := range ws.unapproved {
		if now.Sub(at) < removalWindow {
			recent++
		}
	}
	if hasRemoved && t.before.exceedsGuard(recent) {
		t.fail(googleSync, "runs removed too many users without an approval", "%v", ws.unapproved)
	}
	if t.hasDeselectedEverybody() {
		t.fail(googleSync, "a run deactivated the last selected users without an approval", "%v", t.removedByRun)
	}
}

func (o *observation) exceedsGuard(losing int) bool {
	guard := o.resources["rules"][0].getObject("guard")
	return losing > guard.getInt("people") && losing*100 > len(o.filterResources("user", isActiveAtSource))*guard.getInt("percent")
}

// hasDeselectedEverybody reports whether the run has deactivated, without an approval, a user who has left an empty selection.
func (t *transition) hasDeselectedEverybody() bool {
	hasSelected := t.wasTrueInRun(func(d googleDirectory) bool {
		for id, account := range d.accounts {
			if account.status == accountActive && d.isSelected(t.run.settings, id) {
				return true
			}
		}
		return false
	})
	return !hasSelected && slices.ContainsFunc(t.removedByRun, func(user string) bool {
		id := t.after.findUser(user).getString("external_id")
		hasLeft := t.wasTrueInRun(func(d googleDirectory) bool { return d.accounts[id].status != accountActive })
		return !hasLeft && !slices.Contains(t.workspace.approved.losing, user)
	})
}
