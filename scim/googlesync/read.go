package googlesync

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"domicile/fsm/directory"
	"domicile/internal/google"
)

const (
	// parallelRequests is the number of requests that a run makes at a time.
	parallelRequests = 4
	// maxGroupsRead and maxMemberships limit the selected and nested groups of one run.
	maxGroupsRead  = 10_000
	maxMemberships = 2_000_000
	// maxLeaverQuestions is about two minutes of Google's quota.
	maxLeaverQuestions = 5000
)

// reading is what Google has said in one run. All keys are Google's IDs.
type reading struct {
	accounts map[string]*google.User
	absent   map[string]bool // the users who Google says do not exist
	doubted  map[string]bool // the users for whom a question by ID has failed; they lose nothing

	listed     map[string]google.Group // all groups that Google has described; nil if it has not listed them
	chosen     []string                // the groups that are selected by ID or by a pattern, sorted
	groups     map[string]*group       // the selected groups that were read
	deleted    map[string]bool         // the selected groups that Google says do not exist
	unreadable map[string]bool         // the other selected groups

	isListMissing bool  // the list of groups has failed
	firstError    error // the first that has made the reading partial

	deselected *reading // the same for the groups that are no longer selected, if their deletion can wait for an owner
}

// group is a selected group, with its nested groups expanded.
type group struct {
	name    string
	members map[string]bool
	isShort bool // a list had fewer members than Google has counted
	// uncounted holds the nested groups whose lists have fewer users than Google has counted members.
	uncounted []string
}

func newReading(accounts map[string]*google.User) *reading {
	return &reading{
		accounts: accounts, absent: map[string]bool{}, doubted: map[string]bool{},
		groups: map[string]*group{}, deleted: map[string]bool{}, unreadable: map[string]bool{}, deselected: &reading{},
	}
}

func indexAccounts(users []*google.User) map[string]*google.User {
	accounts := make(map[string]*google.User, len(users))
	for _, user := range users {
		if earlier := accounts[user.ID]; earlier == nil || earlier.IsActive() { // Pages can overlap.
			accounts[user.ID] = user
		}
	}
	return accounts
}

// hasLeft reports whether Google has confirmed that an account is no longer in a group.
func (r *reading) hasLeft(account, group string) bool {
	if r.deleted[group] {
		return true
	}
	g := r.groups[group]
	wereBothRead := g != nil && r.accounts[account] != nil
	if wereBothRead && !g.members[account] && !r.doubted[account] {
		return true
	}
	return r.deselected != nil && r.deselected.hasLeft(account, group)
}

func (r *reading) isPartial() bool { return len(r.doubted)+len(r.unreadable) > 0 || r.isListMissing }

func (r *reading) noteError(err error) { r.firstError = cmp.Or(r.firstError, err) }

// selectedAccounts returns the members of the selected groups.
func (r *reading) selectedAccounts() map[string]bool {
	selected := make(map[string]bool)
	for _, g := range r.groups {
		for id := range g.members {
			selected[id] = true
		}
	}
	return selected
}

func groupName(g google.Group) string {
	return cmp.Or(strings.TrimSpace(g.Name), g.Email, g.ID)
}

func directMembers(g google.Group) int {
	count, _ := g.DirectMembersCount.Int64()
	return int(count)
}

func countUsers(members []google.Member) (count int) {
	for _, member := range members {
		if member.Type != google.MemberGroup && member.Type != google.MemberCustomer {
			count++
		}
	}
	return count
}

// reader completes a reading after the list of users has arrived. It asks by ID for everything that the organization has, but the
// lists lack.
type reader struct {
	client *google.Client
	snapshot
	*reading
}

func (r reader) complete(ctx context.Context, now directory.Time) error {
	r.askForMissingUsers(ctx, now)
	if err := r.readGroups(ctx, r.sync.Groups, r.sync.Patterns); err != nil {
		return err
	}
	r.confirmMemberships(ctx)
	return nil
}

// confirmMemberships also reads the deselected groups, because they keep granting access while their deletion waits for an owner.
// A failure there does not fail the run: deselecting a group is how an owner gets past one that cannot be read.
func (r reader) confirmMemberships(ctx context.Context) {
	pairs := newPairing(r.snapshot, r.reading)
	r.askForMissingMembers(ctx, pairs, r.findLeavers(pairs))
	if !r.o.Rules().Settings().OwnerByGroup {
		return
	}
	ids := slices.DeleteFunc(syncedGroups(r.o), func(id string) bool { return slices.Contains(r.chosen, id) })
	r.deselected = newReading(r.accounts)
	other := reader{r.client, r.snapshot, r.deselected}
	if other.readGroups(ctx, ids, nil) != nil {
		clear(other.groups)
		other.markUnreadable(ids)
	}
	other.askForMissingMembers(ctx, pairs, nil)
}

func (r *reading) markUnreadable(groups []string) {
	for _, id := range groups {
		r.unreadable[id] = true
	}
}

// result is the response to one of several parallel requests.
type result[T any] struct {
	value T
	err   error
}

// fetchAll returns the results in the order of the keys.
func fetchAll[K, T any](keys []K, fetch func(K) (T, error)) []result[T] {
	results := make([]result[T], len(keys))
	var done sync.WaitGroup
	for worker := range min(parallelRequests, len(keys)) {
		done.Go(func() {
			for i := worker; i < len(keys); i += parallelRequests {
				results[i].value, results[i].err = fetch(keys[i])
			}
		})
	}
	done.Wait()
	return results
}

// askForMissingUsers does not ask again about an inactive user who is known to be absent, until that user is to be deleted. It also
// asks about the accounts of open questions, and about linked accounts that no run manages yet, if they are this customer's.
// The domain shows that, unless the account was the last one in it. Then only the list of deleted users does.
func (r reader) askForMissingUsers(ctx context.Context, now directory.Time) {
	addresses := sync.OnceValue(r.addresses)
	domains := sync.OnceValue(func() map[string]bool {
		domains := make(map[string]bool)
		for address := range addresses() {
			domains[directory.EmailDomain(address)] = true
		}
		return domains
	})
	deleted := sync.OnceValue(func() map[string]bool {
		ids, _ := r.client.DeletedUsers(ctx, r.sync.Customer) // An incomplete list only lacks some proofs.
		return ids
	})
	isAtRisk := make(map[string]bool) // The keys are the accounts to ask about. A doubt matters only for a managed user with access.
	for user := range r.o.AllUsers() {
		bound := r.o.GoogleAccountOf(user)
		id := cmp.Or(bound, r.o.GoogleIDOf(user))
		if id == "" || r.accounts[id] != nil {
			continue
		}
		switch record := r.o.GoogleAccount(id); {
		case bound != "" && record.Managed:
			if user.IsActiveAtSource() || record.AbsentSince == 0 || isDeletionDue(user, record, addresses(), now) {
				isAtRisk[id] = r.hasAccess(user)
			}
		case user.IsActiveAtSource() && !isAtRisk[id] && (domains()[directory.EmailDomain(user.Email())] || deleted()[id]):
			isAtRisk[id] = false
		}
	}
	for hold := range r.o.Holds() {
		// Anybody can cause a held sign-in, and Google does not know another customer's account either.
		isOwn := hold.Cause == directory.HoldGoogleAccount || hold.Issuer == directory.GoogleIssuer && domains()[directory.EmailDomain(hold.Address)]
		if isOwn && r.accounts[hold.Subject] == nil && !isAtRisk[hold.Subject] {
			isAtRisk[hold.Subject] = false
		}
	}
	missing := slices.Sorted(maps.Keys(isAtRisk))
	for i, found := range fetchAll(missing, func(id string) (*google.User, error) { return r.client.User(ctx, id) }) {
		switch id, isOwn := missing[i], found.err == nil && found.value.CustomerID == r.sync.Customer; {
		case isOwn && found.value.ID == id:
			r.accounts[id] = found.value
		case errors.Is(found.err, google.ErrNotFound), mayMeanDeleted(found.err) && deleted()[id]:
			r.absent[id] = true
		case isAtRisk[id]:
			r.doubted[id] = true
			r.noteError(found.err)
		}
	}
}

// mayMeanDeleted reports whether an error may be Google's response about a deleted user, which Google does not document.
func mayMeanDeleted(err error) bool {
	return errors.Is(err, google.ErrInvalid) || errors.Is(err, google.ErrDenied)
}

// addresses returns the case-folded addresses of all accounts.
func (r *reading) addresses() map[string]bool {
	addresses := make(map[string]bool, len(r.accounts))
	for _, account := range r.accounts {
		addresses[directory.Fold(account.PrimaryEmail)] = true
	}
	return addresses
}

// findGroups sets chosen. With patterns, a provisioned group stays chosen until Google shows that it no longer matches.
func (r reader) findGroups(ctx context.Context, ids, patterns []string) {
	r.chosen = ids
	if len(patterns) > 0 {
		r.chosen = slices.Compact(slices.Sorted(slices.Values(slices.Concat(ids, syncedGroups(r.o)))))
	}
	listed, err := r.client.Groups(ctx, r.sync.Customer)
	if err != nil {
		r.isListMissing = true
		r.noteError(err)
		r.markUnreadable(r.chosen)
		return
	}
	r.listed = make(map[string]google.Group, len(listed))
	for _, g := range listed {
		r.listed[g.ID] = g
	}
	missing := slices.DeleteFunc(slices.Clone(r.chosen), func(id string) bool { return r.listed[id].ID != "" })
	for i, found := range fetchAll(missing, func(id string) (google.Group, error) { return r.client.Group(ctx, id) }) {
		switch id := missing[i]; {
		case errors.Is(found.err, google.ErrNotFound):
			r.deleted[id] = true
		case found.err != nil:
			r.unreadable[id] = true
			r.noteError(found.err)
		default:
			r.listed[id] = found.value
		}
	}
	chosen := slices.Concat(ids, slices.Collect(maps.Keys(r.deleted)), slices.Collect(maps.Keys(r.unreadable)))
	for id, g := range r.listed {
		if directory.MatchesGoogleGroup(patterns, groupName(g), g.Email) {
			chosen = append(chosen, id)
		}
	}
	r.chosen = slices.Compact(slices.Sorted(slices.Values(chosen)))
}

// readGroups reads the given groups, and those that match a pattern. A group that cannot be read does not affect the others.
func (r reader) readGroups(ctx context.Context, ids, patterns []string) error {
	if len(ids)+len(patterns) == 0 {
		return nil
	}
	r.findGroups(ctx, ids, patterns)
	known := r.listed
	existing := slices.DeleteFunc(slices.Clone(r.chosen), func(id string) bool { return known[id].ID == "" })
	lists, err := r.readMembers(ctx, existing)
	if err != nil {
		return err
	}
	memberships := 0
	for _, id := range existing {
		g := &group{name: groupName(known[id]), members: map[string]bool{}}
		if !r.expand(g, id, known, lists, map[string]bool{}) {
			r.unreadable[id] = true
			continue
		}
		if r.groups[id], memberships = g, memberships+len(g.members); memberships > maxMemberships {
			return google.ErrTooLarge
		}
	}
	return nil
}

// readMembers returns the direct members of the given groups, and of all groups that are nested in them.
func (r reader) readMembers(ctx context.Context, pending []string) (map[string]result[[]google.Member], error) {
	lists, queued, entries := map[string]result[[]google.Member]{}, map[string]bool{}, 0
	for _, id := range pending {
		queued[id] = true
	}
	for len(pending) > 0 {
		batch := pending[:min(len(pending), 8*parallelRequests)] // The limits are checked after each batch.
		pending = slices.Clip(pending[len(batch):])
		for i, list := range fetchAll(batch, func(id string) ([]google.Member, error) { return r.client.Members(ctx, id, false) }) {
			lists[batch[i]], entries = list, entries+len(list.value)
			for _, member := range list.value {
				if member.Type == google.MemberGroup && !queued[member.ID] {
					queued[member.ID], pending = true, append(pending, member.ID)
				}
			}
		}
		if len(queued) > maxGroupsRead || entries > maxMemberships {
			return nil, google.ErrTooLarge
		}
	}
	return lists, nil
}

// expand adds the users in a group and its nested groups to g. It reports whether all of the customer's own groups were read.
func (r reader) expand(g *group, id string, known map[string]google.Group, lists map[string]result[[]google.Member], seen map[string]bool) bool {
	if seen[id] {
		return true
	}
	seen[id] = true
	list := lists[id]
	if list.err != nil {
		isForeign := known[id].ID == "" && (errors.Is(list.err, google.ErrDenied) || errors.Is(list.err, google.ErrNotFound))
		if !isForeign {
			r.noteError(list.err)
		}
		return isForeign
	}
	g.isShort = g.isShort || len(list.value) < directMembers(known[id])
	if isNested := len(seen) > 1; isNested && countUsers(list.value) < directMembers(known[id]) {
		g.uncounted = append(g.uncounted, id)
	}
	for _, member := range list.value {
		switch account := r.accounts[member.ID]; {
		case member.Type == google.MemberGroup:
			if !r.expand(g, member.ID, known, lists, seen) {
				return false
			}
		case member.Type == google.MemberCustomer && cmp.Or(member.ID, r.sync.Customer) == r.sync.Customer:
			for id := range r.accounts {
				g.members[id] = true
			}
		case account != nil: // Any other ID belongs to an outsider.
			g.members[account.ID] = true
		}
	}
	return true
}

// findLeavers returns the users who would be deactivated for being in no selected group.
func (r reader) findLeavers(pairs *pairing) (ids []string) {
	if r.sync.Everybody {
		return nil
	}
	selected := r.selectedAccounts()
	for id, user := range pairs.users {
		isActive := r.accounts[id] != nil && r.accounts[id].IsActive() && user.IsActiveAtSource()
		if isActive && !selected[id] && r.o.GoogleAccount(id).Selected {
			ids = append(ids, id)
		}
	}
	return ids
}

// askForMissingMembers asks about each membership that the organization has, but a list lacks. It also asks every group about the
// users who would be deactivated, because a list can lack a nested group, and a user can change groups during the read.
func (r reader) askForMissingMembers(ctx context.Context, pairs *pairing, leavers []string) {
	slots := make(chan struct{}, parallelRequests) // Groups and their users are both parallel, so they share one limit.
	var mu sync.Mutex
	fetchAll(slices.Sorted(maps.Keys(r.groups)), func(id string) (struct{}, error) {
		byID := make(map[string]bool) // False where a second list must do, because there would be too many questions.
		for _, user := range leavers {
			byID[user] = len(leavers)*len(r.groups) <= maxLeaverQuestions
		}
		if local := findGroup(r.o, id); local != nil {
			for member, user := range pairs.missingMembers(local, r.groups[id]) {
				// An active user who is not managed can still be the owner for whom a removal must wait.
				if r.accounts[member] != nil && (user.IsActiveAtSource() || r.isTakenOver(user, member)) {
					byID[member] = true
				}
			}
		}
		doubted, err := r.askForMembers(ctx, id, byID, slots)
		mu.Lock()
		defer mu.Unlock()
		r.noteError(err)
		for _, user := range doubted {
			r.doubted[user] = true
		}
		return struct{}{}, nil
	})
}

// askForMembers adds the users who are members to their group, and returns those about whom Google gave no answer, with the
// first error.
func (r reader) askForMembers(ctx context.Context, id string, byID map[string]bool, slots chan struct{}) (doubted []string, first error) {
	g, users := r.groups[id], slices.Sorted(maps.Keys(byID))
	derived := sync.OnceValues(func() (map[string]bool, error) {
		slots <- struct{}{}
		list, err := r.client.Members(ctx, id, true)
		<-slots
		members := make(map[string]bool, len(list))
		for _, member := range list {
			members[member.ID] = true
		}
		return members, err
	})
	hasMember := func(group, user string) (bool, error) {
		slots <- struct{}{}
		defer func() { <-slots }()
		return r.client.HasMember(ctx, group, user)
	}
	nested := g.uncounted
	if len(users)*len(nested)*len(r.groups) > maxLeaverQuestions {
		nested = nil
	}
	for i, found := range fetchAll(users, func(user string) (bool, error) {
		if byID[user] || g.isShort {
			if isMember, err := hasMember(id, user); !errors.Is(err, google.ErrInvalid) {
				return isMember, err
			}
			// Across domains, Google confirms only a direct member. A second list is the only other source, and may be short too.
			for _, group := range nested {
				if isMember, err := hasMember(group, user); isMember || err != nil && !errors.Is(err, google.ErrInvalid) {
					return isMember, err
				}
			}
		}
		members, err := derived()
		if !members[user] && g.isShort {
			err = cmp.Or(err, google.ErrInvalid)
		}
		return members[user], err
	}) {
		if found.err != nil {
			doubted, first = append(doubted, users[i]), cmp.Or(first, found.err)
		} else if found.value {
			g.members[users[i]] = true
		}
	}
	return doubted, first
}
