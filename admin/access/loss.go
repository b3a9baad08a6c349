package access

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/admin/ledger"
	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

func showLoss(o *state.Organization, l *directory.Loss) api.Loss {
	shown := api.Loss{
		ID: strconv.FormatUint(l.Seq, 10), Begun: l.Begun.UTC(), Last: l.Last.UTC(), Actor: l.Actor, People: l.People, Memberships: l.Memberships,
		Much: l.Told, Partial: l.Partial, Restored: l.Restored + l.Given, RestoredBy: l.RestoredBy, Until: (l.Begun + directory.LossLife).UTC(),
	}
	if most := MostlyBy(o, l); most != nil {
		shown.Because = because(most)
	}
	return shown
}

func because(taking *directory.Taking) api.Because {
	text, values := taking.Why()
	return api.Because{Why: fmt.Sprintf(text, values...), Reason: text, Values: values}
}

// MostlyBy finds the step of a loss that took something from the most people, of the first thousand; nil: none is known.
func MostlyBy(o *state.Organization, l *directory.Loss) (most *directory.Taking) {
	const looked = 1000
	n := 0
	for taking := range o.Takings(l.Seq) {
		if n++; n > looked {
			break
		}
		if most == nil || taking.People > most.People {
			most = taking
		}
	}
	return most
}

// ListLosses returns a page of losses, newest first. Errors: KindInvalid, KindNotFound.
func (s *Service) ListLosses(ctx context.Context, at api.At, in api.Paging) (api.Losses, error) {
	size, older, err := paging.ParseNewestFirst(in)
	if err != nil {
		return api.Losses{}, err
	}
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.Losses{}, err
	}
	rows := collections.Filter(o.Losses(), func(l *directory.Loss) bool { return older(l.Seq, 0) && s.shows(l) })
	losses, next := paging.Take(rows, size, func(l *directory.Loss) string { return directory.Pair(l.Seq, 0) })
	return api.Losses{Losses: collections.Map(losses, func(l *directory.Loss) api.Loss { return showLoss(o, l) }), NextPage: next}, nil
}

// shows reports whether a loss is there for people: something can be restored, or still stands.
func (s *Service) shows(l *directory.Loss) bool { return l.Restored+l.Given > 0 || !l.Expired(s.now()) }

func (s *Service) loss(ctx context.Context, at api.At) (*state.Organization, *directory.Loss, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return nil, nil, err
	}
	seq, err := strconv.ParseUint(at.ID, 10, 64)
	loss, ok := o.Loss(seq)
	if err != nil || !ok || !s.shows(loss) {
		return nil, nil, ledger.NotFound("loss", at.ID)
	}
	return o, loss, nil
}

// GetLoss returns a loss with a page of those who lost something. Errors: KindInvalid, KindNotFound.
func (s *Service) GetLoss(ctx context.Context, at api.At, in api.Paging) (api.LossWithPeople, error) {
	size, number, err := paging.ParseNumber(in)
	if err != nil {
		return api.LossWithPeople{}, err
	}
	o, loss, err := s.loss(ctx, at)
	if err != nil {
		return api.LossWithPeople{}, err
	}
	page, next := paging.Take(s.losers(o, loss, directory.Number(number)), size, func(p loser) string { return paging.FormatNumber(uint32(p.user.Number)) })
	return api.LossWithPeople{Loss: showLoss(o, loss), Steps: steps(o, loss), NextPage: next, Users: collections.Map(page, func(p loser) api.LossOfUser {
		return showLoser(o, loss, &p)
	})}, nil
}

// steps puts together what had one cause: an identity provider sends a request for each person.
func steps(o *state.Organization, loss *directory.Loss) (steps []api.LossStep) {
	const most, pause = 200, 10 * time.Second
	type cause struct {
		why   string
		actor string
		group directory.Number
	}
	last := make(map[cause]int)
	for taking := range o.Takings(loss.Seq) {
		why, at := because(taking), taking.At.UTC()
		of := cause{why.Why, taking.Actor, taking.Group}
		if i, ok := last[of]; ok && at.Sub(steps[i].Last) < pause {
			steps[i].Last = at
			steps[i].People += taking.People
			continue
		}
		if len(steps) == most {
			break
		}
		last[of] = len(steps)
		step := api.LossStep{At: at, Last: at, Actor: taking.Actor, Request: taking.Request, People: taking.People, Because: why}
		if group, ok := o.GroupInPlace(taking.Group); ok && taking.Group != 0 {
			step.Group = string(group.ID)
		}
		steps = append(steps, step)
	}
	return steps
}

// loser is somebody who lost something.
type loser struct {
	user    *directory.User
	deleted bool
	lost    []directory.Lost
}

// losers iterates over the people who lost something, from the first number above n, without those who were erased since. When it is too late
// to restore more, it has only those for whom something was restored.
func (s *Service) losers(o *state.Organization, loss *directory.Loss, n directory.Number) iter.Seq[loser] {
	facts := o.Lost(loss.Seq, n)
	if loss.Expired(s.now()) {
		facts = restored(o, loss, n)
	}
	return func(yield func(loser) bool) {
		find := finder(o)
		var last directory.Number
		var lost []directory.Lost
		for fact := range facts {
			if fact.User != last && last != 0 {
				if p, ok := find(last); ok && !yield(loser{p.user, p.deleted, lost}) {
					return
				}
				lost = nil
			}
			last, lost = fact.User, append(lost, fact)
		}
		if p, ok := find(last); ok {
			yield(loser{p.user, p.deleted, lost})
		}
	}
}

// restored iterates over what was restored from a loss and still stands by user, from the first above n.
func restored(o *state.Organization, loss *directory.Loss, n directory.Number) iter.Seq[directory.Lost] {
	if loss.Given == 0 {
		return o.RestoredFrom(loss.Seq, n)
	}
	all := slices.Collect(o.RestoredFrom(loss.Seq, n))
	for grant := range o.GrantsAfter(n) {
		if grant.Loss == loss.Seq {
			all = append(all, directory.Lost{User: grant.User, Group: directory.LostAccess})
		}
	}
	slices.SortStableFunc(all, func(a, b directory.Lost) int { return cmp.Compare(a.User, b.User) })
	return slices.Values(slices.Compact(all))
}

// finder returns a function that finds people by number, deleted ones too.
func finder(o *state.Organization) func(directory.Number) (loser, bool) {
	deleted := make(map[directory.Number]*directory.User, state.DeletedUsers.Count(o))
	for row := range o.DeletedUsers() {
		deleted[row.User.Number] = row.User
	}
	return func(number directory.Number) (loser, bool) {
		if user, ok := o.UserByNumber(number); ok {
			return loser{user: user}, true
		}
		user, ok := deleted[number]
		return loser{user: user, deleted: true}, ok
	}
}

func showLoser(o *state.Organization, loss *directory.Loss, p *loser) api.LossOfUser {
	shown := api.LossOfUser{ID: string(p.user.ID), UserName: p.user.UserName, State: "active"}
	switch {
	case p.deleted:
		shown.State = "deleted"
	case !p.user.Active:
		shown.State = "deactivated"
	}
	now := presently(o, p.user)
	slices.SortStableFunc(p.lost, func(a, b directory.Lost) int { return cmp.Compare(a.Taking, b.Taking) })
	for _, fact := range p.lost {
		taking, _ := o.Taking(loss.Seq, fact.Taking)
		var things []api.LostThing
		switch fact.Group {
		case directory.LostActivity, directory.LostAccount:
			thing := api.LostThing{What: "account", Now: "lost"}
			if shown.Account = "deactivated"; fact.Group == directory.LostAccount {
				shown.Account = "deleted"
			}
			if shown.State == "active" {
				thing.Now = "returned"
			}
			things = append(things, thing)
		case directory.LostAccess:
			things = now.access(loss, taking)
		default:
			group := now.group(fact.Group)
			if !slices.Contains(shown.Groups, group) {
				shown.Groups = append(shown.Groups, group)
			}
			things = append(things, api.LostThing{What: "group", ID: group.ID, Name: group.DisplayName, Now: group.Now})
		}
		for _, thing := range things {
			shown.Lost = append(shown.Lost, taken(thing, taking))
		}
	}
	return shown
}

// taken adds to what somebody lost when, by whom and why.
func taken(thing api.LostThing, taking *directory.Taking) api.LostThing {
	if taking == nil {
		return thing
	}
	thing.At, thing.Actor, thing.Request = taking.At.UTCOrNil(), taking.Actor, taking.Request
	thing.Because = because(taking)
	return thing
}

// present is what somebody has now, to be compared with what was lost.
type present struct {
	o        *state.Organization
	restored map[directory.Number]bool // by group
	Access   directory.Access
	grants   []*directory.Grant // that gave something back
}

func presently(o *state.Organization, user *directory.User) *present {
	p := &present{o: o, restored: make(map[directory.Number]bool), Access: o.Access(user, 0)}
	for m := range o.MembershipsOf(user.Number) {
		p.restored[m.Group.Number] = m.Restored != 0
	}
	for grant := range o.GrantsOf(user.Number) {
		if grant.Loss != 0 {
			p.grants = append(p.grants, grant)
		}
	}
	return p
}

func (p *present) group(number directory.Number) api.LostGroup {
	group := api.LostGroup{Now: "lost"}
	if g, ok := p.o.GroupInPlace(number); ok {
		group.ID, group.DisplayName = string(g.ID), g.DisplayName
		if beside, has := p.restored[g.Number]; has {
			group.Now = map[bool]string{true: "restored", false: "returned"}[beside]
		}
	}
	return group
}

// access shows a team or a role that was lost. Of an old loss only what was given back is known.
func (p *present) access(loss *directory.Loss, taking *directory.Taking) (things []api.LostThing) {
	if taking == nil {
		for _, grant := range p.grants {
			if grant.Loss == loss.Seq {
				team, _ := p.o.KeptTeam(grant.Team)
				things = append(things, accessThing(&directory.Taking{Team: grant.Team, Role: grant.Role}, team, "restored"))
			}
		}
		return things
	}
	now := "lost"
	if taking.Held(p.Access) {
		now = "returned"
		if slices.ContainsFunc(p.grants, func(g *directory.Grant) bool { return g.Team == taking.Team && g.Role == taking.Role }) {
			now = "restored"
		}
	}
	return append(things, accessThing(taking, nil, now))
}

func accessThing(taking *directory.Taking, kept *directory.Team, now string) api.LostThing {
	thing := api.LostThing{What: "role", Role: string(taking.Role), Now: now}
	if taking.Team != "" {
		thing.What, thing.ID, thing.Name = "team", string(taking.Team), taking.TeamName
		if kept != nil {
			thing.Name = kept.Name
		}
	}
	return thing
}

// RestoreLoss gives people back what they lost: places in groups beside what the identity provider says, teams and roles by hand. Errors:
// KindNotFound; KindInvalid for somebody who lost nothing, and for a group through which nobody did; KindTooLarge.
func (s *Service) RestoreLoss(ctx context.Context, at api.At, in api.LossRestoration) (api.LossRestored, error) {
	o, loss, err := s.loss(ctx, at)
	if err != nil {
		return api.LossRestored{}, err
	}
	if loss.Expired(s.now()) {
		return api.LossRestored{}, directory.Errorf(directory.KindConflict, "", "it is too late to restore more: losses are kept for 30 days")
	}
	part, err := partOf(o, loss, &in)
	if err != nil {
		return api.LossRestored{}, err
	}
	wanted := make(map[string]bool, len(in.Users))
	for _, id := range in.Users {
		wanted[id] = true
	}
	var ids []directory.ResourceID
	leftOut := 0
	for p := range s.losers(o, loss, 0) {
		id := string(p.user.ID)
		meant := slices.DeleteFunc(p.lost, func(fact directory.Lost) bool {
			taking, _ := o.Taking(loss.Seq, fact.Taking)
			return !part.Has(loss, fact, taking)
		})
		switch {
		case len(in.Users) > 0 && !wanted[id], len(meant) == 0:
		case p.deleted || !p.user.Active || !o.Rules().Provisions(p.user) && !slices.ContainsFunc(meant, directory.Lost.OfAccess):
			leftOut++
		default:
			ids = append(ids, p.user.ID)
		}
		delete(wanted, id)
	}
	for _, id := range in.Users {
		if wanted[id] {
			return api.LossRestored{}, directory.Errorf(directory.KindInvalid, "users", "user %q lost nothing in this loss", directory.Cut(id, 128))
		}
	}
	for some := range slices.Chunk(ids, directory.MaxLossBatch) {
		if _, err := s.Propose(ctx, at, &command.RestoreLoss{Loss: loss.Seq, Users: some, Part: part}); err != nil {
			return api.LossRestored{}, err
		}
	}
	o, loss, err = s.loss(ctx, at)
	if err != nil {
		return api.LossRestored{}, err
	}
	return api.LossRestored{Loss: showLoss(o, loss), LeftOut: leftOut}, nil
}

// partOf says which facts of a loss a person means.
func partOf(o *state.Organization, loss *directory.Loss, in *api.LossRestoration) (part directory.LossPart, err error) {
	part.From, part.Until = timeOf(in.Since), timeOf(in.Until)
	if in.Until != nil {
		part.Until = max(part.Until, 1)
	}
	for i, name := range in.Groups {
		found := groupsLost(o, loss, strings.TrimSpace(name))
		if len(found) == 0 {
			return part, directory.Errorf(directory.KindInvalid, fmt.Sprintf("groups.%d", i), "nobody lost anything through a group %q in this loss", directory.Cut(name, 128))
		}
		part.Groups = append(part.Groups, found...)
	}
	slices.Sort(part.Groups)
	part.Groups = slices.Compact(part.Groups)
	return part, nil
}

// groupsLost finds the groups of a loss that have a name now, had it then, or have it as their id.
func groupsLost(o *state.Organization, loss *directory.Loss, name string) (found []directory.Number) {
	key, looked := directory.Fold(name), make(map[directory.Number]bool)
	look := func(number directory.Number, then string) {
		group, ok := o.GroupInPlace(number)
		if then != "" && directory.Fold(then) == key || ok && (group.DisplayNameKey == key || string(group.ID) == name) {
			found = append(found, number)
		}
		looked[number] = true
	}
	for taking := range o.Takings(loss.Seq) {
		if taking.Group != 0 {
			look(taking.Group, taking.GroupName)
		}
	}
	for fact := range o.Lost(loss.Seq, 0) {
		if fact.OfGroup() && !looked[fact.Group] {
			look(fact.Group, "")
		}
	}
	return found
}

// EndRestoration takes away again what was restored. Errors: KindNotFound.
func (s *Service) EndRestoration(ctx context.Context, at api.At, in api.RestorationEnd) (api.None, error) {
	o, loss, err := s.loss(ctx, at)
	if err != nil {
		return api.None{}, err
	}
	var ids []directory.ResourceID
	find := finder(o)
	for fact := range restored(o, loss, 0) {
		p, ok := find(fact.User)
		if ok && (in.User == "" || in.User == string(p.user.ID)) && !slices.Contains(ids[max(0, len(ids)-1):], p.user.ID) { // they come by user
			ids = append(ids, p.user.ID)
		}
	}
	if in.User != "" && len(ids) == 0 {
		return api.None{}, ledger.NotFound("restored membership of user", in.User)
	}
	for some := range slices.Chunk(ids, directory.MaxLossBatch) {
		if _, err := s.Propose(ctx, at, &command.EndRestored{Loss: loss.Seq, Users: some}); err != nil {
			return api.None{}, err
		}
	}
	return api.None{}, nil
}
