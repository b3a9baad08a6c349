package simulate

import (
	"context"
	"errors"
	"maps"
)

// buildUserTasks returns a task for each user who must be created or updated. Managers can be set only after all users have
// IDs, so the caller makes a second pass with withManager set to true.
func (s *session) buildUserTasks(withManager bool) []task {
	var tasks []task
	for key := range s.roster.People {
		p, k := &s.roster.People[key], &s.people[key]
		if p.Deleted || k.id == "" && withManager || k.id != "" && maps.Equal(s.desiredValues(key, withManager), k.values) {
			continue
		}
		tasks = append(tasks, task{p.UserName, func(ctx context.Context) error { return s.syncUser(ctx, key, withManager) }})
	}
	return tasks
}

// desiredValues returns the attribute values that a user should have on the server. If withManager is false, the
// current manager is kept, because another task may still be creating the new manager.
func (s *session) desiredValues(key int, withManager bool) attrValues {
	p := s.roster.People[key]
	switch attr := managerAttr(); {
	case !withManager:
		p.managerID = s.people[key].values[attr.path()]
	case p.Manager != noManager:
		p.managerID = s.people[p.Manager].id
	}
	return personValues(s.Dialect.users.mapping, &p)
}

// syncUser updates the user attributes that differ from the roster. If necessary, it first creates the user or links to
// an existing one.
func (s *session) syncUser(ctx context.Context, key int, withManager bool) error {
	ub, k, name := &s.Dialect.users, &s.people[key], s.roster.People[key].UserName
	if k.id == "" {
		if err := s.createUser(ctx, key); err != nil {
			return err
		}
	}
	if ub.read != readsNothing {
		missing, err := s.refreshUser(ctx, key)
		if err != nil {
			return err
		}
		if missing {
			s.findings.add(errNotFound.kind, name, errNotFound.detail)
			*k = knownUser{}
			return s.createUser(ctx, key)
		}
	}
	u := userChange{behavior: ub, id: k.id, after: s.desiredValues(key, withManager), before: k.values}
	if len(u.changedAttrs()) == 0 {
		k.confirmed = true
		return nil
	}
	k.confirmed = false
	err := s.sendAll(ctx, ub.update(u))
	if errors.Is(err, errNotFound) {
		s.findings.add(errNotFound.kind, name, errNotFound.detail)
		*k = knownUser{}
		return s.createUser(ctx, key)
	}
	if err != nil {
		return err
	}
	k.values, k.confirmed = u.after, true
	return nil
}

// lookupKey returns the value by which the IdP looks up a person on the server.
func (s *session) lookupKey(p *Person) string {
	if s.Dialect.users.find.attr == "externalId" {
		return p.ExternalID
	}
	return p.UserName
}

// createUser creates a user, or links to an existing one. The caller is responsible for updating an existing user's
// attributes.
func (s *session) createUser(ctx context.Context, key int) error {
	ub, p, k := &s.Dialect.users, &s.roster.People[key], &s.people[key]
	want := s.desiredValues(key, false)
	r, created, err := s.findOrCreate(ctx, &resourceSpec{
		path:         usersPath,
		find:         &ub.find,
		key:          s.lookupKey(p),
		request:      newPost(usersPath, ub.buildUserBody(want)),
		listsAll:     ub.listsAll,
		maybeCreated: &k.maybeCreated,
	})
	if err != nil {
		return err
	}
	got := resourceValues(ub.mapping, r)
	if created && stringAttr(r, "userName") != "" {
		s.reportMismatches(p.UserName, "the POST response", want, got)
	}
	if created {
		got = want
	}
	if id := stringAttr(r, "id"); id == k.deletedID {
		s.findings.add(KindExtra, p.UserName, "was deleted but reappeared with the same ID")
	}
	*k = knownUser{id: stringAttr(r, "id"), values: got, confirmed: created}
	return nil
}

// reportMismatches records a difference for each attribute whose expected and actual values do not match. The source
// string says where the actual values came from.
func (s *session) reportMismatches(object, source string, want, got attrValues) {
	for _, a := range changedAttrs(s.Dialect.users.mapping, want, got) {
		s.findings.add(KindMismatch, object, a.path()+" is "+quote(got[a.path()])+" in "+source+", not "+quote(want[a.path()]))
	}
}

// refreshUser reads a user, as the IdP does before an update, and remembers the result. It records a difference if the
// user does not match the last acknowledged write.
func (s *session) refreshUser(ctx context.Context, key int) (missing bool, err error) {
	ub, p, k := &s.Dialect.users, &s.roster.People[key], &s.people[key]
	var r resource
	if ub.read == readsByLookup {
		// The user name may be about to change, but the external ID never does.
		r, err = s.findResource(ctx, &resourceSpec{path: usersPath, find: &ub.find, key: s.lookupKey(p)})
		missing = err == nil && r == nil
	} else {
		r, missing, err = s.getIfExists(ctx, newGet(userPath(k.id)))
	}
	if err != nil || missing {
		return missing, err
	}
	got := resourceValues(ub.mapping, r)
	if k.confirmed {
		s.reportMismatches(p.UserName, "the GET response before an update", k.values, got)
	}
	k.values = got
	return false, nil
}

// getIfExists reads one resource. On a 404 response, it reports the resource as missing and returns no error.
func (s *session) getIfExists(ctx context.Context, r request) (_ resource, missing bool, err error) {
	resp, err := s.client.send(ctx, r)
	switch {
	case err != nil:
		return nil, false, err
	case resp.status == 404:
		return nil, true, nil
	case !resp.isSuccess():
		return nil, false, newRejectionError(&r, &resp)
	}
	body, err := resp.decodeResource()
	return body, false, err
}

// buildDeletionTasks returns a task for each user who must be deleted.
func (s *session) buildDeletionTasks() []task {
	var tasks []task
	for key := range s.roster.People {
		p, k := &s.roster.People[key], &s.people[key]
		if !p.Deleted || k.id == "" {
			continue
		}
		tasks = append(tasks, task{p.UserName, func(ctx context.Context) error { return s.deleteUser(ctx, key) }})
	}
	// Deleting a user implicitly removes the user from all groups.
	for key := range s.teams {
		maps.DeleteFunc(s.teams[key].members, func(m int, _ bool) bool { return s.roster.People[m].Deleted })
	}
	return tasks
}

func (s *session) deleteUser(ctx context.Context, key int) error {
	ub, p, k := &s.Dialect.users, &s.roster.People[key], &s.people[key]
	if ub.read == readsByLookup {
		r, err := s.findResource(ctx, &resourceSpec{path: usersPath, find: &ub.find, key: s.lookupKey(p)})
		if err != nil {
			return err
		}
		if r == nil && k.confirmed {
			return errNotFound
		}
	}
	confirmed := k.confirmed
	k.confirmed = false
	if err := s.deleteResource(ctx, userPath(k.id), confirmed); err != nil {
		return err
	}
	*k = knownUser{deletedID: k.id}
	return nil
}
