package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// release is an entry in the RELEASES file.
type release struct {
	version, commit string
	hasRoles        bool
	hasFullLogs     bool // whether the upgrade is tested with full logs
	hasGoogleSync   bool
	hasHolds        bool
}

const (
	firstWithRoles      = "v0.5"  // the oldest release that lists teams, and assigns roles manually
	firstWithFullLogs   = "v0.19" // the oldest release that is upgraded with full logs, which take long to write
	firstWithGoogleSync = "v0.41" // the oldest release that can sync from Google Workspace
	firstWithHolds      = "v0.42" // the oldest release that asks an owner whose account it is
)

// readReleases returns the releases, oldest first.
func readReleases() ([]release, error) {
	text, err := os.ReadFile("RELEASES")
	if err != nil {
		return nil, err
	}
	var list []release
	var r release
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] != "#" {
			r.version, r.commit = fields[0], fields[1]
			r.hasRoles = r.hasRoles || r.version == firstWithRoles
			r.hasFullLogs = r.hasFullLogs || r.version == firstWithFullLogs
			r.hasGoogleSync = r.hasGoogleSync || r.version == firstWithGoogleSync
			r.hasHolds = r.hasHolds || r.version == firstWithHolds
			list = append(list, r)
		}
	}
	if len(list) == 0 {
		return nil, errors.New("RELEASES lists no releases")
	}
	return list, nil
}

// buildRelease returns the path of a release's binary in bin/releases. It builds the release's commit if the binary is missing.
func buildRelease(ctx context.Context, from release, dir string) (string, error) {
	binary, err := filepath.Abs(filepath.Join("bin", "releases", "domicile-"+from.commit))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}
	fmt.Printf("      building %s\n", from.version)
	source := filepath.Join(dir, "source")
	if err := os.MkdirAll(source, 0o700); err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	// The test does not measure speed, and the release's own packages build several times faster without optimization.
	// The binary gets its name last, so that an interrupted build leaves none.
	const script = `git archive "$1" | tar -x -C "$2" && cd "$2" &&
		GOGC=500 go build -gcflags='domicile/...=-N -l -dwarf=false' -o "$3.partial" ./cmd/domicile && mv "$3.partial" "$3"`
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", script, "bash", from.commit, source, binary)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", from.version, err, out)
	}
	return binary, nil
}
