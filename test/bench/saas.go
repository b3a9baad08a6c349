package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"domicile/test/bench/model"
	"domicile/test/region"
)

// modelPrefix is the name prefix of the rows that measure the model of a SaaS with many organizations and a year of history.
const modelPrefix = "model: "

// Names of the model's rows that are not requests.
const (
	modelMemory  = modelPrefix + "memory"
	modelCursor  = modelPrefix + "oldest cursor"
	modelBackup  = modelPrefix + "backup"
	modelRestart = modelPrefix + "restart"
	modelStart   = modelPrefix + "start"
)

const (
	defaultModelFraction = 0.01
	minModelFraction     = 0.001
	modelSignInUsers     = 100
)

var (
	fullModelHeapGoal = goal{max: 10.5} // GiB
	cursorAgeGoal     = goal{min: 30}   // days
)

var modelRequests = slices.Concat([]modelRequest{
	{name: "sign-in", clients: 4, start: newModelSignInWorkload(modelSignInUsers)},
	unknownNameRequest,
	{name: "SCIM get", clients: 4, start: newModelSCIMWorkload(http.MethodGet)},
	{name: "SCIM change", clients: 4, start: newModelSCIMWorkload(http.MethodPatch)},
	{name: "console overview", clients: 1, start: newConsoleWorkload(fixedPage(""))},
	{name: "console sign-in log", clients: 1, start: newConsoleWorkload(fixedPage("/sign-ins"))},
	{name: "console audit log", clients: 1, start: newConsoleWorkload(fixedPage("/audit"))},
	{name: "console user", clients: 1, start: newConsoleWorkload(func(p *benchmarkTarget, n int) string {
		largest := &p.model.Organizations[0]
		return "/people/" + string(largest.User(n%largest.Users).ID())
	})},
	{name: "console of the operator", clients: 1, start: newPageWorkload(fixedPage("/region"))},
}, feedRequests)

func fixedPage(path string) func(*benchmarkTarget, int) string {
	return func(*benchmarkTarget, int) string { return path }
}

func modelRowNames() []string {
	return slices.Concat([]string{modelMemory, modelCursor}, requestRowNames(modelPrefix, modelRequests),
		[]string{modelBackup, modelRestart, modelStart})
}

// measureModel restores a region from the model for each release, and measures the selected rows.
func measureModel(ctx context.Context, w io.Writer, s settings, dir string) error {
	shape, nodes := model.SaaS(defaultModelFraction), 3
	if s.model != 0 {
		shape, nodes = model.SaaS(s.model), 1
		if err := limitMemory(w); err != nil {
			return err
		}
	}
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	host, err := startModelHost(ctx, s, dir)
	if err != nil {
		return err
	}
	defer host.close()
	var all benchmarkTargets
	defer func() { all.close() }()
	for _, r := range releases {
		p, err := host.start(ctx, r, shape, region.Options{Size: nodes})
		if p != nil {
			all = append(all, p)
		}
		if err != nil {
			return fmt.Errorf("%s%w", r.label, err)
		}
	}
	fmt.Fprintf(w, "\nA SaaS with %d organizations, %d users and a year of history; nodes: %d\n", shape.Organizations, shape.Users, nodes)
	defer all.printComparison(w)
	return all.measureModelRows(ctx, w, s)
}

// limitMemory sets GOMEMLIMIT to four fifths of the machine's memory, for this process and those that it starts. It leaves a limit
// that is already set.
func limitMemory(w io.Writer) error {
	if os.Getenv("GOMEMLIMIT") == "" {
		limit := readProcBytes("/proc/meminfo", "MemTotal:") / 5 * 4
		if limit == 0 {
			return errors.New("the size of the machine's memory is unknown; set GOMEMLIMIT")
		}
		debug.SetMemoryLimit(limit)
		if err := os.Setenv("GOMEMLIMIT", strconv.FormatInt(limit>>20, 10)+"MiB"); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, "GOMEMLIMIT=%s\n", os.Getenv("GOMEMLIMIT"))
	return err
}

func (all benchmarkTargets) measureModelRows(ctx context.Context, w io.Writer, s settings) error {
	ifSelected := func(row string, measure func(context.Context, io.Writer, *benchmarkTarget) error) error {
		if !s.isSelected(row) {
			return nil
		}
		return all.forEach(func(p *benchmarkTarget) error { return measure(ctx, w, p) })
	}
	if err := all.forEach(func(p *benchmarkTarget) error { return p.awaitCalm(ctx) }); err != nil {
		return err
	}
	if err := errors.Join(ifSelected(modelMemory, measureModelMemory), ifSelected(modelCursor, measureOldestCursor)); err != nil {
		return err
	}
	if err := measureRequests(ctx, w, s, all, modelPrefix, modelRequests); err != nil {
		return err
	}
	deliveries := all[0].model.server.webhooks.Load()
	if deliveries == 0 && s.isSelected(modelPrefix+"SCIM change") {
		return errors.New("no webhook was delivered")
	}
	fmt.Fprintf(w, "webhook deliveries: %d\n", deliveries)
	if err := errors.Join(ifSelected(modelBackup, measureDiskUsage), ifSelected(modelMemory, printPeakMemory)); err != nil {
		return err
	}
	if s.isSelected(modelRestart) {
		if err := measureIdleRestarts(ctx, w, all, modelRestart); err != nil {
			return err
		}
	}
	if !s.isSelected(modelStart) {
		return nil
	}
	if err := all.forEach(func(p *benchmarkTarget) error { return awaitSnapshots(ctx, p.Region, snapshotQuietTime) }); err != nil {
		return err
	}
	return measureStarts(ctx, w, all, modelStart)
}

func measureModelMemory(ctx context.Context, w io.Writer, p *benchmarkTarget) error {
	heaps, err := measureHeapSizes(ctx, p.Region)
	if err != nil {
		return err
	}
	heap, m := slices.Max(heaps), p.model
	p.recordCost(modelMemory, heap)
	fmt.Fprintf(w, "%s%d sign-ins, %d audit entries, %d sync entries, %d sessions\n", p.label, m.SignIns, m.AuditEntries, m.SyncEntries,
		m.Sessions)
	fmt.Fprintf(w, "%smemory: %.0f MiB of live heap, %d MiB resident", p.label, heap/(1<<20), largestOf(p.pids(), residentBytes)>>20)
	if m.Shape == model.SaaS(1) {
		fmt.Fprintf(w, "; the heap is %.2f GiB, wanted %s", heap/(1<<30), fullModelHeapGoal.evaluate(heap/(1<<30)))
	}
	_, err = fmt.Fprintln(w)
	return err
}

func printPeakMemory(_ context.Context, w io.Writer, p *benchmarkTarget) error {
	_, err := fmt.Fprintf(w, "%speak memory since the start: %d MiB resident\n", p.label, largestOf(p.pids(), peakResidentBytes)>>20)
	return err
}

// largestOf returns the largest size among some processes.
func largestOf(pids []int, size func(pid int) int64) (largest int64) {
	for _, pid := range pids {
		largest = max(largest, size(pid))
	}
	return largest
}

// measureOldestCursor prints the age of the oldest event that a reader of the region's feed can get without a gap after it.
func measureOldestCursor(_ context.Context, w io.Writer, p *benchmarkTarget) error {
	page, err := p.readFeed("oldest", 1)
	if err != nil {
		return err
	}
	if len(page.Events) == 0 {
		return errors.New("the region's feed is empty")
	}
	days := math.Round(time.Since(page.Events[0].Time).Hours()/24*10) / 10
	_, err = fmt.Fprintf(w, "%soldest cursor of the region's feed: %.1f days, wanted %s\n", p.label, days, cursorAgeGoal.evaluate(days))
	return err
}
