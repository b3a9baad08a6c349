package cluster

import "context"

// AwaitSupportedLevel exports awaitSupportedLevel for tests.
func (n *Node) AwaitSupportedLevel(ctx context.Context) bool { return n.awaitSupportedLevel(ctx) }
