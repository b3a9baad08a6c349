package api_test

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

func TestConnectionRequest_enablingNeverGivesSuccessorTheSettingsOfItsPredecessor(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]string{
		"certificates": fmt.Sprintf(`"certificates":%q`, saml.EncodeCertificate(string(samltest.OtherKey().Certificate))),
		"sign-in URL":  `"sso_url":"https://first.example/sso"`,
		"attribute":    `"attributes":{"email":"upn"}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newLifecycleOrg(t, levels.Max)
			o.Connect("")
			id := o.Connection.ID
			earlier := o.request(id, `"saml":{`+settings+`}`, "submit", "approve", "activate")
			renamed := o.request(id, `"name":"Staff"`, "submit", "approve", "activate")
			o.request(id, o.samlProvider("urn:second")+`,"name":"Second"`, "submit", "approve", "activate")
			o.wantOutdated(earlier, "enable")
			o.wantReplaced(renamed)
		})
	}
}

// The error for an outdated request advises an edit, which starts from the settings that the request shows.
func TestConnectionRequest_fromBeforeUpgradeForgetsRetiredClient(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.V0_19)
	requests := map[string]api.ConnectionRequest{}
	for name, settings := range map[string]string{
		"replaced": `"client_secret":"newer"`, "deleted": `"client_secret":"newer"`, "switch": o.oidcClient("wanted"),
	} {
		id := o.add(o.oidcClient(name))
		requests[name] = o.request(id, settings, "submit", "approve")
		if name == "deleted" {
			o.remove(id)
			continue
		}
		o.set(id, o.oidcClient("interim "+name))
		o.set(id, o.oidcClient("next "+name))
	}
	o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})

	for name, client := range map[string]string{"replaced": "next replaced", "deleted": "", "switch": "wanted"} {
		r := o.reload(requests[name])
		if !r.Outdated || r.ClientID != client || (r.ClientSecret == "given") != (name == "switch") {
			t.Errorf("%s: outdated %t, client %q, secret %s", name, r.Outdated, r.ClientID, r.ClientSecret)
		}
	}
}
