package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/move"
	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
)

func (w *world) savedCopyPaths() []string {
	files, _ := filepath.Glob(filepath.Join(w.backupDir.Path, "*.deleted*"))
	return files
}

func TestDelete_canBeUndoneWithoutDataLoss(t *testing.T) {
	for _, older := range []bool{false, true} {
		w := newWorld(t)
		in := api.Recovery{Backup: w.takeBackup()}
		if !older {
			in.Backup = ""
		}
		w.MustApply(acme, newCreateUserCommand("late", directory.SourceSCIM))
		w.MustApply(acme, &command.DeleteUser{ID: "bob"})
		w.MustApply(acme, &command.PutSetupLink{
			Email: "ann@acme.example", Handle: "ann", Hash: directory.Hash{8},
			Expires: w.view().Timestamp() + directory.MaxEnrollmentLinkTTL,
		})
		before := w.describeState()
		audit := slices.Collect(w.organization().AuditRowsFrom(0))
		w.deleteOrganization()
		if done := w.restore(in); len(done.Doubts) != 0 {
			t.Errorf("unexpected warnings: %q", done.Doubts)
		}
		w.wantState(before)
		after := slices.Collect(w.organization().AuditRowsFrom(0))
		if len(after) != len(audit)+1 || after[len(audit)-1].Hash() != audit[len(audit)-1].Hash() {
			t.Errorf("the audit log has %d rows, and had %d before the deletion", len(after), len(audit))
		}
		if held, ok := w.organization().Credentials("ann@acme.example"); !ok || len(held.Links) != 1 {
			t.Error("the invitation link is missing")
		}
		w.MustApply(acme, newCreateUserCommand("next", directory.SourceSCIM)) // The restored organization is not frozen.
	}
}

func TestRecover_canBeUndoneAfterRestoringDeletedOrganization(t *testing.T) {
	w := newWorld(t)
	before, name := w.describeState(), w.takeBackup()
	w.changeEveryResource()
	ruined := w.describeState()
	w.deleteOrganization()
	done := w.restore(api.Recovery{Backup: name, ExtraIDs: []string{"token", "client", "entra"}})
	w.wantState(before)
	w.undo(done)
	w.wantState(ruined)
}

func TestRecover_choosesValidUnusedSlug(t *testing.T) {
	long := strings.Repeat("x", maxSlug)
	for want, taken := range map[string][]string{
		"harbour-restored":        {"harbour"},
		"harbour-restored-3":      {"harbour", "harbour-restored", "harbour-restored-2"},
		long[:54] + "-restored":   {long},
		long[:52] + "-restored-2": {long, long[:54] + "-restored"},
	} {
		w := newWorld(t)
		w.changeSettings(func(s *settings) { s.Slug = taken[0] })
		w.deleteOrganization()
		for _, slug := range taken {
			w.MustApply(directory.OrganizationID(slug), &command.CreateOrganization{
				OrganizationFields: command.OrganizationFields{Slug: slug, Name: "Other"},
			})
		}
		if _, err := w.runRecovery(t.Context(), asOperator, api.Recovery{}); err != nil {
			t.Fatalf("with %q taken: %v", taken, err)
		}
		if got := w.organization().Record().Slug; got != want {
			t.Errorf("the slug is %q, want %q", got, want)
		}
	}
}

func TestRecover_findsDeletedOrganizationBySlug(t *testing.T) {
	w := newWorld(t)
	w.changeSettings(func(s *settings) { s.Slug = "harbour" })
	call := api.Call{Organization: "harbour", Caller: asOperator.Caller}
	if _, err := w.runRecovery(t.Context(), call, api.Recovery{}); directory.KindOf(err) != directory.KindInvalid {
		t.Errorf("before the deletion: %v", err)
	}
	before := w.describeState()
	w.deleteOrganization()
	if _, err := w.runRecovery(t.Context(), call, api.Recovery{}); err != nil {
		t.Fatal(err)
	}
	w.wantState(before)
}

func TestRecover_invalidatesFeedCursorAtLogEntry(t *testing.T) {
	w := newWorld(t)
	feed := events.New(w.Ledger)
	want := events.ReadOptions{Size: 1000, Logs: true}
	page, err := feed.ReadAfter(t.Context(), asOperator, directory.EventPosition{}, want)
	if err != nil || page.Events[len(page.Events)-1].Log == nil {
		t.Fatalf("the feed does not end with a log entry: %v", err)
	}
	w.applyAsIdP(&command.DeleteUser{ID: "bob"})
	w.deleteOrganization()
	w.restore(api.Recovery{})
	if _, err := feed.ReadAfter(t.Context(), asOperator, page.Next, want); directory.KindOf(err) != directory.KindGone {
		t.Errorf("continuing the feed returned %v", err)
	}
	all, err := feed.ReadAfter(t.Context(), asOperator, directory.EventPosition{}, want)
	if err != nil || !slices.ContainsFunc(all.Events, func(e events.PositionedEvent) bool { return e.ID == events.FormatCursor(page.Next) }) {
		t.Errorf("the feed has lost a log entry from before the deletion: %v", err)
	}
}

func TestDelete_copyExcludesOtherOrganizations(t *testing.T) {
	w := newWorld(t)
	w.MustApply("other", &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "marker", Name: "marker"},
	})
	w.MustApply("other", &command.PutWebhook{
		ID: "theirs", WebhookFields: directory.WebhookFields{Name: "marker", URL: "https://app.example"},
	})
	w.deleteOrganization()
	content, err := os.ReadFile(w.savedCopyPaths()[0])
	if err != nil || bytes.Contains(content, []byte("marker")) || !bytes.Contains(content, []byte("ann@acme.example")) {
		t.Errorf("the copy contains %q, %v", content, err)
	}
	if backups, err := w.handleListBackups(t.Context(), asOperator, api.None{}); err != nil || len(backups.Backups) != 0 {
		t.Errorf("the backups are %v, %v", backups, err)
	}
}

func TestDelete_rejectsWritesWhileSavingCopy(t *testing.T) {
	w := newWorld(t)
	var refusal error
	w.Write = func(to io.Writer, view *state.View) error {
		_, refusal = w.Service.Propose(context.Background(), asOperator, newCreateUserCommand("late", directory.SourceSCIM))
		return view.WriteSnapshot(to)
	}
	if w.deleteOrganization(); directory.KindOf(refusal) != directory.KindUnavailable {
		t.Errorf("a write returned %v", refusal)
	}
}

func TestDelete_savesNewCopyAfterFreezeExpires(t *testing.T) {
	w := newWorld(t)
	saved := 0
	w.Write = func(to io.Writer, view *state.View) (err error) {
		if saved++; saved == 1 {
			w.Advance(time.Minute)
			_, err = w.Service.Propose(context.Background(), asOperator, newCreateUserCommand("late", directory.SourceSCIM))
		}
		return errors.Join(err, view.WriteSnapshot(to))
	}
	w.deleteOrganization()
	if w.restore(api.Recovery{}); !w.user("late").Active {
		t.Error("an acknowledged write is lost")
	}
}

func TestDelete_crashLeavesOrganizationUsable(t *testing.T) {
	w := newWorld(t)
	crash := func() {
		w.SetBeforeApplyHook(func(c command.Command) error {
			if c.Payload.Kind() == command.KindDeleteOrganization {
				return errors.New("the node has crashed")
			}
			return nil
		})
		if err := w.Delete(t.Context(), asOperator, api.OrganizationDeletion{}); err == nil {
			t.Fatal("no error")
		}
		w.SetBeforeApplyHook(nil)
	}
	crash()
	w.Advance(time.Minute)
	w.MustApply(acme, newCreateUserCommand("late", directory.SourceSCIM))
	crash()
	w.deleteOrganization()
	if w.restore(api.Recovery{}); !w.user("late").Active {
		t.Error("an acknowledged write is lost")
	}
}

// quietViewer makes a region appear to be in quiet mode, as after a restore from a backup.
type quietViewer struct{ state.Viewer }

func (q quietViewer) View(ctx context.Context, f state.Freshness) (*state.View, error) {
	view, err := q.Viewer.View(ctx, f)
	if err != nil {
		return nil, err
	}
	return view.WithQuietSince(1), nil
}

func TestRecover_keepsSecurityChangesIfCopyIsMissing(t *testing.T) {
	for name, remove := range map[string]func(w *world){
		"the copy fails": func(w *world) {
			w.Write = func(io.Writer, *state.View) error { return errors.New("no space left") }
			if err := w.Delete(w.t.Context(), asOperator, api.OrganizationDeletion{AllowNoCopy: true}); err != nil {
				w.t.Fatal(err)
			}
		},
		"quiet mode": func(w *world) {
			w.Viewer = quietViewer{w.Ledger}
			w.deleteOrganization()
			w.Viewer = w.Ledger
		},
		"the copy has expired": func(w *world) {
			w.deleteOrganization()
			if err := os.Remove(w.savedCopyPaths()[0]); err != nil {
				w.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			before, backup := w.describeState(), w.takeBackup()
			w.tightenSecurity()
			w.MustApply(acme, newCreateUserCommand("late", directory.SourceSCIM))
			if remove(w); len(w.savedCopyPaths()) != 0 {
				t.Errorf("unexpected copies: %q", w.savedCopyPaths())
			}
			if _, err := w.runRecovery(t.Context(), asOperator, api.Recovery{}); err == nil {
				t.Error("the organization was restored without a backup")
			}
			done := w.restore(api.Recovery{Backup: backup})
			w.wantHeldBackByLock(done, "sign_in.require_sso", "withheld_attributes:title")
			for _, want := range []string{
				"group memberships", "is suspended", "webhooks", "added after the backup (1 in total)", "(1 in total) are restored as deactivated",
			} {
				if !strings.Contains(strings.Join(done.Doubts, "\n"), want) {
					t.Errorf("no warning about %q in %q", want, done.Doubts)
				}
			}
			w.unlock(backup, "sign_in.require_sso", "withheld_attributes:title")
			w.wantState(before)
		})
	}
}

func TestRecover_requiresOptInForSensitiveItemsDeletedByV0_11(t *testing.T) {
	w := newWorldAtLevel(t, levels.V0_11)
	w.changeWebhook(func(h *command.PutWebhook) { h.Attributes = []string{"title"} })
	before, name := w.describeState(), w.takeBackup()
	w.MustApply(acme, &command.DeleteOrganization{})
	w.MustApply("", &command.RaiseLevel{Level: levels.Max})
	done := w.restore(api.Recovery{Backup: name})
	unknown := []string{"acme.example", "ann", "sign_in.require_sso", "withheld_attributes:title"}
	w.wantHeldBackByLock(done, unknown...)
	w.unlock(name, unknown...)
	w.wantState(before)
}

// The backup is migrated, but v0.5 did not record who was erased after it.
func TestRecover_rejectsBackupFromBeforeErasureRecords(t *testing.T) {
	w := newWorldAtLevel(t, levels.V0_5)
	name := w.takeBackup()
	w.MustApply(acme, &command.DeleteUser{ID: "bob", Erase: true})
	w.MustApply("", &command.RaiseLevel{Level: levels.Max})
	w.MustApply(acme, &command.DeleteOrganization{})
	if _, err := w.runRecovery(t.Context(), asOperator, api.Recovery{Backup: name}); !strings.Contains(fmt.Sprint(err), "may contain erased users") {
		t.Errorf("recover returned %v", err)
	}
}

// The nodes of the previous release could not read an archive of a newer level.
func TestRecover_recreatesOrganizationFromOldBackupDuringRollingUpgrade(t *testing.T) {
	w := newWorldAtLevel(t, levels.V0_19)
	name := w.takeBackup()
	w.MustApply("", &command.RaiseLevel{Level: levels.Previous})
	w.MustApply(acme, &command.DeleteOrganization{})
	if w.restore(api.Recovery{Backup: name}); !w.user("bob").Active {
		t.Error("the user was not restored")
	}
}

func TestRecover_failsIfCopyIsUnreadable(t *testing.T) {
	w := newWorld(t)
	name := w.takeBackup()
	w.deleteOrganization()
	if err := os.Truncate(w.savedCopyPaths()[0], 100); err != nil {
		t.Fatal(err)
	}
	if _, err := w.runRecovery(t.Context(), asOperator,
		api.Recovery{Backup: name}); directory.KindOf(err) != directory.KindConflict || w.organization() != nil {
		t.Errorf("recover returned %v", err)
	}
}

func TestRecover_rejectsBackupOfTestCopy(t *testing.T) {
	w := newWorld(t)
	original := w.view()
	w.replaceWithArchive(original, state.ForTestCopy, directory.ArrivalCopied)
	name := w.takeBackup()
	w.restore(api.Recovery{Backup: name})
	w.replaceWithArchive(original, state.ForSameHost, directory.ArrivalMoved)
	wantConflict := func(when string) {
		if _, err := w.runRecovery(t.Context(), asOperator,
			api.Recovery{Backup: name, RemoveNewer: true}); directory.KindOf(err) != directory.KindConflict {
			t.Errorf("%s: %v", when, err)
		}
	}
	wantConflict("live")
	w.deleteOrganization()
	wantConflict("deleted")
	w.restore(api.Recovery{})
	w.MustApply(acme, &command.DeleteOrganization{})
	wantConflict("deleted without a copy")
}

func TestDelete_failsIfTheCopyCannotBeSaved(t *testing.T) {
	w := newWorld(t)
	var log strings.Builder
	w.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	w.Write = func(io.Writer, *state.View) error { return errors.New("no space left") }
	err := w.Delete(t.Context(), asOperator, api.OrganizationDeletion{})
	if directory.KindOf(err) != directory.KindUnavailable || !strings.Contains(err.Error(), "--allow-no-copy") || w.organization() == nil {
		t.Fatalf("the deletion returned %v", err)
	}
	if !strings.Contains(log.String(), "organization=acme") || !strings.Contains(log.String(), "no space left") {
		t.Errorf("unexpected log output: %q", log.String())
	}
	w.applyAsIdP(&command.DeleteUser{ID: "bob"}) // The organization is no longer frozen.
}

func TestDelete_savesACopyEvenIfItIsWaived(t *testing.T) {
	w := newWorld(t)
	if err := w.Delete(t.Context(), asOperator, api.OrganizationDeletion{AllowNoCopy: true}); err != nil || len(w.savedCopyPaths()) != 1 {
		t.Errorf("the deletion returned %v, and saved %q", err, w.savedCopyPaths())
	}
}

func TestDelete_savesNewCopyAfterAFailedDeletionEndsTheFreeze(t *testing.T) {
	w := newWorld(t)
	saved := 0
	w.Write = func(to io.Writer, view *state.View) error {
		if saved++; saved == 1 {
			w.MustApply(acme, &command.FreezeOrganization{End: true})
			w.MustApply(acme, newCreateUserCommand("late", directory.SourceSCIM))
		}
		return view.WriteSnapshot(to)
	}
	w.deleteOrganization()
	if w.restore(api.Recovery{}); !w.user("late").Active {
		t.Error("an acknowledged write is lost")
	}
}

func TestRecover_requiresBackupIfCopyExpired(t *testing.T) {
	w := newWorld(t)
	w.deleteOrganization()
	if err := os.Remove(w.savedCopyPaths()[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := w.runRecovery(t.Context(), asOperator, api.Recovery{}); err == nil ||
		!strings.Contains(err.Error(), "specify a backup") {
		t.Errorf("recover returned %v", err)
	}
}

func TestRecover_reportsDeletedRole(t *testing.T) {
	w := newWorld(t)
	w.MustApply("", &command.PutRole{ID: "auditor", RoleFields: directory.RoleFields{Name: "Auditor"}})
	w.MustApply(acme, &command.ChangeGrants{
		Put: []command.Grant{{User: "ann", Role: "auditor"}, {User: "cat", Role: "auditor"}},
	})
	w.deleteOrganization()
	w.MustApply("", &command.DeleteRole{ID: "auditor"})
	if steps := w.restore(api.Recovery{}).Steps; len(steps) != 2 || steps[1].ID != "auditor" ||
		steps[1].Outcome != outcomeSkipped {
		t.Errorf("the steps are %+v", steps)
	}
}

func TestRecover_skipsErasedPersonInOldCopy(t *testing.T) {
	for _, withCopy := range []bool{false, true} {
		w := newWorld(t)
		w.deleteOrganization()
		earlier := w.restore(api.Recovery{}).Backup.Name
		w.MustApply(acme, &command.MoveUser{
			ID: "ann", UserFields: newCreateUserCommand("annie", directory.SourceInvited).UserFields,
		})
		w.MustApply(acme, &command.DeleteUser{ID: "ann"})
		w.MustApply(acme, &command.EraseUser{ID: "ann"})
		if withCopy {
			w.deleteOrganization()
		} else {
			w.MustApply(acme, &command.DeleteOrganization{})
		}
		w.restore(api.Recovery{Backup: earlier, ExtraIDs: []string{"ann"}})
		var archive bytes.Buffer
		if err := w.view().WriteArchive(&archive, w.organization(), state.ForSameHost); err != nil {
			t.Fatal(err)
		}
		for _, address := range []string{"ann@acme.example", "annie@acme.example"} {
			if bytes.Contains(archive.Bytes(), []byte(address)) {
				t.Errorf("with a copy %t: the organization has %s", withCopy, address)
			}
		}
	}
}

// replaceWithArchive deletes the organization without a copy, and imports its state from a view.
func (w *world) replaceWithArchive(from *state.View, purpose state.ArchivePurpose, kind directory.ArrivalKind) {
	w.t.Helper()
	w.MustApply(acme, &command.DeleteOrganization{})
	o, _ := from.Organization(acme)
	parts, err := move.SplitArchive(from, o, purpose, func(id directory.PartID, content []byte) error {
		w.MustApply(acme, &command.StagePart{ID: id, Content: string(content)})
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	w.MustApply(acme, &command.Arrive{Reason: kind, Parts: parts})
}
