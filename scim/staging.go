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

// needsStaging reports whether a change that affects this many members is too large for one command.
func needsStaging(members int) bool { return members > directory.MaxStagedIDs }

// proposeWithMembers changes a group's members atomically. It calls the given function to propose the command. A large
// change is first staged in the ledger in several parts. The command then refers to the staged change instead of
// listing the members. If the staged change expires before the command is applied, staging is retried once.
func (r *request) proposeWithMembers(ctx context.Context, add, remove []directory.ResourceID,
	propose func(add, remove []directory.ResourceID, staged directory.ChangeID) (command.Result, error)) (command.Result, error) {
	if !needsStaging(len(add) + len(remove)) {
		return propose(add, remove, directory.ChangeID{})
	}
	for isRetry := false; ; isRetry = true {
		change, err := r.stageMembershipChange(ctx, add, remove)
		if err != nil {
			return command.Result{}, err
		}
		result, err := propose(nil, nil, change)
		if isRetry || !isStagingExpired(err) {
			return result, err
		}
	}
}

// maxConcurrentParts limits how many parts of a staged change are proposed at the same time. The order of the parts
// does not matter.
const maxConcurrentParts = 8

// stageMembershipChange stores a membership change in the ledger. The change has no effect until a command refers to
// the returned ID.
func (r *request) stageMembershipChange(ctx context.Context, add, remove []directory.ResourceID) (directory.ChangeID, error) {
	change := directory.ChangeID(seal.NewRequestID())
	total := len(add) + len(remove)
	parts, ctx := errgroup.WithContext(ctx)
	parts.SetLimit(maxConcurrentParts)
	for len(add)+len(remove) > 0 && ctx.Err() == nil {
		part := command.StageMembers{Change: change}
		part.Add, add = splitAt(add, directory.MaxStagedIDs)
		part.Remove, remove = splitAt(remove, directory.MaxStagedIDs-len(part.Add))
		parts.Go(func() error { return r.proposeWithoutLogEntry(ctx, &part) })
	}
	return change, markRetryableIfStagingFull(parts.Wait(), total)
}

// isStagingExpired reports whether err means that the ledger no longer has a staged change.
func isStagingExpired(err error) bool {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	return ok && ledgerErr.Kind == directory.KindStale && ledgerErr.Field == "members"
}

// markRetryableIfStagingFull converts err to a temporary error if the staging area is full because of other changes. It returns
// any other error unchanged.
func markRetryableIfStagingFull(err error, members int) error {
	if directory.KindOf(err) == directory.KindTooLarge && members <= directory.MaxStagedNumbers {
		return directory.Unavailable(time.Duration(directory.StagedTTL)*time.Microsecond/4, err,
			"too many large group membership changes are in progress")
	}
	return err
}

// splitAt splits list after at most n items.
func splitAt[T any](list []T, n int) (head, tail []T) {
	n = min(n, len(list))
	return list[:n], list[n:]
}
