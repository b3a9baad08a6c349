package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"domicile/test/bench/model"
	"domicile/test/region"
)

// operationPrefix is the name prefix of the rows that measure the CPU time of an operation on a large organization.
const operationPrefix = "operation: "

// operations lists those operations.
var operations = []isolationStep{
	{"export", nil, (*isolationBench).export},
	accessReportStep,
	{"deletion", nil, (*isolationBench).deleteOrganization},
	{"restore", (*isolationBench).deleteOrganization, (*isolationBench).restoreOrganization},
	{"move", (*isolationBench).prepareMove, func(b *isolationBench, ctx context.Context) error {
		return b.MoveOrganization(ctx, b.org, b.destination.Region, 0)
	}},
	{"import", (*isolationBench).writeImportFile, (*isolationBench).importUsers},
}

// cpuGoals limits the CPU time of operations, in seconds.
var cpuGoals = map[string]goal{accessReportStep.name: {max: 10}}

// fullLogsRows lists the operations that carry an organization's history.
var fullLogsRows = []string{operationPrefix + "deletion", operationPrefix + "restore", operationPrefix + "move"}

func operationRowNames() (names []string) {
	for _, operation := range operations {
		names = append(names, operationPrefix+operation.name)
	}
	return names
}

// measureOperations prints the CPU time of the selected operations. Each cluster has one node, and serves nothing else.
func measureOperations(ctx context.Context, w io.Writer, s settings, dir string) error {
	releases, err := findReleases(ctx, s, dir)
	if err != nil {
		return err
	}
	var host *modelHost
	if s.fullLogs {
		if host, err = startModelHost(ctx, s, dir); err != nil {
			return err
		}
		defer host.close()
	}
	var benches []*isolationBench
	var all benchmarkTargets
	for i, r := range releases {
		options := region.Options{Binary: r.binary, Dir: filepath.Join(dir, "operations", strconv.Itoa(i)), Size: 1}
		start := withNewUsers(ctx, s.large)
		if s.fullLogs {
			start = func(options region.Options) (*benchmarkTarget, error) {
				return host.start(ctx, r, model.OneOrganization(s.large), options)
			}
		}
		b, err := startIsolationBench(options, start)
		defer b.close()
		if err != nil {
			return err
		}
		b.label, b.bystanders = r.label, []bystanders{nil}
		benches, all = append(benches, b), append(all, b.benchmarkTarget)
	}
	fmt.Fprintf(w, "\nOperations on %d users, with one node in each cluster\n", s.large)
	for _, operation := range operations {
		row := operationPrefix + operation.name
		if !s.isSelected(row) {
			continue
		}
		for _, b := range benches {
			if err := b.measureCPUTime(ctx, w, operation); err != nil {
				return fmt.Errorf("%s%s: %w", b.label, row, err)
			}
		}
	}
	all.printComparison(w)
	return nil
}

// measureCPUTime runs a step, and prints the CPU time of the nodes and the command line. This includes the garbage collection and the
// snapshots that follow without a pause.
func (b *isolationBench) measureCPUTime(ctx context.Context, w io.Writer, step isolationStep) error {
	defer b.closeDestination()
	if step.prepare != nil {
		if err := step.prepare(b, ctx); err != nil {
			return err
		}
	}
	if err := b.awaitCalm(ctx); err != nil {
		return err
	}
	pids := b.pids()
	if b.destination != nil {
		pids = slices.Concat(pids, b.destination.pids())
	}
	nodeTime := newCPUTimer(func() []int { return pids })
	began, nodes, commands := time.Now(), nodeTime(), finishedChildrenCPUTime()
	if err := step.run(b, ctx); err != nil {
		return err
	}
	took := time.Since(began)
	if err := awaitLowCPUUse(ctx, nodeTime, time.Second); err != nil {
		return err
	}
	nodes, commands = nodeTime()-nodes, finishedChildrenCPUTime()-commands
	b.recordCost(operationPrefix+step.name, (nodes + commands).Seconds())
	_, err := fmt.Fprintf(w, "%s%s: %.1f s of CPU time (nodes %.1f, command line %.1f) in %.1f s; highest memory of a node so far: %d MiB\n",
		b.label, step.name, (nodes + commands).Seconds(), nodes.Seconds(), commands.Seconds(), took.Seconds(), largestOf(pids, peakResidentBytes)>>20)
	if limit, ok := cpuGoals[step.name]; ok && err == nil {
		_, err = fmt.Fprintf(w, "%s, seconds of CPU time: %s\n", step.name, limit.evaluate((nodes + commands).Seconds()))
	}
	return err
}
