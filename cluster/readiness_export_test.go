package cluster

import "context"

// AwaitSupportedLevel is awaitSupportedLevel.
func (n *Node) AwaitSupportedLevel(ctx context.Context) bool { return n.awaitSupportedLevel(ctx) }
