package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"domicile/test/bench/model"
	"domicile/test/region"
)

// crowdPrefix is the name prefix of the rows that show whether a request costs more because other organizations exist.
const crowdPrefix = "crowd: "

// A crowd compares the CPU time of requests in two regions of one node each, which differ only in what the requests do not concern.
type crowd struct {
	labels   [2]string
	shapes   [2]model.Shape
	requests []modelRequest
	goal     // for the ratio of the first region to the second
}

const (
	// crowdAge lets the sessions and emails of a crowd's creation expire, but not its events.
	crowdAge         = 4 * 24 * time.Hour
	fewOrganizations = 20
)

// organizationListRequests concern every organization, so they have a goal for their latency instead of the crowd's goal.
var organizationListRequests = []modelRequest{
	{name: "organizations by users", clients: 1, maxMedian: 50, start: newPageWorkload(fixedPage("/region/organizations?order=-users"))},
	{
		name: "organizations that need attention", clients: 1, maxMedian: 50,
		start: newPageWorkload(fixedPage("/region/organizations?needs_attention=true")),
	},
}

var crowds = []crowd{
	{
		[2]string{"20,000 organizations", "20 organizations"},
		[2]model.Shape{
			{Organizations: 20_000, Users: 20_000, Age: crowdAge},
			{Organizations: fewOrganizations, Users: fewOrganizations, Age: crowdAge},
		},
		slices.Concat([]modelRequest{{name: "sign-in", clients: 4, start: newModelSignInWorkload(fewOrganizations)}, unknownNameRequest},
			feedRequests, organizationListRequests),
		goal{max: 2},
	},
	{
		[2]string{"5,000 idle webhooks", "no webhooks"},
		[2]model.Shape{
			{Organizations: 5001, Users: 5001, Age: crowdAge, Disconnected: true, WebhookInterval: 1},
			{Organizations: 5001, Users: 5001, Age: crowdAge, Disconnected: true},
		},
		// The writes are far apart, because one wake-up of a sender would serve several. Their organization has no webhook.
		[]modelRequest{{name: "write beside webhooks", clients: 1, pause: 100 * time.Millisecond, start: func(p *benchmarkTarget, n int) []client {
			return p.newSCIMClients(http.MethodPatch, p.model.SampleUsers(1), n)
		}}},
		goal{max: 1.2},
	},
}

func crowdRowNames() (names []string) {
	for _, c := range crowds {
		names = append(names, requestRowNames(crowdPrefix, c.requests)...)
	}
	return names
}

// measureCrowds measures the selected rows. It ignores the release beside, because each row compares a release with itself.
func measureCrowds(ctx context.Context, w io.Writer, s settings, dir string) error {
	s.beside = ""
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	host, err := startModelHost(ctx, s, dir)
	if err != nil {
		return err
	}
	defer host.close()
	for _, c := range crowds {
		if slices.ContainsFunc(requestRowNames(crowdPrefix, c.requests), s.isSelected) {
			if err := c.measure(ctx, w, s, host, releases[0]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c crowd) measure(ctx context.Context, w io.Writer, s settings, host *modelHost, r release) error {
	var all benchmarkTargets
	for i, shape := range c.shapes {
		r.label = c.labels[i] + ": "
		p, err := host.start(ctx, r, shape, region.Options{Size: 1})
		if p != nil {
			defer p.Close()
		}
		if err != nil {
			return fmt.Errorf("%s%w", r.label, err)
		}
		all = append(all, p)
	}
	if err := all.forEach(func(p *benchmarkTarget) error { return p.awaitCalm(ctx) }); err != nil {
		return err
	}
	fmt.Fprintf(w, "\nRequests to one node with %s, and with %s\n", c.labels[0], c.labels[1])
	if err := measureRequests(ctx, w, s, all, crowdPrefix, c.requests); err != nil {
		return err
	}
	fmt.Fprintf(w, "CPU time with %s relative to %s, medians over the rounds\n", c.labels[0], c.labels[1])
	all.printCostRatios(w, func(row string) goal {
		if slices.Contains(requestRowNames(crowdPrefix, organizationListRequests), row) {
			return goal{}
		}
		return c.goal
	})
	return nil
}
