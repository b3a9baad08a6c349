package cluster

import "context"

// SettleLevel is settleLevel.
func (n *Node) SettleLevel(ctx context.Context) bool { return n.settleLevel(ctx) }
