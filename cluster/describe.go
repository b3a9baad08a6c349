package cluster

import (
	"context"
	"errors"
	"io"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Describe fetches one page of the given node's report (see Config.Describe).
func (n *Node) Describe(ctx context.Context, member directory.Member, from int) ([]byte, error) {
	if member.Self {
		return n.localReportPage(from)
	}
	var w wire.Writer
	w.Uint(uint64(from))
	body, err := n.callers.Call(ctx, addressOf(&member), nil, callDescribe, w.Bytes())
	if err != nil {
		return nil, err
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return nil, err
	}
	report := resp.Blob()
	return report, resp.Finish()
}

func (s *peerSession) handleDescribe(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	report, err := s.node.localReportPage(int(min(r.Uint(), 1<<30)))
	w.Blob(report)
	return errors.Join(err, r.Finish())
}

func (n *Node) localReportPage(from int) ([]byte, error) {
	if n.config.Describe == nil {
		return nil, errors.New("this node cannot create a residency report")
	}
	return n.config.Describe(from)
}

// WriteSigned writes a text to w, followed by a signature with this node's certificate.
func (n *Node) WriteSigned(w io.Writer, writeText func(io.Writer) error) error {
	return n.config.Credentials.WriteStatement(w, n.config.Now(), writeText)
}

// IsResealed reports whether this node's log and snapshots are encrypted only with the active key.
func (n *Node) IsResealed() bool { return n.storage.IsResealed() }
