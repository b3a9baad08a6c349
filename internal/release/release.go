package release

import (
	_ "embed"
	"runtime"
	"runtime/debug"
	"strings"
)

// number is the release, or the next release with -dev.
const number = "v0.14"

// commit is set by the linker: make knows the commit even if the go command's VCS stamping is off.
var commit string

// archived is the commit that git archive wrote into the source. In a working copy it is a placeholder.
//
//go:embed archive.txt
var archived string

// Version returns the release, "v0.3", or what precedes it, with the commit: "v0.3-dev+0123456789ab".
func Version() string { return formatVersion(number, Commit()) }

func formatVersion(number, commit string) string {
	if commit == "" || !strings.HasSuffix(number, "-dev") {
		return number
	}
	return number + "+" + commit[:min(12, len(commit))]
}

// Commit returns the commit that the binary was built from, or "" if it is unknown.
func Commit() string {
	info, _ := debug.ReadBuildInfo()
	return resolveCommit(commit, archived, info)
}

// resolveCommit trusts the go command last, because it uses any repository above the source directory.
func resolveCommit(linked, archived string, info *debug.BuildInfo) string {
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

// LongVersion is the output of --version: everything that a bug report needs.
func LongVersion() string {
	hash := Commit()
	if hash == "" {
		hash = "unknown"
	}
	return Version() + " (commit " + hash + ", " + runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH + ")"
}
