package saml_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/beevik/etree"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

func signInWithSessionEnd(o *regiontest.SAMLOrg, after time.Duration) *oidctest.Browser {
	b := o.NewBrowser()
	o.AnswerSAML(b, o.StartSAML(b), func(r *samltest.Response) {
		r.NameID, r.NameIDFormat = "ada@acme.example", ""
		r.EditAssertion = func(a *etree.Element) {
			a.SelectElement("AuthnStatement").CreateAttr("SessionNotOnOrAfter", o.Ledger.Now().Add(after).UTC().Format(time.RFC3339))
		}
	})
	return b
}

func TestSAML_sessionNotOnOrAfterLimitsTheBrowserButNotItsAgents(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	limited := signInWithSessionEnd(o, time.Hour)
	application := o.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/applications", Body: `{"name":"x","agent_grants":true,"redirect_uris":["http://127.0.0.1/callback"]}`,
	})["id"].(string)
	o.Ledger.MustApply(o.ID, &command.OpenAgentGrant{
		ID: "agent", Hash: seal.HashToken("agent"), Session: slices.Collect(o.State().Sessions())[0].Hash, Code: seal.HashToken("code"),
		CodeExpiry: directory.Time(o.Ledger.Now().Add(time.Minute).UnixMicro()),
		Grant:      directory.AgentGrant{Application: directory.ApplicationID(application)},
	})
	late := []*oidctest.Browser{signInWithSessionEnd(o, -time.Hour), signInWithSessionEnd(o, 14*time.Minute)}
	unlimited := []*oidctest.Browser{signInWithSessionEnd(o, 48*time.Hour)}
	o.Ledger.Advance(14 * time.Minute)
	for _, b := range late {
		o.WantSignedIn(b, true)
	}
	o.Ledger.Advance(2 * time.Minute)
	for _, b := range late {
		o.WantSignedIn(b, false)
	}
	o.Ledger.Advance(39 * time.Minute)
	o.WantSignedIn(limited, true)
	o.Ledger.Advance(5 * time.Minute)
	o.WantSignedIn(limited, false)
	if agent, ok := o.Ledger.FSM.View().SessionByID("agent"); !ok || agent.Expires != agent.Created+directory.DefaultSessionLifetime {
		t.Errorf("the agent's grant is %+v", agent)
	}
	for _, b := range unlimited {
		o.WantSignedIn(b, true)
	}
	o.Ledger.Advance(11 * time.Hour)
	for _, b := range unlimited {
		o.WantSignedIn(b, false)
	}
}
