package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func countAttempt(tx *txn, cmd *command.CountAttempt) (command.Result, *directory.Error) {
	if refusal := validateAttempt(tx, cmd); refusal != nil {
		return command.Result{}, refusal
	}
	if cmd.Void {
		return command.Result{}, nil
	}
	counted := make([]directory.AttemptCounter, len(cmd.Counts))
	newKeys := 0
	for i, count := range cmd.Counts {
		next := directory.AttemptCounter{Key: count.Key, Expires: cmd.Expires}
		if current, ok := tx.state.AttemptCounter(count.Key); !ok {
			newKeys++
		} else if !current.Expired(tx.now) {
			next = *current
		}
		if next.Tries >= count.Limit {
			return command.Result{}, tooManyAttemptsError()
		}
		next.Tries++
		counted[i] = next
	}
	if newKeys > 0 && state.Attempts.Count(tx.state)+newKeys > directory.MaxAttempts {
		return command.Result{}, tooManyAttemptsError()
	}
	for i := range counted {
		state.Attempts.Put(tx.state, &counted[i])
	}
	return tx.resultForChange(tx.now), nil
}

func tooManyAttemptsError() *directory.Error {
	return directory.Errorf(directory.KindTooLarge, "attempts", "too many attempts")
}

// validateAttempt validates a CountAttempt command: its expiry time, the number of counters and each counter's limit.
// It also rejects duplicate counter keys.
func validateAttempt(tx *txn, cmd *command.CountAttempt) *directory.Error {
	if len(cmd.Counts) < 1 || len(cmd.Counts) > directory.MaxAttemptCounts {
		return directory.Errorf(directory.KindInvalid, "counts",
			"an attempt must specify between 1 and %d counter keys",
			directory.MaxAttemptCounts)
	}
	if cmd.Expires <= tx.now || cmd.Expires > tx.now+directory.MaxAttemptTTL {
		return directory.Errorf(directory.KindInvalid, "expires", "an attempt counter must expire within one day")
	}
	for i, count := range cmd.Counts {
		if count.Limit < 1 || count.Limit > directory.MaxAttemptLimit {
			return directory.Errorf(directory.KindInvalid, "limit", "the limit must be between 1 and %d attempts",
				directory.MaxAttemptLimit)
		}
		for _, other := range cmd.Counts[:i] {
			if other.Key == count.Key {
				return directory.Errorf(directory.KindInvalid, "counts", "an attempt must not list the same counter key twice")
			}
		}
	}
	return nil
}
