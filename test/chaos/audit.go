package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/test/region"
)

// audit pauses the clients, checks all data on every node, and compares the nodes with each other. It records each
// problem as a violation.
func (tc *testCluster) audit(ctx context.Context) {
	tc.gate.Lock()
	defer tc.gate.Unlock()
	if tc.mirror != nil {
		tc.hook.audit(ctx, tc.mirror)
	}
	if tc.tables != nil {
		tc.tables.audit(ctx)
	}
	for _, org := range tc.orgs {
		for _, tn := range tc.nodes {
			found, err := tc.readInventory(ctx, org, tn)
			if err != nil {
				tc.recorder.recordViolationf("audit of %s: %v", tn.node.Name, err)
				continue
			}
			for _, violation := range found.compareWithModel(org) {
				tc.recorder.recordViolationf("audit of %s: %s", tn.node.Name, violation)
			}
			if tc.mirror != nil {
				tc.mirror.compareWithInventory(org, found, tn)
			}
		}
	}
	if err := errors.Join(tc.compareDigests(ctx), tc.checkLogsForAlarms()); err != nil {
		tc.recorder.recordViolationf("%v", err)
	}
	for _, org := range tc.orgs {
		if _, err := tc.region.CheckDerivedAccess(ctx, region.Organization{ID: org.id, Token: org.token}); err != nil {
			tc.recorder.recordViolationf("%v", err)
		}
	}
}

// inventory holds the users and group members of an organization, as returned by one node.
type inventory struct {
	byName, byExternalID map[string][]user
	members              map[string]bool
	total, listed        int
}

// auditPageSize is the number of users that the audit requests per page.
const auditPageSize = 500

// readInventory reads an organization's users and its shared group from one node.
func (tc *testCluster) readInventory(ctx context.Context, org *orgModel, tn *testNode) (*inventory, error) {
	c := newClient(tc.nodes, org.token)
	defer c.close()
	get := func(path string) (response, error) {
		resp := c.do(tn.index, http.MethodGet, "/scim/v2/"+org.id+path, nil)
		if resp.status != http.StatusOK {
			return resp, fmt.Errorf("GET %s: %s %d %v: %.300s", path, resp.outcome, resp.status, resp.err, resp.body)
		}
		return resp, ctx.Err()
	}
	found := &inventory{byName: map[string][]user{}, byExternalID: map[string][]user{}}
	for {
		query := url.Values{"startIndex": {fmt.Sprint(found.listed + 1)}, "count": {fmt.Sprint(auditPageSize)}}
		resp, err := get("/Users?" + query.Encode())
		if err != nil {
			return nil, err
		}
		users, total, err := decodeList(resp.body)
		if err != nil {
			return nil, err
		}
		found.add(users, total)
		if len(users) == 0 || found.listed >= total {
			break
		}
	}
	resp, err := get("/Groups/" + org.group)
	if err != nil {
		return nil, err
	}
	found.members, err = decodeMembers(resp.body)
	return found, err
}

func (i *inventory) add(users []user, total int) {
	i.total = total
	i.listed += len(users)
	for _, u := range users {
		i.byName[u.UserName] = append(i.byName[u.UserName], u)
		i.byExternalID[u.ExternalID] = append(i.byExternalID[u.ExternalID], u)
	}
}

// compareWithModel returns a message for each difference between the inventory and the model. The clients must be paused.
func (i *inventory) compareWithModel(org *orgModel) []string {
	var violations []string
	addViolation := func(format string, args ...any) { violations = append(violations, fmt.Sprintf(format, args...)) }
	known := map[string]bool{}
	checkUser := func(userName, externalID string, r *register, matcher func(n int) func(int64) bool) {
		known[userName] = true
		nameCount := len(i.byName[userName])
		externalIDCount := len(i.byExternalID[externalID])
		if nameCount > 1 || externalIDCount != nameCount {
			addViolation("found %s %d times by name and %d times by external ID", userName, nameCount, externalIDCount)
		}
		if err := r.validateRead(r.minReadableVersion(), matcher(nameCount)); err != nil {
			addViolation("found %s %d times, which %v", userName, nameCount, err)
		}
	}
	for _, c := range org.counters {
		checkUser(c.userName, c.userName, &c.register, func(n int) func(int64) bool {
			if n == 0 {
				return c.versionMatcher("")
			}
			return c.versionMatcher(i.byName[c.userName][0].DisplayName)
		})
	}
	for _, l := range org.allLifecycles() {
		checkUser(l.userName, l.externalID, &l.register, func(n int) func(int64) bool { return l.versionMatcher(n > 0) })
	}
	for _, m := range org.memberships {
		if err := m.validateRead(m.minReadableVersion(), m.versionMatcher(i.members[m.member])); err != nil {
			addViolation("membership is %v for %s, which %v", i.members[m.member], m.member, err)
		}
	}
	for name := range i.byName {
		if !known[name] {
			addViolation("found a user that nobody created: %s", name)
		}
	}
	if i.listed != i.total {
		addViolation("%d users were listed, but totalResults is %d", i.listed, i.total)
	}
	return violations
}

// alarms lists the messages that a node logs when it detects that its data has diverged, even briefly.
var alarms = []string{
	"nodes hold different data",
	"this node is excluded",
	"data differs from its leader",
}

// checkLogsForAlarms returns an error if any node has ever logged one of the alarms. None of the injected faults should cause
// nodes to diverge.
func (tc *testCluster) checkLogsForAlarms() error {
	for _, tn := range tc.nodes {
		log, err := os.ReadFile(tn.node.LogFile())
		if err != nil && !errors.Is(err, os.ErrNotExist) { // the fake nodes in this package's tests have no log file
			return err
		}
		for _, alarm := range alarms {
			if bytes.Contains(log, []byte(alarm)) {
				return fmt.Errorf("ALARM: %s has logged %q", tn.node.Name, alarm)
			}
		}
	}
	return nil
}

// digestTimeout is how long the nodes may take to reach the same seq once the clients are paused.
const digestTimeout = 30 * time.Second

// compareDigests waits until all nodes are at the same seq and then compares the digests of their state.
func (tc *testCluster) compareDigests(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, digestTimeout)
	defer cancel()
	for {
		seqs, digests, err := tc.fetchDigests(ctx)
		if err != nil {
			return err
		}
		switch {
		case len(seqs) == 1 && len(digests) == 1:
			return nil
		case len(seqs) == 1:
			return fmt.Errorf("DIGESTS differ at the same seq: %v", digests)
		}
		if sleep(ctx, 50*time.Millisecond) != nil {
			return fmt.Errorf("the nodes did not reach the same seq within %s: %v", digestTimeout, seqs)
		}
	}
}

// fetchDigests fetches each node's state digest. It returns two maps: one from seq to digest, and one from digest to
// node name.
//
// It queries the nodes concurrently so that they are likely to be at the same seq. The region keeps writing while a
// webhook catches up, so the seq could change between sequential queries.
func (tc *testCluster) fetchDigests(ctx context.Context) (seqs map[uint64]string, digests map[string]string, err error) {
	seqs, digests = map[uint64]string{}, map[string]string{}
	var mu sync.Mutex
	var g errgroup.Group
	for _, tn := range tc.nodes {
		g.Go(func() error {
			seq, digest, err := tn.node.FetchDigest(ctx)
			if err != nil {
				return fmt.Errorf("digest of %s: %w", tn.node.Name, err)
			}
			mu.Lock()
			defer mu.Unlock()
			seqs[seq], digests[digest] = digest, tn.node.Name
			return nil
		})
	}
	err = g.Wait()
	return seqs, digests, err
}
