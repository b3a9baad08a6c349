package fsmtest

import (
	"context"
	"errors"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const acme directory.OrganizationID = "acme"

func newCreateOrganizationCommand(slug string) *command.CreateOrganization {
	return &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: slug, Name: "The " + slug, Profile: directory.ProfileInterop, RootEmail: "root@" + slug + ".example",
	}}
}

func newLedger(t testing.TB, level uint64) *Ledger {
	t.Helper()
	return New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, level)
}

// acmeExists reports whether the organization acme exists. It also checks that View succeeds with every freshness
// setting.
func acmeExists(t *testing.T, l *Ledger, seq uint64) bool {
	t.Helper()
	found := false
	for _, f := range []state.Freshness{state.Local(), state.Confirmed(), state.AtLeast(seq)} {
		view, err := l.View(t.Context(), f)
		if err != nil {
			t.Fatal(err)
		}
		_, found = view.Organization(acme)
	}
	return found
}

func TestLedger_appliesCommandsAtClockTime(t *testing.T) {
	l := newLedger(t, levels.Max)
	noon := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	l.Stop(noon)
	l.Advance(time.Minute)
	result, err := l.Propose(t.Context(), command.Command{Organization: acme, Payload: newCreateOrganizationCommand("acme")})
	if err != nil || !acmeExists(t, l, result.Seq) {
		t.Fatalf("%+v, %v", result, err)
	}
	if result.Created != directory.Time(noon.Add(time.Minute).UnixMicro()) {
		t.Errorf("created at %d", result.Created)
	}
	_, err = l.Propose(t.Context(), command.Command{Organization: acme, Payload: newCreateOrganizationCommand("acme")})
	if directory.KindOf(err) != directory.KindConflict {
		t.Errorf("creating a duplicate: %v", err)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.View(canceled, state.AtLeast(result.Seq+10)); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("view at a future seq: %v", err)
	}
}

// An unavailable ledger rejects reads and writes, but MustApply still works.
func TestLedger_SetUnavailable(t *testing.T) {
	l := newLedger(t, levels.Max)
	l.SetUnavailable(true)
	_, viewErr := l.View(t.Context(), state.Local())
	_, proposeErr := l.Propose(t.Context(), command.Command{Organization: acme, Payload: newCreateOrganizationCommand("acme")})
	for _, err := range []error{viewErr, proposeErr} {
		if directory.KindOf(err) != directory.KindUnavailable || !errors.Is(err, errUnavailable) {
			t.Errorf("%v", err)
		}
	}
	l.MustApply(acme, newCreateOrganizationCommand("acme"))
	l.SetUnavailable(false)
	if !acmeExists(t, l, 0) {
		t.Error("the test's own write is lost")
	}
}

// Hooks can block a command or drop its response. A retry with the same request ID is applied only once.
func TestLedger_hooksInjectErrors(t *testing.T) {
	l := newLedger(t, levels.Max)
	c := command.Command{Organization: acme, RequestID: command.RequestID{1}, Payload: newCreateOrganizationCommand("acme")}
	injected := errors.New("fault")
	fail := func(command.Command) error { return injected }
	l.SetBeforeApplyHook(fail)
	if _, err := l.Propose(t.Context(), c); !errors.Is(err, injected) || acmeExists(t, l, 0) {
		t.Errorf("with a BeforeApply error: %v", err)
	}
	l.SetBeforeApplyHook(nil)
	l.SetAfterApplyHook(fail)
	if _, err := l.Propose(t.Context(), c); !errors.Is(err, injected) || !acmeExists(t, l, 0) {
		t.Errorf("with an AfterApply error: %v", err)
	}
	l.SetAfterApplyHook(nil)
	if result, err := l.Propose(t.Context(), c); err != nil || result.Seq == 0 {
		t.Errorf("retry: %+v, %v", result, err)
	}
}

// A ledger at an older level must reject commands that older nodes could not apply.
func TestLedger_rejectsCommandsAboveItsLevel(t *testing.T) {
	l := newLedger(t, 1)
	request := command.Command{Organization: acme, Payload: &command.PutConnectionRequest{}}
	if _, err := l.Propose(t.Context(), request); !errors.Is(err, errLevel) {
		t.Errorf("%v", err)
	}
	l.MustApply("", &command.RaiseLevel{Level: levels.V0_2})
	if _, err := l.Propose(t.Context(), request); errors.Is(err, errLevel) {
		t.Errorf("after the level was raised: %v", err)
	}
}
