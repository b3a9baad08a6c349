package simulate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

func statusText(resp *response) string {
	s := strconv.Itoa(resp.status)
	if d := resp.errorDetail(); d != "" {
		s += ": " + d
	}
	return s
}

// testConnection runs the IdP's connection test. If the dialect has no fixed batch size, it also reads the server's
// limit from ServiceProviderConfig.
func (s *session) testConnection(ctx context.Context) error {
	ids := make(map[string]string)
	return s.runRequiredPhase(ctx, "test connection", func(ctx context.Context) error {
		for _, step := range s.Dialect.connectionTest(s.plan.domain) {
			if err := s.runProbeStep(ctx, step, ids); err != nil {
				return err
			}
		}
		if s.Dialect.SupportsGroups() {
			s.batchSize = s.Dialect.groups.batchSize
		}
		if s.batchSize > 0 {
			return nil
		}
		r, err := s.getResource(ctx, newGet("/ServiceProviderConfig"))
		if err != nil {
			return err
		}
		bulk, _ := r["bulk"].(resource)
		operations, _ := bulk["maxOperations"].(float64)
		s.batchSize = max(1, int(operations))
		return nil
	})
}

// runRequiredPhase runs a single task as a phase that must succeed for the run to continue. Unlike runPhase, it returns
// the task's error.
func (s *session) runRequiredPhase(ctx context.Context, name string, fn func(context.Context) error) error {
	var lastErr error
	err := s.runPhase(ctx, name, []task{{name, func(ctx context.Context) error {
		lastErr = fn(ctx)
		return lastErr
	}}})
	if err != nil {
		return err
	}
	return lastErr
}

func (s *session) runProbeStep(ctx context.Context, step probeStep, ids map[string]string) error {
	if step.saveIDAs != "" && ids[step.saveIDAs] != "" {
		return nil // already created by an earlier attempt
	}
	r := step.request(ids)
	resp, err := s.client.send(ctx, r)
	if err != nil {
		return err
	}
	if !slices.Contains(step.wantStatus, resp.status) && !(resp.retried && resp.status == http.StatusNotFound) {
		return newRejectionError(&r, &resp)
	}
	body, err := resp.decodeResource()
	if err != nil {
		return &permanentError{KindBadResponse, r.String() + ": " + err.Error()}
	}
	if step.saveIDAs != "" {
		ids[step.saveIDAs] = stringAttr(body, "id")
	}
	if total, ok := body["totalResults"].(float64); step.wantEmpty && (!ok || total != 0) {
		return &permanentError{KindBadResponse, r.String() + ": totalResults must be 0 because no resource matches"}
	}
	return nil
}

// getResource reads one resource. It returns a permanentError if the server rejects the request.
func (s *session) getResource(ctx context.Context, r request) (resource, error) {
	resp, err := s.client.send(ctx, r)
	if err != nil {
		return nil, err
	}
	if resp.status != http.StatusOK {
		return nil, newRejectionError(&r, &resp)
	}
	return resp.decodeResource()
}

// listPage reads one page of a list. It returns the resources and the whole ListResponse (RFC 7644 §3.4.2).
func (s *session) listPage(ctx context.Context, r request) (entries []resource, body resource, err error) {
	body, err = s.getResource(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	rows, _ := body["Resources"].([]any)
	for _, row := range rows {
		entry, ok := row.(resource)
		if !ok || stringAttr(entry, "id") == "" {
			return nil, nil, &permanentError{KindBadResponse, r.String() + ": a resource in the list has no id"}
		}
		entries = append(entries, entry)
	}
	if _, ok := body["totalResults"].(float64); !ok {
		return nil, nil, &permanentError{KindBadResponse, r.String() + ": totalResults is not a number"}
	}
	return entries, body, nil
}

// listAll reads all pages of a list and records any duplicates as differences.
func (s *session) listAll(ctx context.Context, path string, count int, query ...parameter) ([]resource, error) {
	var all []resource
	seen := make(map[string]bool)
	for start := 1; ; {
		r := newGet(path, append(pageParams(start, count), query...)...)
		entries, body, err := s.listPage(ctx, r)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if id := stringAttr(e, "id"); seen[id] {
				s.findings.add(KindDuplicate, resourceName(e), "appears more than once when paging through "+path)
			} else {
				seen[id] = true
				all = append(all, e)
			}
		}
		start += len(entries)
		if total := int(body["totalResults"].(float64)); start > total || len(entries) == 0 {
			if len(all) < total {
				s.findings.add(KindBadResponse, r.String(),
					fmt.Sprintf("totalResults is %d, but the pages contain %d resources", total, len(all)))
			}
			return all, nil
		}
	}
}

// resourceName returns the userName of a user or the displayName of a group.
func resourceName(r resource) string {
	if name := stringAttr(r, "userName"); name != "" {
		return name
	}
	return stringAttr(r, "displayName")
}

// resourceSpec describes a user or group to find or create.
type resourceSpec struct {
	path         string
	find         *lookupStrategy
	key          string // the value to look up
	request      request
	listsAll     bool
	maybeCreated *bool // whether an earlier create request may have succeeded; points to a field of knownUser or knownTeam
}

// findOrCreate creates a resource, or finds the existing one the way the IdP would. Some IdPs look up the resource
// before they retry a failed create request. Others look it up only after a 409 response.
func (s *session) findOrCreate(ctx context.Context, c *resourceSpec) (r resource, created bool, err error) {
	conflict := false
	for range s.client.maxAttempts + 2 { // a 409 response and the subsequent lookup do not count as attempts
		if c.find.beforeCreate || conflict || *c.maybeCreated && c.listsAll {
			r, err = s.findResource(ctx, c)
			if err != nil || r != nil {
				return r, false, err
			}
			if conflict {
				return nil, false, &permanentError{
					KindRejected,
					"was rejected with status 409, but no resource exists with " + c.find.attr + " " + quote(c.key),
				}
			}
		}
		var resp response
		resp, err = s.client.send(ctx, c.request)
		switch {
		case err != nil && ctx.Err() != nil:
			return nil, false, err
		case err != nil:
			*c.maybeCreated = true
			s.client.stats.recordRetry()
			continue
		case resp.status == http.StatusConflict:
			conflict = true
			continue
		case !resp.isSuccess():
			return nil, false, newRejectionError(&c.request, &resp)
		}
		*c.maybeCreated = false
		if r, err = resp.decodeResource(); err == nil && stringAttr(r, "id") == "" {
			return nil, false, &permanentError{KindBadResponse, c.request.String() + ": the new resource has no id"}
		}
		return r, true, err
	}
	return nil, false, cmp.Or(err, errUnavailable)
}

// findResource looks up a resource as the IdP does, either with a filter or by listing all resources. It returns nil if
// there is no match.
func (s *session) findResource(ctx context.Context, c *resourceSpec) (resource, error) {
	var entries []resource
	var err error
	if c.find.operator == "" {
		entries, err = s.listAll(ctx, c.path, c.find.pageSize, c.find.query...)
	} else {
		entries, _, err = s.listPage(ctx, c.find.newFilterRequest(c.path, c.key))
	}
	if err != nil {
		return nil, err
	}
	var matches []resource
	for _, e := range entries {
		switch value := stringAttr(e, c.find.attr); {
		case value == c.key, c.find.attr != "externalId" && strings.EqualFold(value, c.key):
			matches = append(matches, e)
		case c.find.operator != "":
			s.findings.add(KindBadResponse, resourceName(e),
				"was returned but does not match the filter "+c.find.attr+" eq "+quote(c.key))
		}
	}
	if len(matches) > 1 {
		s.findings.add(KindDuplicate, c.key, fmt.Sprintf("exists %d times", len(matches)))
	}
	if len(matches) == 0 {
		return nil, nil
	}
	return matches[0], nil
}

// buildListingTasks returns tasks that list all users or groups, as some IdPs do at the start of each cycle. If a known
// resource is missing from a list, the task records a difference.
func (s *session) buildListingTasks() []task {
	var tasks []task
	if ub := &s.Dialect.users; ub.listsAll {
		tasks = append(tasks, task{"all users", func(ctx context.Context) error {
			exists, err := s.listIDs(ctx, usersPath, ub.find)
			for k := range s.people {
				if p := &s.people[k]; err == nil && p.confirmed && p.id != "" && !exists[p.id] {
					s.findings.add(KindLost, s.roster.People[k].UserName, "is not in the list of users")
				}
			}
			return err
		}})
	}
	if h := s.Dialect.groups; h != nil && h.listsAll {
		tasks = append(tasks, task{"all groups", func(ctx context.Context) error {
			exists, err := s.listIDs(ctx, groupsPath, h.find)
			for k := range s.teams {
				if t := &s.teams[k]; err == nil && t.confirmed && t.id != "" && !exists[t.id] {
					s.findings.add(KindLost, s.roster.Teams[k].Name, "is not in the list of groups")
				}
			}
			return err
		}})
	}
	return tasks
}

func (s *session) listIDs(ctx context.Context, path string, find lookupStrategy) (map[string]bool, error) {
	ids := make(map[string]bool)
	entries, err := s.listAll(ctx, path, max(find.pageSize, 100))
	for _, e := range entries {
		ids[stringAttr(e, "id")] = true
	}
	return ids, err
}

// sendAll sends the requests of an update in order. It returns errNotFound if the resource no longer exists.
func (s *session) sendAll(ctx context.Context, requests []request) error {
	for _, r := range requests {
		resp, err := s.client.send(ctx, r)
		if err != nil {
			return err
		}
		if resp.status == http.StatusNotFound {
			return errNotFound
		}
		if !resp.isSuccess() {
			return newRejectionError(&r, &resp)
		}
	}
	return nil
}

var errNotFound = &permanentError{KindLost, "was acknowledged by the server, but now returns status 404"}

// deleteResource deletes a resource. A 404 counts as success if an earlier attempt may have deleted the resource.
func (s *session) deleteResource(ctx context.Context, path string, confirmed bool) error {
	r := newDelete(path)
	resp, err := s.client.send(ctx, r)
	switch {
	case err != nil:
		return err
	case resp.status == http.StatusNotFound && (resp.retried || !confirmed):
		return nil
	case resp.status == http.StatusNotFound:
		return errNotFound
	case !resp.isSuccess():
		return newRejectionError(&r, &resp)
	}
	return nil
}

// sortedKeys returns the set's keys in ascending order.
func sortedKeys(set map[int]bool) []int { return slices.Sorted(maps.Keys(set)) }
