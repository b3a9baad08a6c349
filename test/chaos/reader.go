package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"
)

// reader reads the data that an organization's writers change. Half of the readers are sticky, which means that they
// stay on their node even if it fails.
type reader struct {
	cluster *testCluster
	org     *orgModel
	name    string
	home    int
	sticky  bool
	think   time.Duration
	rng     *rand.Rand
	client  *client
}

func newReader(tc *testCluster, i int, think time.Duration, seed uint64) *reader {
	org := tc.orgs[i%len(tc.orgs)]
	return &reader{
		cluster: tc, org: org, name: fmt.Sprintf("%s-r%d", tc.region.ID, i), home: i / 4 % len(tc.nodes), sticky: i/2%2 == 0,
		think: think, rng: newRand(seed, "reader-"+tc.region.ID, i), client: newClient(tc.nodes, org.token),
	}
}

func (r *reader) run(ctx context.Context) {
	defer r.client.close()
	for ctx.Err() == nil {
		r.cluster.gate.RLock()
		r.performRandomRead(ctx)
		r.cluster.gate.RUnlock()
		if sleep(ctx, r.think) != nil {
			return
		}
	}
}

// performRandomRead performs one randomly chosen read.
func (r *reader) performRandomRead(ctx context.Context) {
	switch roll := r.rng.IntN(100); {
	case roll < 50:
		r.readCounter(ctx, r.org.counters[r.rng.IntN(len(r.org.counters))])
	case roll < 70:
		r.readGroup(ctx)
	default:
		if l := r.org.randomLifecycle(r.rng); l != nil && roll < 90 {
			r.findUserByName(ctx, l)
		} else if l != nil {
			r.readUserByID(ctx, l)
		}
	}
}

func (r *reader) readCounter(ctx context.Context, c *counterUser) {
	floor := c.minReadableVersion()
	resp, ok := r.get(ctx, "read", c.userName, "/Users/"+c.id, http.StatusNotFound)
	if !ok {
		return
	}
	var u user
	if resp.status == http.StatusOK && json.Unmarshal(resp.body, &u) != nil {
		r.cluster.recorder.recordViolationf("%s read %s: cannot decode the response: %.300s", r.name, c.userName, resp.body)
		return
	}
	r.reportIfStale("displayName of "+c.userName, u.DisplayName, c.validateRead(floor, c.versionMatcher(u.DisplayName)))
}

func (r *reader) readGroup(ctx context.Context) {
	floors := make([]int64, len(r.org.memberships))
	for i, m := range r.org.memberships {
		floors[i] = m.minReadableVersion()
	}
	resp, ok := r.get(ctx, "group", r.org.group, "/Groups/"+r.org.group)
	if !ok {
		return
	}
	members, err := decodeMembers(resp.body)
	if err != nil {
		r.cluster.recorder.recordViolationf("%s read group %s: %v", r.name, r.org.group, err)
		return
	}
	for i, m := range r.org.memberships {
		r.reportIfStale("membership of "+m.member, members[m.member],
			m.validateRead(floors[i], m.versionMatcher(members[m.member])))
	}
}

// findUserByName looks up a user with a userName filter, which uses the name index.
func (r *reader) findUserByName(ctx context.Context, l *userLifecycle) {
	floor := l.minReadableVersion()
	path := "/Users?filter=" + url.QueryEscape(fmt.Sprintf("userName eq %q", l.userName))
	resp, ok := r.get(ctx, "find", l.userName, path)
	if !ok {
		return
	}
	users, _, err := decodeList(resp.body)
	if err != nil || len(users) > 1 {
		r.cluster.recorder.recordViolationf("%s looked for %s and found %d: %v", r.name, l.userName, len(users), err)
		return
	}
	r.reportIfStale("existence by name of "+l.userName, len(users), l.validateRead(floor, l.versionMatcher(len(users) == 1)))
}

// readUserByID reads a user by ID. It does nothing if the user's creation has not been acknowledged, because the ID is
// not known until then.
func (r *reader) readUserByID(ctx context.Context, l *userLifecycle) {
	id := l.userID()
	if id == "" {
		return
	}
	floor := l.minReadableVersion()
	resp, ok := r.get(ctx, "life", l.userName, "/Users/"+id, http.StatusNotFound)
	if !ok {
		return
	}
	r.reportIfStale("existence by id of "+l.userName, resp.status,
		l.validateRead(floor, l.versionMatcher(resp.status == http.StatusOK)))
}

func (r *reader) reportIfStale(subject string, seen any, err error) {
	if err != nil {
		r.cluster.recorder.recordViolationf("STALE: %s saw %v as the %s, which %v", r.name, seen, subject, err)
	}
}

// get sends one GET request without retries. It also reports whether the response status is 200 or one of
// otherStatuses.
func (r *reader) get(ctx context.Context, kind, key, path string, otherStatuses ...int) (response, bool) {
	node := r.home
	if !r.sticky {
		node = r.cluster.pickNode(r.home, 0)
	}
	began := time.Now()
	resp := r.client.do(node, http.MethodGet, "/scim/v2/"+r.org.id+path, nil)
	expected := resp.status == http.StatusOK
	for _, status := range otherStatuses {
		expected = expected || resp.status == status
	}
	r.cluster.recorder.record(completedRequest{
		client: r.name, sticky: r.sticky, kind: kind, key: key, target: r.cluster.nodes[node],
		began: began, ended: time.Now(), response: resp, expected: expected,
	})
	if resp.outcome != outcomeResponded {
		_ = sleep(ctx, 50*time.Millisecond)
		return resp, false
	}
	return resp, expected
}

// user holds the SCIM attributes that the clients check.
type user struct {
	ID          string `json:"id"`
	UserName    string `json:"userName"`
	ExternalID  string `json:"externalId"`
	DisplayName string `json:"displayName"`
}

func decodeList(body []byte) (users []user, total int, err error) {
	var list struct {
		Total     int    `json:"totalResults"`
		Resources []user `json:"Resources"`
	}
	err = json.Unmarshal(body, &list)
	return list.Resources, list.Total, err
}

func decodeMembers(body []byte) (map[string]bool, error) {
	var group struct {
		Members []struct {
			Value string `json:"value"`
		} `json:"members"`
	}
	if err := json.Unmarshal(body, &group); err != nil {
		return nil, err
	}
	members := map[string]bool{}
	for _, m := range group.Members {
		if members[m.Value] {
			return nil, fmt.Errorf("member %s is listed twice", m.Value)
		}
		members[m.Value] = true
	}
	return members, nil
}
