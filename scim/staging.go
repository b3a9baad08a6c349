package scim

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// needsStaging reports whether a change of so many members has to be staged.
func needsStaging(members int) bool { return members > directory.MaxStagedIDs }

// proposeWithMembers proposes a command that changes members, all in one step. Those of a large change are brought to the ledger
// in parts before; the command then names the change instead of the members. A change that did not wait long enough is
// brought once more.
func (r *request) proposeWithMembers(ctx context.Context, add, remove []directory.ResourceID,
	propose func(add, remove []directory.ResourceID, staged directory.ChangeID) (command.Result, error)) (command.Result, error) {
	if !needsStaging(len(add) + len(remove)) {
		return propose(add, remove, directory.ChangeID{})
	}
	for isRetry := false; ; isRetry = true {
		change, err := r.stage(ctx, add, remove)
		if err != nil {
			return command.Result{}, err
		}
		result, err := propose(nil, nil, change)
		if isRetry || !isStagingExpired(err) {
			return result, err
		}
	}
}

// maxConcurrentParts is how many parts of a change are sent at a time: their order means nothing.
const maxConcurrentParts = 8

// stage brings a change of members to the ledger, where it does nothing by itself.
func (r *request) stage(ctx context.Context, add, remove []directory.ResourceID) (directory.ChangeID, error) {
	change, total := directory.ChangeID(seal.NewRequestID()), len(add)+len(remove)
	parts, ctx := errgroup.WithContext(ctx)
	parts.SetLimit(maxConcurrentParts)
	for len(add)+len(remove) > 0 && ctx.Err() == nil {
		part := command.StageMembers{Change: change}
		part.Add, add = splitAt(add, directory.MaxStagedIDs)
		part.Remove, remove = splitAt(remove, directory.MaxStagedIDs-len(part.Add))
		parts.Go(func() error { return r.proposePart(ctx, &part) })
	}
	return change, retryIfStagingFull(parts.Wait(), total)
}

// isStagingExpired tells that the ledger does not have a staged change any more.
func isStagingExpired(err error) bool {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	return ok && ledgerErr.Kind == directory.KindStale && ledgerErr.Field == "members"
}

// retryIfStagingFull tells a client to come back when its change would fit, were it not for others that wait.
func retryIfStagingFull(err error, members int) error {
	if directory.KindOf(err) == directory.KindTooLarge && members <= directory.MaxStagedNumbers {
		return directory.Unavailable(time.Duration(directory.StagedTTL)*time.Microsecond/4, err, "too many large changes of members wait")
	}
	return err
}

// splitAt splits a list after at most n items.
func splitAt[T any](list []T, n int) (head, tail []T) {
	n = min(n, len(list))
	return list[:n], list[n:]
}
