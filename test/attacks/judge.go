package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// testRef is what a line rests on: a test that has to run and to pass with all that is below it.
type testRef struct {
	pkg      string // the package, below the module
	test     string // the name, or the beginning of some that ends in "_"
	minCount int    // how many tests, those with others below them not counted, there are at least; 0: one
}

// matches reports whether a test belongs to the proof.
func (ref testRef) matches(name string) bool {
	fullName := ref.pkg + " " + ref.test
	if strings.HasSuffix(fullName, "_") {
		return strings.HasPrefix(name, fullName)
	}
	return name == fullName || strings.HasPrefix(name, fullName+"/")
}

// row is a line of a table.
type row struct {
	name, title string
	tests       []testRef
}

// rowResult is what became of a row's tests.
type rowResult struct {
	passed, failed int
	missing        []string
}

func (r rowResult) ok() bool { return r.passed > 0 && r.failed == 0 && len(r.missing) == 0 }

func (r rowResult) String() string {
	switch {
	case r.failed > 0:
		return fmt.Sprintf("FAIL  %d of %d", r.failed, r.passed+r.failed)
	case !r.ok():
		return fmt.Sprintf("LESS  %d, see below", r.passed)
	}
	return fmt.Sprintf("ok    %d", r.passed)
}

// evaluate counts the tests of a row. One that stands over others counts only where it failed and none of them did.
func (tr *testResults) evaluate(r row) rowResult {
	var result rowResult
	for _, ref := range r.tests {
		passed, failed, parentFailed := 0, 0, 0
		for name, ok := range tr.passed {
			switch {
			case !ref.matches(name):
			case tr.hasSubtests[name] && !ok:
				parentFailed = 1
			case tr.hasSubtests[name]:
			case ok:
				passed++
			default:
				failed++
			}
		}
		failed = max(failed, parentFailed)
		result.passed += passed
		result.failed += failed
		if want := max(ref.minCount, 1); failed == 0 && passed < want {
			result.missing = append(result.missing, fmt.Sprintf("%s %s %s: %d of %d", r.name, ref.pkg, ref.test, passed, want))
		}
	}
	return result
}

// testNamePattern is how a test says which attack or module it is about.
var testNamePattern = regexp.MustCompile(`(?:TestAttack|/)(\d\d)_|/(oidcc-[^/]+)`)

// unlistedTests are the tests that are named after an attack or a module, and are in none of its lines.
func (tr *testResults) unlistedTests() []string {
	known := map[string][]testRef{}
	for _, r := range attackRows() {
		known[fmt.Sprintf("%02s", r.name)] = r.tests
	}
	for _, p := range plans {
		for _, r := range p.rows() {
			known[r.title] = append(known[r.title], r.tests...)
		}
	}
	var names []string
	for name := range tr.passed {
		match := testNamePattern.FindStringSubmatch(name)
		if match == nil {
			continue
		}
		listed := slices.ContainsFunc(known[match[1]+match[2]], func(ref testRef) bool { return ref.matches(name) })
		if !listed {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
