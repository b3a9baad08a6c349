package domicile_test

import (
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	namedTest  = regexp.MustCompile("`((?:Test|Fuzz|Benchmark)[A-Z]\\w*[A-Za-z0-9])[`/]")
	textLink   = regexp.MustCompile(`\]\(([^)#:\s]*)(?:#([^)\s]+))?\)`)
	manualPath = regexp.MustCompile(`docs/([\w/-]+\.md)(?:#([\w-]+))?`)
	heading    = regexp.MustCompile(`^#+ +(.+)`)
	notInID    = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// TestDocumentation checks that every test named in the documentation exists and that every relative link resolves.
func TestDocumentation(t *testing.T) {
	var tests strings.Builder
	pages := make(map[string]string)
	codebase{T: t}.walk(func(name string) {
		if strings.HasSuffix(name, ".md") {
			pages[name] = readText(t, name)
		} else if strings.HasSuffix(name, "_test.go") {
			tests.WriteString(readText(t, name))
		}
	})
	for name, text := range pages {
		for _, found := range namedTest.FindAllStringSubmatch(text, -1) {
			if !strings.Contains(tests.String(), "\nfunc "+found[1]+"(") {
				t.Errorf("%s refers to the test %s, which does not exist", name, found[1])
			}
		}
		for _, found := range textLink.FindAllStringSubmatch(text, -1) {
			target, id := path.Join(path.Dir(name), found[1]), found[2]
			if found[1] == "" {
				target = name
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", name, found[1])
			} else if id != "" && !hasHeading(pages[target], id) {
				t.Errorf("%s links to %s#%s, but that heading does not exist", name, found[1], id)
			}
		}
	}
}

// hasHeading reports whether a page has a heading with the given anchor ID. The ID is the heading's text in lower case,
// with hyphens instead of spaces.
func hasHeading(page, id string) bool {
	for line := range strings.Lines(page) {
		found := heading.FindStringSubmatch(line)
		if found != nil && strings.ReplaceAll(notInID.ReplaceAllString(strings.ToLower(found[1]), ""), " ", "-") == id {
			return true
		}
	}
	return false
}

// Error messages, alerts, units and comments name pages by their path in the repository.
func TestDocumentation_pathsInCodeResolve(t *testing.T) {
	codebase{T: t}.walk(func(name string) {
		if strings.Contains(name, "testdata/") || strings.HasSuffix(name, ".md") {
			return
		}
		for _, found := range manualPath.FindAllStringSubmatch(readText(t, name), -1) {
			page, err := os.ReadFile("docs/" + found[1])
			if err != nil || found[2] != "" && !hasHeading(string(page), found[2]) {
				t.Errorf("%s refers to %s, which does not exist", name, found[0])
			}
		}
	})
}

// The index of a page is the page that is named after its directory, such as endpoints.md, or else the nearest README.md.
func TestDocumentation_indexListsEveryPage(t *testing.T) {
	codebase{T: t}.walk(func(name string) {
		if !strings.HasPrefix(name, "docs/") || path.Ext(name) != ".md" {
			return
		}
		index := findIndex(name)
		if !strings.Contains(readText(t, index), "]("+strings.TrimPrefix(name, path.Dir(index)+"/")) {
			t.Errorf("%s does not list %s", index, name)
		}
	})
}

func findIndex(page string) string {
	for dir := path.Dir(page); dir != "."; dir = path.Dir(dir) {
		for _, index := range []string{dir + ".md", path.Join(dir, "README.md")} {
			if _, err := os.Stat(index); err == nil && index != page {
				return index
			}
		}
	}
	return "README.md"
}

// The product links to a reason's heading by its code.
func TestDocumentation_explainsRefusalReasons(t *testing.T) {
	const page = "docs/customers/refusal-reasons.md"
	explained, declaration := readText(t, page), regexp.MustCompile(`\bReason += "(\w+)"`)
	count := 0
	codebase{T: t}.walk(func(name string) {
		if !strings.HasPrefix(name, "oidc/") || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return
		}
		for _, found := range declaration.FindAllStringSubmatch(readText(t, name), -1) {
			count++
			if strings.Count(explained, "\n### `"+found[1]+"`\n") != 1 {
				t.Errorf("%s must have exactly one heading for the reason %s", page, found[1])
			}
		}
	})
	if count == 0 {
		t.Error("found no reasons in the package oidc")
	}
}

// A node serves docs/customers to administrators who have neither the command line nor the rest of the manual.
func TestDocumentation_customerGuidesStandAlone(t *testing.T) {
	const guides = "docs/customers/"
	command := regexp.MustCompile(`(?m)(?:^|[^\w=-])domicile +[a-z-].*`)
	codebase{T: t}.walk(func(name string) {
		if !strings.HasPrefix(name, guides) || path.Ext(name) != ".md" {
			return
		}
		text := readText(t, name)
		for _, found := range command.FindAllString(text, -1) {
			t.Errorf("%s has a command, but its readers have only the console: %s", name, strings.TrimSpace(found))
		}
		for _, found := range textLink.FindAllStringSubmatch(text, -1) {
			if target := path.Join(path.Dir(name), found[1]); path.Ext(target) == ".md" && !strings.HasPrefix(target, guides) {
				t.Errorf("%s links to %s, which its readers cannot open", name, found[1])
			}
		}
	})
}

func readText(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
