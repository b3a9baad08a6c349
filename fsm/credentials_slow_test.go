//go:build slow

package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func TestCountAttempt_limitsNumberOfCounters(t *testing.T) {
	l := newSessionLedger(t, 0)
	end, next := l.now+60_000_000, 0
	for state.Attempts.Count(l.fsm.View()) < directory.MaxAttempts {
		var commands []command.Command
		for range 250 {
			var counts []command.AttemptCount
			for range directory.MaxAttemptCounts {
				counts = append(counts, command.AttemptCount{Key: testHash(next), Limit: 5})
				next++
			}
			commands = append(commands, l.newCommand("", &command.CountAttempt{Counts: counts, Expires: end}))
		}
		for _, r := range l.send(commands...) {
			if r.Error != nil {
				t.Fatal(r.Error)
			}
		}
	}
	one := func(key int) *command.CountAttempt {
		return &command.CountAttempt{Counts: []command.AttemptCount{{Key: testHash(key), Limit: 5}}, Expires: end}
	}
	l.mustReject("", one(next), directory.KindTooLarge)
	l.mustApply("", one(0))
	l.checkAndReloadFromSnapshot()
}
