package simulate

import (
	"context"
	"errors"
	"maps"
	"sync"
)

// buildGroupTasks returns a task for each group that must be created or deleted.
func (s *session) buildGroupTasks() []task {
	var tasks []task
	for key := range s.roster.Teams {
		t, k := &s.roster.Teams[key], &s.teams[key]
		switch {
		case t.Deleted && k.id != "":
			tasks = append(tasks, task{t.Name, func(ctx context.Context) error {
				confirmed := k.confirmed
				k.confirmed = false
				if err := s.deleteResource(ctx, groupPath(k.id), confirmed); err != nil {
					return err
				}
				*k = knownTeam{}
				return nil
			}})
		case !t.Deleted && k.id == "":
			tasks = append(tasks, task{t.Name, func(ctx context.Context) error { return s.createGroup(ctx, key) }})
		}
	}
	return tasks
}

// memberRefs converts person keys to member references. It skips people who could not be provisioned, since their
// failure has already been reported.
func (s *session) memberRefs(keys []int) []memberRef {
	var refs []memberRef
	for _, k := range keys {
		if id := s.people[k].id; id != "" {
			refs = append(refs, memberRef{id, s.roster.People[k].DisplayName()})
		}
	}
	return refs
}

func (s *session) createGroup(ctx context.Context, key int) error {
	h, t, k := s.Dialect.groups, &s.roster.Teams[key], &s.teams[key]
	state := groupState{t.Name, t.ExternalID, s.memberRefs(sortedKeys(t.Members))}
	lookupValue := t.Name
	if h.find.attr == "externalId" {
		lookupValue = t.ExternalID
	}
	r, created, err := s.findOrCreate(ctx, &resourceSpec{
		path:         groupsPath,
		find:         &h.find,
		key:          lookupValue,
		request:      h.create(state),
		listsAll:     h.listsAll,
		maybeCreated: &k.maybeCreated,
	})
	if err != nil {
		return err
	}
	*k = knownTeam{id: stringAttr(r, "id"), name: t.Name, members: make(map[int]bool), confirmed: created}
	if created {
		if h.createsWithMembers {
			k.members = maps.Clone(t.Members)
		}
		return nil
	}
	return s.loadExistingGroup(ctx, k)
}

// loadExistingGroup reads the name and members of a group that already exists on the server.
func (s *session) loadExistingGroup(ctx context.Context, k *knownTeam) error {
	r, err := s.getResource(ctx, newGet(groupPath(k.id)))
	if err != nil {
		return err
	}
	k.name, k.members = stringAttr(r, "displayName"), s.memberPersonKeys(r)
	return nil
}

// memberPersonKeys returns the person keys of a group's members. Members who are not in the roster are skipped.
func (s *session) memberPersonKeys(group resource) map[int]bool {
	keys := make(map[string]int, len(s.people))
	for key := range s.people {
		if id := s.people[key].id; id != "" {
			keys[id] = key
		}
	}
	members := make(map[int]bool)
	for _, id := range memberIDs(group) {
		if key, ok := keys[id]; ok {
			members[key] = true
		}
	}
	return members
}

func memberIDs(group resource) []string {
	var ids []string
	list, _ := group["members"].([]any)
	for _, entry := range list {
		m, _ := entry.(resource)
		ids = append(ids, stringAttr(m, "value"))
	}
	return ids
}

// buildMembershipTasks returns a task for each group whose name or members may need to be updated.
func (s *session) buildMembershipTasks() []task {
	var tasks []task
	for key := range s.roster.Teams {
		t, k := &s.roster.Teams[key], &s.teams[key]
		if t.Deleted || k.id == "" || k.confirmed && k.name == t.Name && maps.Equal(k.members, t.Members) {
			continue
		}
		tasks = append(tasks, task{t.Name, func(ctx context.Context) error { return s.updateGroup(ctx, key) }})
	}
	return tasks
}

func (s *session) updateGroup(ctx context.Context, key int) error {
	h, t, k := s.Dialect.groups, &s.roster.Teams[key], &s.teams[key]
	if h.readsFirst {
		if err := s.refreshGroup(ctx, key); err != nil {
			return err
		}
	}
	c := groupChange{
		groupState: groupState{t.Name, t.ExternalID, s.memberRefs(sortedKeys(t.Members))},
		id:         k.id, renamed: k.name != t.Name, batchSize: s.batchSize,
		added: s.memberRefs(keysNotIn(t.Members, k.members)), removed: s.memberRefs(keysNotIn(k.members, t.Members)),
	}
	if !c.renamed && len(c.added)+len(c.removed) == 0 {
		k.confirmed = true
		return nil
	}
	k.confirmed = false
	var err error
	if h.requestPerMember && s.incremental {
		c.batchSize = 1
		err = s.sendConcurrently(ctx, h.update(c))
	} else {
		err = s.sendAll(ctx, h.update(c))
	}
	if err != nil {
		return err
	}
	k.name, k.members, k.confirmed = t.Name, maps.Clone(t.Members), true
	return nil
}

// keysNotIn returns the keys that are in the first set but not in the second, in sorted order.
func keysNotIn(set, other map[int]bool) []int {
	var keys []int
	for _, k := range sortedKeys(set) {
		if !other[k] {
			keys = append(keys, k)
		}
	}
	return keys
}

// sendConcurrently sends independent requests in parallel.
func (s *session) sendConcurrently(ctx context.Context, requests []request) error {
	var wg sync.WaitGroup
	errs := make([]error, len(requests))
	for i, r := range requests {
		wg.Go(func() { errs[i] = s.sendAll(ctx, []request{r}) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// refreshGroup reads a group, as the IdP does before an update, and remembers the result. It records a difference if
// the group does not match the last acknowledged write.
func (s *session) refreshGroup(ctx context.Context, key int) error {
	h, t, k := s.Dialect.groups, &s.roster.Teams[key], &s.teams[key]
	r, missing, err := s.getIfExists(ctx, newGet(groupPath(k.id), h.readQuery...))
	if err != nil {
		return err
	}
	if missing {
		return errNotFound
	}
	name := stringAttr(r, "displayName")
	if k.confirmed && name != k.name {
		s.findings.add(KindMismatch, t.Name,
			"has the name "+quote(name)+" before an update, but should have the name "+quote(k.name))
	}
	k.name = name
	if len(h.readQuery) > 0 { // the query excludes the members
		return nil
	}
	members := s.memberPersonKeys(r)
	if k.confirmed && !maps.Equal(members, k.members) {
		s.findings.add(KindMismatch, t.Name,
			"has different members before an update than the server acknowledged")
	}
	k.members = members
	return nil
}
