package googlesync

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google"
	"domicile/internal/seal"
	"domicile/oidc/match"
)

// The limits of a lookup. An attempt makes at most 57 requests to the directory, apart from retries.
const (
	lookupTimeout      = 5 * time.Second // for the requests of all attempts
	maxLookupAttempts  = 3
	maxGroupLists      = 40
	maxMemberQuestions = 8
	maxCountedMembers  = 1000 // in one group, to find the largest
)

// LookUp provisions an account that has signed in before a run has found it, and reports whether the account has an active user now.
// It works on any node. A failure leaves the account to the next run.
func (s *Service) LookUp(ctx context.Context, org directory.OrganizationID, account string) bool {
	readCtx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	hasCreated := false
	for attempt := 0; ; attempt++ {
		now, err := s.load(ctx, api.Call{Organization: string(org)})
		if err != nil || !now.mayLookUp(s.now()) {
			return hasCreated
		}
		// A run that starts after the creation interrupts the lookup, which then still owes the user their groups.
		if user := now.o.GoogleUserOf(account); user != nil && user.IsActiveAtSource() && !hasCreated {
			return true
		}
		if attempt == maxLookupAttempts {
			return hasCreated
		}
		if attempt == 0 && !s.limits.allow(s.Now(), limitKey{lookupsPerAccount, org, account}, limitKey{lookupsPerOrganization, org, ""}) {
			return false
		}
		r := &run{Service: s, snapshot: now, id: seal.NewID(), version: now.sync.Version, findings: newTally(), rejected: now.rejectedWrites()}
		err = r.provisionNewcomer(ctx, readCtx, account, hasCreated)
		if hasCreated = hasCreated || r.report.Applied[directory.GoogleCreateUser] > 0; errors.Is(err, errSuperseded) {
			continue
		}
		if err != nil {
			s.Logger.With(errorAttrs(toStoredError(err))...).WarnContext(ctx, "cannot look up an account at Google",
				slog.String("organization", string(org)))
		}
		return hasCreated
	}
}

// mayLookUp lets a run that is overdue finish. A lookup that creates a user makes that run start again, so a stream of new hires
// could otherwise keep leavers waiting.
func (s snapshot) mayLookUp(now directory.Time) bool {
	isOverdue := s.sync.Run != "" && now > s.sync.LastRun+directory.Time(Interval.Microseconds())
	isQuiet := s.view.QuietSince() != 0
	return s.sync.Started && !isOverdue && !isQuiet && mayRun(s.view, s.sync.Organization)
}

// provisionNewcomer is a run for one account. It writes no report, so after it has begun, a full run follows.
func (r *run) provisionNewcomer(ctx, readCtx context.Context, id string, hasCreated bool) (err error) {
	if r.client, err = r.openClient(r.o, r.sync); err != nil {
		return err
	}
	account, err := r.client.User(readCtx, id)
	if errors.Is(err, google.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	isOwn := account.ID == id && account.CustomerID == r.sync.Customer
	if !isOwn || !account.IsActive() || account.IsGuestUser {
		return nil
	}
	search := groupSearch{client: r.client, snapshot: r.snapshot, account: account, found: map[string]bool{}}
	search.run(readCtx)
	if !r.sync.Everybody && len(search.found) == 0 {
		if search.isCutShort {
			return r.requestEarlyRun(ctx)
		}
		return search.err
	}
	if err := r.reload(ctx); err != nil {
		return err
	}
	read := newReading(indexAccounts([]*google.User{account}))
	for id := range search.found {
		read.groups[id] = &group{members: map[string]bool{account.ID: true}}
	}
	switch p := newPlanner(r.snapshot, read, r.now()); {
	case hasCreated && p.users[id] != nil && p.hasAccess(p.users[id]), !hasCreated && p.planNewcomer(account):
		p.planMemberships(account)
		p.isForSignIn = true
		return r.apply(ctx, &p.plan)
	case p.awaitsFullRun(account):
		return r.requestEarlyRun(ctx)
	}
	return nil
}

// planNewcomer plans the creation of the only account in the reading. If it returns false, a run would not simply create the user,
// and the plan must not be applied.
func (p *planner) planNewcomer(account *google.User) bool {
	p.planUsers()
	return p.users[account.ID] == nil && p.provided[account.ID]
}

// planMemberships adds the only account in the reading to those of its groups that exist.
func (p *planner) planMemberships(account *google.User) {
	for _, id := range slices.Sorted(maps.Keys(p.groups)) {
		if local := findGroup(p.o, id); local != nil && p.o.IsSyncedFromGoogle(id) {
			p.steps = append(p.steps, step{kind: directory.GoogleAddMember, id: id, group: local, members: []string{account.ID}})
		}
	}
}

// awaitsFullRun reports whether a run may do more for a selected account than a lookup can: free its address, reactivate its user,
// or ask an owner about it.
func (p *planner) awaitsFullRun(account *google.User) bool {
	return p.holds[account.ID] == nil && !p.isRoot(account) && !p.isRefused(account.ID) && !p.isKeptOut(account)
}

func (r *run) requestEarlyRun(ctx context.Context) error {
	if r.sync.IsRequested() || !r.limits.allow(r.Now(), limitKey{earlyRuns, r.sync.Organization, ""}) {
		return nil
	}
	return r.propose(ctx, &command.RequestGoogleRun{})
}

// groupSearch finds the selected groups of one account, with a number of requests that does not depend on the selection. A group
// that it misses is left to the next run.
type groupSearch struct {
	client *google.Client
	snapshot
	account *google.User

	found      map[string]bool // by Google's ID
	isCutShort bool            // the account is in more groups than were searched
	err        error           // of the first request that has failed
}

func (s *groupSearch) run(ctx context.Context) {
	if len(s.sync.Groups)+len(s.sync.Patterns) > 0 {
		s.climb(ctx)
		s.askLargestGroups(ctx)
	}
}

// climb lists the account's groups, then the groups that contain those, and so on.
func (s *groupSearch) climb(ctx context.Context) {
	type list struct {
		groups  []google.Group
		hasMore bool
	}
	members, seen := []string{s.account.ID}, map[string]bool{}
	for left := maxGroupLists; len(members) > 0; {
		if len(members) > left {
			members, s.isCutShort = members[:left], true
		}
		lists := fetchAll(members, func(member string) (l list, err error) {
			l.groups, l.hasMore, err = s.client.GroupsOf(ctx, member)
			return l, err
		})
		left, members = left-len(members), nil
		for _, l := range lists {
			s.err, s.isCutShort = cmp.Or(s.err, l.err), s.isCutShort || l.value.hasMore
			for _, g := range l.value.groups {
				if seen[g.ID] || !s.isOwnGroup(g) {
					continue
				}
				seen[g.ID], members = true, append(members, g.Email)
				if s.selects(g) {
					s.found[g.ID] = true
				}
			}
		}
	}
}

func (s *groupSearch) selects(g google.Group) bool {
	return isSelected(s.sync, g.ID) || directory.MatchesGoogleGroup(s.sync.Patterns, groupName(g), g.Email)
}

// isOwnGroup keeps another customer from selecting the account, with a group whose name matches a pattern.
func (s *groupSearch) isOwnGroup(g google.Group) bool {
	isKnown := isSelected(s.sync, g.ID) || s.o.IsSyncedFromGoogle(g.ID)
	return g.Email != "" && (isKnown || match.IsOrganizationDomain(s.o.Record(), directory.EmailDomain(directory.Fold(g.Email))))
}

// askLargestGroups finds the groups that contain everybody, which Google does not list among an account's groups.
func (s *groupSearch) askLargestGroups(ctx context.Context) {
	sizes := make(map[string]int)
	for _, id := range slices.Concat(s.sync.Groups, syncedGroups(s.o)) {
		if _, isCounted := sizes[id]; isCounted || s.found[id] {
			continue
		}
		sizes[id] = 0
		if local := findGroup(s.o, id); local != nil {
			sizes[id] = s.o.CountMembersUpTo(local.Number, maxCountedMembers)
		}
	}
	ids := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return cmp.Or(sizes[b]-sizes[a], cmp.Compare(a, b)) })
	ids = ids[:min(len(ids), maxMemberQuestions)]
	for i, answer := range fetchAll(ids, func(id string) (bool, error) { return s.isSelectedMember(ctx, id) }) {
		if answer.value {
			s.found[ids[i]] = true
		} else if !errors.Is(answer.err, google.ErrInvalid) && !errors.Is(answer.err, google.ErrNotFound) {
			s.err = cmp.Or(s.err, answer.err)
		}
	}
}

// isSelectedMember also reads a group that only a pattern can select, because it may have been renamed or deselected.
func (s *groupSearch) isSelectedMember(ctx context.Context, id string) (bool, error) {
	isMember, err := s.client.HasMember(ctx, id, s.account.ID)
	if !isMember || isSelected(s.sync, id) {
		return isMember, err
	}
	g, err := s.client.Group(ctx, id)
	return err == nil && s.selects(g), err
}
