package access

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/service/paging"
)

func toAPILoss(o *state.Organization, l *directory.Loss) api.Loss {
	out := api.Loss{
		ID:            strconv.FormatUint(l.Seq, 10),
		Started:       l.Begun.UTC(),
		Last:          l.Last.UTC(),
		Actor:         l.Actor,
		People:        l.People,
		Memberships:   l.Memberships,
		OverThreshold: l.Notified,
		Partial:       l.Partial,
		Restored:      l.Restored + l.Regranted,
		RestoredBy:    l.RestoredBy,
		Until:         (l.Begun + directory.LossRetention).UTC(),
	}
	for _, end := range findRestoredEnds(o, l) {
		if out.RestoredUntil == nil || end.UTC().Before(*out.RestoredUntil) {
			out.RestoredUntil = end.UTCOrNil()
		}
	}
	if largest := FindLargestLossStep(o, l); largest != nil {
		out.LossCause = toAPILossCause(largest)
	}
	return out
}

// findRestoredEnds returns, for each user, when the first of the access that was restored from a loss ends.
func findRestoredEnds(o *state.Organization, l *directory.Loss) map[directory.Number]directory.Time {
	if l.Restored+l.Regranted == 0 {
		return nil
	}
	ends := make(map[directory.Number]directory.Time)
	for end := range o.RestoredEnds() {
		if end.Loss == l.Seq {
			ends[end.User] = min(cmp.Or(ends[end.User], end.Expires), end.Expires)
		}
	}
	return ends
}

func toAPILossCause(step *directory.LossStep) api.LossCause {
	text, values := step.Describe()
	return api.LossCause{Description: fmt.Sprintf(text, values...), Reason: text, Values: values}
}

// FindLargestLossStep returns the loss step that affected the most users, or nil if the loss has no recorded steps. A
// step is one command that revoked access. Only the first 1,000 steps are considered.
func FindLargestLossStep(o *state.Organization, l *directory.Loss) (largest *directory.LossStep) {
	const maxSteps = 1000
	n := 0
	for step := range o.LossSteps(l.Seq) {
		if n++; n > maxSteps {
			break
		}
		if largest == nil || step.People > largest.People {
			largest = step
		}
	}
	return largest
}

// ListLosses returns a page of losses, newest first.
func (s *Service) ListLosses(ctx context.Context, call api.Call, in api.LossQuery) (api.Losses, error) {
	size, last, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.Losses{}, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Losses{}, err
	}
	rows := collections.Filter(o.Losses(), func(l *directory.Loss) bool {
		return last.IsNewerThan(l.Seq, 0) && s.isLossVisible(l) && (!in.Restored || l.Restored+l.Regranted > 0)
	})
	stillAffected := make(map[uint64]int)
	if in.Unresolved {
		rows = collections.Filter(rows, func(l *directory.Loss) bool {
			stillAffected[l.Seq] = countUnresolved(o, l, s.now())
			return stillAffected[l.Seq] > 0
		})
	}
	losses, next := paging.TakePage(rows, size, func(l *directory.Loss) string { return directory.FormatPair(l.Seq, 0) })
	return api.Losses{NextPage: next, Losses: collections.Map(losses, func(l *directory.Loss) api.Loss {
		loss := toAPILoss(o, l)
		loss.StillAffected = stillAffected[l.Seq]
		return loss
	})}, nil
}

// isLossVisible reports whether the API should show a loss. A loss is shown as long as the lost access can be restored
// or any restored access is still active.
func (s *Service) isLossVisible(l *directory.Loss) bool {
	return l.Restored+l.Regranted > 0 || !l.Expired(s.now())
}

func (s *Service) findLoss(ctx context.Context, call api.Call) (*state.Organization, *directory.Loss, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return nil, nil, err
	}
	seq, err := strconv.ParseUint(call.ID, 10, 64)
	loss, ok := o.Loss(seq)
	if err != nil || !ok || !s.isLossVisible(loss) {
		return nil, nil, ledger.NotFoundError("loss", call.ID)
	}
	return o, loss, nil
}

// GetLoss returns a loss with a page of the affected users.
func (s *Service) GetLoss(ctx context.Context, call api.Call, in api.Paging) (api.LossWithPeople, error) {
	size, number, err := paging.ParseNumber(in)
	if err != nil {
		return api.LossWithPeople{}, err
	}
	o, loss, err := s.findLoss(ctx, call)
	if err != nil {
		return api.LossWithPeople{}, err
	}
	page, next := paging.TakePage(s.iterateAffectedUsers(o, loss, directory.Number(number)), size, func(p affectedUser) string {
		return paging.FormatNumber(uint32(p.user.Number))
	})
	ends := findRestoredEnds(o, loss)
	return api.LossWithPeople{
		Loss: toAPILoss(o, loss), Steps: mergeLossSteps(o, loss), NextPage: next,
		Users: collections.Map(page, func(p affectedUser) api.LossOfUser {
			user := toAPIAffectedUser(o, loss, &p)
			user.RestoredUntil = ends[p.user.Number].UTCOrNil()
			return user
		}),
	}, nil
}

// mergeLossSteps merges loss steps that have the same cause and happened at about the same time. An identity provider
// sends a separate request for each user, so one change can produce many steps.
func mergeLossSteps(o *state.Organization, loss *directory.Loss) (steps []api.LossStep) {
	const maxSteps, maxGap = 200, 10 * time.Second
	type cause struct {
		reason string
		actor  string
		group  directory.Number
	}
	last := make(map[cause]int)
	for raw := range o.LossSteps(loss.Seq) {
		reason, at := toAPILossCause(raw), raw.At.UTC()
		key := cause{reason.Description, raw.Actor, raw.Group}
		if i, ok := last[key]; ok && at.Sub(steps[i].Last) < maxGap {
			steps[i].Last = at
			steps[i].People += raw.People
			continue
		}
		if len(steps) == maxSteps {
			break
		}
		last[key] = len(steps)
		step := api.LossStep{At: at, Last: at, Actor: raw.Actor, Request: raw.Request, People: raw.People, LossCause: reason}
		if group, ok := o.ResolveGroup(raw.Group); ok && raw.Group != 0 {
			step.Group = string(group.ID)
		}
		steps = append(steps, step)
	}
	return steps
}

// affectedUser is a user who lost access.
type affectedUser struct {
	user    *directory.User
	deleted bool
	lost    []directory.LossFact
}

// iterateAffectedUsers returns an iterator over the users affected by a loss, starting after user number n. It skips users who
// have since been erased. If the loss has expired, it yields only the users whose access was restored.
func (s *Service) iterateAffectedUsers(o *state.Organization, loss *directory.Loss, n directory.Number) iter.Seq[affectedUser] {
	facts := o.LossFacts(loss.Seq, n)
	if loss.Expired(s.now()) {
		facts = iterateRestoredAccess(o, loss, n)
	}
	return func(yield func(affectedUser) bool) {
		var last directory.Number
		var lost []directory.LossFact
		for fact := range facts {
			if fact.User != last && last != 0 {
				if p, ok := findAffectedUser(o, last); ok && !yield(affectedUser{p.user, p.deleted, lost}) {
					return
				}
				lost = nil
			}
			last, lost = fact.User, append(lost, fact)
		}
		if p, ok := findAffectedUser(o, last); ok {
			yield(affectedUser{p.user, p.deleted, lost})
		}
	}
}

// iterateRestoredAccess returns an iterator over the access that was restored from a loss and is still active. The
// results are sorted by user number, starting after n.
func iterateRestoredAccess(o *state.Organization, loss *directory.Loss, n directory.Number) iter.Seq[directory.LossFact] {
	if loss.Regranted == 0 {
		return o.MembershipsRestoredFrom(loss.Seq, n)
	}
	all := slices.Collect(o.MembershipsRestoredFrom(loss.Seq, n))
	for grant := range o.GrantsAfter(n) {
		if grant.Loss == loss.Seq {
			all = append(all, directory.LossFact{User: grant.User, Group: directory.LostAccess})
		}
	}
	slices.SortStableFunc(all, func(a, b directory.LossFact) int { return cmp.Compare(a.User, b.User) })
	return slices.Values(slices.Compact(all))
}

// findAffectedUser looks up a user by number, including deleted users.
func findAffectedUser(o *state.Organization, number directory.Number) (affectedUser, bool) {
	if deleted, ok := o.DeletedUserByNumber(number); ok {
		return affectedUser{user: deleted.User, deleted: true}, true
	}
	user, ok := o.UserByNumber(number)
	return affectedUser{user: user}, ok
}

func toAPIAffectedUser(o *state.Organization, loss *directory.Loss, p *affectedUser) api.LossOfUser {
	out := api.LossOfUser{ID: string(p.user.ID), UserName: p.user.UserName, State: "active"}
	switch {
	case p.deleted:
		out.State = "deleted"
	case !p.user.Active:
		out.State = "deactivated"
	}
	current := newCurrentAccess(o, p.user)
	slices.SortStableFunc(p.lost, func(a, b directory.LossFact) int { return cmp.Compare(a.Step, b.Step) })
	for _, fact := range p.lost {
		step, _ := o.LossStep(loss.Seq, fact.Step)
		var items []api.LostThing
		switch fact.Group {
		case directory.LostActiveStatus, directory.LostAccount:
			item := api.LostThing{Kind: "account", State: "lost"}
			if out.Account = "deactivated"; fact.Group == directory.LostAccount {
				out.Account = "deleted"
			}
			if out.State == "active" {
				item.State = "returned"
			}
			items = append(items, item)
		case directory.LostAccess:
			items = current.describeAccess(loss, step)
		default:
			group := current.describeGroup(fact.Group)
			if !slices.Contains(out.Groups, group) {
				out.Groups = append(out.Groups, group)
			}
			items = append(items, api.LostThing{Kind: "group", ID: group.ID, Name: group.DisplayName, State: group.State})
		}
		for _, item := range items {
			item.Settled = fact.Settled && item.State == "lost"
			out.Lost = append(out.Lost, withLossCause(item, step))
		}
	}
	return out
}

// withLossCause returns a copy of item with the time, actor and cause of the given loss step. If step is nil, it
// returns item unchanged.
func withLossCause(item api.LostThing, step *directory.LossStep) api.LostThing {
	if step == nil {
		return item
	}
	item.At = step.At.UTCOrNil()
	item.Actor = step.Actor
	item.Request = step.Request
	item.LossCause = toAPILossCause(step)
	return item
}

// currentAccess is a user's current access, for comparison with what the user lost.
type currentAccess struct {
	o        *state.Organization
	restored map[directory.Number]bool // for each of the user's groups, whether the membership was restored
	Access   directory.Access
	grants   []*directory.Grant // grants created to restore lost access
}

func newCurrentAccess(o *state.Organization, user *directory.User) *currentAccess {
	a := &currentAccess{o: o, restored: make(map[directory.Number]bool), Access: o.DeriveAccess(user, 0)}
	for m := range o.MembershipsOf(user.Number) {
		a.restored[m.Group.Number] = m.Restored != 0
	}
	for grant := range o.GrantsOf(user.Number) {
		if grant.Loss != 0 {
			a.grants = append(a.grants, grant)
		}
	}
	return a
}

func (a *currentAccess) describeGroup(number directory.Number) api.LostGroup {
	group := api.LostGroup{State: "lost"}
	if g, ok := a.o.ResolveGroup(number); ok {
		group.ID, group.DisplayName = string(g.ID), g.DisplayName
		if isRestored, isMember := a.restored[g.Number]; isMember {
			group.State = map[bool]string{true: "restored", false: "returned"}[isRestored]
		}
	}
	return group
}

// describeAccess describes a lost team membership or role, with its current status. Old losses have no recorded steps.
// For these, step is nil and only the restored access is described.
func (a *currentAccess) describeAccess(loss *directory.Loss, step *directory.LossStep) (items []api.LostThing) {
	if step == nil {
		for _, grant := range a.grants {
			if grant.Loss == loss.Seq {
				team, _ := a.o.StoredTeam(grant.Team)
				items = append(items,
					toAPILostAccess(&directory.LossStep{Team: grant.Team, Role: grant.Role}, team, "restored"))
			}
		}
		return items
	}
	status := "lost"
	if step.Team != "" && slices.ContainsFunc(a.grants, func(g *directory.Grant) bool { return g.Team == step.Team && g.Loss == loss.Seq }) {
		status = "restored" // The role is lower than the lost one if an override has expired since.
	} else if step.IsCoveredBy(a.Access) {
		status = "returned"
		if slices.ContainsFunc(a.grants, func(g *directory.Grant) bool { return g.Team == step.Team && (g.Team != "" || g.Role == step.Role) }) {
			status = "restored"
		}
	}
	return append(items, toAPILostAccess(step, nil, status))
}

func toAPILostAccess(step *directory.LossStep, team *directory.Team, status string) api.LostThing {
	item := api.LostThing{Kind: "role", Role: string(step.Role), State: status}
	if step.Team != "" {
		item.Kind, item.ID, item.Name = "team", string(step.Team), step.TeamName
		if team != nil {
			item.Name = team.Name
		}
	}
	return item
}
