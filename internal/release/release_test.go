package release

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// The version in release.go must match the first heading of CHANGELOG.md. If that heading is "Unreleased", the version
// must differ from the last release and end in -dev.
func TestVersionNumber_matchesChangelog(t *testing.T) {
	text, err := os.ReadFile("../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	headings := regexp.MustCompile(`(?m)^## (Unreleased|v\d+\.\d+(?:\.\d+)?)\b`).FindAllStringSubmatch(string(text), 2)
	if len(headings) != 2 {
		t.Fatalf("CHANGELOG.md has the release headings %v, want at least two", headings)
	}
	newest, previous := headings[0][1], headings[1][1]
	if newest != "Unreleased" && number != newest {
		t.Errorf("CHANGELOG.md starts with %s, but release.go has %s", newest, number)
	}
	if newest == "Unreleased" && (!strings.HasSuffix(number, "-dev") || strings.HasPrefix(number, previous)) {
		t.Errorf("CHANGELOG.md has unreleased changes after %s, so release.go must have the next version with -dev, not %s", previous, number)
	}
}

func TestResolveCommit(t *testing.T) {
	const hash = "0123456789abcdef0123456789abcdef01234567"
	built := &debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "by go"}}}
	for name, tc := range map[string]struct {
		linked, archived string
		info             *debug.BuildInfo
		want             string
	}{
		"make":                               {"by make", "$Format:%H$\n", built, "by make"},
		"archive within another repository":  {"", hash + "\n", built, hash},
		"go build in a clone":                {"", "$Format:%H$\n", built, "by go"},
		"copy without history":               {"", "$Format:%H$\n", new(debug.BuildInfo), ""},
		"go build without build information": {"", "$Format:%H$\n", nil, ""},
	} {
		if got := resolveCommit(tc.linked, tc.archived, tc.info); got != tc.want {
			t.Errorf("%s: commit %q, want %q", name, got, tc.want)
		}
	}
	for _, tc := range [][3]string{
		{"v0.3", hash, "v0.3"}, {"v0.3-dev", hash, "v0.3-dev+0123456789ab"}, {"v0.3-dev", "", "v0.3-dev"},
	} {
		if got := formatVersion(tc[0], tc[1]); got != tc[2] {
			t.Errorf("formatVersion(%s, %s) = %s, want %s", tc[0], tc[1], got, tc[2])
		}
	}
}
