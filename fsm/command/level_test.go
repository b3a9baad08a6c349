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
		case slices.Contains(authorSamples, p):
			want = levels.V0_44
		case p == settledSamples[0]:
			want = levels.V0_5
		case p == settledSamples[1]:
			want = levels.V0_44
		case p == changedGroupIDSample, p == paddedUserSample, p == aliasSample:
			want = levels.First
		case slices.Contains(holderSamples, p), slices.Contains(restoredSamples, p), slices.Contains(movedTeamSamples, p):
			want = levels.V0_43
		case slices.Contains(level22Samples, p) && p.Kind() == command.KindPutLink:
			want = levels.V0_11
		case p == scimCreateSamples[0]:
			want = levels.First
		case p == scimCreateSamples[1], p == oauthStreamSample, p == skipSample, p.Kind() == command.KindClearBreakGlassMark:
			want = levels.V0_43
		case slices.Contains(decisionSamples, p), p == subdomainSample, p == domainChangeSample:
			want = levels.V0_43
		case slices.Contains(scimUserGroupSamples[:2], p):
			want = levels.V0_43
		case slices.Contains(scimUserGroupSamples, p):
			want = levels.V0_19
		case slices.Contains(profileSamples, p), slices.Contains(vouchingSamples, p):
			want = levels.V0_43
		case slices.Contains(agentSettingsSamples, p), p == clientAssertionSample, p == secretDaysSample, p == linkBatchSample:
			want = levels.V0_43
		case p == invitedNamesSample:
			want = levels.V0_41
		case p == namesakeSample, slices.Contains(profileUserSamples, p):
			want = levels.First
		case p == reinvitationSample:
			want = levels.V0_5
		case slices.Contains(googleLeavingSamples, p), slices.Contains(deletionSamples, p):
			want = levels.V0_43
		case p == googleExclusionSample:
			want = levels.V0_41
		case slices.Contains(level21Samples, p) && p.Kind() == command.KindConnectGoogle,
			slices.Contains(level24Samples, p) && p.Kind() == command.KindBeginGoogleRun:
			want = levels.V0_41
		case slices.Contains(level21Samples, p), slices.Contains(level22Samples, p), slices.Contains(level24Samples, p):
			want = levels.First
		case slices.Contains(level20Samples, p):
			want = levels.V0_41
		case slices.Contains(level19Samples, p):
			want = levels.V0_41
		case slices.Contains(level18Samples, p):
			want = levels.V0_41
		case slices.Contains(level17Samples, p):
			want = levels.V0_41
		case slices.Contains(level15Samples, p):
			want = levels.V0_41
		case slices.Contains(level13Samples, p):
			want = levels.V0_19
		case slices.Contains(level12Samples, p):
			want = levels.V0_19
		case slices.Contains(level11Samples, p):
			want = levels.V0_19
		case slices.Contains(level10Samples, p):
			want = levels.V0_19
		case slices.Contains(level9Samples, p):
			want = levels.V0_19
		case slices.Contains(level8Samples, p):
			want = levels.V0_11
		case slices.Contains(level7Samples, p), slices.Contains(level16Samples, p): // Level 16 added no fields.
			want = levels.V0_11
		case slices.Contains(level6Samples, p):
			want = levels.V0_11
		case slices.Contains(level5Samples, p):
			want = levels.V0_5
		case slices.Contains(level4Samples, p), slices.Contains(level14Samples, p), p == switchBackSample: // Level 14 added no fields.
			want = levels.V0_5
		case slices.Contains(level3Samples, p):
			want = levels.V0_5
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
		levels.First: command.KindRenameUsers, levels.V0_2: command.KindPinAlgorithm, levels.V0_5: command.KindAckWebhook,
		levels.V0_11: command.KindRotateRefresh, levels.V0_19: command.KindNoteRecovery, levels.V0_41: command.KindReportGoogleRun,
		levels.V0_42: command.KindOpenAssertedGrant, levels.V0_43: command.KindUseClientAssertion,
	},
	[]string{
		"command.AckWebhook V0_11", "command.AckWebhook V0_42", "command.Arrive V0_41", "command.BeginGoogleRun V0_41",
		"command.BeginGoogleRun V0_42", "command.ChangeGrants V0_43", "command.ConfirmPhone V0_42", "command.ConfirmUser V0_43",
		"command.CreateSCIMClient V0_41", "command.CreateSCIMClient V0_43", "command.CreateToken V0_42", "command.CreateToken V0_43",
		"command.CreateUser V0_19", "command.CreateUser V0_19", "command.CreateUser V0_5", "command.DeleteDomain V0_43",
		"command.DeleteLink V0_41", "command.DeleteLink V0_43", "command.DeleteOrganization V0_19", "command.DeleteUser V0_19",
		"command.FreezeOrganization V0_43", "command.JoinSession V0_11", "command.JoinSession V0_42", "command.MoveRoot V0_42",
		"command.MoveUser V0_43", "command.OpenLocalSession V0_19", "command.OpenLocalSession V0_42", "command.OpenLocalSession V0_43",
		"command.OpenSession V0_19", "command.OpenSession V0_19", "command.OpenSession V0_2", "command.OpenSession V0_41",
		"command.OpenSession V0_42", "command.OpenSession V0_5", "command.OrganizationFields V0_2", "command.OrganizationFields V0_5",
		"command.PutAccess V0_41", "command.PutAccess V0_43", "command.PutApplication V0_11", "command.PutApplication V0_19",
		"command.PutApplication V0_41", "command.PutApplication V0_5", "command.PutConnection V0_11", "command.PutConnection V0_19",
		"command.PutConnection V0_2", "command.PutConnection V0_41", "command.PutConnection V0_42", "command.PutConnection V0_43",
		"command.PutConnection V0_5", "command.PutConnectionRequest V0_11", "command.PutConnectionRequest V0_19",
		"command.PutConnectionRequest V0_41", "command.PutConnectionRequest V0_42", "command.PutConnectionRequest V0_43",
		"command.PutConnectionRequest V0_5", "command.PutConnectionRequest V0_5", "command.PutLink V0_19", "command.PutSettings V0_19",
		"command.PutSettings V0_41", "command.PutSettings V0_43", "command.PutSettings V0_5", "command.PutSettings V0_5",
		"command.PutTeam V0_19", "command.PutTeam V0_43", "command.PutWebhook V0_42", "command.PutWebhook V0_43",
		"command.RecordRefusals V0_42", "command.RecordRefusals V0_5", "command.ReplaceUser V0_11", "command.ReplaceUser V0_19",
		"command.ReplaceUser V0_41", "command.ReplaceUser V0_43", "command.RestoreLoss V0_11", "command.noteFields V0_5",
		"record.APIFields V0_43", "record.Absence V0_43", "record.Application V0_11", "record.Application V0_19",
		"record.Application V0_41", "record.Application V0_5", "record.AuditRow V0_11", "record.AuditRow V0_11", "record.Connection V0_11",
		"record.Connection V0_19", "record.Connection V0_2", "record.Connection V0_41", "record.Connection V0_41",
		"record.Connection V0_42", "record.Connection V0_43", "record.Connection V0_5", "record.ConnectionRequest V0_11",
		"record.ConnectionRequest V0_19", "record.ConnectionRequest V0_19", "record.ConnectionRequest V0_41",
		"record.ConnectionRequest V0_42", "record.ConnectionRequest V0_43", "record.ConnectionRequest V0_5",
		"record.ConnectionRequest V0_5", "record.Delivery V0_42", "record.Delivery V0_43", "record.Domain V0_43", "record.Erased V0_19",
		"record.EventRow V0_11", "record.GoogleConsent V0_42", "record.GoogleReport V0_42", "record.GoogleReport V0_43",
		"record.GoogleSelection V0_42", "record.GoogleSync V0_42", "record.Grant V0_11", "record.Grant V0_41", "record.IdentityFacts V0_43",
		"record.Imported V0_19", "record.Imported V0_43", "record.Invitation V0_19", "record.Invitation V0_43", "record.Key V0_43",
		"record.KeyFields V0_11", "record.KeyFields V0_19", "record.KeyFields V0_43", "record.LaterApplicationFields V0_42",
		"record.LaterApplicationFields V0_43", "record.LaterOrganizationFields V0_11", "record.LaterOrganizationFields V0_19",
		"record.LaterOrganizationFields V0_42", "record.LaterOrganizationFields V0_43", "record.Link V0_19", "record.Link V0_41",
		"record.Link V0_42", "record.Move V0_11", "record.RetiredCredential V0_42", "record.SCIMClient V0_41", "record.SCIMClient V0_42",
		"record.SCIMClient V0_43", "record.Session V0_11", "record.Session V0_19", "record.Session V0_2", "record.Session V0_42",
		"record.Session V0_43", "record.Settings V0_19", "record.Settings V0_41", "record.Settings V0_43", "record.Settings V0_5",
		"record.Settings V0_5", "record.SignIn V0_41", "record.SignIn V0_42", "record.SignIn V0_5", "record.SyncContact V0_42",
		"record.SyncRow V0_42", "record.SyncRow V0_5", "record.Team V0_43", "record.Token V0_42", "record.Token V0_43",
		"record.Tombstone V0_19", "record.Tombstone V0_42", "record.Tombstone V0_43", "record.Webhook V0_11", "record.Webhook V0_42",
		"record.Webhook V0_43", "record.WebhookFields V0_11", "record.WebhookFields V0_42", "record.WebhookFields V0_43",
		"record.laterUser V0_19", "record.laterUser V0_42", "state.groupFields V0_19", "state.groupFields V0_5", "state.lossFields V0_11",
		"state.lossFields V0_43", "state.organizationFields V0_11", "state.organizationFields V0_2", "state.organizationFields V0_5",
		"state.organizationFields V0_5",
	},
}

// openLevel is the name of the level that unreleased work shares. It is empty until a change needs one.
const openLevel = "V0_44"

func TestLevels_releasedLevelsDoNotChange(t *testing.T) {
	for _, kind := range command.AllKinds() {
		want := uint64(levels.Max)
		for level, last := range releasedLevels.lastKind {
			if kind <= last {
				want = min(want, level)
			}
		}
		if kind.Level() != want {
			t.Errorf("kind %s has level %d, want %d; nodes of an older release halt on unknown kinds", kind, kind.Level(), want)
		}
	}
	got := slices.DeleteFunc(findLaterMethodCalls(t), func(call string) bool { return strings.HasSuffix(call, " "+openLevel) })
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
