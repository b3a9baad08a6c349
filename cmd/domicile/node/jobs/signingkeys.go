package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// signingKeyJob is the job that creates a signing key if none exists or if the newest key is due for rotation. If several
// leaders create a key for the same rotation, the ledger accepts only one of the keys.
type signingKeyJob struct{ Deps }

func (k signingKeyJob) run(ctx context.Context) error {
	view, err := k.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("cannot read signing keys: %w", err)
	}
	var errs []error
	for _, use := range directory.AllKeyUses() {
		newest, due := checkRotationDue(view.SigningKeys(use), k.Now())
		if !due {
			continue
		}
		if err := k.createKey(ctx, use, newest); err != nil {
			errs = append(errs, fmt.Errorf("cannot create a signing key for %s: %w", use, err))
		}
	}
	return errors.Join(errs...)
}

// checkRotationDue returns the ID of the newest key and reports whether a new key is needed. The keys must be sorted oldest
// first.
func checkRotationDue(keys []*directory.SigningKey, now time.Time) (newest string, due bool) {
	if len(keys) == 0 {
		return "", true
	}
	last := keys[len(keys)-1]
	return last.ID, toLedgerTime(now) >= last.Created+last.Use.RotationInterval()
}

func (k signingKeyJob) createKey(ctx context.Context, use directory.KeyUse, newest string) error {
	key, err := k.NewKey(use, newest)
	if err != nil {
		return err
	}
	err = k.propose(ctx, "", key)
	if directory.KindOf(err) == directory.KindStale {
		return nil // another leader created the key first
	}
	return err
}
