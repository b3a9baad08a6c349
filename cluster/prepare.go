package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/wire"
)

const (
	// preparationTTL is how long a node keeps a preparation whose command has not been applied. It must cover the wait
	// for the slowest node, which can take minutes for an archive of several gigabytes.
	preparationTTL = 5 * time.Minute
	// preparationGrace is the minimum time that the other nodes get after this node has finished preparing.
	preparationGrace = 500 * time.Millisecond
)

// prepareOnAllNodes lets every node do the slow part of a command before the command is proposed; see fsm.Prepare. Failures
// are ignored, because a node that has not prepared only takes longer to apply the command.
func (n *Node) prepareOnAllNodes(ctx context.Context, c *command.Command) {
	if deadline, ok := ctx.Deadline(); ok { // Leave enough time for the write itself.
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-n.config.Timing.WriteWait))
		defer cancel()
	}
	encoded := c.Encode()
	if ctx.Err() != nil || len(encoded) > command.MaxCommandBytes { // A peer closes the connection if a request is too large.
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var request wire.Writer
	request.Uint(n.fsm.View().Seq())
	request.Blob(encoded)
	var peers sync.WaitGroup
	for _, server := range n.members.servers() {
		if server.ID != n.self.ID {
			peers.Go(func() {
				_, _ = n.callers.Call(ctx, peer.ParseAddress(server.Address), nil, callPrepare, request.Bytes())
			})
		}
	}
	began, prepared := time.Now(), make(chan struct{})
	go func() {
		defer close(prepared)
		_ = n.prepare(ctx, wire.NewReader(string(request.Bytes())))
	}()
	select {
	case <-prepared:
	case <-ctx.Done():
	}
	// The other nodes are similar to this one, so a node that takes much longer is probably unreachable.
	timeout := time.AfterFunc(time.Since(began)+preparationGrace, cancel)
	defer timeout.Stop()
	peers.Wait()
}

// handlePrepare serves callPrepare.
func (s *peerSession) handlePrepare(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	return s.node.prepare(ctx, r)
}

// prepare prepares the command in a request. It first waits for the data that the proposing node had, such as the parts of an
// archive. A panic must not stop the node, because the command is not in the log yet.
func (n *Node) prepare(ctx context.Context, request *wire.Reader) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic while preparing a command: %v", p)
			n.logger.Error(err.Error())
		}
	}()
	seq := request.Uint()
	c, err := command.Decode(request.Text())
	if err != nil {
		return fmt.Errorf("cannot decode the command to prepare: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, n.config.Timing.ReadWait)
	defer cancel()
	if err := n.fsm.WaitForSeq(ctx, seq); err != nil {
		return err
	}
	time.AfterFunc(preparationTTL, n.fsm.Prepare(&c))
	return nil
}
