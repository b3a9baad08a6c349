// Package domicile_test enforces the rules of the source tree:
//   - which packages may import each other
//   - where each library may be used
//   - what deterministic code must not do (invariant 2 in ARCHITECTURE.md)
//   - how large files and functions may be
//
// It also checks that the documentation refers only to things that exist. The tests parse the source without building
// it.
package domicile_test

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "domicile"

// everything is the pattern that matches all packages. A pattern that ends in "/..." matches only subpackages: unlike
// in the go command, "scim/..." does not match scim itself.
const everything = "..."

// layers lists the top-level folders from the bottom up. A package may import only from its own folder and from earlier ones, whatever
// importTable says. Tests and test packages are exempt.
var layers = []string{
	"internal", "fsm", "text", "mail", "authserver", "service", "cluster", "oidc", "scim", "events", "admin", "console", "httpapi", "cmd",
	"deploy",
}

// serviceImports lists what every service may import besides its own subpackages: domain types, commands, views and
// shared utilities. Services import each other only where importTable says so, and never cluster or the root package of fsm.
var serviceImports = []string{
	"fsm/directory", "fsm/command", "fsm/levels", "fsm/state", "service/...", "internal/...", "authserver", "mail", "text",
}

// importTable maps each package to the packages of this module that it may import. It does not apply to test files. A
// package without a row inherits its parent's row.
var importTable = map[string][]string{
	"internal":         {"internal/..."}, // fsm imports internal, never the reverse
	"internal/api":     {"internal/message"},
	"internal/message": {},
	"internal/idp":     {},
	"internal/ui":      {"internal/message"},

	"fsm":           {"fsm/command", "fsm/feed", "fsm/dedup", "fsm/levels", "fsm/state", "fsm/wire", "fsm/directory"},
	"fsm/directory": {"internal/idp", "internal/loopback", "internal/message", "internal/seal"},
	"fsm/levels":    {},
	"fsm/wire":      {"fsm/levels"},
	"fsm/tree":      {"fsm/directory"},
	"fsm/dedup":     {"fsm/directory"},
	"fsm/record":    {"fsm/directory", "fsm/levels", "fsm/wire"},
	"fsm/command":   {"fsm/directory", "fsm/levels", "fsm/record", "fsm/wire", "internal/seal"},
	"fsm/packed":    {"fsm/directory", "fsm/tree", "fsm/wire"},
	"fsm/feed":      {"fsm/directory", "fsm/levels", "fsm/state"},

	"fsm/tree/instances": {"fsm/directory", "fsm/tree"},
	"fsm/state": {
		"fsm/directory", "fsm/levels", "fsm/record", "fsm/dedup", "fsm/packed", "fsm/tree", "fsm/tree/instances", "fsm/wire",
		"internal/collections",
	},

	"service":    serviceImports,
	"authserver": {"fsm/directory", "internal/..."},
	"mail":       {"fsm/directory", "internal/..."},
	"text":       {"fsm/directory", "internal/message"},

	"cluster": {
		"cluster/agreement", "cluster/peer", "cluster/raftfix", "cluster/storage", "fsm", "fsm/command", "fsm/state",
		"fsm/levels", "fsm/wire", "fsm/directory", "internal/...",
	},
	"cluster/peer":      {"fsm/command", "fsm/levels", "fsm/wire", "internal/seal"},
	"cluster/agreement": {},
	"cluster/raftfix":   {},
	"cluster/storage":   {"fsm", "fsm/state", "fsm/wire", "internal/newfile", "internal/pause", "internal/seal"},
	"cluster/backup":    serviceImports, // a service, which knows nothing of raft

	"scim":          append([]string{"scim/filter", "scim/oauth", "scim/patch", "scim/schema", "scim/synclog"}, serviceImports...),
	"scim/schema":   {},
	"scim/filter":   {"scim/schema"},
	"scim/patch":    {"scim/schema", "scim/filter"},
	"scim/simulate": {"internal/pause", "internal/seal"},
	// googlesync is a SCIM client inside the node, so that there is only one way to provision users.
	"scim/googlesync": append([]string{"oidc/match", "scim", "scim/schema"}, serviceImports...),

	"oidc": append([]string{"oidc/..."}, serviceImports...),

	"events": append([]string{"events", "fsm/feed"}, serviceImports...),

	// admin uses scim/schema to build a user's SCIM resource when the IdP takes over that user. It uses oidc/match,
	// which only reads a view, to check links. The API also manages backups, the feed and webhooks.
	"admin": append([]string{
		"admin/...", "cluster/backup", "events", "events/webhook", "fsm/feed", "oidc/match", "scim/schema",
	}, serviceImports...),
	"admin/accessreport":        {"internal/textfile"},                     // also used by the CLI
	"admin/importer/importfile": {"fsm/directory", "internal/...", "text"}, // also used by the CLI

	"console": {
		"admin", "admin/...", "events", "oidc", "oidc/match", "service/...", "fsm/directory", "internal/...", "text",
	},
	"httpapi": {
		"httpapi/...", "console", "scim/...", "oidc/...", "admin/...", "scim", "oidc", "admin", "fsm/directory",
		"service/...", "internal/...", "authserver", "mail", "text",
	},
	"httpapi/limit": {},

	"cmd/domicile/node/jobs": append([]string{"admin/access", "oidc/match"}, serviceImports...),

	"cmd/domicile/mirror": {"internal/api", "internal/loopback", "internal/pause", "internal/seal"}, // a client that uses only the region's API

	"cmd":             {everything},
	"test":            {everything},
	"deploy/examples": {}, // examples use only the public protocols
}

// isTestPackage reports whether pkg is a test helper package, such as scim/scimtest, or a black-box suite under test/.
// Only tests, other test packages and the development mode may import a test package. A test package may import
// anything unless it has its own row in importTable.
func isTestPackage(pkg string) bool {
	return strings.HasSuffix(path.Base(pkg), "test") || isPackageOrSubpackage(pkg, "test")
}

const developmentMode = "cmd/domicile/dev"

var commandLinePackages = []string{"cmd/domicile", "cmd/domicile/cli"}

// libraries lists the packages that may use each library, and the reason for the restriction. Tests and test packages
// may use any library.
var libraries = []struct {
	name     string
	packages []string
	reason   string
}{
	{"github.com/gin-gonic/gin", []string{"httpapi", "httpapi/..."}, "only httpapi handles HTTP routing"},
	{"github.com/hashicorp/raft", []string{"fsm", "cluster", "cluster/peer", "cluster/raftfix", "cluster/storage"}, "raft stays behind the Proposer"},
	{"github.com/hashicorp/raft-boltdb", []string{"cluster/storage"}, "only one package accesses the log files"},
	{"github.com/hashicorp/go-msgpack", []string{"cluster/storage"}, "only one package accesses the log files"},
	{"go.etcd.io/bbolt", []string{"cluster/storage"}, "only one package accesses the log files"},
	{"github.com/minio/minio-go", []string{"cluster/backup"}, "only one package accesses buckets"},
	{"github.com/jackc/pgx", []string{"cmd/domicile/mirror"}, "only the mirror uses a database; nodes never write to one"},
	{"github.com/go-webauthn/webauthn", []string{"oidc/local"}, "only one package handles passkeys"},
	{"github.com/crewjam/saml", []string{"internal/saml"}, "no SAML type leaves one package"},
	{"github.com/russellhaering/goxmldsig", []string{"internal/saml"}, "no SAML type leaves one package"},
	{"github.com/beevik/etree", []string{"internal/saml"}, "no SAML type leaves one package"},
	{"github.com/coreos/go-oidc", []string{"oidc", "oidc/provider"}, "only oidc verifies ID tokens"},
	{
		"golang.org/x/oauth2", []string{"oidc", "mail", "events/webhook"},
		"oidc calls identity providers; mail and log streams get tokens for their receivers",
	},
	{"github.com/go-jose/go-jose", []string{"oidc", "oidc/provider", "oidc/apps"}, "only oidc verifies and signs tokens"},
	{"crypto/aes", []string{"internal/seal"}, "secrets are sealed in one package"},
	{"crypto/cipher", []string{"internal/seal"}, "secrets are sealed in one package"},
	{"crypto/rand", []string{"internal/seal", "deploy/examples/subdomains"}, "seal is the only source of randomness"},
	{
		"math/rand", []string{"internal/seal", "internal/telemetry", "deploy/examples/apiclient"},
		"seal is the only source of randomness, except for sampling and trace IDs",
	},
	{
		"go.opentelemetry.io/otel/sdk", []string{"internal/telemetry"},
		"any package may use the OTel API, but only telemetry may use the SDK",
	},
	{
		"go.opentelemetry.io/otel/exporters", []string{"internal/telemetry"},
		"any package may use the OTel API, but only telemetry may use the SDK",
	},
	{"github.com/spf13/cobra", commandLinePackages, "only cmd parses command lines"},
	{"go.yaml.in/yaml/v4", append([]string{"cmd/domicile/node/config", "cmd/domicile/setup"}, commandLinePackages...), "only cmd parses configuration files"},
	{"github.com/emersion/go-smtp", []string{developmentMode, "mail"}, "only one package sends email"},
	{"github.com/tidwall/btree", []string{"fsm/tree"}, "the in-memory data structure is private to one package"},
	{"github.com/yuin/goldmark", []string{"internal/manual"}, "only one package renders Markdown"},
	{"github.com/chromedp/chromedp", nil, "browsers are for black-box tests"},
}

// deterministic lists the packages that must be deterministic (invariant 2) and the third-party libraries that each
// package may use.
var deterministic = map[string][]string{
	"fsm/directory":    {"golang.org/x/text"},
	"internal/idp":     {},
	"fsm":              {"github.com/hashicorp/raft"},
	"fsm/levels":       {},
	"fsm/wire":         {},
	"fsm/record":       {},
	"fsm/command":      {},
	"fsm/packed":       {},
	"fsm/state":        {},
	"fsm/feed":         {},
	"fsm/tree":         {"github.com/tidwall/btree"},
	"fsm/dedup":        {},
	"internal/message": {},

	"fsm/tree/instances":   {},
	"internal/collections": {},
}

// impure lists the standard library packages, including their subpackages, that deterministic code must not import.
// purePackages lists the exceptions, which only parse data.
var (
	impure       = []string{"os", "net", "syscall", "log", "math/rand", "crypto/rand", "runtime", "plugin", "database"}
	purePackages = []string{"net/url", "net/netip"}
	clockCalls   = []string{"Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker", "Sleep"}
)

// mapOrder matches the comment that allows a deterministic package to range over a map. The comment must explain why
// the order does not matter.
var mapOrder = regexp.MustCompile(`//\s*any order: \S+`)

// These limits keep files and functions short enough to read.
const (
	maxFileLines     = 800
	maxFunctionLines = 100
)

// sourceFile is a parsed Go file.
type sourceFile struct {
	path  string // slash-separated, relative to the module root
	pkg   string // directory of the file
	test  bool   // true for a _test.go file
	lines int
	text  []byte
	tree  *ast.File
}

// codebase holds the parsed source tree, and the testing.T to which violations are reported.
type codebase struct {
	*testing.T
	fset  *token.FileSet
	files []sourceFile
}

func TestArchitecture(t *testing.T) {
	c := codebase{T: t, fset: token.NewFileSet()}
	c.parse()
	for name, rule := range map[string]func(codebase){
		"tables": codebase.checkListedPackagesExist, "imports": codebase.checkImports,
		"layers": codebase.checkLayers, "libraries": codebase.checkLibraryImports,
		"determinism": codebase.checkDeterminism, "map order": codebase.checkMapIteration,
		"package comments": codebase.checkPackageComments, "sizes": codebase.checkSizeLimits,
		"no init, no skip":         codebase.checkNoInitsOrSkips,
		"machine-specific strings": codebase.checkNoMachineSpecificStrings,
	} {
		t.Run(name, func(t *testing.T) { rule(codebase{t, c.fset, c.files}) })
	}
}

// walk calls visit(name) for each regular file in the tree. It skips hidden directories, build output and nested
// modules.
func (c codebase) walk(visit func(name string)) {
	c.Helper()
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		hidden := len(entry.Name()) > 1 && entry.Name()[0] == '.'
		if entry.IsDir() && (hidden || name == "bin" || entry.Name() == "node_modules" || isNestedModule(name)) {
			return fs.SkipDir
		}
		if entry.Type().IsRegular() && name != ".git" { // .git is a file in a linked worktree
			visit(name)
		}
		return nil
	})
	if err != nil {
		c.Fatal(err)
	}
}

// isNestedModule reports whether a directory is the root of a nested module. Nested modules are exempt from these rules.
func isNestedModule(name string) bool {
	_, err := os.Stat(path.Join(name, "go.mod"))
	return name != "." && err == nil
}

func (c *codebase) parse() {
	c.walk(func(name string) {
		if path.Ext(name) != ".go" || strings.Contains(name, "testdata/") {
			return
		}
		text, err := os.ReadFile(name)
		if err != nil {
			c.Fatal(err)
		}
		tree, err := parser.ParseFile(c.fset, name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			c.Errorf("%v", err)
			return
		}
		c.files = append(c.files, sourceFile{
			path: name, pkg: path.Dir(name), test: strings.HasSuffix(name, "_test.go"), lines: bytes.Count(text, []byte("\n")),
			text: text, tree: tree,
		})
	})
}

// reportViolation reports a rule violation at the given node's position.
func (c codebase) reportViolation(node ast.Node, format string, args ...any) {
	c.Helper()
	position := c.fset.Position(node.Pos())
	c.Errorf("%s:%d: %s", position.Filename, position.Line, fmt.Sprintf(format, args...))
}

// matchesAnyPattern reports whether pkg matches any of the patterns.
func matchesAnyPattern(pkg string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		parent, wild := strings.CutSuffix(pattern, "/...")
		return pattern == everything || pattern == pkg || wild && strings.HasPrefix(pkg, parent+"/")
	})
}

// isPackageOrSubpackage reports whether an import path is the named package or one of its subpackages. A path with a
// major version suffix also matches.
func isPackageOrSubpackage(imported, name string) bool {
	return imported == name || strings.HasPrefix(imported, name+"/")
}

// allowedImports returns the patterns of the packages that pkg may import. A package that is not in importTable
// inherits its parent's entry, unless it is a test package, which may then import anything.
func allowedImports(pkg string) ([]string, bool) {
	if _, ok := importTable[pkg]; !ok && isTestPackage(pkg) {
		return []string{everything}, true
	}
	if pkg == "." {
		return nil, true // The root package only embeds the manual.
	}
	for ; pkg != "."; pkg = path.Dir(pkg) {
		if allowed, ok := importTable[pkg]; ok {
			return allowed, true
		}
	}
	return nil, false
}

func importPath(spec *ast.ImportSpec) string {
	name, _ := strconv.Unquote(spec.Path.Value)
	return name
}

// checkListedPackagesExist checks that every package named in the tables exists, because a rule for a missing package
// has no effect.
func (c codebase) checkListedPackagesExist() {
	named := append(slices.Collect(maps.Keys(importTable)), slices.Collect(maps.Keys(deterministic))...)
	named = append(named, layers...)
	for _, allowed := range importTable {
		named = append(named, allowed...)
	}
	for _, library := range libraries {
		named = append(named, library.packages...)
	}
	slices.Sort(named)
	for _, name := range slices.Compact(named) {
		inPackage := func(f sourceFile) bool { return matchesAnyPattern(f.pkg, []string{name, name + "/..."}) }
		if !slices.ContainsFunc(c.files, inPackage) {
			c.Errorf("a table refers to package %s, which does not exist", name)
		}
	}
}

// checkImports checks all imports against importTable.
func (c codebase) checkImports() {
	for _, f := range c.files {
		allowed, known := allowedImports(f.pkg)
		if !known && !f.test {
			c.reportViolation(f.tree.Name,
				"package %s has no row in the import table; add one, and describe the package in ARCHITECTURE.md", f.pkg)
			continue
		}
		for _, spec := range f.tree.Imports {
			target, ours := strings.CutPrefix(importPath(spec), module+"/")
			if !ours || target == f.pkg {
				continue
			}
			if f.test {
				continue
			}
			if isTestPackage(target) && !isTestPackage(f.pkg) && f.pkg != developmentMode {
				c.reportViolation(spec, "%s imports %s: test packages are for tests and the development mode", f.pkg, target)
			}
			if !matchesAnyPattern(target, allowed) {
				c.reportViolation(spec, "%s must not import %s: not in the import table", f.pkg, target)
			}
		}
	}
}

// checkLayers checks that no import between top-level folders runs upward.
func (c codebase) checkLayers() {
	layerOf := func(pkg string) int {
		folder, _, _ := strings.Cut(pkg, "/")
		return slices.Index(layers, folder)
	}
	for _, f := range c.files {
		if f.test || isTestPackage(f.pkg) || f.pkg == "." { // The root package only embeds the manual.
			continue
		}
		if layerOf(f.pkg) < 0 {
			c.reportViolation(f.tree.Name, "the folder of package %s is not in the list of layers", f.pkg)
			continue
		}
		for _, spec := range f.tree.Imports {
			if target, ours := strings.CutPrefix(importPath(spec), module+"/"); ours && layerOf(target) > layerOf(f.pkg) {
				c.reportViolation(spec, "%s must not import %s, which is in a higher layer; move what both need into a lower one", f.pkg, target)
			}
		}
	}
}

// checkLibraryImports checks that each library is imported only by the packages listed for it.
func (c codebase) checkLibraryImports() {
	for _, f := range c.files {
		if f.test || isTestPackage(f.pkg) {
			continue
		}
		for _, spec := range f.tree.Imports {
			for _, library := range libraries {
				if isPackageOrSubpackage(importPath(spec), library.name) && !matchesAnyPattern(f.pkg, library.packages) {
					c.reportViolation(spec, "%s must not import %s, which is restricted to %s: %s",
						f.pkg, importPath(spec), strings.Join(append(library.packages, "tests"), ", "), library.reason)
				}
			}
		}
	}
}

// checkDeterminism checks the parts of invariant 2 that need no type information: imports, clocks, goroutines and
// floats.
func (c codebase) checkDeterminism() {
	for _, f := range c.files {
		allowed, ok := deterministic[f.pkg]
		if !ok || f.test {
			continue
		}
		clock := ""
		for _, spec := range f.tree.Imports {
			name := importPath(spec)
			if name == "time" {
				clock = "time"
				if spec.Name != nil {
					clock = spec.Name.Name
				}
			}
			c.checkDeterministicImport(spec, f.pkg, name, allowed)
		}
		ast.Inspect(f.tree, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GoStmt:
				c.reportViolation(n, "%s starts a goroutine: two ledgers that apply the same log must be equal", f.pkg)
			case *ast.SelectorExpr:
				if n.Sel.Name == "Go" {
					c.reportViolation(n, "%s starts a goroutine; let the caller supply a state.StepRunner", f.pkg)
				}
				if x, ok := n.X.(*ast.Ident); ok && clock != "" && x.Name == clock && slices.Contains(clockCalls, n.Sel.Name) {
					c.reportViolation(n, "%s reads a clock; use the leader's timestamp instead", f.pkg)
				}
			case *ast.Ident:
				if n.Name == "float32" || n.Name == "float64" {
					c.reportViolation(n, "%s uses floats: their bytes and sums may differ between nodes", f.pkg)
				}
			case *ast.BasicLit:
				if n.Kind == token.FLOAT {
					c.reportViolation(n, "%s uses floats: their bytes and sums may differ between nodes", f.pkg)
				}
			}
			return true
		})
	}
}

func (c codebase) checkDeterministicImport(spec *ast.ImportSpec, pkg, name string, allowed []string) {
	if slices.Contains(purePackages, name) || isPackageOrSubpackage(name, module) {
		return
	}
	if slices.ContainsFunc(impure, func(p string) bool { return isPackageOrSubpackage(name, p) }) {
		c.reportViolation(spec, "%s must not import %s: deterministic packages must not use I/O or randomness", pkg, name)
	}
	thirdParty := strings.Contains(strings.Split(name, "/")[0], ".")
	if thirdParty && !slices.ContainsFunc(allowed, func(p string) bool { return isPackageOrSubpackage(name, p) }) {
		c.reportViolation(spec, "%s must not import %s: a change in the library could change what the ledger computes",
			pkg, name)
	}
}

// checkMapIteration reports code that ranges over a map in a deterministic package. External dependencies are not
// loaded, because the types declared in this module can be resolved without them.
func (c codebase) checkMapIteration() {
	checker := lenientImporter{
		codebase: c, done: make(map[string]*types.Package), info: &types.Info{Types: make(map[ast.Expr]types.TypeAndValue)},
	}
	for _, pkg := range slices.Sorted(maps.Keys(deterministic)) {
		if _, err := checker.Import(module + "/" + pkg); err != nil {
			c.Error(err)
		}
	}
	for _, f := range c.files {
		if _, ok := deterministic[f.pkg]; !ok || f.test {
			continue
		}
		lines := bytes.Split(f.text, []byte("\n"))
		report := func(n ast.Node) {
			if !mapOrder.Match(lines[c.fset.Position(n.Pos()).Line-1]) {
				c.reportViolation(n,
					"%s iterates over a map, whose order is random; sort the keys or add the comment `// any order: <reason>`", f.pkg)
			}
		}
		ast.Inspect(f.tree, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				if f, ok := n.Fun.(*ast.SelectorExpr); ok && isSlicesSortedFunc(f) {
					return false
				}
			case *ast.RangeStmt:
				if isMap(checker.info.TypeOf(n.X)) {
					report(n)
				}
			case *ast.SelectorExpr:
				if x, ok := n.X.(*ast.Ident); ok && x.Name == "maps" &&
					slices.Contains([]string{"All", "Keys", "Values"}, n.Sel.Name) {
					report(n)
				}
			}
			return true
		})
	}
}

// isSlicesSortedFunc reports whether f is slices.Sorted or slices.SortedFunc.
func isSlicesSortedFunc(f *ast.SelectorExpr) bool {
	x, ok := f.X.(*ast.Ident)
	return ok && x.Name == "slices" && (f.Sel.Name == "Sorted" || f.Sel.Name == "SortedFunc")
}

func isMap(t types.Type) bool {
	if t == nil {
		return false
	}
	_, ok := t.Underlying().(*types.Map)
	return ok
}

// lenientImporter type-checks the packages of this module and treats all other packages as empty.
type lenientImporter struct {
	codebase codebase
	done     map[string]*types.Package
	info     *types.Info
}

// Import implements types.Importer.
func (l lenientImporter) Import(name string) (*types.Package, error) {
	if p, ok := l.done[name]; ok {
		return p, nil
	}
	pkg, ours := strings.CutPrefix(name, module+"/")
	var files []*ast.File
	for _, f := range l.codebase.files {
		if ours && f.pkg == pkg && !f.test {
			files = append(files, f.tree)
		}
	}
	p := types.NewPackage(name, path.Base(name))
	if len(files) > 0 {
		config := types.Config{Importer: l, Error: func(error) {}}
		// Ignore the errors caused by missing libraries. They do not affect this module's map types.
		p, _ = config.Check(name, l.codebase.fset, files, l.info)
	}
	p.MarkComplete()
	l.done[name] = p
	return p, nil
}

// checkPackageComments checks that every package has a doc.go with a package comment.
func (c codebase) checkPackageComments() {
	documented := make(map[string]bool)
	first := make(map[string]sourceFile)
	for _, f := range c.files {
		if f.test {
			continue
		}
		if _, seen := first[f.pkg]; !seen {
			first[f.pkg] = f
		}
		if path.Base(f.path) == "doc.go" {
			documented[f.pkg] = c.hasPackageComment(f)
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(first)) {
		if !documented[pkg] {
			c.reportViolation(first[pkg].tree.Name,
				"package %s needs a doc.go that describes what it does and what it never does", pkg)
		}
	}
}

func (c codebase) hasPackageComment(f sourceFile) bool {
	want := "Package " + f.tree.Name.Name + " "
	if f.tree.Name.Name == "main" {
		want = "Command "
	}
	return f.tree.Doc != nil && strings.HasPrefix(f.tree.Doc.Text(), want)
}

func (c codebase) checkSizeLimits() {
	for _, f := range c.files {
		if f.lines > maxFileLines {
			c.reportViolation(f.tree.Name, "file has %d lines, but the limit is %d; split it by topic", f.lines, maxFileLines)
		}
		if f.test {
			continue
		}
		for _, declaration := range f.tree.Decls {
			function, ok := declaration.(*ast.FuncDecl)
			if !ok {
				continue
			}
			length := c.fset.Position(function.End()).Line - c.fset.Position(function.Pos()).Line + 1
			if length > maxFunctionLines {
				c.reportViolation(function, "function %s has %d lines, but the limit is %d", function.Name.Name, length,
					maxFunctionLines)
			}
		}
	}
}

// checkNoInitsOrSkips reports init functions and test skips. Init functions hide wiring that should be visible in cmd,
// and skipped tests cannot catch bugs.
func (c codebase) checkNoInitsOrSkips() {
	for _, f := range c.files {
		ast.Inspect(f.tree, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv == nil && n.Name.Name == "init" {
					c.reportViolation(n, "init functions are not allowed; do the wiring explicitly in cmd")
				}
			case *ast.CallExpr:
				if s, ok := n.Fun.(*ast.SelectorExpr); ok && f.test && isTestingParam(s.X) &&
					slices.Contains([]string{"Skip", "Skipf", "SkipNow"}, s.Sel.Name) {
					c.reportViolation(n, "tests must not be skipped")
				}
			}
			return true
		})
	}
}

func isTestingParam(x ast.Expr) bool {
	name, ok := x.(*ast.Ident)
	return ok && slices.Contains([]string{"t", "b", "f", "tb"}, name.Name)
}

// machineSpecific matches strings that are specific to one developer's setup: package registry hosts and absolute paths
// of working copies. A pattern is tried only on lines that contain its key, because a plain search is much faster.
var machineSpecific = map[string]*regexp.Regexp{
	".golang":   regexp.MustCompile(`\b(proxy|sum|index)\.golang\.org\b`),
	"goproxy":   regexp.MustCompile(`\bgoproxy\.(io|cn)\b`),
	"registry.": regexp.MustCompile(`\bregistry\.(npmjs|yarnpkg)\.(org|com)\b`),
	".org":      regexp.MustCompile(`\b(pypi|files\.pythonhosted|rubygems)\.org\b`),
	"crates":    regexp.MustCompile(`\bcrates\.io\b`),
	".maven":    regexp.MustCompile(`\brepo1?\.maven\.`),
	"work/":     workingCopy,
	"root/":     workingCopy,
	"home/":     workingCopy,
	"Users/":    workingCopy,
}

var workingCopy = regexp.MustCompile(`(^|[\s"'=(:\x60])/(work|root|home/[a-z]+|Users/[a-z]+)/`)

func (c codebase) checkNoMachineSpecificStrings() {
	c.walk(func(name string) {
		text, err := os.ReadFile(name)
		if err != nil {
			c.Fatal(err)
		}
		if bytes.IndexByte(text, 0) >= 0 || len(text) > 4<<20 || name == "go.sum" {
			return
		}
		for key, pattern := range machineSpecific {
			if !bytes.Contains(text, []byte(key)) {
				continue
			}
			for i, line := range bytes.Split(text, []byte("\n")) {
				if bytes.Contains(line, []byte(key)) && pattern.Match(line) {
					c.Errorf("%s:%d: %q is specific to one machine and does not belong in the project", name, i+1,
						bytes.TrimSpace(pattern.Find(line)))
				}
			}
		}
	})
}
