package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"time"

	"domicile/internal/api"
)

const (
	feedUsers   = 2_000
	feedTrials  = 500   // number of webhook latency measurements
	feedBacklog = 3_000 // number of users created while the webhook is paused
	longPolls   = 1_000
)

// feedBench is an application that receives a webhook for each new user.
type feedBench struct {
	*benchmarkTarget
	mu       sync.Mutex
	arrivals map[string]time.Time // arrival time of each event, by user ID
}

// ServeHTTP records the arrival time of a webhook event.
func (f *feedBench) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var event api.Event
	if json.NewDecoder(r.Body).Decode(&event) != nil || event.User == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.arrivals[event.User.ID] = time.Now()
}

// awaitEvents waits for the events of the given users and returns their arrival times.
func (f *feedBench) awaitEvents(ctx context.Context, userIDs []string) ([]time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		var all []time.Time
		f.mu.Lock()
		for _, id := range userIDs {
			if at, ok := f.arrivals[id]; ok {
				all = append(all, at)
			}
		}
		f.mu.Unlock()
		if len(all) == len(userIDs) {
			return all, nil
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("received %d of %d events: %w", len(all), len(userIDs), ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// measureFeed prints the latency and throughput of webhooks, and the cost of idle long-polling requests.
func measureFeed(ctx context.Context, w io.Writer, p *benchmarkTarget) error {
	f := &feedBench{benchmarkTarget: p, arrivals: make(map[string]time.Time)}
	receiver := httptest.NewServer(f)
	defer receiver.Close()
	hooks := "/organizations/" + p.org.ID + "/webhooks"
	var hook api.CreatedWebhook
	fields := map[string]any{"name": "bench", "url": receiver.URL, "types": []string{"user.created"}}
	if err := p.CallAdmin(ctx, p.Nodes[0], http.MethodPost, hooks, fields, &hook); err != nil {
		return err
	}
	pause := func(paused bool) error {
		return p.CallAdmin(ctx, p.Nodes[0], http.MethodPatch, hooks+"/"+hook.ID, map[string]any{"paused": paused}, nil)
	}
	return errors.Join(f.measureLatency(ctx, w), pause(true),
		f.measureThroughput(ctx, w, func() error { return pause(false) }), f.measureLongPolls(ctx, w))
}

// measureLatency creates users one at a time and prints the delay between each response and its webhook.
func (f *feedBench) measureLatency(ctx context.Context, w io.Writer) error {
	c := &conn{address: f.nodeAddress(0)}
	latencies := make([]time.Duration, feedTrials)
	for i := range latencies {
		id, err := f.createUser(c, fmt.Sprintf("n%09d", f.unique.Add(1)))
		responded := time.Now()
		if err != nil {
			return err
		}
		arrivals, err := f.awaitEvents(ctx, []string{id})
		if err != nil {
			return err
		}
		latencies[i] = max(0, arrivals[0].Sub(responded)) // the webhook may arrive before the response
	}
	slices.Sort(latencies)
	_, err := fmt.Fprintf(w, "time from response to webhook: p50 %.1f ms, p99 %.1f ms\n", toMillis(latencies[feedTrials/2]),
		toMillis(latencies[feedTrials*99/100]))
	return err
}

// measureThroughput creates many users while the webhook is paused, resumes it, and prints the delivery rate.
func (f *feedBench) measureThroughput(ctx context.Context, w io.Writer, resume func() error) error {
	userIDs, err := f.createUsers(feedBacklog)
	if err != nil {
		return err
	}
	if err := resume(); err != nil {
		return err
	}
	arrivals, err := f.awaitEvents(ctx, userIDs)
	if err != nil {
		return err
	}
	first := slices.MinFunc(arrivals, time.Time.Compare)
	last := slices.MaxFunc(arrivals, time.Time.Compare)
	_, err = fmt.Fprintf(w, "events to one receiver: %.0f/s\n", feedBacklog/last.Sub(first).Seconds())
	return err
}

// measureLongPolls prints how much CPU time and memory many long-polling requests use while they wait for events.
func (f *feedBench) measureLongPolls(ctx context.Context, w io.Writer) error {
	cpuTime := newCPUTimer(f.pids)
	resident := func() (all int64) {
		for _, pid := range f.pids() {
			all += residentBytes(pid)
		}
		return all
	}
	cpuPerMinute := func(d time.Duration) float64 {
		began, start := time.Now(), cpuTime()
		time.Sleep(d)
		return cpuSecondsPerMinute(cpuTime()-start, time.Since(began))
	}
	time.Sleep(idleSettleTime)
	memory, baseline := resident(), cpuPerMinute(idleTime/2)
	var waiting sync.WaitGroup
	for i := range longPolls {
		waiting.Go(func() {
			c := &conn{address: f.nodeAddress(i)}
			path := "/api/v1/organizations/" + f.org.ID + "/events?after=latest&wait=30"
			// Ignore the response; only the resource usage is measured.
			_, _, _ = c.do(formatRequest(http.MethodGet, c.address, path, f.Operator, nil))
		})
	}
	time.Sleep(idleSettleTime / 2)
	busy := cpuPerMinute(idleTime / 2)
	kibPerPoll := float64(resident()-memory) / longPolls / 1024
	waiting.Wait()
	_, err := fmt.Fprintf(w,
		"%d idle long polls across three nodes: %.1f CPU seconds per minute (%.1f without them); %.0f KiB of memory each\n", longPolls, busy, baseline, kibPerPoll)
	return errors.Join(err, ctx.Err())
}
