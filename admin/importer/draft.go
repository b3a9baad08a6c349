package importer

import (
	"context"
	"errors"
	"slices"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Draft stands in for the ledger during one request. It applies commands to a copy of a view and records them as steps
// for Commit to propose later. All steps must belong to the same organization.
type Draft struct {
	try          ledger.DryRunFunc
	baseSeq      uint64 // seq of the initial view
	view         *state.View
	organization directory.OrganizationID
	steps        []command.Payload
}

// NewDraft returns an empty draft based on view.
func NewDraft(view *state.View, try ledger.DryRunFunc) *Draft {
	return &Draft{try: try, baseSeq: view.Seq(), view: view}
}

// View implements state.Viewer.
func (d *Draft) View(context.Context, state.Freshness) (*state.View, error) { return d.view, nil }

// Propose implements command.Proposer.
func (d *Draft) Propose(_ context.Context, c command.Command) (command.Result, error) {
	return d.apply(c.Organization, c.Payload)
}

func (d *Draft) apply(org directory.OrganizationID, step command.Payload) (command.Result, error) {
	result, next := d.try(d.view, command.Command{Organization: org, Payload: &command.Import{Steps: []command.Payload{step}}})
	if result.Changed {
		d.clearDraftVersion(step)
		d.view, d.organization, d.steps = next, org, append(d.steps, step)
	}
	return result, result.Err()
}

// clearDraftVersion clears a step's expected version if that version came from an earlier step in the draft. Such a
// version is meaningless in the real ledger, which will assign a different one.
func (d *Draft) clearDraftVersion(step command.Payload) {
	var expected *uint64
	switch step := step.(type) {
	case *command.UpdateOrganization:
		expected = &step.ExpectVersion
	case *command.ReplaceUser:
		expected = &step.ExpectVersion
	}
	if expected != nil && *expected > d.baseSeq {
		*expected = 0
	}
}

// ApplyRow calls apply to import one row, and returns the row's outcome. If the row is rejected, its steps are rolled
// back and the outcome contains the reason. Other errors are returned to the caller.
func (d *Draft) ApplyRow(apply func(*api.ImportOutcome) error) (api.ImportOutcome, error) {
	before := *d
	var row api.ImportOutcome
	err := apply(&row)
	refusal, refused := errors.AsType[*directory.Error](err)
	switch {
	case refused && refusal.Kind != directory.KindUnavailable && refusal.Kind != directory.KindInternal:
		*d = before
		return api.ImportOutcome{Outcome: api.ImportRefused, Notes: []string{refusal.Detail}}, nil
	case row.Outcome != "":
	case len(d.steps) > len(before.steps):
		row.Outcome = api.ImportCompleted
	default:
		row.Outcome = api.ImportUnchanged
	}
	return row, err
}

// Commit proposes the recorded steps in batches. Each batch fits in one log entry. If the ledger rejects a step because
// the data has changed since the draft was created, the error is KindStale. Earlier steps remain applied.
func (d *Draft) Commit(ctx context.Context, target ledger.Ledger, actor string) error {
	for remaining := d.steps; len(remaining) > 0; {
		steps := remaining[:nextBatchSize(remaining)]
		result, err := target.ProposeCommand(ctx, command.Command{
			Organization: d.organization, Actor: actor, Payload: &command.Import{Steps: steps},
		})
		switch kind := directory.KindOf(err); {
		case kind == directory.KindConflict, kind == directory.KindNotFound, err == nil && result.Version < uint64(len(steps)):
			return directory.Errorf(directory.KindStale, "", "the organization was modified during the import")
		case err != nil:
			return err
		}
		remaining = remaining[len(steps):]
	}
	return nil
}

// nextBatchSize returns how many steps from the start of the list can be sent in one command.
func nextBatchSize(steps []command.Payload) int {
	size := 0
	for i, step := range steps {
		size += len((&command.Command{Payload: step}).Encode())
		if i > 0 && (needsSeparateCommand(step) || needsSeparateCommand(steps[0]) || size > command.MaxEntryBytes ||
			i == command.MaxImportSteps) {
			return i
		}
	}
	return len(steps)
}

// needsSeparateCommand reports whether a step must be proposed separately, so that it gets its own audit log entry.
func needsSeparateCommand(step command.Payload) bool {
	switch step := step.(type) {
	case *command.CreateOrganization, *command.UpdateOrganization, *command.PutConnection, *command.CreateToken,
		*command.PutSCIMPath:
		return true
	case *command.ChangeGrants:
		return slices.ContainsFunc(step.Put, func(g command.Grant) bool { return g.Role == directory.RoleOwner })
	}
	return false
}
