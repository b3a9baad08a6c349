package console

import (
	"slices"
	"testing"

	"domicile/internal/collections"
	"domicile/internal/idp"
)

func TestSetupSteps_existForEveryProtocol(t *testing.T) {
	for _, p := range slices.Concat(idp.All, idp.SAML) {
		isOwn := func(d setupStepDefinition) bool { return d.Protocol == p.Protocol }
		if p.Protocol == "" || !slices.ContainsFunc(setupSteps, isOwn) {
			t.Errorf("%s: the guided setup has no steps for the protocol %q", p.ID, p.Protocol)
		}
	}
}

func TestSetupSteps_protocolsDifferOnlyInTheirOwnRows(t *testing.T) {
	shared := []string{"domain", "test", "enable", "token", "first-user", "groups", "break-glass"}
	for protocol, own := range map[string][]string{"oidc": {"urls", "credentials"}, "saml": {"saml-urls", "saml-metadata"}} {
		state := &setupState{Provider: &idp.Provider{Protocol: protocol}}
		got := collections.Map(selectSetupSteps(setupSteps, state, ""), func(d setupStepDefinition) string { return d.ID })
		if want := slices.Concat([]string{"provider"}, own, shared); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", protocol, got, want)
		}
		if got := (&setupFlow{setupState: state, definitions: setupSteps}).CredentialsURL(); got != "/setup/"+own[1] {
			t.Errorf("%s: the credentials are at %s", protocol, got)
		}
	}
}
