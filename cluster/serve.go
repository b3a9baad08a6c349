package cluster

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"domicile/cluster/peer"
	"domicile/fsm/command"
	"domicile/fsm/wire"
)

// These are the kinds of RPCs between nodes. Each comment has the form "request → response". Existing releases depend
// on these values, so add new kinds only at the end.
const (
	callHello           peer.Kind = 1  // identify the node and its cluster → helloResponse
	callPropose         peer.Kind = 2  // remaining milliseconds, trace, command → result
	callIndex           peer.Kind = 3  // get the read index → readIndex
	callTerm            peer.Kind = 4  // get the current term → term
	callLost            peer.Kind = 5  // leader address → whether the leader has crashed, last log index
	callJoin            peer.Kind = 6  // add the caller to the cluster → empty
	callRemove          peer.Kind = 7  // remove a node → empty
	callProgress        peer.Kind = 8  // optional seq to wait for → progress
	callHandOver        peer.Kind = 9  // transfer leadership → empty
	callConfirmationAge peer.Kind = 10 // server ID → nanoseconds since that node was last confirmed
	callSignOff         peer.Kind = 11 // the caller has stopped serving requests → empty
	callDescribe        peer.Kind = 12 // position of the page's first item → result of Config.Describe
	// pollSubject, caller's checkpoint → whether the callee has a checksum for that index, callee's checksum
	callChecksum peer.Kind = 13
	callKeep     peer.Kind = 14 // server ID, actor → empty
	callPrepare  peer.Kind = 15 // seq to wait for, command → empty

	callFoundingStatus peer.Kind = 16 // describe the node to a Founder → FoundingStatus
	callFound          peer.Kind = 17 // found a region with the callee as its only voter → empty
	callEntryDigest    peer.Kind = 18 // log index, index of a snapshot → entryDigest
)

// peerSession serves one peer's calls.
type peerSession struct {
	node   *Node
	peer   peer.Conn
	outbox *peer.Outbox

	signedOff atomic.Bool
}

// slowHandlers contains the handlers for calls that may block. Each such call runs in its own goroutine. Non-blocking
// calls are handled in peerSession.handleNonblockingCall.
var slowHandlers = map[peer.Kind]func(*peerSession, context.Context, *wire.Reader, *wire.Writer) error{
	callHello:           (*peerSession).handleHello,
	callIndex:           (*peerSession).handleReadIndex,
	callLost:            (*peerSession).handleLeaderLost,
	callJoin:            (*peerSession).handleJoin,
	callRemove:          (*peerSession).handleRemove,
	callProgress:        (*peerSession).handleProgress,
	callDescribe:        (*peerSession).handleDescribe,
	callHandOver:        (*peerSession).handleHandOver,
	callConfirmationAge: (*peerSession).handleConfirmationAge,
	callSignOff:         (*peerSession).handleStoppedServingViews,
	callChecksum:        (*peerSession).handleChecksum,
	callKeep:            (*peerSession).handleKeepData,
	callPrepare:         (*peerSession).handlePrepare,
	callFoundingStatus:  (*peerSession).handleFoundingStatus,
	callFound:           (*peerSession).handleFound,
	callEntryDigest:     (*peerSession).handleEntryDigest,
}

// maxSlowCalls limits the number of concurrent slow calls per peer.
const maxSlowCalls = 256

// encodeRejectionIfRemoved returns an encoded error response if the peer is not allowed to call this node. Otherwise it
// returns nil.
func (n *Node) encodeRejectionIfRemoved(from peer.Address) []byte {
	if err := n.members.checkNotRemoved(from); err != nil {
		return encodeFailure(err)
	}
	return nil
}

// serveCalls serves a peer's requests until the connection is closed.
func (n *Node) serveCalls(ctx context.Context, from peer.Conn) {
	s := &peerSession{node: n, peer: from, outbox: peer.NewOutbox()}
	ctx, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		s.outbox.Run(from)
		_ = from.Close()
	})
	slots := make(chan struct{}, maxSlowCalls)
	reader := bufio.NewReaderSize(from, 64<<10)
	for {
		f, err := peer.ReadFrame(reader)
		if err != nil {
			break
		}
		if s.handleNonblockingCall(f) {
			continue
		}
		slots <- struct{}{}
		work.Go(func() {
			s.handleBlockingCall(ctx, f)
			<-slots
		})
	}
	cancel()
	s.outbox.Close(io.EOF)
	work.Wait()
}

// handleNonblockingCall handles the calls that never block, which are also the most frequent ones. It reports whether
// it handled the frame.
func (s *peerSession) handleNonblockingCall(f peer.Frame) bool {
	switch f.Kind {
	case callPropose:
		s.handlePropose(f)
	case callTerm:
		var w wire.Writer
		w.Uint(s.node.raft.CurrentTerm())
		_ = s.outbox.Send(s.peer, peer.KindResponse, f.Number, []byte{byte(statusOK)}, w.Bytes())
	case callIndex:
		// Record the confirmation before reading the seq. Otherwise a revocation that is committed in between could
		// skip the peer as cut off, although the peer is about to serve local views at the earlier seq.
		if term, _ := s.node.leadership.establishedTerm(); term == 0 || !s.recordConfirmation(term) {
			return false
		}
		index, ok := s.node.reads.tryLocalReadIndex()
		if !ok {
			return false
		}
		w := wire.NewWriter([]byte{byte(statusOK)})
		index.encode(w)
		_ = s.outbox.Send(s.peer, peer.KindResponse, f.Number, w.Bytes())
	default:
		return false
	}
	return true
}

func (s *peerSession) handleBlockingCall(ctx context.Context, f peer.Frame) {
	w := wire.NewWriter([]byte{byte(statusOK)})
	handler, ok := slowHandlers[f.Kind]
	err := fmt.Errorf("request type %d is not supported by this release", f.Kind)
	if ok {
		err = handler(s, ctx, wire.NewReader(string(f.Body)), w)
	}
	if err != nil {
		_ = s.outbox.Put(peer.KindResponse, f.Number, encodeFailure(err))
		return
	}
	_ = s.outbox.Put(peer.KindResponse, f.Number, w.Bytes())
}

// handlePropose queues a forwarded command. A node that is not the leader rejects the command instead of forwarding it
// again.
func (s *peerSession) handlePropose(f peer.Frame) {
	r := wire.NewReader(string(f.Body[:min(len(f.Body), maxPreamble)]))
	remaining := time.Duration(r.Uint()) * time.Millisecond
	traced := r.Bool()
	var parent trace.SpanContextConfig
	if traced {
		r.Fixed(parent.TraceID[:])
		r.Fixed(parent.SpanID[:])
		parent.TraceFlags, parent.Remote = trace.FlagsSampled, true
	}
	if r.Err() != nil {
		_ = s.outbox.Put(peer.KindResponse, f.Number, encodeFailure(r.Err()))
		return
	}
	preamble := min(len(f.Body), maxPreamble) - r.Len()
	p := &proposal{
		command:   f.Body[preamble:],
		deadline:  time.Now().Add(remaining),
		responder: &remoteResponder{outbox: s.outbox, number: f.Number},
	}
	if traced {
		ctx := trace.ContextWithSpanContext(context.Background(), trace.NewSpanContext(parent))
		_, p.span = s.node.config.Tracer.Start(ctx, "cluster.commit", trace.WithSpanKind(trace.SpanKindServer))
	}
	s.node.metrics.forwardedIn.Inc()
	if err := s.node.enqueue(p, true); err != nil {
		_ = s.outbox.Put(peer.KindResponse, f.Number, encodeFailure(err))
	}
}

// remoteResponder sends a command's result back to the node that forwarded it.
type remoteResponder struct {
	outbox *peer.Outbox
	number uint32
}

func (r *remoteResponder) respond(result command.Result, err error) {
	if err != nil {
		_ = r.outbox.Put(peer.KindResponse, r.number, encodeFailure(err))
		return
	}
	w := wire.NewWriter(make([]byte, 0, 64))
	w.Fixed([]byte{byte(statusOK)})
	result.Encode(w)
	_ = r.outbox.Put(peer.KindResponse, r.number, w.Bytes())
}

func (s *peerSession) handleReadIndex(ctx context.Context, _ *wire.Reader, w *wire.Writer) error {
	index, err := s.node.reads.waitForLocalReadIndex(ctx)
	if err != nil {
		return err
	}
	if !s.recordConfirmation(index.term) {
		return newUnavailableError(nil, "%s", errRemoved)
	}
	index.encode(w)
	return nil
}

// handleLeaderLost serves callLost. It checks whether the leader's process has exited, and responds with the result and
// the index of this node's last log entry.
func (s *peerSession) handleLeaderLost(ctx context.Context, r *wire.Reader, w *wire.Writer) error {
	server := raft.ServerAddress(r.Text())
	if err := r.Finish(); err != nil {
		return err
	}
	w.Bool(s.node.watch.isProcessDown(ctx, peer.ParseAddress(server)))
	w.Uint(s.node.watch.lastIndex(ctx))
	return nil
}

func (s *peerSession) handleRemove(ctx context.Context, r *wire.Reader, _ *wire.Writer) error {
	id, actor := r.Text(), r.Text()
	if err := r.Finish(); err != nil {
		return err
	}
	return s.node.members.remove(ctx, id, actor)
}
