package console

import (
	"testing"
	"time"

	"domicile/internal/api"
)

func TestAdviseOnSecrets_neverSuggestsAStepThatStopsSync(t *testing.T) {
	soon, past := time.Now().Add(time.Hour), time.Now().Add(-time.Hour)
	for _, test := range []struct {
		client api.ScimClient
		action string
	}{
		{api.ScimClient{SecretExpires: &soon}, "Rotate secret"},
		{api.ScimClient{SecretExpires: &soon, Rotating: true}, "Finish rotation"},
		{api.ScimClient{PreviousSecretExpires: &soon, Rotating: true}, "Finish rotation"},
		{api.ScimClient{SecretExpires: &past, PreviousSecretExpires: &soon, Rotating: true}, "Rotate secret"},
	} {
		if got := adviseOnSecrets(test.client); got == nil || got.Action != test.action {
			t.Errorf("%+v: advice %+v, want %q", test.client, got, test.action)
		}
	}
}
