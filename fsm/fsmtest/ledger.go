package fsmtest

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	// RetryAfter is the retry delay that an unavailable ledger reports in its errors.
	RetryAfter = 3 * time.Second
	// lifetime is the interval between a command's timestamp and its deadline.
	lifetime = 10 * time.Second
	// commandsPerEntry is the size of the batches of MustApplyMany.
	commandsPerEntry = 250
)

// Underlying causes of KindUnavailable errors. Services never expose them to callers.
var (
	errUnavailable = errors.New("simulated ledger outage")
	errLevel       = errors.New("the command requires a higher ledger level")
)

// Ledger is a single-node region without a Raft log. It implements command.Proposer and state.Viewer, and is safe for
// concurrent use. Hooks set with SetBeforeApplyHook or SetAfterApplyHook may call Propose.
type Ledger struct {
	// Clock is the leader's clock. Pass its Now method to services so that they use the same time.
	Clock
	// FSM is the underlying state machine. It stays readable while the ledger is unavailable.
	FSM *fsm.FSM

	t        testing.TB
	identity state.Identity

	mu      sync.Mutex
	index   uint64         // guarded by mu
	faults  injectedFaults // guarded by mu
	awaited uint64         // guarded by mu; see AwaitedSeq
}

// injectedFaults holds the failures that a test injects.
type injectedFaults struct {
	unavailable   bool
	before, after func(command.Command) error
}

// New returns an empty ledger at the given level. If the state machine halts because of a fatal error, the test fails.
func New(t testing.TB, identity state.Identity, level uint64) *Ledger {
	t.Helper()
	l := &Ledger{t: t, identity: identity, FSM: fsm.New(identity, func(err error) { t.Errorf("the ledger halted: %v", err) })}
	l.Stop(time.Unix(0, 0)) // ledger time never goes backward, so start at zero to let the test set any time
	l.MustApply("", &command.RaiseLevel{Level: level})
	l.Stop(time.Time{})
	return l
}

// SetUnavailable controls whether all views and proposals fail with KindUnavailable, as they do on a node that cannot
// reach a leader.
func (l *Ledger) SetUnavailable(unavailable bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults.unavailable = unavailable
}

// SetBeforeApplyHook sets a hook that runs before each proposal. If f returns an error, the command is not applied and Propose
// returns that error. A nil f removes the hook.
func (l *Ledger) SetBeforeApplyHook(f func(command.Command) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults.before = f
}

// SetAfterApplyHook sets a hook that runs after each proposal is applied or rejected. If f returns an error, Propose returns
// it instead of the result, which simulates a lost response. A nil f removes the hook.
func (l *Ledger) SetAfterApplyHook(f func(command.Command) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults.after = f
}

// Propose implements command.Proposer. It sets the deadline, and generates a request ID if the command has none. It
// then encodes the command as a log entry and applies that entry.
func (l *Ledger) Propose(_ context.Context, c command.Command) (command.Result, error) {
	l.mu.Lock()
	faults := l.faults
	l.mu.Unlock()
	if faults.unavailable {
		return command.Result{}, newUnavailableError(errUnavailable)
	}
	if faults.before != nil {
		if err := faults.before(c); err != nil {
			return command.Result{}, err
		}
	}
	result, err := l.apply(c)
	if faults.after != nil {
		if hookErr := faults.after(c); hookErr != nil {
			return command.Result{}, hookErr
		}
	}
	return result, err
}

// MustApply applies a command as the operator, bypassing SetUnavailable and the hooks. It ends the test if the command
// is rejected.
func (l *Ledger) MustApply(org directory.OrganizationID, p command.Payload) command.Result {
	l.t.Helper()
	result, err := l.apply(command.Command{Organization: org, Actor: "operator", Payload: p})
	if err != nil {
		l.t.Fatalf("%s: %v", p.Kind(), err)
	}
	return result
}

// MustApplyMany is like calling MustApply with payload(0) to payload(n-1). It is faster, because it puts many commands into
// each log entry.
func (l *Ledger) MustApplyMany(org directory.OrganizationID, n int, payload func(i int) command.Payload) {
	l.t.Helper()
	for from := 0; from < n; from += commandsPerEntry {
		commands := make([]command.Command, min(commandsPerEntry, n-from))
		for i := range commands {
			commands[i] = command.Command{Organization: org, Actor: "operator", Payload: payload(from + i)}
		}
		results, err := l.applyEntry(commands)
		if err != nil {
			l.t.Fatal(err)
		}
		for i, result := range results {
			if err := result.Err(); err != nil {
				l.t.Fatalf("%s %d: %v", commands[i].Payload.Kind(), from+i, err)
			}
		}
	}
}

// JumpAndRepair moves the ledger's time 20 minutes ahead, and repairs it.
func (l *Ledger) JumpAndRepair() {
	l.t.Helper()
	correct := directory.Time(l.Now().UnixMicro())
	l.Advance(20 * time.Minute)
	l.MustApply("", &command.RepairTime{To: correct})
	l.Advance(-20 * time.Minute)
}

func (l *Ledger) apply(c command.Command) (command.Result, error) {
	results, err := l.applyEntry([]command.Command{c})
	if err != nil {
		return command.Result{}, err
	}
	return results[0], results[0].Err()
}

func (l *Ledger) applyEntry(commands []command.Command) ([]command.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.Now()
	entry := command.Entry{Region: l.identity.Region, Cluster: l.identity.Cluster, At: directory.Time(now.UnixMicro())}
	for _, c := range commands {
		c.Deadline = directory.Time(now.Add(lifetime).UnixMicro())
		if c.RequestID == (command.RequestID{}) {
			c.RequestID = seal.NewRequestID()
		}
		encoded, level := c.EncodeWithLevel()
		if level > l.FSM.View().Level() {
			return nil, newUnavailableError(errLevel)
		}
		entry.Commands = append(entry.Commands, encoded)
	}
	l.index++
	applied := l.FSM.Apply(&raft.Log{Index: l.index, Type: raft.LogCommand, Data: entry.Encode()}).(fsm.ApplyResult)
	return applied.Results, applied.Err
}

// View implements state.Viewer. There is no replication, so every view is a confirmed view. If the requested seq has
// not been applied yet, View waits for it.
func (l *Ledger) View(ctx context.Context, f state.Freshness) (*state.View, error) {
	l.mu.Lock()
	cut := l.faults.unavailable
	if f.IsEverywhere() {
		l.awaited = f.Seq()
	}
	l.mu.Unlock()
	if cut {
		return nil, newUnavailableError(errUnavailable)
	}
	if err := l.FSM.WaitForSeq(ctx, f.Seq()); err != nil {
		return nil, newUnavailableError(err)
	}
	return l.FSM.View(), nil
}

// AwaitedSeq returns the seq of the last request for a state.Everywhere view, or 0 if there was none.
func (l *Ledger) AwaitedSeq() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.awaited
}

func newUnavailableError(cause error) error {
	return directory.Unavailable(RetryAfter, cause, "the ledger is unavailable")
}
