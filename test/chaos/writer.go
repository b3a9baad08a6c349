package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// writer is a client that changes only its own resources. It sends requests through the load balancer and retries every
// write until it is acknowledged.
type writer struct {
	cluster      *testCluster
	org          *orgModel
	name         string
	home         int
	think        time.Duration
	rng          *rand.Rand
	client       *client
	countersOnly bool // the writer only increments counters

	counters    []*counterUser
	memberships []*membership
	lifecycles  []*userLifecycle // users that currently exist
}

// These constants set how many counters and memberships each writer owns, and how many users it creates before it
// starts deleting them.
const (
	countersPerWriter    = 4
	membershipsPerWriter = 4
	usersPerWriter       = 20
)

// writeTimeout is how long a write is retried before its failure counts as a violation.
const writeTimeout = time.Minute

// newWriter creates a writer and its resources. It must be called before any fault is injected.
func newWriter(tc *testCluster, i int, think time.Duration, seed uint64) (*writer, error) {
	org := tc.orgs[i%len(tc.orgs)]
	w := &writer{
		cluster: tc, org: org, name: fmt.Sprintf("%s-w%d", tc.region.ID, i), home: i % len(tc.nodes), think: think,
		rng: newRand(seed, "writer-"+tc.region.ID, i), client: newClient(tc.nodes, org.token), countersOnly: i%2 == 1,
	}
	for n := range countersPerWriter {
		c := &counterUser{userName: fmt.Sprintf("%s-counter-%d@chaos.example", w.name, n)}
		var err error
		if c.id, err = w.createResource("/Users", map[string]any{
			"schemas": []string{schemaUser}, "userName": c.userName, "externalId": c.userName, "displayName": "0",
		}); err != nil {
			return nil, err
		}
		w.counters = append(w.counters, c)
	}
	for n := range membershipsPerWriter {
		w.memberships = append(w.memberships, &membership{member: w.counters[n%countersPerWriter].id})
	}
	if org.group == "" {
		var err error
		group := map[string]any{"schemas": []string{schemaGroup}, "displayName": groupName}
		if org.group, err = w.createResource("/Groups", group); err != nil {
			return nil, err
		}
	}
	org.counters = append(org.counters, w.counters...)
	org.memberships = append(org.memberships, w.memberships...)
	return w, nil
}

// groupName is the display name of the group that all writers share.
const groupName = "everybody"

const (
	schemaUser  = "urn:ietf:params:scim:schemas:core:2.0:User"
	schemaGroup = "urn:ietf:params:scim:schemas:core:2.0:Group"
	schemaPatch = "urn:ietf:params:scim:api:messages:2.0:PatchOp"
)

// createResource creates a resource during setup, without retries, and returns its ID.
func (w *writer) createResource(path string, resource map[string]any) (string, error) {
	resp := w.client.do(w.home, http.MethodPost, w.scimPath(path), mustEncodeJSON(resource))
	if resp.status != http.StatusCreated {
		return "", fmt.Errorf("create %s: %s %d: %s %w", path, resp.outcome, resp.status, resp.body, resp.err)
	}
	return decodeID(resp.body)
}

func (w *writer) scimPath(path string) string { return "/scim/v2/" + w.org.id + path }

func mustEncodeJSON(v any) []byte {
	raw, err := json.Marshal(v)
	if err != nil {
		panic(err) // cannot happen, because callers pass only maps and strings
	}
	return raw
}

func decodeID(body []byte) (string, error) {
	var resource struct {
		ID string `json:"id"`
	}
	if err := json.Unmarshal(body, &resource); err != nil {
		return "", err
	}
	if resource.ID == "" {
		return "", fmt.Errorf("no ID in %s", body)
	}
	return resource.ID, nil
}

func (w *writer) run(ctx context.Context) {
	defer w.client.close()
	for ctx.Err() == nil {
		w.cluster.gate.RLock()
		w.performRandomWrite(ctx)
		w.cluster.gate.RUnlock()
		if sleep(ctx, w.think) != nil {
			return
		}
	}
}

// performRandomWrite performs one random write. Half of the writes increment a counter, a quarter toggle a membership,
// and a quarter create or delete a user.
//
// Half of the writers are an exception and only increment counters. Other writes may revoke access, which makes them
// wait for unresponsive nodes, and that delay must not be mistaken for an outage.
func (w *writer) performRandomWrite(ctx context.Context) {
	switch roll := w.rng.IntN(100); {
	case roll < 50 || w.countersOnly:
		w.incrementCounter(ctx, w.counters[w.rng.IntN(len(w.counters))])
	case roll < 75:
		w.toggleMembership(ctx, w.memberships[w.rng.IntN(len(w.memberships))])
	case len(w.lifecycles) < usersPerWriter || roll < 80:
		w.createUser(ctx)
	default:
		w.deleteUser(ctx)
	}
}

func (w *writer) incrementCounter(ctx context.Context, c *counterUser) {
	version := c.beginWrite()
	w.sendAndAck(ctx, writeRequest{
		kind: "count", key: c.userName, version: version, register: &c.register,
		method: http.MethodPatch, path: "/Users/" + c.id,
		body: encodePatch(map[string]any{"op": "replace", "path": "displayName", "value": strconv.FormatInt(version, 10)}),
	})
}

func (w *writer) toggleMembership(ctx context.Context, m *membership) {
	version := m.beginWrite()
	operation := map[string]any{"op": "add", "path": "members", "value": []any{map[string]any{"value": m.member}}}
	if version%2 == 0 {
		operation = map[string]any{"op": "remove", "path": fmt.Sprintf("members[value eq %q]", m.member)}
	}
	w.sendAndAck(ctx, writeRequest{
		kind: "toggle", key: m.member, version: version, register: &m.register,
		method: http.MethodPatch, path: "/Groups/" + w.org.group, body: encodePatch(operation),
	})
}

func encodePatch(operation map[string]any) []byte {
	return mustEncodeJSON(map[string]any{"schemas": []string{schemaPatch}, "Operations": []any{operation}})
}

// createUser creates a new user. A conflict counts as success only if an earlier attempt may have created the user.
func (w *writer) createUser(ctx context.Context) {
	l := w.org.newLifecycle(w.name)
	resp, ok := w.sendWithRetry(ctx, writeRequest{
		kind: "create", key: l.userName, version: l.beginWrite(), method: http.MethodPost, path: "/Users",
		body: mustEncodeJSON(map[string]any{
			"schemas": []string{schemaUser}, "userName": l.userName, "externalId": l.externalID, "active": true,
		}),
		retryStatus: http.StatusConflict,
	})
	if !ok {
		return
	}
	id, err := decodeID(resp.body)
	if resp.status == http.StatusConflict {
		id, err = w.findUserID(ctx, l.userName)
	}
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		w.cluster.recorder.recordViolationf("%s created %s but cannot find it: %v", w.name, l.userName, err)
		return
	}
	l.ackCreate(id)
	w.lifecycles = append(w.lifecycles, l)
}

// findUserID returns the ID of a user whose create request returned a conflict.
func (w *writer) findUserID(ctx context.Context, userName string) (string, error) {
	resp, ok := w.sendWithRetry(ctx, writeRequest{
		kind: "find", key: userName, method: http.MethodGet,
		path: "/Users?filter=" + url.QueryEscape(fmt.Sprintf("userName eq %q", userName)),
	})
	if !ok {
		return "", fmt.Errorf("the search request failed")
	}
	users, _, err := decodeList(resp.body)
	if err != nil {
		return "", err
	}
	if len(users) != 1 {
		return "", fmt.Errorf("found %d users with this name, want 1", len(users))
	}
	return users[0].ID, nil
}

// deleteUser deletes one of the writer's users. A 404 counts as success only if an earlier attempt may have deleted the
// user.
func (w *writer) deleteUser(ctx context.Context) {
	n := w.rng.IntN(len(w.lifecycles))
	l := w.lifecycles[n]
	w.lifecycles[n] = w.lifecycles[len(w.lifecycles)-1]
	w.lifecycles = w.lifecycles[:len(w.lifecycles)-1]
	w.sendAndAck(ctx, writeRequest{
		kind: "delete", key: l.userName, version: l.beginWrite(), register: &l.register,
		method: http.MethodDelete, path: "/Users/" + l.userID(), retryStatus: http.StatusNotFound,
	})
}

// A writeRequest is an idempotent request that is retried until it is acknowledged.
type writeRequest struct {
	kind, key    string
	version      int64 // version to write, or 0 if the request is a lookup made as part of a write
	register     *register
	method, path string
	body         []byte
	// retryStatus, if nonzero, is a status that counts as success if an earlier attempt may have been applied.
	retryStatus int
}

func (w *writer) sendAndAck(ctx context.Context, wr writeRequest) {
	if _, ok := w.sendWithRetry(ctx, wr); ok {
		wr.register.ack(wr.version)
	}
}

// sendWithRetry sends a write through the load balancer, and retries until it gets a response other than 503. The
// second result reports whether that response acknowledges the write.
func (w *writer) sendWithRetry(ctx context.Context, wr writeRequest) (response, bool) {
	maybeApplied := false
	start := time.Now()
	for attempt := 0; ; attempt++ {
		node := w.cluster.pickNode(w.home, attempt)
		began := time.Now()
		resp := w.client.do(node, wr.method, w.scimPath(wr.path), wr.body)
		expected := resp.status/100 == 2 || maybeApplied && resp.status == wr.retryStatus
		w.cluster.recorder.record(completedRequest{
			client: w.name, kind: wr.kind, key: wr.key, version: wr.version, target: w.cluster.nodes[node],
			began: began, ended: time.Now(), response: resp, expected: expected,
		})
		switch resp.outcome {
		case outcomeResponded:
			return resp, expected
		case outcomeUnavailable:
			maybeApplied = true
			if sleep(ctx, min(resp.retryAfter, time.Second)) != nil {
				return resp, false
			}
		case outcomeLost:
			maybeApplied = true
		case outcomeUnreachable:
			if sleep(ctx, 5*time.Millisecond) != nil {
				return resp, false
			}
		}
		if time.Since(start) > writeTimeout {
			w.cluster.recorder.recordViolationf("%s %s of %s was not acknowledged within %s", w.name, wr.kind, wr.key,
				writeTimeout)
			return resp, false
		}
	}
}
