package refusals

import (
	"reflect"
	"strings"
	"testing"

	"domicile/oidc"
)

func TestSignInPage_namesAHangingProviderAlsoToUsersWhoAreRefusedAtOnce(t *testing.T) {
	waited, refused := SignInPage(&oidc.Refusal{Reason: oidc.ReasonProviderDown}), SignInPage(&oidc.Refusal{Reason: oidc.ReasonProviderBusy})
	if !reflect.DeepEqual(waited, refused) || !strings.Contains(refused.Message.Heading, "identity provider") {
		t.Errorf("users who waited get %+v, and the others %+v", waited, refused)
	}
}
