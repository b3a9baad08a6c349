package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"domicile/internal/api"
	"domicile/test/bench/model"
)

// modelRequest is one kind of request to a region that was restored from a model.
type modelRequest struct {
	name      string
	clients   int
	start     workload
	maxMedian float64 // goal for the median latency in milliseconds, or 0 for no goal
	// If pause is set, each client waits that long after each request, and each round takes pacedDuration.
	pause time.Duration
}

const pacedDuration = 2 * time.Second

var (
	unknownNameRequest = modelRequest{name: "unknown name", clients: 2, start: (*benchmarkTarget).newUnknownNameClients}
	feedRequests       = []modelRequest{
		{name: "feed head", clients: 2, start: newFeedWorkload(false, false)},
		{name: "feed with logs, head", clients: 2, start: newFeedWorkload(false, true)},
		{name: "feed old cursor", clients: 2, start: newFeedWorkload(true, false)},
		{name: "feed with logs, old cursor", clients: 2, start: newFeedWorkload(true, true)},
	}
)

// measureRequests runs the selected requests against the targets in turn, prints the results, and records the CPU time per request.
func measureRequests(ctx context.Context, w io.Writer, s settings, all benchmarkTargets, prefix string, requests []modelRequest) error {
	requests = slices.DeleteFunc(slices.Clone(requests), func(r modelRequest) bool { return !s.isSelected(prefix + r.name) })
	if len(requests) == 0 {
		return nil
	}
	for round := range s.rounds {
		for _, r := range requests {
			if err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error {
				got := r.measure(p)
				key := resultKey{r.name, r.clients}
				p.results[key] = append(p.results[key], got)
				p.recordCost(prefix+r.name, sampleCPU(got))
				return cmp.Or(got.err, ctx.Err())
			}); err != nil {
				return fmt.Errorf("%s%s: %w", prefix, r.name, err)
			}
		}
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "operation\tclients\trequests/s\tp50 ms\tp99 ms\tCPU µs/op, all nodes\twanted p50\t\n")
	for _, r := range requests {
		for _, p := range all {
			got := p.results[resultKey{r.name, r.clients}]
			medianMillis := medianOfSamples(got, sampleP50) / 1e6
			fmt.Fprintf(t, "%s%s\t%d\t%.0f\t%.2f\t%.2f\t%.0f\t%s\t\n", p.label, r.name, r.clients, medianOfSamples(got, sampleRate),
				medianMillis, medianOfSamples(got, sampleP99)/1e6, medianOfSamples(got, sampleCPU)/1e3,
				goal{max: r.maxMedian}.evaluate(medianMillis))
		}
	}
	return t.Flush()
}

// measure runs one round. Each client's first request is not measured, because a node prepares a page when it is first needed.
func (r modelRequest) measure(p *benchmarkTarget) sample {
	clients, duration := r.start(p, r.clients), largeDuration
	if r.pause > 0 {
		duration = pacedDuration
	}
	for _, request := range clients {
		if err := request(); err != nil {
			return sample{err: err}
		}
	}
	return runPacedClients(clients, duration, r.pause, newCPUTimer(p.pids))
}

func requestRowNames(prefix string, requests []modelRequest) (names []string) {
	for _, r := range requests {
		names = append(names, prefix+r.name)
	}
	return names
}

// newRetryingClients returns clients that each have a connection to one of the nodes, and retry after a 503.
func (p *benchmarkTarget) newRetryingClients(count int, request func(c *conn) error) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		clients[i] = func() error { return retryWhileBusy(func() error { return request(c) }) }
	}
	return clients
}

// newModelSignInWorkload returns a workload in which some of the model's users take turns to sign in. Before the measurement, each of
// their organizations has a sign-in that starts at each node, so that fetching the providers' documents is not measured.
func newModelSignInWorkload(users int) workload {
	return func(p *benchmarkTarget, count int) []client {
		sample := p.model.SampleUsers(users)
		signIn := func(u model.User, node int) error {
			br, err := p.signInThrough(p.model.server, string(u.Organization.Connection)).newBrowser(node)
			if err == nil {
				_, err = br.signIn(context.Background(), u.Email())
			}
			return err
		}
		for _, u := range sample {
			for node := 0; node < len(p.Nodes) && !p.model.warm[u.Organization]; node++ {
				if err := signIn(u, node); err != nil {
					return []client{func() error { return err }}
				}
			}
			p.model.warm[u.Organization] = true
		}
		return slices.Repeat([]client{func() error {
			n := int(p.unique.Add(1))
			return signIn(sample[n%len(sample)], n)
		}}, count)
	}
}

// newUnknownNameClients returns clients that enter the name of an organization that does not exist on the sign-in page.
func (p *benchmarkTarget) newUnknownNameClients(count int) []client {
	return p.newRetryingClients(count, func(c *conn) error {
		form := fmt.Sprint("organization=Nobody+", p.unique.Add(1))
		status, body, err := c.do(fmt.Appendf(nil, "POST /login/start HTTP/1.1\r\nHost: %s\r\nOrigin: %s\r\nSec-Fetch-Site: same-origin\r\n"+
			"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\n%s", c.address, p.Nodes[0].URL, len(form), form))
		if err == nil && status != http.StatusNotFound {
			err = statusError("unknown name", status, body)
		}
		return err
	})
}

// scimSampleSize is the number of users that SCIM requests are spread over.
const scimSampleSize = 5000

// newModelSCIMWorkload returns a workload that reads or changes one user after another, in all organizations.
func newModelSCIMWorkload(method string) workload {
	return func(p *benchmarkTarget, count int) []client {
		return p.newSCIMClients(method, p.model.SampleUsers(scimSampleSize), count)
	}
}

func (p *benchmarkTarget) newSCIMClients(method string, users []model.User, count int) []client {
	return p.newRetryingClients(count, func(c *conn) error {
		n := p.unique.Add(1)
		u := users[n*7919%uint64(len(users))]
		var body []byte
		if method == http.MethodPatch {
			body = fmt.Appendf(nil, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],`+
				`"Operations":[{"op":"replace","path":"title","value":"Engineer %d"}]}`, n)
		}
		_, err := c.call(method, fmt.Sprintf("/scim/v2/%s/Users/%s", u.Organization.ID, u.ID()), u.Organization.Token, body)
		return err
	})
}

// feedPageSize is so small that even a region with 20 organizations has two full pages.
const feedPageSize = 100

// newFeedWorkload returns a workload that reads a page of the region's feed, either at its head or near its oldest event.
func newFeedWorkload(old, logs bool) workload {
	return func(p *benchmarkTarget, count int) []client {
		after := "latest"
		if old {
			after = "oldest" // The clients start a page later, because the oldest events may expire during the round.
		}
		var path atomic.Pointer[string]
		seek := func() error {
			first, err := p.readFeed(after, feedPageSize)
			next := fmt.Sprintf("/api/v1/events?after=%s&page_size=%d&logs=%t", first.Next, feedPageSize, logs)
			path.Store(&next)
			return err
		}
		if err := seek(); err != nil {
			return []client{func() error { return err }}
		}
		return p.newRetryingClients(count, func(c *conn) error {
			body, err := c.call(http.MethodGet, *path.Load(), p.Operator, nil)
			if old && errors.Is(err, errGone) { // In a large region, more than a page can expire at once.
				if err := seek(); err != nil {
					return err
				}
				body, err = c.call(http.MethodGet, *path.Load(), p.Operator, nil)
			}
			if err == nil && old && !bytes.Contains(body, []byte(`"more":true`)) {
				err = statusError("the page is not full", http.StatusOK, body)
			}
			return err
		})
	}
}

// readFeed reads a page of the region's feed. It retries after a 410, because the oldest event can expire during a request.
func (p *benchmarkTarget) readFeed(after string, size int) (page api.Events, err error) {
	const maxAttempts = 3
	c := &conn{address: p.nodeAddress(0)}
	request := formatRequest(http.MethodGet, c.address, fmt.Sprintf("/api/v1/events?after=%s&page_size=%d", after, size), p.Operator, nil)
	for attempt := 1; ; attempt++ {
		status, body, err := c.do(request)
		switch {
		case err != nil:
			return page, err
		case status == http.StatusOK:
			return page, json.Unmarshal(body, &page)
		case status != http.StatusGone || attempt == maxAttempts:
			return page, statusError("read the feed", status, body)
		}
	}
}
