package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// measureGroups creates the groups that later benchmarks need, and measures how long it takes to create the all-users
// group. It runs several rounds, because individual measurements vary by a third.
func measureGroups(ctx context.Context, w io.Writer, all benchmarkTargets, rounds int) error {
	err := all.forEach(func(p *benchmarkTarget) (err error) {
		p.largeGroupID, err = p.createGroup(p.nodeAddress(0), "group of 1,000", p.users[:min(1000, len(p.users))])
		return err
	})
	seconds := make(map[*benchmarkTarget][]float64)
	for round := 0; err == nil && round < rounds; round++ {
		err = all.orderForRound(round).forEach(func(p *benchmarkTarget) error {
			took, err := p.recreateAllUsersGroup(ctx)
			seconds[p] = append(seconds[p], took.Seconds())
			p.recordCost(largePrefix+largeGroup, took.Seconds())
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("%s: %w", largeGroup, err)
	}
	for _, p := range all {
		median := medianOf(seconds[p])
		fmt.Fprintf(w, "%s%s (%d members): created in %.2f s, wanted %s\n", p.label, largeGroup, len(p.users), median,
			goal{max: 1}.evaluate(median))
	}
	return nil
}

// recreateAllUsersGroup deletes the all-users group and returns how long it takes to create it again. The request always goes
// to a follower, so that every region pays the cost of forwarding it to the leader.
func (p *benchmarkTarget) recreateAllUsersGroup(ctx context.Context) (time.Duration, error) {
	leader, err := p.AwaitLeader(ctx)
	if err != nil {
		return 0, err
	}
	if p.allUsersGroupID != "" {
		if err := p.deleteGroup(p.allUsersGroupID); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	p.allUsersGroupID, err = p.createGroup(p.nodeAddress(slices.Index(p.Nodes, leader)+1), "group of everybody", p.users)
	return time.Since(began), err
}

// createGroup creates a group and returns its ID. After a 503, the group may exist, so it is looked up before the next attempt.
func (p *benchmarkTarget) createGroup(address, name string, members []string) (id string, err error) {
	body := fmt.Appendf(make([]byte, 0, 50*len(members)),
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"members":[`, name)
	for _, id := range members {
		body = append(append(append(body, `{"value":"`...), id...), `"},`...)
	}
	body = append(bytes.TrimSuffix(body, []byte(",")), "]}"...)
	c, isRetry := &conn{address: address}, false
	err = retryWhileBusy(func() (err error) {
		if isRetry {
			if id, err = p.findGroup(c, name); err != nil || id != "" {
				return err
			}
		}
		isRetry = true
		id, err = p.createResource(c, "/Groups", body)
		return err
	})
	return id, err
}

// findGroup returns the ID of the group with the given name, or "" if there is none.
func (p *benchmarkTarget) findGroup(c *conn, name string) (string, error) {
	path := p.scimPath("/Groups?attributes=id&filter=" + url.QueryEscape(fmt.Sprintf("displayName eq %q", name)))
	body, err := c.call(http.MethodGet, path, p.org.Token, nil)
	if err != nil {
		return "", err
	}
	var list struct{ Resources []struct{ ID string } }
	if err := json.Unmarshal(body, &list); err != nil || len(list.Resources) == 0 {
		return "", err
	}
	return list.Resources[0].ID, nil
}

// deleteGroup deletes a group. After a 503, the group may be gone, so a retry also accepts 404.
func (p *benchmarkTarget) deleteGroup(id string) error {
	c, isRetry := &conn{address: p.nodeAddress(0)}, false
	return retryWhileBusy(func() error {
		status, body, err := c.do(formatRequest(http.MethodDelete, c.address, p.scimPath("/Groups/"+id), p.org.Token, nil))
		if err == nil && status != http.StatusNoContent && (status != http.StatusNotFound || !isRetry) {
			err = statusError("delete a group", status, body)
		}
		isRetry = true
		return err
	})
}
