package guarantees

import (
	"bytes"
	"slices"
	"time"
)

const restoredLifetime = 30 * 24 * time.Hour

// restoredItem identifies a restored reason for a user's role. The team is empty for a role in the organization.
type restoredItem struct{ user, team, role, group, loss string }

// findRestoredAccess returns when each restored reason ends. The time is zero if it has no end.
func (o *observation) findRestoredAccess() map[restoredItem]time.Time {
	ends := map[restoredItem]time.Time{}
	for user, body := range o.access {
		if !bytes.Contains(body, []byte(`"loss_id"`)) {
			continue
		}
		access := (response{body: body}).decodeJSON()
		for _, scope := range append(access.getObjects("teams"), object{"why": access["why"]}) {
			for _, reason := range scope.getObjects("why") {
				if loss := reason.getString("loss_id"); loss != "" {
					end, _ := time.Parse(time.RFC3339, reason.getString("expires_at"))
					ends[restoredItem{user, scope.id(), reason.getString("role"), reason.getObject("group").id(), loss}] = end
				}
			}
		}
	}
	return ends
}

// checkRestoredAccess checks that restored access ends within 30 days, and that only an explicit request postpones its end.
func (t *transition) checkRestoredAccess() {
	if t.before == t.after {
		return
	}
	now, before := t.clock.Now(), t.before.findRestoredAccess()
	mayPostpone := slices.Contains([]string{do.RestoreLoss.Spec.ID, do.ExtendLossRestoration.Spec.ID}, t.action.operation)
	for item, end := range t.after.findRestoredAccess() {
		old, existed := before[item]
		switch {
		case end.IsZero() || end.After(now.Add(restoredLifetime+time.Second)):
			t.fail(restoredAccess, "restored access lasts longer than 30 days", "%v ends at %v", item, end)
		case end.Before(now.Add(-time.Second)):
			t.fail(restoredAccess, "restored access applies after its end", "%v ended at %v", item, end)
		case existed && end.After(old) && !mayPostpone:
			t.fail(restoredAccess, "restored access was extended as a side effect", "%v ends at %v instead of %v", item, end, old)
		}
	}
}
