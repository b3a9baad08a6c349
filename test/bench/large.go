package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
)

// largeDirectoryBenchmark is the benchmark for one operation on a large directory.
type largeDirectoryBenchmark struct {
	name      string
	clients   int
	maxMedian float64 // goal for the median latency in milliseconds, or 0 for no goal
	start     func(p *benchmarkTarget, n int) []client
	// setup, if not nil, changes the organization while measure runs.
	setup func(ctx context.Context, p *benchmarkTarget, measure func() error) error
}

// largeClients is the number of concurrent clients for operations that are cheap for the server. Expensive operations
// use one or two clients. Operations with a latency goal use a single client.
const largeClients = 16

// largeRows lists the requests that identity providers and owners send to large directories.
var largeRows = []largeDirectoryBenchmark{
	{name: "create", clients: largeClients, start: (*benchmarkTarget).newCreateUserClients},
	{name: "PUT", clients: largeClients, start: (*benchmarkTarget).newPutClients},
	{name: "PATCH active", clients: largeClients, start: (*benchmarkTarget).newPatchClients},
	{name: "userName eq", clients: largeClients, start: (*benchmarkTarget).newFilterClients},
	{name: "emails.value eq", clients: largeClients, start: newFilterWorkload(`emails.value eq "%s@bench.example"`)},
	{name: "displayName co, a rare text", clients: 1, maxMedian: 5, start: newFilterWorkload(`displayName co "%s"`)},
	{name: "displayName co, a text of everybody", clients: 1, maxMedian: 50, start: newFilterWorkload(`displayName co "person"`)},
	{name: "page of 100 at the start", clients: 2, start: newListWorkload(func(int) string { return "startIndex=1&count=100" })},
	{
		name: "page of 100 at nine tenths", clients: 2,
		start: newListWorkload(func(users int) string { return fmt.Sprintf("startIndex=%d&count=100", users*9/10) }),
	},
	{
		name: "member of 10", clients: largeClients,
		start: func(p *benchmarkTarget, n int) []client { return p.newMembershipToggleClients(p.smallGroupID, n) },
	},
	{
		name: "member of 1,000", clients: largeClients,
		start: func(p *benchmarkTarget, n int) []client { return p.newMembershipToggleClients(p.largeGroupID, n) },
	},
	{
		name: "member of everybody", clients: largeClients,
		start: func(p *benchmarkTarget, n int) []client { return p.newLeaveAndRejoinClients(p.allUsersGroupID, n) },
	},
	{name: "Bulk of 1,000 creates", clients: 1, maxMedian: 300, start: (*benchmarkTarget).newBulkClients},
	{name: "console: overview", clients: 1, maxMedian: 10, start: newConsoleWorkload(fixedPage("")), setup: withoutDerivedEmails},
	{name: "console: people", clients: 2, start: newConsoleWorkload(func(*benchmarkTarget, int) string { return "/people" })},
	{
		name: "console: part of a name", clients: 2,
		start: newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/people?search=" + p.userName(n)[1:] }),
	},
	{
		name: "console: a person", clients: 2,
		start: newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/people/" + p.users[n%len(p.users)] }),
	},
	{
		name: "console: teams, one of everybody", clients: 1, maxMedian: 2,
		start: newConsoleWorkload(func(*benchmarkTarget, int) string { return "/teams" }),
	},
	{name: "console: people in reverse", clients: 1, maxMedian: 50, start: newConsoleWorkload(fixedPage("/people?order=-name"))},
	{
		name: "console: people in reverse, a text of everybody", clients: 1, maxMedian: 50,
		start: newConsoleWorkload(fixedPage("/people?order=-name&search=person")),
	},
	{
		name: "console: search, a rare text", clients: 1, maxMedian: 50,
		start: newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/search?search=" + p.userName(n)[1:] }),
	},
	{
		name: "console: search, a text of everybody", clients: 1, maxMedian: 50,
		start: newConsoleWorkload(fixedPage("/search?search=person")),
	},
}

func (p *benchmarkTarget) userName(n int) string { return fmt.Sprintf("u%07d", n%len(p.users)) }

// newFilterWorkload returns a workload whose clients search for one user after another. The first %s in the filter, if
// any, is replaced with the user's name.
func newFilterWorkload(filter string) workload {
	return func(p *benchmarkTarget, count int) []client {
		return p.newReadClients("filter", count, func(n int) string {
			return p.scimPath("/Users?count=100&filter=" + url.QueryEscape(strings.Replace(filter, "%s", p.userName(n), 1)))
		})
	}
}

func newListWorkload(query func(users int) string) workload {
	return func(p *benchmarkTarget, count int) []client {
		return p.newReadClients("list", count, func(int) string { return p.scimPath("/Users?" + query(len(p.users))) })
	}
}

// runLargeBenchmarks runs the selected largeRows against the populated regions and prints the results.
func runLargeBenchmarks(ctx context.Context, w io.Writer, all benchmarkTargets, s settings) error {
	rows := slices.DeleteFunc(slices.Clone(largeRows), func(row largeDirectoryBenchmark) bool {
		return !s.isSelected(largePrefix + row.name)
	})
	if len(rows) == 0 {
		return nil
	}
	for round := range largeRounds {
		// Interleave the benchmarks. Otherwise a snapshot, which takes seconds, could skew all rounds of one benchmark.
		for _, row := range rows {
			if err := all.orderForRound(round).forEach(func(p *benchmarkTarget) error {
				if row.setup == nil {
					return row.measure(ctx, p)
				}
				return row.setup(ctx, p, func() error { return row.measure(ctx, p) })
			}); err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
		}
		fmt.Fprintf(os.Stderr, "round %d of %d done\n", round+1, largeRounds)
	}
	fmt.Fprintf(w, "\nRequests with %d users, medians of %d rounds\n", s.large, largeRounds)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t,
		"operation\tclients\trequests/s\tp50 ms\tp99 ms\tCPU µs/op, all nodes\tallocations/op, all nodes\twanted p50\t\n")
	for _, row := range rows {
		for _, p := range all {
			got := p.results[resultKey{row.name, row.clients}]
			medianMillis := medianOfSamples(got, sampleP50) / 1e6
			fmt.Fprintf(t, "%s%s\t%d\t%.0f\t%.2f\t%.2f\t%.0f\t%.0f\t%s\t\n", p.label, row.name, row.clients,
				medianOfSamples(got, sampleRate), medianMillis, medianOfSamples(got, sampleP99)/1e6,
				medianOfSamples(got, sampleCPU)/1e3, medianOfSamples(got, func(s sample) float64 { return s.allocations }),
				goal{max: row.maxMedian}.evaluate(medianMillis))
		}
	}
	return t.Flush()
}

// measure runs one round of the benchmark.
func (row largeDirectoryBenchmark) measure(ctx context.Context, p *benchmarkTarget) error {
	before, err := totalMallocs(ctx, p)
	if err != nil {
		return err
	}
	got := runClients(row.start(p, row.clients), largeDuration, newCPUTimer(p.pids))
	after, err := totalMallocs(ctx, p)
	got.allocations = (after - before) / float64(got.count)
	key := resultKey{row.name, row.clients}
	p.results[key] = append(p.results[key], got)
	p.recordCost(largePrefix+row.name, sampleP50(got))
	return errors.Join(got.err, err)
}

// newPutClients returns clients that replace users, each time with a different document.
func (p *benchmarkTarget) newPutClients(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c := &conn{address: p.nodeAddress(i)}
		n := i
		clients[i] = func() error {
			n += count
			body := bytes.Replace(userDocument(p.userName(n)), []byte("Engineer of Things"),
				fmt.Appendf(nil, "Engineer %d", p.unique.Add(1)), 1)
			status, respBody, err := c.do(formatRequest(http.MethodPut, c.address,
				p.scimPath("/Users/"+p.users[n%len(p.users)]), p.org.Token, body))
			if err == nil && status != http.StatusOK {
				err = statusError("put", status, respBody)
			}
			return err
		}
	}
	return clients
}

// newLeaveAndRejoinClients returns clients that repeatedly remove a member from the all-users group and add it back.
func (p *benchmarkTarget) newLeaveAndRejoinClients(group string, count int) []client {
	clients := p.newMembershipToggleClients(group, count)
	for i, toggle := range clients {
		if err := toggle(); err != nil { // run the initial "add" now, so that the measurement starts with a "remove"
			clients[i] = func() error { return err }
		}
	}
	return clients
}

// newBulkClients returns clients that create 1,000 users per Bulk request.
func (p *benchmarkTarget) newBulkClients(count int) []client {
	clients := make([]client, count)
	for i := range clients {
		c, ids := &conn{address: p.nodeAddress(i)}, make([]string, 1000)
		clients[i] = func() error {
			return p.bulkCreateUsers(c, ids, func(int) []byte {
				return fmt.Appendf(nil,
					`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bulk%d@bench.example"}`,
					p.unique.Add(1))
			})
		}
	}
	return clients
}

// listAllUsers reads all users with cursor pagination (RFC 9865) and checks that each appears exactly once. It returns
// the number of users and pages.
func (p *benchmarkTarget) listAllUsers() (users, pages int, err error) {
	c := &conn{address: p.nodeAddress(1)}
	seen := make(map[string]bool)
	for cursor := ""; ; {
		path := p.scimPath("/Users?attributes=id&count=1000&cursor=" + url.QueryEscape(cursor))
		status, body, err := c.do(formatRequest(http.MethodGet, c.address, path, p.org.Token, nil))
		if err != nil {
			return 0, pages, err
		}
		if status != http.StatusOK {
			return 0, pages, statusError("walk", status, body)
		}
		var page struct {
			NextCursor string `json:"nextCursor"`
			Resources  []struct {
				ID string `json:"id"`
			} `json:"Resources"`
		}
		if err := json.Unmarshal(body, &page); err != nil {
			return 0, pages, err
		}
		pages++
		for _, r := range page.Resources {
			if seen[r.ID] {
				return 0, pages, fmt.Errorf("user %s was listed twice", r.ID)
			}
			seen[r.ID] = true
		}
		if page.NextCursor == "" {
			return len(seen), pages, p.checkAllSeen(seen)
		}
		cursor = page.NextCursor
	}
}

// checkAllSeen returns an error if any user is missing from the seen set. The error names the first such user.
func (p *benchmarkTarget) checkAllSeen(seen map[string]bool) error {
	for _, id := range p.users {
		if !seen[id] {
			return fmt.Errorf("user %s was not listed", id)
		}
	}
	return nil
}

// totalMallocs returns the total number of objects that the nodes have allocated so far.
func totalMallocs(ctx context.Context, p *benchmarkTarget) (float64, error) {
	counts, err := scrapeMetric(ctx, p.Region, "/metrics", "go_memstats_mallocs_total")
	total := 0.0
	for _, count := range counts {
		total += count
	}
	return total, err
}
