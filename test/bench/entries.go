package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"domicile/fsm/directory"
	"domicile/test/bench/model"
	"domicile/test/region"
)

// entryPrefix is the name prefix of the rows that measure the heap that one entry of a log takes.
const entryPrefix = "heap: "

// entryKind describes how to measure one kind of entry.
type entryKind struct {
	name     string
	fraction float64 // of the full model; large enough for the entries to take a few MiB
	enable   func(*model.Shape)
	count    func(model.Counts) int
	goal     // in bytes
}

var entryKinds = []entryKind{
	{"sign-in", 0.002, func(s *model.Shape) { s.SignIns = true }, func(c model.Counts) int { return c.SignIns }, goal{max: 45}},
	{"audit entry", 0.01, func(s *model.Shape) { s.Audits = true }, func(c model.Counts) int { return c.AuditEntries }, goal{max: 160}},
	{"sync entry", 0.02, func(s *model.Shape) { s.Changes = true }, func(c model.Counts) int { return c.SyncEntries }, goal{max: 80}},
}

func entryRowNames() (names []string) {
	for _, kind := range entryKinds {
		names = append(names, entryPrefix+kind.name)
	}
	return names
}

// measureEntrySizes prints the heap per entry of each selected kind. That is the difference between the live heap of two real nodes,
// whose models differ only in those entries.
func measureEntrySizes(ctx context.Context, w io.Writer, s settings, dir string) error {
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	host, err := startModelHost(ctx, s, dir)
	if err != nil {
		return err
	}
	defer host.close()
	fmt.Fprintln(w, "\nLive heap of a node per log entry")
	for _, kind := range entryKinds {
		if !s.isSelected(entryPrefix + kind.name) {
			continue
		}
		for _, r := range releases {
			if err := kind.measure(ctx, w, host, r); err != nil {
				return fmt.Errorf("%s%s%s: %w", r.label, entryPrefix, kind.name, err)
			}
		}
	}
	return nil
}

func (kind entryKind) measure(ctx context.Context, w io.Writer, host *modelHost, r release) error {
	full := model.SaaS(kind.fraction)
	shape := model.Shape{Organizations: full.Organizations, Users: full.Users, Age: full.Age, Disconnected: true, LogsOnly: true}
	heapWithout, without, err := measureIdleHeap(ctx, host, r, shape)
	if err != nil {
		return err
	}
	kind.enable(&shape)
	heapWith, with, err := measureIdleHeap(ctx, host, r, shape)
	if err != nil {
		return err
	}
	entries := kind.count(with) - kind.count(without)
	size := (heapWith - heapWithout) / float64(entries)
	_, err = fmt.Fprintf(w, "%s%s: %.0f B (%d entries), wanted %s\n", r.label, kind.name, size, entries, kind.evaluate(size))
	return err
}

// measureIdleHeap returns the live heap of a node that was restored from a model, and the model's numbers of records.
func measureIdleHeap(ctx context.Context, host *modelHost, r release, shape model.Shape) (_ float64, _ model.Counts, err error) {
	p, err := host.start(ctx, r, shape, region.Options{Size: 1})
	if p != nil {
		defer func() { err = errors.Join(err, p.Close(), os.RemoveAll(p.Dir)) }()
	}
	if err != nil {
		return 0, model.Counts{}, err
	}
	if err := awaitLowCPUUse(ctx, newCPUTimer(p.pids), time.Second); err != nil {
		return 0, model.Counts{}, err
	}
	heaps, err := measureHeapSizes(ctx, p.Region)
	if err != nil {
		return 0, model.Counts{}, err
	}
	page, err := p.readFeed("oldest", 1)
	if err == nil && len(page.Events) > 0 && page.Events[0].Type != directory.ConnectionUpdated.String() {
		err = fmt.Errorf("the feed still has a %s event, which would count as a part of the entries", page.Events[0].Type)
	}
	return heaps[0], p.model.Counts, err
}
