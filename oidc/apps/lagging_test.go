package apps_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

// laggingViewer simulates a node that has not applied the latest commands, so its local view is stale.
type laggingViewer struct {
	*harness
	old *state.View
}

func (l laggingViewer) View(ctx context.Context, f state.Freshness) (*state.View, error) {
	if f == state.Local() {
		return l.old, nil
	}
	return l.harness.View(ctx, f)
}

// A session that was opened before the authorization request does not count as new, even if a lagging node learns about
// the session only later.
func TestAuthorize_requiresNewSessionOnLaggingNode(t *testing.T) {
	h := newHarness(t)
	lagging := laggingViewer{h, h.FSM.View()}
	cookie := h.signIn(rosa, h.Now())
	node := apps.New(apps.Deps{
		Proposer: h, Viewer: lagging, Keyring: h.ring, Identity: testIdentity(), NewID: seal.NewID, Now: h.Now,
		Resolve: h.resolveSession,
		HTTP:    http.DefaultClient,
		Region:  directory.Region{ID: "eu", URL: "https://eu.example.com", LoginURL: "https://login.eu.example.com/login"},
	})
	for name, pairs := range map[string][]string{
		"login":   {"prompt", "login"},
		"account": {"prompt", "select_account"},
	} {
		next, err := node.Authorize(t.Context(), cookie, authorizeParams(pairs...))
		if err != nil || next.Location != "" || next.Request == "" {
			t.Errorf("%s: %+v, %v: want a sign-in", name, next, err)
		}
		h.Advance(time.Second)
		if resumed, err := node.ResumeAuthorization(t.Context(), h.signIn(rosa, h.Now()), next.Request); err != nil ||
			resumed.Location == "" {
			t.Errorf("%s: after the sign-in, got %+v, %v; want a redirect to the application", name, resumed, err)
		}
	}
}
