package command_test

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
)

// Each sample must require exactly the level that introduced it. If a sample required a lower level, nodes that run an
// older release would receive it and halt.
func TestCommand_EncodeWithLevel(t *testing.T) {
	for _, p := range samples() {
		want := uint64(command.SecondLevel)
		switch {
		case slices.Contains(firstLevelSamples, p) || p.Kind() == command.KindRaiseLevel:
			want = 1
		case slices.Contains(tenthLevelSamples, p):
			want = command.TenthLevel
		case slices.Contains(ninthLevelSamples, p):
			want = command.NinthLevel
		case slices.Contains(eighthLevelSamples, p):
			want = command.EighthLevel
		case slices.Contains(seventhLevelSamples, p):
			want = command.SeventhLevel
		case slices.Contains(sixthLevelSamples, p):
			want = command.SixthLevel
		case slices.Contains(fifthLevelSamples, p):
			want = command.FifthLevel
		case slices.Contains(fourthLevelSamples, p):
			want = command.FourthLevel
		case slices.Contains(thirdLevelSamples, p):
			want = command.ThirdLevel
		}
		c := sampleCommand(p)
		encoded, level := c.EncodeWithLevel()
		if level != want || !bytes.Equal(encoded, c.Encode()) {
			t.Errorf("%s needs level %d, want %d", sampleName(p), level, want)
		}
	}
}

// releasedLevels lists the last command kind of each released level, and the functions that encode the fields added in
// those levels. Golden files and replay tests keep released levels from changing, so new kinds and fields must be added
// to an unreleased level.
var releasedLevels = struct {
	lastKind map[uint64]command.Kind
	appends  []string
}{
	map[uint64]command.Kind{
		1: command.KindRenameUsers, 2: command.KindPinAlgorithm, 3: command.KindPinAlgorithm,
		4: command.KindStepProvisioning, 5: command.KindAckWebhook, 6: command.KindEndQuiet, 7: command.KindReseal,
		8: command.KindRotateRefresh, 9: command.KindKeepNode, 10: command.KindFreezeOrganization,
	},
	[]string{
		"command.AckWebhook SixthLevel", "command.CreateUser FourthLevel", "command.CreateUser TenthLevel",
		"command.DeleteOrganization TenthLevel", "command.DeleteUser TenthLevel", "command.JoinSession EighthLevel",
		"command.OpenSession SecondLevel",
		"command.OpenSession ThirdLevel", "command.OrganizationFields FifthLevel", "command.OrganizationFields SecondLevel",
		"command.PutApplication EighthLevel", "command.PutApplication ThirdLevel", "command.PutConnection SecondLevel",
		"command.PutConnection SixthLevel", "command.PutConnection ThirdLevel", "command.PutConnectionRequest FourthLevel",
		"command.PutConnectionRequest SixthLevel", "command.PutConnectionRequest ThirdLevel", "command.PutLink TenthLevel",
		"command.PutSettings FifthLevel", "command.PutSettings ThirdLevel", "command.PutTeam TenthLevel",
		"command.RecordRefusals ThirdLevel",
		"command.ReplaceUser EighthLevel", "command.ReplaceUser TenthLevel", "command.RestoreLoss SixthLevel",
		"command.noteFields ThirdLevel",
		"record.Application EighthLevel", "record.Application ThirdLevel", "record.AuditRow SeventhLevel",
		"record.AuditRow SixthLevel",
		"record.Connection SecondLevel", "record.Connection SixthLevel", "record.Connection ThirdLevel",
		"record.ConnectionRequest FourthLevel", "record.ConnectionRequest SixthLevel", "record.ConnectionRequest ThirdLevel",
		"record.Erased TenthLevel", "record.EventRow EighthLevel", "record.EventRow TenthLevel", "record.Grant SixthLevel",
		"record.Imported TenthLevel", "record.KeyFields EighthLevel", "record.KeyFields TenthLevel",
		"record.LaterOrganizationFields EighthLevel", "record.Link TenthLevel", "record.Move EighthLevel",
		"record.Session EighthLevel",
		"record.Session SecondLevel", "record.Settings FifthLevel", "record.Settings ThirdLevel", "record.SignIn ThirdLevel",
		"record.SyncRow ThirdLevel", "record.Tombstone TenthLevel", "record.User TenthLevel", "record.Webhook SixthLevel",
		"record.WebhookFields EighthLevel", "state.groupFields FourthLevel", "state.lossFields SixthLevel",
		"state.organizationFields FifthLevel", "state.organizationFields FourthLevel", "state.organizationFields SecondLevel",
		"state.organizationFields SixthLevel",
	},
}

func TestLevels_releasedLevelsDoNotChange(t *testing.T) {
	for _, kind := range command.Kinds() {
		want := uint64(len(releasedLevels.lastKind)) + 1
		for level := want - 1; level > 0; level-- {
			if kind <= releasedLevels.lastKind[level] {
				want = level
			}
		}
		if open := want > uint64(len(releasedLevels.lastKind)); kind.Level() < want || !open && kind.Level() != want {
			t.Errorf("kind %s has level %d, want %d; nodes of an older release halt on unknown kinds", kind, kind.Level(), want)
		}
	}
	if got := findLaterCalls(t); !slices.Equal(got, releasedLevels.appends) {
		t.Errorf("fields are appended at released levels by %q, want %q; new fields need an unreleased level", got,
			releasedLevels.appends)
	}
}

// findLaterCalls returns a sorted list of all calls to the Later method. Each entry names the calling function and the
// level.
func findLaterCalls(t *testing.T) []string {
	var found []string
	for _, dir := range []string{".", "../record", "../state"} {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("no files in %s: %v", dir, err)
		}
		for _, name := range files {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			for _, declaration := range file.Decls {
				function, ok := declaration.(*ast.FuncDecl)
				if !ok || strings.HasSuffix(name, "_test.go") {
					continue
				}
				ast.Inspect(function, func(n ast.Node) bool {
					if level := levelOfLaterCall(n); level != "" {
						found = append(found, fmt.Sprintf("%s.%s %s", file.Name, receiverOrFuncName(function), level))
					}
					return true
				})
			}
		}
	}
	slices.Sort(found)
	return found
}

// levelOfLaterCall returns the name of the level if n is a call to the Later method. Otherwise it returns "".
func levelOfLaterCall(n ast.Node) string {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return ""
	}
	if method, ok := call.Fun.(*ast.SelectorExpr); !ok || method.Sel.Name != "Later" {
		return ""
	}
	if level, ok := call.Args[0].(*ast.SelectorExpr); ok {
		return level.Sel.Name
	}
	return "a level without a name"
}

// receiverOrFuncName returns the receiver's type name if f is a method, and the function's name otherwise.
func receiverOrFuncName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	kind := f.Recv.List[0].Type
	if pointer, ok := kind.(*ast.StarExpr); ok {
		kind = pointer.X
	}
	return kind.(*ast.Ident).Name
}
