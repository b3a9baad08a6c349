package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// groupMeasurements holds one region's results for the benchmark that creates a group of all users.
type groupMeasurements struct {
	bystanders bystanders
	idle       waitResult // longest response time seen by another organization before the first round
	seconds    []float64  // time to create the group in each round
	waits      []float64  // longest response time seen by another organization in each round, in milliseconds
}

// measureGroups creates the groups that later benchmarks need, and measures how long it takes to create the all-users
// group. It runs several rounds, because individual measurements vary by a third.
func measureGroups(ctx context.Context, w io.Writer, all benchmarkTargets, rounds int) error {
	results := make(map[*benchmarkTarget]*groupMeasurements)
	err := all.forEach(func(p *benchmarkTarget) (err error) {
		r := new(groupMeasurements)
		results[p] = r
		if p.largeGroupID, err = p.createGroup(p.nodeAddress(0), "group of 1,000",
			p.users[:min(1000, len(p.users))]); err != nil {
			return err
		}
		if r.bystanders, err = p.newBystanders(ctx); err != nil {
			return err
		}
		r.idle = r.bystanders.measureWaitDuring(func() { time.Sleep(2 * time.Second) })
		return r.idle.err
	})
	for round := 0; err == nil && round < rounds; round++ {
		err = all.orderForRound(round).forEach(func(p *benchmarkTarget) error { return results[p].measure(ctx, p) })
	}
	if err != nil {
		return fmt.Errorf("%s: %w", largeGroup, err)
	}
	return all.forEach(func(p *benchmarkTarget) error { return results[p].printReport(w, p) })
}

// measure deletes the all-users group and measures how long it takes to re-create it. The request always goes to a
// follower, so that every region pays the cost of forwarding it to the leader. A fixed node could be the leader in one
// region and a follower in the other.
func (r *groupMeasurements) measure(ctx context.Context, p *benchmarkTarget) error {
	leader, err := p.AwaitLeader(ctx)
	if err != nil {
		return err
	}
	follower := p.nodeAddress(slices.Index(p.Nodes, leader) + 1)
	if p.allUsersGroupID != "" {
		if err := p.deleteGroup(p.allUsersGroupID); err != nil {
			return err
		}
	}
	var seconds float64
	waited := r.bystanders.measureWaitDuring(func() {
		began := time.Now()
		p.allUsersGroupID, err = p.createGroup(follower, "group of everybody", p.users)
		seconds = time.Since(began).Seconds()
	})
	worst := float64(waited.worst) / 1e6
	r.seconds, r.waits = append(r.seconds, seconds), append(r.waits, worst)
	p.recordCost(largePrefix+largeGroup, seconds)
	p.recordCost(largePrefix+largeGroup+", wait of others", worst)
	return errors.Join(err, waited.err)
}

func (r *groupMeasurements) printReport(w io.Writer, p *benchmarkTarget) error {
	seconds, worst := medianOf(r.seconds), medianOf(r.waits)
	fmt.Fprintf(w, "%s%s (%d members): created in %.2f s, wanted %s\n", p.label, largeGroup, len(p.users), seconds,
		goal{max: 1}.evaluate(seconds))
	_, err := fmt.Fprintf(w, "longest wait of other requests during that time: %.0f ms, wanted %s; %.0f ms before\n",
		worst, goal{max: 50}.evaluate(worst), float64(r.idle.worst)/1e6)
	return err
}

func (p *benchmarkTarget) deleteGroup(id string) error {
	c := &conn{address: p.nodeAddress(0)}
	status, body, err := c.do(formatRequest(http.MethodDelete, c.address, p.scimPath("/Groups/"+id), p.org.Token, nil))
	if err == nil && status != http.StatusNoContent {
		return statusError("delete a group", status, body)
	}
	return err
}
