package api

import "testing"

func TestSpec_Endpoint(t *testing.T) {
	for want, o := range map[string]Spec{
		"GET /api/v1/organizations/acme":                 Do.GetOrganization.Spec,
		"GET /api/v1/organizations/acme/teams/1/members": Do.ListTeamMembers.Spec,
		"GET /api/v1/organizations/acme/webhooks":        Do.ListWebhooks.Spec,
		"GET /api/v1/webhooks/1":                         Do.Region.GetWebhook.Spec,
		"PUT /api/v1/settings":                           Do.PutSettings.Spec,
	} {
		if got := o.Endpoint("acme", "1"); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// The region-wide variant of an operation has its own ID and summary, and only the operator may run it.
func TestOperations_regionVariantRequiresOperator(t *testing.T) {
	regional, perOrg := Do.Region.TestWebhook, Do.TestWebhook
	if regional.Spec.ID != "testRegionWebhook" || regional.Spec.Summary != "Send a test event to a webhook for the region" ||
		regional.Spec.MinAuthority != Operator || regional.Spec.CallsExternalHost {
		t.Errorf("region operation = %+v", regional.Spec)
	}
	if perOrg.Spec.ID != "testWebhook" || perOrg.Spec.Summary != "Send a test event to a webhook for an organization" ||
		perOrg.Spec.MinAuthority != Owner || !perOrg.Spec.CallsExternalHost {
		t.Errorf("organization operation = %+v", perOrg.Spec)
	}
}
