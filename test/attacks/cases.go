package main

import (
	"fmt"
	"strconv"
)

// attack describes an attack that has worked against a similar product, and lists the tests that show that it fails
// against Domicile.
type attack struct {
	title string
	tests []testRef
}

// Packages that contain attack tests.
const (
	cluster    = "cluster"
	connection = "admin/connection"
	egress     = "internal/egress"
	e2e        = "test/e2e" // real processes: three nodes, or two regions
	httpapi    = "httpapi"  // two nodes that share a ledger, with a real identity provider and browser
	oidc       = "oidc"
)

// responseTests refers to the subtests that check an identity provider's responses during sign-in. Their names start
// with the number of the attack.
func responseTests(number, minCount int) testRef {
	return testRef{httpapi, fmt.Sprintf("TestAttacks_idpResponses/%02d_", number), minCount}
}

// discoveryTests is like responseTests, but for the identity provider's discovery document.
func discoveryTests(number, minCount int) testRef {
	return testRef{httpapi, fmt.Sprintf("TestAttacks_discovery/%02d_", number), minCount}
}

// cases lists the attacks by number. Test names contain these numbers, so do not renumber them.
var cases = [...]attack{
	1:  {"unsigned token, or signed with the public key as a shared secret", []testRef{responseTests(1, 3)}},
	2:  {"token signed with the key of another tenant's provider under the same kid", []testRef{responseTests(2, 4)}},
	3:  {"keys that are for encryption, weak, or of another algorithm", []testRef{responseTests(3, 3)}},
	4:  {"issuer that differs by slash, letter case or tenant", []testRef{responseTests(4, 3), discoveryTests(4, 2)}},
	5:  {"audience or authorized party is another client", []testRef{responseTests(5, 4)}},
	6:  {"nonce missing, other, or of another browser", []testRef{responseTests(6, 2), {httpapi, "TestAttack06_nonceOfAnotherBrowser", 1}}},
	7:  {"token from the future, from long ago, or without times", []testRef{responseTests(7, 6)}},
	8:  {"subject missing, empty, too long or a number", []testRef{responseTests(8, 4)}},
	9:  {"claims twice, or in look-alike letters", []testRef{responseTests(9, 2)}},
	10: {"hash of access token or code does not fit", []testRef{responseTests(10, 2)}},
	11: {"userinfo about somebody else, or overriding the token", []testRef{responseTests(11, 4)}},
	12: {"logout or access token as ID token, and the other way round", []testRef{
		responseTests(12, 6), {httpapi, "TestAttack12_tokensOfWrongTypeAreRejected", 12},
	}},
	13: {"callback of another browser, or without a transaction", []testRef{{httpapi, "TestAttack13_callbackFromAnotherBrowser", 5}}},
	14: {"transaction of one connection at the callback of another", []testRef{{httpapi, "TestAttack14_callbackForAnotherConnection", 1}}},
	15: {"mix-up at a shared redirect URI, honest provider names itself", []testRef{
		responseTests(15, 1), {httpapi, "TestAttack15_mixUpAtSharedRedirectURI", 3},
	}},
	16: {"mix-up where the provider does not name itself", []testRef{
		{httpapi, "TestAttack16_mixUpWithoutIssuer", 1}, {httpapi, "TestAttack16_sharedRedirectURIRequiresReview", 1},
		{httpapi, "TestAttack16_issStaysRequiredAtSharedRedirectURI", 1},
	}},
	17: {"discovery names another provider's authorization endpoint", []testRef{{httpapi, "TestAttack17_redirectPerConnection", 1}}},
	18: {"answer names no issuer though the provider announces to", []testRef{responseTests(18, 1)}},
	19: {"parameters of the callback twice", []testRef{responseTests(19, 1), {httpapi, "TestAttack19_duplicateParametersAreRejected", 4}}},
	20: {"callback replayed, also on two nodes at once", []testRef{
		{httpapi, "TestAttack20_replay", 1}, {httpapi, "TestAttack20_replayOnTwoNodesAtOnce", 1},
		{e2e, "TestAttack20_callbackOnTwoNodesAtOnce", 1},
	}},
	21: {"callback after the connection was disabled or changed", []testRef{{httpapi, "TestAttack21_connectionChangedDuringSignIn", 6}}},
	22: {"transaction cookie tampered, expired, of another region or name", []testRef{{httpapi, "TestAttack22_transactionCookie", 7}}},
	23: {"provider that ignores the PKCE challenge", []testRef{{httpapi, "TestAttack23_idpIgnoresPKCE", 4}}},
	24: {"one tenant's provider asserts an address of another tenant", []testRef{{httpapi, "TestAttack24_emailFromAnotherTenant", 1}}},
	25: {"same host, other directory tenant", []testRef{
		{httpapi, "TestAttack25_otherEntraTenant", 5}, {httpapi, "TestAttack25_emailReassignedWithinTenant", 1},
	}},
	26: {"authority for all tenants submitted", []testRef{{httpapi, "TestAttack26_multiTenantIssuerIsRejected", 1}}},
	27: {"account outside of the organization at a provider that all share", []testRef{{httpapi, "TestAttack27_googleAccountOutsideHostedDomain", 13}}},
	28: {"new subject with the address of a linked user", []testRef{{httpapi, "TestAttack28_reusedEmailAddress", 1}}},
	29: {"victim's address, not verified", []testRef{responseTests(29, 1)}},
	30: {"account registered in advance with the victim's address", []testRef{{httpapi, "TestAttack30_accountPreHijacking", 4}}},
	31: {"addresses that look like others", []testRef{{httpapi, "TestAttack31_lookalikeEmailAddresses", 14}}},
	32: {"user name of the administrator or the root user", []testRef{{httpapi, "TestAttack32_rootUser", 1}}},
	33: {"deactivated by SCIM, perfect token, just-in-time creation on", []testRef{
		{httpapi, "TestAttack33_deactivated", 1}, {httpapi, "TestAttack33_justInTimeDoesNotRestoreRemovedUsers", 1},
	}},
	34: {"foreign or numeric SCIM ids", []testRef{{httpapi, "TestAttack34_idsAreOpaqueAndScopedToOrganization", 11}}},
	35: {"SCIM changes the address of an invited person", []testRef{{httpapi, "TestAttack35_scimCannotTakeOverInvitedUser", 4}}},
	36: {"deactivation while 100 requests are in flight on all nodes", []testRef{{e2e, "TestAttack36_deactivationUnderLoad", 1}}},
	37: {"node cut off from its leader while a user is deactivated", []testRef{
		{e2e, "TestAttack37_nodeCutOffFromItsLeader", 2}, {e2e, "TestAttack37_pausedNode", 1},
	}},
	38: {"authority on a private, loopback or metadata address", []testRef{
		{egress, "TestAttack38_addresses", 1}, {egress, "TestAttack38_rejectsUnsafeURLsAndResponses", 19}, {egress, "TestAttack38_dial", 1},
		{httpapi, "TestAttack38_internalIssuersAreRejected", 3}, {httpapi, "TestAttack38_internalURLsInDiscoveryDocument", 4},
	}},
	39: {"discovery or token endpoint that redirects", []testRef{
		responseTests(39, 1), discoveryTests(39, 1), {egress, "TestAttack39_redirectIsNotFollowed", 1}, {connection, "TestAttack39_discoveryRedirects", 1},
		{httpapi, "TestAttack39_redirectToInternalAddress", 4}, {httpapi, "TestAttack39_redirectDuringRegistration", 1},
	}},
	40: {"DNS answers that change between check and connection", []testRef{
		{egress, "TestAttack40_rebinding", 1}, {httpapi, "TestAttack40_rebindingAtRegistration", 31},
		{httpapi, "TestAttack40_rebindingDuringSignIn", 4},
	}},
	41: {"endless, slow or deeply nested documents", []testRef{
		responseTests(41, 1), discoveryTests(41, 4), {egress, "TestAttack41_perRequestSizeLimit", 1}, {egress, "TestAttack41_timeouts", 3},
		{httpapi, "TestAttack41_endlessResponsesAreCutOff", 4}, {httpapi, "TestAttack41_slowIdPDoesNotAffectOthers", 2},
	}},
	42: {"ten thousand tokens with unknown kids", []testRef{
		{httpapi, "TestAttack42_unknownKeyIDsCannotForceKeyFetches", 1}, {httpapi, "TestAttack42_unknownKeys", 1},
	}},
	43: {"key set down during rotation, and at a cold start", []testRef{
		{httpapi, "TestAttack43_keysChangeOrFail", 1}, {oidc, "TestAttack43_coldNodeUsesStoredDocuments", 1}, {oidc, "TestAttack43_coldNodeToleratesHangingProvider", 1},
	}},
	44: {"token endpoint changed under a kept secret", []testRef{
		{httpapi, "TestAttack44_secretIsNeverSentToAnotherIdP", 1}, {connection, "TestAttack44_connectionDoesNotReuseSecretForAnotherClient", 2},
		{connection, "TestAttack44_requestDoesNotReuseSecretForAnotherClient", 3},
	}},
	45: {"return addresses that leave the origin", []testRef{
		{oidc, "TestAttack45_returnTo", 1}, {oidc, "TestAttack45_redirectCorpusStaysOnOrigin", 1}, {httpapi, "TestAttack45_returnTo", 1},
		{httpapi, "TestAttack45_openRedirectCorpus", 9}, {httpapi, "TestAttack45_applicationURIsMustMatchExactly", 1},
	}},
	46: {"session or transaction planted before sign-in", []testRef{
		{httpapi, "TestAttack46_fixation", 1}, {httpapi, "TestAttack46_plantedTransaction", 6},
	}},
	47: {"cookies from a sibling host", []testRef{{httpapi, "TestAttack47_siblingHostCookiesAreIgnored", 1}}},
	48: {"markup in errors, names and claims", []testRef{
		responseTests(48, 2), {httpapi, "TestAttack48_markup", 1}, {httpapi, "TestAttack48_claimsAreEscapedOnPages", 1},
	}},
	49: {"forged Host and forwarding headers", []testRef{
		{httpapi, "TestAttack49_forgedHeadersAreIgnored", 14}, {httpapi, "TestAttack49_forgedHeadersDoNotReachEmails", 1},
	}},
	50: {"forged identity headers and tricks at forward-auth", []testRef{{httpapi, "TestAttack50_forwardAuthIgnoresSpoofedInput", 22}}},
	51: {"forged, wrong or replayed logout tokens", []testRef{{httpapi, "TestAttack51_forgedBackChannelLogout", 32}}},
	52: {"front-channel logout from any site", []testRef{{httpapi, "TestAttack52_forgedFrontChannelLogout", 13}}},
	53: {"login initiated with a foreign issuer or an evil target", []testRef{
		{httpapi, "TestAttack53_maliciousTargetLinkIsIgnored", 1}, {httpapi, "TestAttack53_initiated", 1},
	}},
	54: {"probing whether a person exists", []testRef{
		{httpapi, "TestAttack54_usersCannotBeEnumerated", 10}, {httpapi, "TestAttack54_refusalsAreIndistinguishable", 1}, {httpapi, "TestAttack54_localResponsesAreIdentical", 1},
	}},
	55: {"break-glass: guessing, reuse, outsiders, subdomains", []testRef{
		{httpapi, "TestAttack55_breakGlassRequiresEmailCode", 1}, {httpapi, "TestAttack55_bruteForce", 1}, {httpapi, "TestAttack55_challenges", 1},
		{httpapi, "TestAttack55_removedBreakGlassAddressIsRefused", 1}, {httpapi, "TestAttack55_breakGlassWhileIdPIsHealthy", 1},
	}},
	56: {"identity tied without proof of the first one", []testRef{
		{httpapi, "TestAttack56_stolenSessionCannotLinkIdentity", 1}, {httpapi, "TestAttack56_keysAreNotForProviderSessions", 1},
	}},
	57: {"secrets in logs, traces, metrics, log of the ledger, snapshots", []testRef{
		{httpapi, "TestAttack57_applicationFlowsLogNoSensitiveData", 1}, {e2e, "TestAttack57_nothingPersonalIsWritten", 1},
	}},
	58: {"provider with a self-signed or wrong certificate", []testRef{
		{egress, "TestAttack58_certificates", 4}, {httpapi, "TestAttack58_invalidCertificateAtEachEndpoint", 4},
	}},
	59: {"revocation of another tenant's people, or for another audience", []testRef{{httpapi, "TestAttack59_forgedTokenRevocation", 26}}},
	60: {"clock of a node 90 seconds off", []testRef{{cluster, "TestAttack60_follower", 2}, {cluster, "TestAttack60_leader", 2}}},
}

// attackRows returns one report row for each attack.
func attackRows() []row {
	var rows []row
	for n, a := range cases {
		if n > 0 {
			rows = append(rows, row{strconv.Itoa(n), a.title, a.tests})
		}
	}
	return rows
}
