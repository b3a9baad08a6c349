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
	if d := resp.detail(); d != "" {
		s += ": " + d
	}
	return s
}

// testConnection is the provider's "test connection". It also learns how much fits into one request, where the provider asks.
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

// runRequiredPhase is a phase of one thing without which nothing else makes sense: its refusal is an error.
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
		return nil // an earlier turn made it
	}
	r := step.request(ids)
	resp, err := s.client.send(ctx, r)
	if err != nil {
		return err
	}
	if !slices.Contains(step.wantStatus, resp.status) && !(resp.retried && resp.status == http.StatusNotFound) {
		return newRejectionError(&r, &resp)
	}
	body, err := resp.resource()
	if err != nil {
		return &permanentError{KindBadResponse, r.String() + ": " + err.Error()}
	}
	if step.saveIDAs != "" {
		ids[step.saveIDAs] = stringAttr(body, "id")
	}
	if total, ok := body["totalResults"].(float64); step.wantEmpty && (!ok || total != 0) {
		return &permanentError{KindBadResponse, r.String() + ": this finds nothing, so totalResults must be 0"}
	}
	return nil
}

// getResource gets one resource; a status other than 200 is a refusal.
func (s *session) getResource(ctx context.Context, r request) (resource, error) {
	resp, err := s.client.send(ctx, r)
	if err != nil {
		return nil, err
	}
	if resp.status != http.StatusOK {
		return nil, newRejectionError(&r, &resp)
	}
	return resp.resource()
}

// listPage is a page of a ListResponse (RFC 7644 §3.4.2).
func (s *session) listPage(ctx context.Context, r request) (entries []resource, body resource, err error) {
	body, err = s.getResource(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	rows, _ := body["Resources"].([]any)
	for _, row := range rows {
		entry, ok := row.(resource)
		if !ok || stringAttr(entry, "id") == "" {
			return nil, nil, &permanentError{KindBadResponse, r.String() + ": an entry of the list has no id"}
		}
		entries = append(entries, entry)
	}
	if _, ok := body["totalResults"].(float64); !ok {
		return nil, nil, &permanentError{KindBadResponse, r.String() + ": totalResults is no number"}
	}
	return entries, body, nil
}

// listAll reads a whole list, page by page, and notes what is in it twice.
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
				s.findings.add(KindDuplicate, resourceName(e), "is on two pages of the list "+path)
			} else {
				seen[id] = true
				all = append(all, e)
			}
		}
		start += len(entries)
		if total := int(body["totalResults"].(float64)); start > total || len(entries) == 0 {
			if len(all) < total {
				s.findings.add(KindBadResponse, r.String(), fmt.Sprintf("totalResults is %d, but the pages have %d", total, len(all)))
			}
			return all, nil
		}
	}
}

// resourceName is what people call a user or group.
func resourceName(r resource) string {
	if name := stringAttr(r, "userName"); name != "" {
		return name
	}
	return stringAttr(r, "displayName")
}

// createSpec is an object that has to be made, or found.
type createSpec struct {
	path         string
	find         *lookup
	key          string // the value that it is found by
	request      request
	listsAll     bool
	maybeCreated *bool // an earlier try was cut off; kept with the object
}

// findOrCreate makes an object, or finds it where the provider looks. Whether it looks before it tries again is the provider's habit:
// some run into a 409 first.
func (s *session) findOrCreate(ctx context.Context, c *createSpec) (r resource, created bool, err error) {
	conflict := false
	for range s.client.maxAttempts + 2 { // a 409 and the look-up after it are no tries
		if c.find.beforeCreate || conflict || *c.maybeCreated && c.listsAll {
			r, err = s.findResource(ctx, c)
			if err != nil || r != nil {
				return r, false, err
			}
			if conflict {
				return nil, false, &permanentError{KindRejected, "was refused with 409, but there is no such object: " + c.find.attr + " " + quote(c.key)}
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
		case !resp.ok():
			return nil, false, newRejectionError(&c.request, &resp)
		}
		*c.maybeCreated = false
		if r, err = resp.resource(); err == nil && stringAttr(r, "id") == "" {
			return nil, false, &permanentError{KindBadResponse, c.request.String() + ": the new resource has no id"}
		}
		return r, true, err
	}
	return nil, false, cmp.Or(err, errUnavailable)
}

// findResource finds an object as the provider does: with a filter, or by reading the list. nil: there is none.
func (s *session) findResource(ctx context.Context, c *createSpec) (resource, error) {
	var entries []resource
	var err error
	if c.find.operator == "" {
		entries, err = s.listAll(ctx, c.path, c.find.pageSize, c.find.query...)
	} else {
		entries, _, err = s.listPage(ctx, c.find.filterRequest(c.path, c.key))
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
			s.findings.add(KindBadResponse, resourceName(e), "was in the answer to "+c.find.attr+" eq "+quote(c.key))
		}
	}
	if len(matches) > 1 {
		s.findings.add(KindDuplicate, c.key, fmt.Sprintf("is there %d times", len(matches)))
	}
	if len(matches) == 0 {
		return nil, nil
	}
	return matches[0], nil
}

// listingTasks walks through what is there, where the provider begins its cycles so, and misses what it knows.
func (s *session) listingTasks() []task {
	var tasks []task
	if h := &s.Dialect.users; h.listsAll {
		tasks = append(tasks, task{"all users", func(ctx context.Context) error {
			exists, err := s.listIDs(ctx, usersPath, h.find)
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

func (s *session) listIDs(ctx context.Context, path string, find lookup) (map[string]bool, error) {
	ids := make(map[string]bool)
	entries, err := s.listAll(ctx, path, max(find.pageSize, 100))
	for _, e := range entries {
		ids[stringAttr(e, "id")] = true
	}
	return ids, err
}

// sendAll sends the requests of an update one after the other. A resource that is gone is errNotFound.
func (s *session) sendAll(ctx context.Context, requests []request) error {
	for _, r := range requests {
		resp, err := s.client.send(ctx, r)
		if err != nil {
			return err
		}
		if resp.status == http.StatusNotFound {
			return errNotFound
		}
		if !resp.ok() {
			return newRejectionError(&r, &resp)
		}
	}
	return nil
}

var errNotFound = &permanentError{KindLost, "the server acknowledged it, and now answers 404"}

// deleteResource deletes an object. Gone already is what was wanted if an earlier try may have done it.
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
	case !resp.ok():
		return newRejectionError(&r, &resp)
	}
	return nil
}

// sortedKeys returns the keys of a set in order.
func sortedKeys(set map[int]bool) []int { return slices.Sorted(maps.Keys(set)) }
