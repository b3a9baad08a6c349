//go:build slow

package cluster_test

import (
	"context"

	"domicile/fsm/command"
)

// allow lets a retired machine join again.
func (w *world) allow(m *machine) {
	_, err := w.leader().node().Propose(context.Background(), command.Command{Payload: &command.AllowNode{Name: m.name}})
	must(err)
	m.retired.Store(false)
	m.leaving.Store(false)
}
