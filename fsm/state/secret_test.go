package state

import (
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

func TestSecrets_doNotScanWebhooksOfOtherOrganizations(t *testing.T) {
	const organizations = 2000
	s := New(testIdentity)
	for i := range 2 * organizations {
		owner := directory.OrganizationID(fmt.Sprint(i / 2))
		Webhooks.Put(s, &directory.Webhook{Organization: owner, ID: directory.WebhookID(fmt.Sprint(i)), Secret: []byte(owner)})
	}
	Webhooks.Put(s, &directory.Webhook{ID: "region", Secret: []byte("region")})
	view := s.Publish()
	counting, visits := &tablePart[*directory.Webhook]{new(*Webhooks)}, 0
	counting.organization = func(w *directory.Webhook) directory.OrganizationID {
		visits++
		return w.Organization
	}
	for owner, want := range map[directory.OrganizationID]string{
		"": "region ", "0": "0 0 ", "1234": "1234 1234 ", "999": "999 999 ", "1234x": "", "z": "",
	} {
		got := ""
		for _, secret := range view.Secrets(owner) {
			got += string(*secret.Sealed) + " "
		}
		visits = 0
		counting.listSecrets(view, owner)
		if got != want || visits > 20 {
			t.Errorf("%q has the secrets %q, want %q; %d webhooks were visited", owner, got, want, visits)
		}
	}
	if got := len(view.SecretKeyIDs()); got != 2*organizations+1 {
		t.Errorf("%d key IDs", got)
	}
}
