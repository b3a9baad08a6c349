package founding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"domicile/cluster"
	"domicile/cmd/domicile/bundle"
	"domicile/internal/pause"
)

const (
	pollInterval = 250 * time.Millisecond
	// problemTimeout is how long a problem may last. A node that has just started listens for members and checks the backup
	// location, which can take 11 seconds.
	problemTimeout = 15 * time.Second
	// reminderInterval is the longest time without a progress message.
	reminderInterval = 5 * time.Second
)

// Peers calls the nodes' peer ports. *cluster.Founder implements it.
type Peers interface {
	Inspect(ctx context.Context, name, host string) (cluster.FoundingStatus, error)
	Found(ctx context.Context, id, host string) error
}

// A Run is one attempt to found a region, or to complete its founding.
type Run struct {
	Peers  Peers
	Nodes  []bundle.Node // sorted by name
	Record bundle.Founding
	Store  func(bundle.Founding) error // stores the record durably
	Choices
	Timeout  time.Duration
	Progress func(line string)

	shown     map[string]string // each node's last progress message
	lastShown time.Time
}

// Do returns nil once the founding is complete and recorded.
func (r *Run) Do(ctx context.Context) error {
	r.shown = make(map[string]string)
	r.show("contacting the nodes")
	started := time.Now()
	lastHealthy := started
	for {
		nodes := r.inspect(ctx)
		if ctx.Err() != nil {
			return errors.New("interrupted; run the command again to continue")
		}
		r.showChanges(nodes)
		next := decide(r.Record, nodes, r.Choices)
		switch next.action {
		case refuse:
			return next.problem
		case complete:
			return r.store(next.record)
		case found:
			if err := r.store(next.record); err != nil {
				return err
			}
			r.Choices = Choices{}
			r.show(next.founder.Name + " is founding the region")
			// The call may have succeeded despite an error, which the next inspection shows.
			if err := r.Peers.Found(ctx, next.founder.ID, next.founder.Address); err != nil {
				next.problem = fmt.Errorf("%s: %w", next.founder.Name, err)
			}
		}
		timedOut := time.Since(started) > r.Timeout
		switch {
		case next.problem != nil && (timedOut || time.Since(lastHealthy) > problemTimeout):
			return r.explain(next.problem)
		case next.problem != nil:
		case timedOut:
			return r.explain(describeAll(nodes, func(observation) bool { return true }))
		default:
			lastHealthy = time.Now()
		}
		_ = pause.For(ctx, pollInterval)
	}
}

func (r *Run) store(record bundle.Founding) error {
	if err := r.Store(record); err != nil {
		return fmt.Errorf("cannot record the founding: %w", err)
	}
	r.Record = record
	return nil
}

// explain tells the operator how far the founding has come.
func (r *Run) explain(problem error) error {
	switch {
	case r.Record.Founded != 0:
		return fmt.Errorf("nothing was changed:\n%w", problem)
	case r.Record.Founder != "":
		return fmt.Errorf("the founding is not complete; run the command again to continue:\n%w", problem)
	}
	return fmt.Errorf("the region was not founded:\n%w", problem)
}

func (r *Run) inspect(ctx context.Context) []observation {
	nodes := make([]observation, len(r.Nodes))
	var calls sync.WaitGroup
	for i, n := range r.Nodes {
		calls.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, reminderInterval)
			defer cancel()
			status, err := r.Peers.Inspect(ctx, n.Name, n.Address)
			if errors.Is(err, context.DeadlineExceeded) {
				err = errors.New("it does not respond")
			}
			nodes[i] = observation{n, status, err}
		})
	}
	calls.Wait()
	// Once the region exists, the other nodes rightly object to a founding. That is no problem to report.
	if slices.ContainsFunc(nodes, observation.hasData) {
		for i := range nodes {
			nodes[i].Objection = ""
		}
	}
	return nodes
}

func (r *Run) showChanges(nodes []observation) {
	for _, o := range nodes {
		if state := o.String(); state != r.shown[o.Name] {
			r.shown[o.Name] = state
			r.show(o.Name + " " + state)
		}
	}
	if time.Since(r.lastShown) >= reminderInterval {
		r.show("still waiting")
	}
}

func (r *Run) show(line string) {
	r.lastShown = time.Now()
	r.Progress(line)
}
