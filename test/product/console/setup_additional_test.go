package console_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

var setupStepPattern = regexp.MustCompile(`<li><span class="dot([^"]*)".*?<a href="/console/acme/setup/([a-z-]+)`)

func TestSetup_anotherProviderHasItsOwnProgress(t *testing.T) {
	t.Parallel()
	tn := newUnconnectedTenant(t)
	e, b := tn.Env, tn.OpenAsOperator()
	wantSteps := func(query, want string) {
		t.Helper()
		var steps []string
		for _, match := range setupStepPattern.FindAllStringSubmatch(e.Get(b, "/console/acme/setup"+query).Body, -1) {
			if strings.Contains(match[1], "good") {
				match[2] = "+" + match[2]
			}
			steps = append(steps, match[2])
		}
		if got := strings.Join(steps, " "); got != want {
			t.Errorf("got the steps %q, want %q", got, want)
		}
	}
	tn.SaveCredentials(b, "")
	advanceRequest(tn, directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved, directory.ConnectionRequestActive)
	wantSteps("?request=new", "provider urls credentials domain test enable token first-user groups break-glass")
	regiontest.WantMainText(t, e.Get(b, "/console/acme/setup/domain?request=new"), "This connection has no domain yet")

	tn.FillIn(b, "/setup/token", "activate")
	tn.FillIn(b, "/setup/token", "create-token")
	tn.AddUser(directory.SourceSCIM, "it@acme.example")
	e.Ledger.Clock.Advance(time.Minute)
	wantSteps("?request=new", "provider urls credentials domain test enable break-glass")
	regiontest.WantMainText(t, e.Get(b, "/console/acme/setup?request=new"), "the organization has only one directory")

	saved := tn.SaveCredentials(b, "?request=new", "client_id", "second", "check_client", "false", "domains", "second.example",
		"groups.claim", "groups")
	query := regexp.MustCompile(`\?request=[0-9a-f-]+`).FindString(saved.Body)
	wantSteps(query, "+provider +urls +credentials domain test enable groups break-glass")

	// An owner who gives the second identity provider a token all the same gets the steps for that token.
	tn.FillIn(b, "/setup/token"+query, "create-token", "name", "Second", "sure", "true")
	wantSteps(query, "+provider +urls +credentials domain test enable +token first-user groups break-glass")
	tn.WantProgress("+provider +urls +credentials +domain +test +enable +token +first-user ?groups break-glass")
}
