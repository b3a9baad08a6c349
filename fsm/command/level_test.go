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
	"domicile/fsm/levels"
)

// Each sample command must require exactly the level that introduced it. With a lower level, the command could reach
// nodes that run an older release and make them halt.
func TestCommand_EncodeWithLevel(t *testing.T) {
	for _, p := range allSamples() {
		want := uint64(levels.V0_2)
		switch {
		case slices.Contains(level1Samples, p), slices.Contains(reusedRecordSamples, p), p.Kind() == command.KindRaiseLevel:
			want = 1
		case slices.Contains(level25Samples, p), slices.Contains(certificateSamples, p), slices.Contains(signInDetailsSamples, p),
			slices.Contains(streamSamples, p), slices.Contains(replacementSamples, p), slices.Contains(assertionSamples, p):
			want = levels.V0_42
		case slices.Contains(level22Samples, p) && p.Kind() == command.KindPutLink:
			want = levels.V0_11
		case p == reinvitationSample:
			want = command.Level4
		case p == googleExclusionSample:
			want = command.Level21
		case slices.Contains(level21Samples, p) && p.Kind() == command.KindConnectGoogle,
			slices.Contains(level24Samples, p) && p.Kind() == command.KindBeginGoogleRun:
			want = command.Level20
		case slices.Contains(level21Samples, p), slices.Contains(level22Samples, p), slices.Contains(level24Samples, p):
			want = levels.First
		case slices.Contains(level20Samples, p):
			want = command.Level20
		case slices.Contains(level19Samples, p):
			want = command.Level19
		case slices.Contains(level18Samples, p):
			want = command.Level18
		case slices.Contains(level17Samples, p):
			want = command.Level17
		case slices.Contains(level15Samples, p):
			want = command.Level15
		case slices.Contains(level13Samples, p):
			want = command.Level13
		case slices.Contains(level12Samples, p):
			want = command.Level12
		case slices.Contains(level11Samples, p):
			want = command.Level11
		case slices.Contains(level10Samples, p):
			want = command.Level10
		case slices.Contains(level9Samples, p):
			want = command.Level9
		case slices.Contains(level8Samples, p):
			want = levels.V0_11
		case slices.Contains(level7Samples, p), slices.Contains(level16Samples, p): // Level 16 added no fields.
			want = command.Level7
		case slices.Contains(level6Samples, p):
			want = command.Level6
		case slices.Contains(level5Samples, p):
			want = levels.V0_5
		case slices.Contains(level4Samples, p), slices.Contains(level14Samples, p), p == switchBackSample: // Level 14 added no fields.
			want = command.Level4
		case slices.Contains(level3Samples, p):
			want = command.Level3
		}
		c := sampleCommand(p)
		encoded, level := c.EncodeWithLevel()
		if level != want || !bytes.Equal(encoded, c.Encode()) {
			t.Errorf("%s needs level %d, want %d", sampleName(p), level, want)
		}
	}
}

// releasedLevels lists the last command kind of each released level, and the functions that encode the fields added in
// those levels. Add new kinds and fields only to an unreleased level. Golden files and replay tests check that released
// levels do not change.
var releasedLevels = struct {
	lastKind map[uint64]command.Kind
	appends  []string
}{
	map[uint64]command.Kind{
		1: command.KindRenameUsers, 2: command.KindPinAlgorithm, 3: command.KindPinAlgorithm,
		4: command.KindStepProvisioning, 5: command.KindAckWebhook, 6: command.KindEndQuiet, 7: command.KindReseal,
		8: command.KindRotateRefresh, 9: command.KindKeepNode, 10: command.KindFreezeOrganization,
		11: command.KindRecordTestSignIn, 12: command.KindNoteRecovery, 13: command.KindNoteRecovery,
		14: command.KindNoteRecovery, 15: command.KindNoteRecovery, 16: command.KindNoteRecovery,
		17: command.KindDropProviders, 18: command.KindRecordRejections, 19: command.KindPutLegacy, 20: command.KindReportGoogleRun,
		21: command.KindReportGoogleRun, 22: command.KindReportGoogleRun, 23: command.KindReportGoogleRun,
		24: command.KindReportGoogleRun, 25: command.KindOpenAssertedGrant,
	},
	[]string{
		"command.AckWebhook Level25", "command.AckWebhook Level6", "command.Arrive Level15", "command.BeginGoogleRun Level21",
		"command.BeginGoogleRun Level25", "command.ConfirmPhone Level25", "command.CreateSCIMClient Level19",
		"command.CreateToken Level25", "command.CreateUser Level10", "command.CreateUser Level11", "command.CreateUser Level4",
		"command.DeleteLink Level15", "command.DeleteOrganization Level10", "command.DeleteUser Level10", "command.JoinSession Level25",
		"command.JoinSession Level8", "command.MoveRoot Level25", "command.OpenLocalSession Level11", "command.OpenLocalSession Level25",
		"command.OpenSession Level11", "command.OpenSession Level13", "command.OpenSession Level15", "command.OpenSession Level2",
		"command.OpenSession Level25", "command.OpenSession Level3", "command.OrganizationFields Level2",
		"command.OrganizationFields Level5", "command.PutAccess Level18", "command.PutApplication Level11",
		"command.PutApplication Level19", "command.PutApplication Level3", "command.PutApplication Level8",
		"command.PutConnection Level13", "command.PutConnection Level15", "command.PutConnection Level2",
		"command.PutConnection Level25", "command.PutConnection Level3", "command.PutConnection Level6",
		"command.PutConnectionRequest Level13", "command.PutConnectionRequest Level15", "command.PutConnectionRequest Level25",
		"command.PutConnectionRequest Level3", "command.PutConnectionRequest Level4", "command.PutConnectionRequest Level6",
		"command.PutLink Level10", "command.PutSettings Level11", "command.PutSettings Level17", "command.PutSettings Level3",
		"command.PutSettings Level5", "command.PutTeam Level10", "command.PutWebhook Level25", "command.RecordRefusals Level25",
		"command.RecordRefusals Level3", "command.ReplaceUser Level10", "command.ReplaceUser Level15", "command.ReplaceUser Level8",
		"command.RestoreLoss Level6", "command.noteFields Level3", "record.Application Level11", "record.Application Level19",
		"record.Application Level3", "record.Application Level8", "record.AuditRow Level6", "record.AuditRow Level7",
		"record.Connection Level13", "record.Connection Level15", "record.Connection Level19", "record.Connection Level2",
		"record.Connection Level25", "record.Connection Level3", "record.Connection Level6", "record.ConnectionRequest Level11",
		"record.ConnectionRequest Level13", "record.ConnectionRequest Level15", "record.ConnectionRequest Level25",
		"record.ConnectionRequest Level3", "record.ConnectionRequest Level4", "record.ConnectionRequest Level6",
		"record.Delivery Level25", "record.Erased Level10", "record.EventRow Level8", "record.GoogleConsent Level25",
		"record.GoogleReport Level25", "record.GoogleSelection Level25", "record.GoogleSync Level25", "record.Grant Level15",
		"record.Grant Level6", "record.Imported Level10", "record.Invitation Level11", "record.KeyFields Level10",
		"record.KeyFields Level8", "record.LaterApplicationFields Level25", "record.LaterOrganizationFields Level11",
		"record.LaterOrganizationFields Level25", "record.LaterOrganizationFields Level8", "record.Link Level10", "record.Link Level15",
		"record.Link Level25", "record.Move Level8", "record.RetiredCredential Level25", "record.SCIMClient Level19",
		"record.SCIMClient Level25", "record.Session Level11", "record.Session Level2", "record.Session Level25",
		"record.Session Level8", "record.Settings Level11", "record.Settings Level17", "record.Settings Level3",
		"record.Settings Level5", "record.SignIn Level15", "record.SignIn Level25", "record.SignIn Level3", "record.SyncContact Level25",
		"record.SyncRow Level25", "record.SyncRow Level3", "record.Token Level25", "record.Tombstone Level10",
		"record.Tombstone Level25", "record.Webhook Level25", "record.Webhook Level6", "record.WebhookFields Level25",
		"record.WebhookFields Level8", "record.laterUser Level10", "record.laterUser Level25", "state.groupFields Level13",
		"state.groupFields Level4", "state.lossFields Level6", "state.organizationFields Level2", "state.organizationFields Level4",
		"state.organizationFields Level5", "state.organizationFields Level6",
	},
}

func TestLevels_releasedLevelsDoNotChange(t *testing.T) {
	for _, kind := range command.AllKinds() {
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
	unreleased := fmt.Sprintf(" Level%d", len(releasedLevels.lastKind)+1)
	got := slices.DeleteFunc(findLaterMethodCalls(t), func(call string) bool { return strings.HasSuffix(call, unreleased) })
	if !slices.Equal(got, releasedLevels.appends) {
		t.Errorf("fields are appended at released levels by %q, want %q; new fields need an unreleased level", got,
			releasedLevels.appends)
	}
}

// findLaterMethodCalls returns a sorted list of all calls to the Later method, which marks fields that were added in a
// later level. Each entry names the calling function and the level.
func findLaterMethodCalls(t *testing.T) []string {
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
					if level := extractLevelArgument(n); level != "" {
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

// extractLevelArgument returns the name of the level passed in a call to the Later method, or "" if n is not such a
// call.
func extractLevelArgument(n ast.Node) string {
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
