package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"domicile/test/region"
)

// isolationGoal limits the median of the small organization's longest waits, in milliseconds.
var isolationGoal = goal{max: 100}

// settleTime extends each measurement, because followers apply a command after the leader has responded.
const settleTime = 500 * time.Millisecond

// isolationResult is the result of one step, for one of its clusters.
type isolationResult struct {
	row           string
	took, longest time.Duration
}

// measureIsolation prints the longest wait of a small organization during each of the selected steps. The releases take turns, and only
// one region runs at a time.
func measureIsolation(ctx context.Context, w io.Writer, s settings, dir string) error {
	binaries := s.binaries()
	results := make([][]isolationResult, len(binaries))
	for run := range s.isolationRuns {
		for turn := range binaries {
			i := (run + turn) % len(binaries)
			fmt.Fprintf(os.Stderr, "%s%srun %d of %d\n", binaryLabels[i], isolationPrefix, run+1, s.isolationRuns)
			for _, steps := range [][]isolationStep{isolationSteps, everybodySteps} {
				got, err := runIsolationSteps(ctx, s, steps, region.Options{Binary: binaries[i], Dir: filepath.Join(dir, "isolation")})
				if results[i] = append(results[i], got...); err != nil {
					return errors.Join(fmt.Errorf("%s%w", binaryLabels[i], err), printIsolationResults(w, s, results))
				}
			}
		}
	}
	return printIsolationResults(w, s, results)
}

// runIsolationSteps runs the selected steps in a new region.
func runIsolationSteps(
	ctx context.Context, s settings, steps []isolationStep, options region.Options,
) (results []isolationResult, err error) {
	steps = slices.DeleteFunc(slices.Clone(steps), func(step isolationStep) bool { return !s.isSelected(isolationPrefix + step.name) })
	if len(steps) == 0 {
		return nil, nil
	}
	defer os.RemoveAll(options.Dir)
	b, err := startIsolationBench(options, withNewUsers(ctx, s.large))
	defer b.close()
	if err != nil {
		return nil, err
	}
	if err := b.addBystanders(ctx, b.benchmarkTarget); err != nil {
		return nil, err
	}
	for _, step := range steps {
		got, err := b.measure(ctx, step)
		if err != nil {
			return results, fmt.Errorf("%s: %w", step.name, err)
		}
		for _, result := range got {
			fmt.Fprintf(os.Stderr, "%s%s: %.0f ms\n", isolationPrefix, result.row, toMillis(result.longest))
		}
		results = append(results, got...)
	}
	if b.frozenFor > 0 {
		fmt.Fprintf(os.Stderr, "the moved organization's own writes waited %.1f s\n", b.frozenFor.Seconds())
	}
	return results, nil
}

// measure runs one step, and returns a result for each cluster.
func (b *isolationBench) measure(ctx context.Context, step isolationStep) (results []isolationResult, err error) {
	defer b.closeDestination()
	// Start without a snapshot in progress, so that the wait belongs to this step.
	err = awaitSnapshots(ctx, b.Region, 0)
	if step.prepare != nil {
		err = errors.Join(err, step.prepare(b, ctx))
	}
	if err != nil {
		return nil, err
	}
	var took time.Duration
	waits := measureWaitsDuring(b.bystanders, func() {
		began := time.Now()
		err = step.run(b, ctx)
		took = time.Since(began)
		time.Sleep(settleTime)
	})
	for i, wait := range waits {
		row := step.name
		if len(waits) > 1 {
			row += []string{" out", " in"}[i]
		}
		results, err = append(results, isolationResult{row, took, wait.worst}), errors.Join(err, wait.err)
	}
	return results, err
}

// printIsolationResults prints the medians over the runs. It has a list of results for each release.
func printIsolationResults(w io.Writer, s settings, results [][]isolationResult) error {
	fmt.Fprintf(w, "\nA small organization during operations on %d users, medians of %d runs\n", s.large, s.isolationRuns)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(t, "operation\tduration s\tlongest wait ms\trange\twanted\t\n")
	for i, first := range results[0] {
		if slices.ContainsFunc(results[0][:i], func(r isolationResult) bool { return r.row == first.row }) {
			continue
		}
		for release, all := range results {
			var durations, waits []float64
			for _, r := range all {
				if r.row == first.row {
					durations, waits = append(durations, r.took.Seconds()), append(waits, toMillis(r.longest))
				}
			}
			if len(waits) > 0 {
				fmt.Fprintf(t, "%s%s\t%.1f\t%.0f\t%.0f to %.0f\t%s\t\n", binaryLabels[release], first.row, medianOf(durations), medianOf(waits),
					slices.Min(waits), slices.Max(waits), isolationGoal.evaluate(medianOf(waits)))
			}
		}
	}
	return t.Flush()
}
