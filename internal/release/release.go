package release

import (
	_ "embed"
	"runtime"
	"runtime/debug"
	"strings"
)

// number is the version of the current release. Between releases, it is the next version with the suffix -dev.
const number = "v0.44-dev"

// commit is the Git commit of the build. The Makefile sets it with a linker flag, so that it is available even if the
// go command's VCS stamping is off.
var commit string

// archived is the commit hash that git archive substituted into archive.txt. In a working copy, it is the unexpanded
// placeholder.
//
//go:embed archive.txt
var archived string

// Version returns the version, such as "v0.42". For a development build it includes the commit, as in
// "v0.42-dev+0123456789ab".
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

// resolveCommit returns the commit from the first source that has one: the linker flag, git archive, or the go
// command's build information. The build information comes last, because the go command may pick up an unrelated
// repository in a parent directory.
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

// LongVersion returns the output of --version, which has the build details needed for a bug report.
func LongVersion() string {
	hash := Commit()
	if hash == "" {
		hash = "unknown"
	}
	return Version() + " (commit " + hash + ", " + runtime.Version() + " " + runtime.GOOS + "/" + runtime.GOARCH + ")"
}
