package apps_test

import (
	"testing"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestBan_staysIfAgentGrantsAreTurnedOff(t *testing.T) {
	h := newGrantHarness(t)
	h.updateApplication(billing, func(a *directory.ApplicationFields) {
		a.AgentGrants, a.RefreshTokens, a.RequireConfirmation = false, true, true
	})
	earlier := h.connect(billing)
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.AgentGrants = true })
	h.updateAcmeSettings(func(f *command.OrganizationFields) { f.ForbiddenApplications = []string{string(billing)} })
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.AgentGrants, a.RequireConfirmation = false, false })

	_, err := h.Authorize(t.Context(), h.cookie, authorizeParams())
	assertOAuthError(t, err, authserver.CodeAccessDenied, true)
	h.assertActive(invoices, earlier.Access, false)
	h.assertRefreshRejected(t, billing, earlier.Refresh)
	if h.isListed(t, billing) {
		t.Error("the home page lists the application")
	}

	h.updateAcmeSettings(func(f *command.OrganizationFields) { f.ForbiddenApplications = nil })
	h.mustAuthorize(h.cookie)
}
