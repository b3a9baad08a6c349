package httpapi

import (
	"net/http"
	"net/url"

	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/internal/ui"
	"domicile/oidc"
)

// An agent finds its region through the server URL that its user has entered. Signing in to another region would not connect
// the agent, so the links to other regions lead to a page that says what to do.

const (
	fieldAgentRegion  = "agent_region"
	adviceAgentRegion = "Each region has its own server URL. Enter the one for your region in the agent, and connect again."
)

// isConnectingAgent reports whether returnTo refers to an agent's pending request.
func (srv *server) isConnectingAgent(c *gin.Context, returnTo string) bool {
	id, _ := srv.findPendingApplication(returnTo)
	return id != "" && srv.Apps.HasAgentGrants(c.Request.Context(), id)
}

// agentRegionURL returns the link to another region for a user who is connecting an agent, and "" for any other user.
func (srv *server) agentRegionURL(c *gin.Context, region directory.Region, returnTo string) string {
	if !srv.isConnectingAgent(c, returnTo) {
		return ""
	}
	return pathLogin + "?" + url.Values{fieldAgentRegion: {region.ID}, "return_to": {returnTo}}.Encode()
}

// renderAgentInWrongRegion tells a user whose organization is in the named region how to connect their agent.
func (srv *server) renderAgentInWrongRegion(c *gin.Context, region string) error {
	returnTo := oidc.SanitizeReturnURL(c.Request.FormValue("return_to"))
	page := ui.Message{
		Frame:   srv.frame("The agent needs another server URL"),
		Tone:    ui.ToneTrouble,
		Heading: "The agent needs another server URL",
		Text:    "The agent is connecting to the region “%s”. It cannot reach an organization in the region “%s” from here.",
		Values:  []any{srv.Region.Name, region},
		Advice:  adviceAgentRegion,
		BackURL: signInCancellationURL(returnTo),
	}
	page.Self = c.Request.URL.RequestURI()
	return srv.render(c, http.StatusOK, page)
}
