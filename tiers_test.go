package domicile_test

import (
	"bytes"
	"go/token"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// slowImports lists the packages that start other programs.
var slowImports = []string{"os/exec", "github.com/chromedp", module + "/test/postgres"}

// readSlowSuites returns the suites that make check leaves out.
func readSlowSuites(t *testing.T) []string {
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	patterns := regexp.MustCompile(`(?m)^SLOW_SUITES :=(.*)`).FindSubmatch(makefile)[1]
	return strings.Fields(strings.ReplaceAll(string(patterns), "/...", ""))
}

func TestTiers_areSeparatedByWhereATestLives(t *testing.T) {
	c, slowSuites := codebase{T: t, fset: token.NewFileSet()}, readSlowSuites(t)
	c.parse()
	for _, f := range c.files {
		isTagged := bytes.HasPrefix(f.text, []byte("//go:build slow"))
		if isTagged != strings.HasSuffix(f.path, "_slow_test.go") {
			c.reportViolation(f.tree.Name, "a file has the build tag slow if, and only if, its name ends in _slow_test.go")
		}
		if f.pkg != "test/tier" && f.path != "tiers_test.go" && bytes.Contains(f.text, []byte("testing.Short(")) {
			c.reportViolation(f.tree.Name, "use tier.Count, which can choose the size of a test, but cannot skip it")
		}
		if !f.test || isTagged || slices.ContainsFunc(slowSuites, func(suite string) bool { return isPackageOrSubpackage(f.pkg, suite) }) {
			continue
		}
		for _, spec := range f.tree.Imports {
			if slices.ContainsFunc(slowImports, func(name string) bool { return isPackageOrSubpackage(importPath(spec), name) }) {
				c.reportViolation(spec, "a quick test starts no other program; move it to a slow suite or a file with the tag slow")
			}
		}
	}
}
