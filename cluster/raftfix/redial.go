package raftfix

import (
	"errors"
	"io"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// MaxPool is the maximum number of idle connections per peer.
	MaxPool = 3
	// A request is retried only if it fails within redialWindow.
	redialWindow = 100 * time.Millisecond
)

// RequestVote implements raft.Transport.
func (t *Transport) RequestVote(
	id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	if err := t.checkSenderIsVoter(args.RPCHeader); err != nil {
		return err
	}
	return retryOnBrokenConn(func() error { return t.Network.RequestVote(id, to, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *Transport) RequestPreVote(
	id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if err := t.checkSenderIsVoter(args.RPCHeader); err != nil {
		return err
	}
	return retryOnBrokenConn(func() error { return t.Network.RequestPreVote(id, to, args, resp) })
}

// retryOnBrokenConn retries a request that failed on a broken connection. Pooled connections break when the peer's
// process exits, and each failed attempt removes one of them from the pool.
//
// Raft sends each vote request only once, so a lost request delays the election by a full timeout. There is no upstream
// issue for this bug.
func retryOnBrokenConn(request func() error) error {
	start := time.Now()
	err := request()
	for try := 0; try < MaxPool && isBrokenConn(err) && time.Since(start) < redialWindow; try++ {
		err = request()
	}
	return err
}

func isBrokenConn(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
