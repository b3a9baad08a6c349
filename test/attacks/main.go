package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "attacks:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	command := exec.CommandContext(ctx, "go", "test", "-json", "-count=1",
		"-run", "^(TestAttack|TestOIDF|TestForwarder)", "./...")
	command.Stderr = os.Stderr
	out, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	results := newTestResults()
	err = errors.Join(results.read(out), command.Wait())
	return errors.Join(printReport(os.Stdout, results), err)
}

// printReport prints the result tables, followed by any missing, unlisted or failed tests. It returns an error if there are
// any such tests.
func printReport(out io.Writer, results *testResults) error {
	var missing []string
	certified, modules := 0, 0
	printTable := func(title string, rows []reportRow) int {
		passed := 0
		fmt.Fprintf(out, "%s\n", title)
		for _, r := range rows {
			v := results.evaluate(r)
			if v.isPassing() {
				passed++
			}
			missing = append(missing, v.missing...)
			fmt.Fprintf(out, "%2s  %-72s %s\n", r.name, r.title, v)
		}
		fmt.Fprintln(out)
		return passed
	}
	attacks := printTable("Attacks", attackRows())
	for _, p := range plans {
		certified += printTable("OpenID Foundation, "+p.name, p.rows())
		modules += len(p.modules)
	}
	for _, text := range missing {
		fmt.Fprintln(out, "missing:", text)
	}
	unlisted := results.findUnlistedTests()
	for _, name := range unlisted {
		fmt.Fprintln(out, "not listed in any row:", name)
	}
	for _, name := range results.failed {
		if text, ok := results.output[name]; ok {
			fmt.Fprintf(out, "\n%s\n%s", name, text)
		}
	}
	fmt.Fprintf(out, "\nattacks %d/%d   modules of the OpenID Foundation %d/%d\n", attacks, len(cases)-1, certified, modules)
	if attacks < len(cases)-1 || certified < modules || len(unlisted)+len(results.failed) > 0 {
		return errors.New("some tests are missing, unlisted or failing")
	}
	return nil
}

// testEvent is one line of output from go test -json.
type testEvent struct {
	Action  string
	Package string
	Test    string
	Output  string
}

// testResults holds the results of a test run. Tests are identified by package and name, as in "oidc TestX/case".
type testResults struct {
	passed      map[string]bool             // false if the test failed or was skipped
	hasSubtests map[string]bool             // true for parent tests
	output      map[string]*strings.Builder // output of the tests that have not passed
	failed      []string
}

func newTestResults() *testResults {
	return &testResults{passed: map[string]bool{}, hasSubtests: map[string]bool{}, output: map[string]*strings.Builder{}}
}

func (tr *testResults) read(out io.Reader) error {
	decoder := json.NewDecoder(out)
	for {
		var e testEvent
		if err := decoder.Decode(&e); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		tr.record(e)
	}
}

func (tr *testResults) record(e testEvent) {
	name := strings.TrimPrefix(e.Package, "domicile/") + " " + e.Test
	switch e.Action {
	case "output":
		if tr.output[name] == nil {
			tr.output[name] = new(strings.Builder)
		}
		tr.output[name].WriteString(e.Output)
		return
	case "fail":
		tr.failed = append(tr.failed, name)
	case "pass":
		delete(tr.output, name)
	case "skip":
	default:
		return
	}
	if e.Test == "" {
		return // the event is for a whole package
	}
	tr.passed[name] = e.Action == "pass"
	for i, c := range name {
		if c == '/' && strings.Contains(name[:i], " ") { // ignore slashes in the package path
			tr.hasSubtests[name[:i]] = true
		}
	}
}
