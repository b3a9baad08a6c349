package importer

import (
	"context"
	"errors"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// StepFunc applies one step of an import to a fork of a view. See fsm.DryRunImportStep.
type StepFunc = func(*state.State, directory.OrganizationID, command.Payload) command.Result

// Draft stands in for the ledger during one request. It applies commands to a fork of a view and records them as steps
// for Commit to propose later. All steps must belong to the same organization.
//
// The steps modify the fork in place, because a view for each step would copy a path of every tree that the step writes.
type Draft struct {
	try          StepFunc
	fork         *state.State
	organization directory.OrganizationID
	steps        []command.Payload
	rowEnds      []int       // for each row, the index after its last step
	base         *state.View // the initial view
	checkpoint   checkpoint  // never later than the start of the current row
}

// checkpoint is the state of a draft after a number of steps.
type checkpoint struct {
	view  *state.View
	steps int
}

// NewDraft returns an empty draft based on view.
func NewDraft(view *state.View, try StepFunc) *Draft {
	return &Draft{try: try, base: view, fork: view.Fork(), checkpoint: checkpoint{view: view}}
}

// View implements state.Viewer.
func (d *Draft) View(context.Context, state.Freshness) (*state.View, error) {
	return d.fork.Publish(), nil
}

// Propose implements command.Proposer.
func (d *Draft) Propose(_ context.Context, c command.Command) (command.Result, error) {
	return d.apply(c.Organization, c.Payload)
}

// apply applies a step, and records it if it has changed something.
func (d *Draft) apply(org directory.OrganizationID, step command.Payload) (command.Result, error) {
	result := d.try(d.fork, org, step)
	switch {
	case result.Error != nil: // A refusal writes nothing.
		return result, result.Error
	case !result.Changed: // The step will not be proposed, so later steps must not see anything that it has cleaned up.
		return result, d.rollBack(len(d.steps))
	}
	d.clearDraftVersion(step)
	d.organization, d.steps = org, append(d.steps, step)
	return result, nil
}

// rollBack returns to the state after the first n steps, by repeating the steps since the checkpoint. It moves the checkpoint
// to the end of the last complete row, so that the steps of such rows are repeated only once.
func (d *Draft) rollBack(n int) error {
	d.fork, d.steps = d.checkpoint.view.Fork(), d.steps[:n]
	for i := d.checkpoint.steps; i < n; i++ {
		if result := d.try(d.fork, d.organization, d.steps[i]); result.Error != nil {
			return directory.Errorf(directory.KindInternal, "", "cannot repeat a step of the import: %v", result.Error)
		}
		if len(d.rowEnds) > 0 && d.rowEnds[len(d.rowEnds)-1] == i+1 {
			d.checkpoint = checkpoint{d.fork.Publish(), i + 1}
		}
	}
	return nil
}

// clearDraftVersion clears a step's expected version if that version came from an earlier step in the draft. Such a
// version is meaningless in the real ledger, which will assign a different one.
func (d *Draft) clearDraftVersion(step command.Payload) {
	var expected *uint64
	switch step := step.(type) {
	case *command.UpdateOrganization:
		expected = &step.ExpectVersion
	case *command.PutLegacy:
		expected = &step.ExpectVersion
	case *command.ReplaceUser:
		expected = &step.ExpectVersion
	}
	if expected != nil && *expected > d.base.Seq() {
		*expected = 0
	}
}

// keepCreationTime makes a connection that the draft has created get the same creation time in the ledger.
func (d *Draft) keepCreationTime(c *directory.Connection) {
	for _, step := range d.steps {
		if put, ok := step.(*command.PutConnection); ok && put.ID == c.ID {
			put.Created = c.Created
		}
	}
}

// ApplyRow calls apply to import one row, and returns the row's outcome. If the row is rejected, its steps are rolled
// back and the outcome contains the reason. Other errors are returned to the caller.
func (d *Draft) ApplyRow(apply func(*api.ImportOutcome) error) (api.ImportOutcome, error) {
	before := len(d.steps)
	var row api.ImportOutcome
	err := apply(&row)
	refusal, refused := errors.AsType[*directory.Error](err)
	switch {
	case refused && refusal.Kind != directory.KindUnavailable && refusal.Kind != directory.KindInternal:
		if err = nil; len(d.steps) > before {
			err = d.rollBack(before)
		}
		return api.ImportOutcome{Outcome: api.ImportRefused, Notes: []string{refusal.Detail}}, err
	case row.Outcome != "":
	case len(d.steps) > before:
		row.Outcome = api.ImportCompleted
	default:
		row.Outcome = api.ImportUnchanged
	}
	d.rowEnds = append(d.rowEnds, len(d.steps))
	return row, err
}

// Commit proposes the recorded steps in batches. Each batch fits in one log entry. If the ledger rejects a step because
// the data has changed since the draft was created, the error is KindStale. Earlier steps remain applied.
func (d *Draft) Commit(ctx context.Context, target ledger.Ledger, actor string) error {
	for start := 0; start < len(d.steps); {
		steps := d.steps[start:d.batchEnd(start)]
		result, err := target.ProposeCommand(ctx, command.Command{
			Organization: d.organization, Actor: actor, Payload: &command.Import{Steps: steps},
		})
		switch kind := directory.KindOf(err); {
		case kind == directory.KindConflict, kind == directory.KindNotFound, err == nil && result.Version < uint64(len(steps)):
			return directory.Errorf(directory.KindStale, "", "the organization was modified during the import")
		case err != nil:
			return err
		}
		start += len(steps)
	}
	return nil
}

// preferredBatchSteps limits how long one command delays the writes of other organizations.
const preferredBatchSteps = 256

// maxBatchSteps returns the maximum number of steps in a command. Each command adds an entry to the audit log, and a full
// log drops its oldest entries. Batches are therefore as large as possible once the log is half full.
func (d *Draft) maxBatchSteps() int {
	if o, ok := d.base.Organization(d.organization); ok {
		if last := o.LastAuditRow(directory.ChainOther); last != nil && last.Number >= directory.MaxAuditRows/2 {
			return command.MaxImportSteps
		}
	}
	return preferredBatchSteps
}

// batchEnd returns the index after the last step of the batch that begins at start. If possible, a full batch ends with a
// complete row. Otherwise, the event for a new user could lack the reference ID, which a later step sets.
func (d *Draft) batchEnd(start int) int {
	size, maxSteps := 0, d.maxBatchSteps()
	for i := start; i < len(d.steps); i++ {
		size += len((&command.Command{Payload: d.steps[i]}).Encode())
		switch {
		case i == start:
		case needsSeparateCommand(d.steps[i]) || needsSeparateCommand(d.steps[start]):
			return i
		case size > command.MaxEntryBytes || i-start == maxSteps:
			if rows, _ := slices.BinarySearch(d.rowEnds, i+1); rows > 0 && d.rowEnds[rows-1] > start {
				return d.rowEnds[rows-1]
			}
			return i
		}
	}
	return len(d.steps)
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
