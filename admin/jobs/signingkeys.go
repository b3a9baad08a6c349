package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// signingKeys creates a signing key if there is none, or if the newest is old. If several are created for the same rotation, the ledger
// accepts one.
type signingKeys struct{ Deps }

func (k signingKeys) run(ctx context.Context) error {
	view, err := k.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("look for signing keys: %w", err)
	}
	var errs []error
	for _, use := range directory.KeyUses() {
		newest, due := rotationDue(view.SigningKeys(use), k.Now())
		if !due || view.Level() < command.KeyUseLevel(use) { // members of an older release could not apply it
			continue
		}
		if err := k.createKey(ctx, use, newest); err != nil {
			errs = append(errs, fmt.Errorf("make a signing key for %s: %w", use, err))
		}
	}
	return errors.Join(errs...)
}

// rotationDue reports whether a new key is due, and returns the id of the newest. Keys are sorted oldest first.
func rotationDue(keys []*directory.SigningKey, now time.Time) (newest string, due bool) {
	if len(keys) == 0 {
		return "", true
	}
	last := keys[len(keys)-1]
	return last.ID, toLedgerTime(now) >= last.Created+last.Use.RotationInterval()
}

func (k signingKeys) createKey(ctx context.Context, use directory.KeyUse, newest string) error {
	key, err := k.NewKey(use, newest)
	if err != nil {
		return err
	}
	err = k.propose(ctx, "", key)
	if directory.KindOf(err) == directory.KindStale {
		return nil // another leader was first
	}
	return err
}
