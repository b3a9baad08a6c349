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
	{"create", largeClients, 0, (*benchmarkTarget).newCreateUserClients, nil},
	{"PUT", largeClients, 0, (*benchmarkTarget).newPutClients, nil},
	{"PATCH active", largeClients, 0, (*benchmarkTarget).newPatchClients, nil},
	{"userName eq", largeClients, 0, (*benchmarkTarget).newFilterClients, nil},
	{"emails.value eq", largeClients, 0, newFilterWorkload(`emails.value eq "%s@bench.example"`), nil},
	{"displayName co, a rare text", 1, 5, newFilterWorkload(`displayName co "%s"`), nil},
	{"displayName co, a text of everybody", 1, 50, newFilterWorkload(`displayName co "person"`), nil},
	{"page of 100 at the start", 2, 0, newListWorkload(func(int) string { return "startIndex=1&count=100" }), nil},
	{
		"page of 100 at nine tenths", 2, 0,
		newListWorkload(func(users int) string { return fmt.Sprintf("startIndex=%d&count=100", users*9/10) }), nil,
	},
	{
		"member of 10", largeClients, 0,
		func(p *benchmarkTarget, n int) []client { return p.newMembershipToggleClients(p.smallGroupID, n) }, nil,
	},
	{
		"member of 1,000", largeClients, 0,
		func(p *benchmarkTarget, n int) []client { return p.newMembershipToggleClients(p.largeGroupID, n) }, nil,
	},
	{
		"member of everybody", largeClients, 0,
		func(p *benchmarkTarget, n int) []client { return p.newLeaveAndRejoinClients(p.allUsersGroupID, n) }, nil,
	},
	{"Bulk of 1,000 creates", 1, 300, (*benchmarkTarget).newBulkClients, nil},
	{"console: overview", 1, 10, newConsoleWorkload(fixedPage("")), withoutDerivedEmails},
	{"console: people", 2, 0, newConsoleWorkload(func(*benchmarkTarget, int) string { return "/people" }), nil},
	{
		"console: part of a name", 2, 0,
		newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/people?search=" + p.userName(n)[1:] }), nil,
	},
	{
		"console: a person", 2, 0,
		newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/people/" + p.users[n%len(p.users)] }), nil,
	},
	{"console: teams, one of everybody", 1, 2, newConsoleWorkload(func(*benchmarkTarget, int) string { return "/teams" }), nil},
	{"console: people in reverse", 1, 50, newConsoleWorkload(fixedPage("/people?order=-name")), nil},
	{"console: people in reverse, a text of everybody", 1, 50, newConsoleWorkload(fixedPage("/people?order=-name&search=person")), nil},
	{
		"console: search, a rare text", 1, 50,
		newConsoleWorkload(func(p *benchmarkTarget, n int) string { return "/search?search=" + p.userName(n)[1:] }), nil,
	},
	{"console: search, a text of everybody", 1, 50, newConsoleWorkload(fixedPage("/search?search=person")), nil},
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
