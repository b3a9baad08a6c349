package model

import (
	"fmt"

	"github.com/hashicorp/raft"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const (
	// commandsPerEntry is small, because the commands of an entry share a timestamp, and each entry sweeps only a few expired records.
	commandsPerEntry = 8
	// entryWindow is the longest time between the commands of one entry.
	entryWindow = second
	// commandsPerBatch is large, because after each batch, the ledger copies everything that it writes to.
	commandsPerBatch = 50_000
)

// ledger turns commands into log entries, and applies them to a state machine. After an error, it applies nothing more.
type ledger struct {
	*fsm.FSM
	identity state.Identity
	level    uint64
	now      directory.Time // time of the latest command

	pending []command.Command
	opened  directory.Time // time of the first pending command
	batch   []*raft.Log
	batched int // number of commands in the batch
	index   uint64
	err     error
}

// moveClock sets the time at which the next commands arrive.
func (l *ledger) moveClock(to directory.Time) {
	if len(l.pending) > 0 && to > l.opened+entryWindow {
		l.closeEntry()
	}
	l.now = to
}

// add queues a command that arrives at l.now.
func (l *ledger) add(c command.Command) {
	if len(l.pending) == 0 {
		l.opened = l.now
	}
	if l.pending = append(l.pending, c); len(l.pending) == commandsPerEntry {
		l.closeEntry()
	}
}

func (l *ledger) addAsOperator(organization directory.OrganizationID, p command.Payload) {
	l.add(command.Command{Organization: organization, Actor: "operator", Payload: p})
}

// closeEntry queues an entry with the pending commands, if any, at l.now.
func (l *ledger) closeEntry() {
	l.index++
	entry := command.Entry{Region: l.identity.Region, Cluster: l.identity.Cluster, At: l.now}
	r := newRandom(streamRequest, int(l.index), int64(l.now))
	for _, c := range l.pending {
		r.fill(c.RequestID[:])
		c.Deadline = l.now + 10*second
		encoded, level := c.EncodeWithLevel()
		if level > l.level && l.err == nil {
			l.err = fmt.Errorf("%s needs level %d, but the ledger has level %d", c.Payload.Kind(), level, l.level)
		}
		entry.Commands = append(entry.Commands, encoded)
	}
	l.batched += len(l.pending)
	l.pending = l.pending[:0]
	l.batch = append(l.batch, &raft.Log{Index: l.index, Type: raft.LogCommand, Data: entry.Encode()})
	if max(l.batched, len(l.batch)) >= commandsPerBatch {
		l.applyBatch()
	}
}

func (l *ledger) applyBatch() {
	batch := l.batch
	if l.batch, l.batched = l.batch[:0], 0; l.err != nil {
		return
	}
	for _, response := range l.ApplyBatch(batch) {
		applied := response.(fsm.ApplyResult)
		if l.err = applied.Err; l.err != nil {
			return
		}
		for i := range applied.Results {
			if err := applied.Results[i].Err(); err != nil {
				l.err = fmt.Errorf("the ledger refused command %d: %w", applied.Results[i].Seq, err)
				return
			}
		}
	}
}

// flush applies all queued commands, and returns a view that includes them.
func (l *ledger) flush() *state.View {
	l.closeEntry()
	l.applyBatch()
	return l.View()
}
