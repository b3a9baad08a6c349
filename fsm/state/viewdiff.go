package state

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// DiffOrganizations calls visit for each organization whose data, webhooks or latest move may differ from those in an
// earlier view. That includes created and deleted organizations. An ID may be visited more than once, and is empty for a
// webhook of the region.
//
// The cost is one pointer comparison for every few dozen organizations, unless a snapshot was loaded between the two views. In
// that case, every organization is visited.
func (v *View) DiffOrganizations(old *View, visit func(directory.OrganizationID)) {
	tree.Diff(old.organizations, v.organizations, func(a, b *organizationRow) { visit(cmp.Or(a, b).id) })
	tree.Diff(Moves.readOnlySet(&old.sets).rows, Moves.readOnlySet(&v.sets).rows, func(a, b **directory.Move) {
		visit((*cmp.Or(a, b)).Organization)
	})
	v.WebhookSet().Diff(old.WebhookSet(), func(w *directory.Webhook) { visit(w.Organization) })
}

// WebhookSet holds the webhooks of a view, without keeping the rest of the view in memory. The zero value is empty.
type WebhookSet struct{ rows tree.Of[*directory.Webhook] }

// WebhookSet returns the webhooks of the region and of all organizations.
func (v *View) WebhookSet() WebhookSet { return WebhookSet{Webhooks.readOnlySet(&v.sets).rows} }

// Diff calls visit with the last version of each webhook that was added, replaced or deleted since an earlier set.
func (s WebhookSet) Diff(old WebhookSet, visit func(*directory.Webhook)) {
	empty := Webhooks.emptySet.rows
	tree.Diff(cmp.Or(old.rows, empty), cmp.Or(s.rows, empty), func(a, b **directory.Webhook) { visit(*cmp.Or(b, a)) })
}
