package jobs

import (
	"context"
	"errors"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
)

// stoppedKeyJob is the job that tells owners about API keys and setup links whose holder has left. A role can expire without a
// command, so the ledger cannot notice this by itself.
type stoppedKeyJob struct{ Deps }

func (j stoppedKeyJob) run(ctx context.Context) error {
	view, err := j.Viewer.View(ctx, state.Local()) // A stale view is safe, because the ledger announces each change once.
	if err != nil {
		return fmt.Errorf("cannot check for stopped keys: %w", err)
	}
	now := toLedgerTime(j.Now())
	var errs []error
	var last directory.OrganizationID // The keys are in order of organization.
	for key := range view.AllKeys() {
		id := key.Organization
		if id == last || view.LatestMove(id).CheckWritable() != nil || !view.IsKeyStatusUnannounced(key, now) {
			continue
		}
		if last = id; !j.IsLeader() {
			return nil // The new leader takes over.
		}
		if err := j.propose(ctx, id, new(command.AnnounceKeys)); err != nil {
			errs = append(errs, fmt.Errorf("cannot announce the stopped keys of organization %s: %w", id, err))
		}
	}
	return errors.Join(errs...)
}

// listInactiveKeys returns a fact for each key or setup link that has stopped or will stop.
func (c emailComposer) listInactiveKeys(view *state.View, m *directory.Message) (facts []mail.Fact) {
	now := max(m.At, view.Timestamp())
	for _, key := range view.InactiveKeys(m.Organization, now) {
		title := c.Text("Stopped API key")
		if key.Kind == directory.KeySetupLink {
			title = c.Text("Stopped setup link")
		} else if view.KeyStatus(key, now) == directory.KeyStopping {
			title = c.Text("Stops on %s", c.FormatDate(min(key.GraceEnds, key.Expires).UTC()))
		}
		facts = append(facts, mail.Fact{Title: title, Text: key.Name})
	}
	return facts
}
