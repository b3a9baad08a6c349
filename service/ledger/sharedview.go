package ledger

import (
	"context"
	"sync/atomic"

	"domicile/fsm/state"
)

type sharedViewKey struct{}

// WithSharedView returns a context for read-only work that runs several operations, such as rendering a page. The
// operations share one confirmed view, so they contact the leader only once and see consistent data.
func WithSharedView(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedViewKey{}, new(atomic.Value)) // See "Build time" in fsm/DESIGN.md.
}

// Viewer is a state.Viewer that honors WithSharedView.
type Viewer struct{ state.Viewer }

// View implements state.Viewer.
func (v Viewer) View(ctx context.Context, fresh state.Freshness) (*state.View, error) {
	shared, ok := ctx.Value(sharedViewKey{}).(*atomic.Value)
	if !ok || !fresh.IsConfirmed() {
		return v.Viewer.View(ctx, fresh)
	}
	if view, _ := shared.Load().(*state.View); view != nil {
		return view, nil
	}
	view, err := v.Viewer.View(ctx, fresh)
	shared.Store(view)
	return view, err
}
