package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"domicile/scim/schema"
	"domicile/scim/simulate"
)

// readManual returns the contents of the manual's pages, keyed by path.
func readManual(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	err := filepath.WalkDir("../../docs", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".md" {
			return err
		}
		text, err := os.ReadFile(path)
		pages[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// Every command line in the manual must use an existing command and valid flags.
func TestDocs_commandsAreValid(t *testing.T) {
	variable := regexp.MustCompile(`"\$[A-Z_]+"`) // A shell variable may hold a number.
	for path, text := range readManual(t) {
		text = strings.ReplaceAll(text, "\\\n", "")
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if !strings.HasPrefix(line, "domicile ") {
				continue
			}
			command, _, _ := strings.Cut(line, " | ") // The rest of a pipeline has another program's flags.
			args := strings.Fields(variable.ReplaceAllString(command, "1"))[1:]
			cmd, rest, err := newRootCommand().Find(args)
			if err != nil || !cmd.Runnable() {
				t.Errorf("%s: unknown command in %q (%v)", path, line, err)
			} else if err := cmd.ParseFlags(rest); err != nil {
				t.Errorf("%s: %q: %v", path, line, err)
			}
		}
	}
}

// The simulator must support every SCIM dialect that the manual mentions, and its table of guides must list at least one
// dialect for each identity provider.
func TestDocs_dialectsAreSupported(t *testing.T) {
	inText := regexp.MustCompile("domicile simulate ([a-z0-9][a-z0-9-]*)")
	inIndex := regexp.MustCompile("`([a-z0-9-]+)`")
	for path, text := range readManual(t) {
		named := inText.FindAllStringSubmatch(text, -1)
		for line := range strings.Lines(text) {
			if !strings.HasSuffix(path, "start/demo.md") || !strings.HasPrefix(line, "| [") || !strings.Contains(line, "/idp/") {
				continue // not a row of the table of guides
			}
			cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), "|")
			dialects := inIndex.FindAllStringSubmatch(cells[len(cells)-1], -1)
			if len(dialects) == 0 {
				t.Errorf("%s lists no dialect for %s", path, cells[0])
			}
			named = append(named, dialects...)
		}
		for _, match := range named {
			if _, ok := simulate.FindDialect(match[1]); !ok {
				t.Errorf("%s mentions the dialect %q, which the simulator does not support", path, match[1])
			}
		}
	}
}

// Every name in the "quirk" column of the manual's tables must be a known quirk.
func TestDocs_quirkNamesAreValid(t *testing.T) {
	name := regexp.MustCompile("`([A-Za-z]+)`")
	for path, text := range readManual(t) {
		inTable := false
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			last := line[strings.LastIndex(strings.TrimSuffix(line, "|"), "|")+1:]
			switch {
			case !strings.HasPrefix(line, "|"):
				inTable = false
			case strings.TrimSpace(strings.TrimSuffix(last, "|")) == "quirk":
				inTable = true
			case inTable:
				for _, match := range name.FindAllStringSubmatch(last, -1) {
					if _, ok := schema.ParseQuirk(match[1]); !ok {
						t.Errorf("%s mentions the unknown quirk %q", path, match[1])
					}
				}
			}
		}
	}
}
