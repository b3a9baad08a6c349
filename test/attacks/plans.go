package main

// conformancePlan is an OpenID Foundation test plan for relying parties. Domicile uses the plans for the code flow, discovery,
// form post and logout.
type conformancePlan struct {
	name    string
	pkg     string // package path relative to the module root
	test    string // name of the test; it has one subtest per module
	modules []string
}

var plans = []conformancePlan{
	{"Basic RP", attackSuite, "TestOIDF_passesBasicPlan", []string{
		"oidcc-client-test",
		"oidcc-client-test-invalid-iss",
		"oidcc-client-test-missing-sub",
		"oidcc-client-test-invalid-aud",
		"oidcc-client-test-missing-iat",
		"oidcc-client-test-kid-absent-single-jwks",
		"oidcc-client-test-kid-absent-multiple-jwks",
		"oidcc-client-test-idtoken-sig-rs256",
		"oidcc-client-test-idtoken-sig-none",
		"oidcc-client-test-invalid-sig-rs256",
		"oidcc-client-test-userinfo-invalid-sub",
		"oidcc-client-test-nonce-invalid",
		"oidcc-client-test-scope-userinfo-claims",
		"oidcc-client-test-client-secret-basic",
		"oidcc-client-test-missing-aud",
		"oidcc-client-test-invalid-sig-es256",
		"oidcc-client-test-invalid-sig-hs256",
		"oidcc-client-test-invalid-athash",
		"oidcc-client-test-invalid-chash",
		"oidcc-client-test-userinfo-bearer-header",
		"oidcc-client-test-aggregated-claims",
		"oidcc-client-test-distributed-claims",
	}},
	{"Form Post RP", attackSuite, "TestOIDF_passesFormPostPlan", []string{
		"oidcc-client-test",
		"oidcc-client-test-invalid-iss",
		"oidcc-client-test-missing-sub",
		"oidcc-client-test-invalid-aud",
		"oidcc-client-test-missing-iat",
		"oidcc-client-test-kid-absent-single-jwks",
		"oidcc-client-test-kid-absent-multiple-jwks",
		"oidcc-client-test-idtoken-sig-rs256",
		"oidcc-client-test-idtoken-sig-none",
		"oidcc-client-test-invalid-sig-rs256",
		"oidcc-client-test-userinfo-invalid-sub",
		"oidcc-client-test-nonce-invalid",
		"oidcc-client-test-scope-userinfo-claims",
		"oidcc-client-test-client-secret-basic",
		"oidcc-client-test-form-post-error",
	}},
	{"Config RP", attackSuite, "TestOIDF_passesConfigPlan", []string{
		"oidcc-client-test-discovery-openid-config",
		"oidcc-client-test-discovery-jwks-uri-keys",
		"oidcc-client-test-discovery-issuer-mismatch",
		"oidcc-client-test-idtoken-sig-none",
		"oidcc-client-test-signing-key-rotation-just-before-signing",
		"oidcc-client-test-signing-key-rotation",
	}},
	{"RP-Initiated and Front-Channel Logout", signInSuite, "TestOIDF_passesRPInitiatedLogoutPlan", []string{
		"oidcc-client-test-rp-init-logout",
		"oidcc-client-test-rp-init-logout-other-state",
		"oidcc-client-test-rp-init-logout-no-state",
		"oidcc-client-test-rp-frontchannel-rpinitlogout",
	}},
	{"Back-Channel Logout RP", signInSuite, "TestOIDF_passesBackchannelLogoutPlan", []string{
		"oidcc-client-test-rp-backchannel-rpinitlogout",
		"oidcc-client-test-rp-backchannel-rpinitlogout-alg-none",
		"oidcc-client-test-rp-backchannel-rpinitlogout-no-event",
		"oidcc-client-test-rp-backchannel-rpinitlogout-with-nonce",
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-alg",
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-aud",
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-event",
		"oidcc-client-test-rp-backchannel-rpinitlogout-wrong-iss",
	}},
	{"3rd Party-Init RP", attackSuite, "TestOIDF_supportsThirdPartyInitiatedSignIn", []string{
		"oidcc-client-test-3rd-party-init-login",
	}},
}

// rows returns one report row for each module of the plan.
func (p conformancePlan) rows() []reportRow {
	rows := make([]reportRow, len(p.modules))
	for i, module := range p.modules {
		rows[i] = reportRow{"", module, []testRef{{p.pkg, p.test + "/" + module, 1}}}
	}
	return rows
}
