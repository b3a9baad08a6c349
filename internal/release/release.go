package release

import (
	_ "embed"
	"runtime"
	"runtime/debug"
	"strings"
)

// number is the release, or with -dev the one that the next will be.
const number = "v0.9"

// commit is set by the linker: make knows the commit where the go command is told not to look.
var commit string

// archived is the commit that git archive wrote into the source; in a working copy it is no commit.
//
//go:embed archive.txt
var archived string

// Version returns the release, "v0.3", or what precedes it, with the commit: "v0.3-dev+0123456789ab".
func Version() string { return versionOf(number, Commit()) }

func versionOf(number, commit string) string {
	if commit == "" || !strings.HasSuffix(number, "-dev") {
		return number
	}
	return number + "+" + commit[:min(12, len(commit))]
}

// Commit returns the commit that the binary was built from, "" where nobody knew it.
func Commit() string {
	info, _ := debug.ReadBuildInfo()
	return commitOf(commit, archived, info)
}

// commitOf trusts the go command last: it takes any repository above the source for the source's own.
func commitOf(linked, archived string, info *debug.BuildInfo) string {
	if linked != "" {
		return linked
	}
	if archived = strings.TrimSpace(archived); !strings.HasPrefix(archived, "$") {
		return archived
	}
	if info != nil {
		for _, setting := range info.Settings {
			if setting.Key == "vcs.revision" {
				return setting.Value
			}
		}
	}
	return ""
}

// Long is what --version says: all that a report of a fault needs.
func Long() string {
	known := Commit()
	if known == "" {
		known = "unknown"
	}
	return Version() + " (commit " + known + ", " + runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH + ")"
}
