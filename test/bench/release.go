package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"domicile/fsm/levels"
	"domicile/internal/pause"
	"domicile/test/region"
)

// release is a binary under test.
type release struct {
	binary string
	label  string // prefix for its lines in the report
	level  uint64
}

// findReleases returns the binaries under test with their levels.
func findReleases(ctx context.Context, s settings, dir string) (all []release, err error) {
	for i, binary := range s.binaries() {
		level, err := findLevel(ctx, binary, dir)
		switch {
		case err != nil:
			return nil, fmt.Errorf("find the level of %s: %w", binary, err)
		case level > levels.Max:
			return nil, fmt.Errorf("%s has level %d, which is newer than this benchmark", binary, level)
		default:
			all = append(all, release{binary, binaryLabels[i], level})
		}
	}
	return all, nil
}

// findLevel returns the level to which a binary raises a new region.
func findLevel(ctx context.Context, binary, dir string) (uint64, error) {
	dir, err := os.MkdirTemp(dir, "level-")
	if err != nil {
		return 0, err
	}
	r, err := region.Start(ctx, region.Options{Binary: binary, Dir: dir, Size: 1})
	if err != nil {
		return 0, err
	}
	defer r.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		if status, err := r.Nodes[0].FetchStatus(ctx); err == nil && status.Level > levels.First {
			return status.Level, nil
		}
		if err := pause.For(ctx, 10*pollInterval); err != nil {
			return 0, err
		}
	}
}
