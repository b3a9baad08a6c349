package simulate

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

const verifyPageSize = 100

// verify reads all resources back and compares them with the expected state. It reads them in three ways: as a regular
// list, with cursor pagination (if the server supports it), and individually by ID.
func (s *session) verify(ctx context.Context) error {
	var listed, listedGroups []resource
	err := s.runRequiredPhase(ctx, "verify: lists", func(ctx context.Context) (err error) {
		if listed, err = s.listAll(ctx, usersPath, verifyPageSize); err != nil {
			return err
		}
		if err := s.verifyCursors(ctx, listed); err != nil {
			return err
		}
		if s.Dialect.SupportsGroups() {
			listedGroups, err = s.listAll(ctx, groupsPath, verifyPageSize, parameter{"excludedAttributes", "members"})
		}
		return err
	})
	if err != nil {
		return err
	}
	s.verifyUsers(listed)
	s.verifyGroups(listedGroups)
	return s.verifyEachResource(ctx)
}

// verifyCursors lists the users with cursor pagination (RFC 9865) and compares the result with the earlier listing. It
// does nothing unless the server advertises cursor pagination.
func (s *session) verifyCursors(ctx context.Context, listed []resource) error {
	config, missing, err := s.getIfExists(ctx, newGet("/ServiceProviderConfig"))
	if err != nil || missing {
		return err
	}
	pagination, _ := config["pagination"].(resource)
	if cursors, _ := pagination["cursor"].(bool); !cursors {
		return nil
	}
	seen := make(map[string]bool)
	for cursor := ""; ; {
		entries, body, err := s.listPage(ctx,
			newGet(usersPath, parameter{"cursor", cursor}, parameter{"count", fmt.Sprint(verifyPageSize)}))
		if err != nil {
			return err
		}
		for _, e := range entries {
			if seen[stringAttr(e, "id")] {
				s.findings.add(KindDuplicate, resourceName(e), "appears twice when using cursor pagination")
			}
			seen[stringAttr(e, "id")] = true
		}
		if cursor = stringAttr(body, "nextCursor"); cursor == "" {
			break
		}
	}
	for _, e := range listed {
		if !seen[stringAttr(e, "id")] {
			s.findings.add(KindLost, resourceName(e), "is missing when using cursor pagination")
		}
		delete(seen, stringAttr(e, "id"))
	}
	if len(seen) > 0 {
		s.findings.add(KindExtra, "users",
			fmt.Sprintf("include %d that appear with cursor pagination but not with index pagination", len(seen)))
	}
	return nil
}

// isSimulated reports whether a user or group on the server belongs to this run's generated directory.
func (s *session) isSimulated(r resource) bool {
	name := strings.ToLower(stringAttr(r, "userName"))
	if name != "" {
		return strings.HasSuffix(name, "@"+s.plan.domain) || strings.HasSuffix(name, "@probe."+s.plan.domain)
	}
	name = stringAttr(r, "displayName")
	return strings.HasSuffix(name, " "+s.plan.groupSuffix) || name == connectionTestGroupName(s.plan.domain)
}

// verifyUsers compares the list of users with the roster.
func (s *session) verifyUsers(listed []resource) {
	byID := s.indexSimulatedByID(listed)
	for key := range s.roster.People {
		p, k := &s.roster.People[key], &s.people[key]
		if p.Deleted {
			continue
		}
		s.report.Users++
		r, ok := byID[k.id]
		if !ok {
			s.findings.add(KindLost, p.UserName, "is not in the list of users")
			continue
		}
		delete(byID, k.id)
		s.reportMismatches(p.UserName, "the list of users", s.desiredValues(key, true),
			resourceValues(s.Dialect.users.mapping, r))
	}
	s.reportUnexpectedResources(byID, func(name string) bool {
		return slices.ContainsFunc(s.roster.People, func(p Person) bool {
			return !p.Deleted && strings.EqualFold(p.UserName, name)
		})
	})
}

func (s *session) verifyGroups(listed []resource) {
	byID := s.indexSimulatedByID(listed)
	for key := range s.roster.Teams {
		t, k := &s.roster.Teams[key], &s.teams[key]
		if t.Deleted {
			continue
		}
		s.report.Groups++
		s.report.Memberships += len(t.Members)
		r, ok := byID[k.id]
		if !ok {
			s.findings.add(KindLost, t.Name, "is not in the list of groups")
			continue
		}
		delete(byID, k.id)
		if name := stringAttr(r, "displayName"); name != t.Name {
			s.findings.add(KindMismatch, t.Name, "has the name "+quote(name)+" in the list of groups")
		}
	}
	s.reportUnexpectedResources(byID, func(name string) bool {
		return slices.ContainsFunc(s.roster.Teams, func(t Team) bool { return !t.Deleted && strings.EqualFold(t.Name, name) })
	})
}

func (s *session) indexSimulatedByID(listed []resource) map[string]resource {
	byID := make(map[string]resource, len(listed))
	for _, r := range listed {
		if s.isSimulated(r) {
			byID[stringAttr(r, "id")] = r
		}
	}
	return byID
}

// reportUnexpectedResources records a difference for each resource in byID. A resource whose name is in the roster is
// reported as a duplicate. Any other resource is reported as one that should not exist.
func (s *session) reportUnexpectedResources(byID map[string]resource, inRoster func(name string) bool) {
	for id, r := range byID {
		if inRoster(resourceName(r)) {
			s.findings.add(KindDuplicate, resourceName(r), "has a duplicate with ID "+id)
		} else {
			s.findings.add(KindExtra, resourceName(r), "should not exist")
		}
	}
}

// verifyEachResource reads every user and group by ID. It checks each membership from both sides: in the group's
// "members" and in the user's "groups".
func (s *session) verifyEachResource(ctx context.Context) error {
	groupIDs := make([]map[string]bool, len(s.people)) // each user's group IDs, indexed by Person.Key
	for i := range groupIDs {
		groupIDs[i] = make(map[string]bool)
	}
	var tasks []task
	for key := range s.roster.Teams {
		t, k := &s.roster.Teams[key], &s.teams[key]
		if t.Deleted || k.id == "" {
			continue
		}
		for m := range t.Members {
			groupIDs[m][k.id] = true
		}
		tasks = append(tasks, task{t.Name, func(ctx context.Context) error { return s.verifyMembers(ctx, key) }})
	}
	if err := s.runPhase(ctx, "verify: memberships", tasks); err != nil {
		return err
	}
	tasks = nil
	for key := range s.roster.People {
		if p := &s.roster.People[key]; !p.Deleted && s.people[key].id != "" {
			tasks = append(tasks, task{
				p.UserName, func(ctx context.Context) error { return s.verifyUser(ctx, key, groupIDs[key]) },
			})
		}
	}
	return s.runPhase(ctx, "verify: users", tasks)
}

func (s *session) verifyMembers(ctx context.Context, key int) error {
	t, k := &s.roster.Teams[key], &s.teams[key]
	r, missing, err := s.getIfExists(ctx, newGet(groupPath(k.id)))
	if err != nil {
		return err
	}
	if missing {
		return errNotFound
	}
	ids := memberIDs(r)
	actual := make(map[string]bool, len(ids))
	for _, id := range ids {
		if actual[id] {
			s.findings.add(KindDuplicate, t.Name, "has the member "+id+" twice")
		}
		actual[id] = true
	}
	for _, m := range sortedKeys(t.Members) {
		if id := s.people[m].id; !actual[id] {
			s.findings.add(KindLost, t.Name, "is missing the member "+s.roster.People[m].UserName)
		} else {
			delete(actual, id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(actual)) {
		s.findings.add(KindExtra, t.Name, "has the member "+id+", who was removed or never added")
	}
	return nil
}

func (s *session) verifyUser(ctx context.Context, key int, wantGroups map[string]bool) error {
	p, k := &s.roster.People[key], &s.people[key]
	r, missing, err := s.getIfExists(ctx, newGet(userPath(k.id)))
	if err != nil {
		return err
	}
	if missing {
		return errNotFound
	}
	s.reportMismatches(p.UserName, "the GET by ID", s.desiredValues(key, true), resourceValues(s.Dialect.users.mapping, r))
	list, ok := r["groups"].([]any)
	if !ok { // not all servers return User.groups
		return nil
	}
	gotGroups := make(map[string]bool)
	for _, entry := range list {
		g, _ := entry.(resource)
		gotGroups[stringAttr(g, "value")] = true
	}
	if !maps.Equal(gotGroups, wantGroups) {
		s.findings.add(KindMismatch, p.UserName,
			fmt.Sprintf("does not have the expected groups (got %d, want %d)",
				len(gotGroups), len(wantGroups)))
	}
	return nil
}

// deleteSimulatedResources deletes all users and groups of this run's generated directory, and leaves other resources alone.
func (s *session) deleteSimulatedResources(ctx context.Context, name string) error {
	for _, path := range []string{groupsPath, usersPath} {
		if path == groupsPath && !s.Dialect.SupportsGroups() {
			continue
		}
		var tasks []task
		err := s.runRequiredPhase(ctx, name+": look for "+strings.ToLower(path[1:]), func(ctx context.Context) error {
			listed, err := s.listAll(ctx, path, verifyPageSize, parameter{"excludedAttributes", "members"})
			for _, r := range listed {
				if s.isSimulated(r) {
					id := stringAttr(r, "id")
					tasks = append(tasks, task{resourceName(r), func(ctx context.Context) error {
						return s.deleteResource(ctx, path+userPath(id)[len(usersPath):], false)
					}})
				}
			}
			return err
		})
		if err != nil {
			return err
		}
		if err := s.runPhase(ctx, name+": "+strings.ToLower(path[1:]), tasks); err != nil {
			return err
		}
	}
	return nil
}
