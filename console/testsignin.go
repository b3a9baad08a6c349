package console

import (
	"cmp"
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc"
)

// TestSignInResult is the result of a test sign-in.
type TestSignInResult struct {
	TargetID           string // ID of the connection request or connection
	StartURL           string // URL of the page that started the test
	ContinueURL        string // URL of the next page, if that is not StartURL
	SyncURL            string // URL of the directory sync page
	PeopleURL          string // URL of the list of users
	Claims             []Value
	Readings           []oidc.Reading      // how the claims were interpreted
	Expected, Received string              // the value in the response that was wrong, if any
	User               string              // the user who would be signed in, if any
	CreatesUser        bool                // the sign-in would create the user
	Profile            *oidc.TestedProfile // what applications would get; nil if nobody would be signed in
	Evidence           string              // why the account belongs to the user, as in the API
	Reason             string              // reason code, as in the sign-in log; empty on success
	Recorded           bool                // the connection or request is now marked as tested
	AwaitsUsers        bool                // the account matches no user only because SCIM has not provisioned any yet
	LacksSCIM          bool                // the account matches no user, and SCIM is neither on nor requested

	UntrustedDomain string         // the domain of the account's address, if the connection is not trusted for it
	MissingDomain   *missingDomain // set if that domain explains the refusal, and can be added

	Switch   *switchResult // nil unless the tested change matches existing users again
	Outdated bool          // the connection or request changed during the test

	Settings api.Registration // of the tested connection or request
	legacy   *api.Legacy

	Flow *setupFlow // the guided setup that the test is a step of; nil if there is none
}

// SetProfile records what applications would get. Whoever controls the tested identity provider can pose as any user, so an existing
// user's profile is shown only to a caller who could read it elsewhere. Call it after setting CreatesUser.
func (t *TestSignInResult) SetProfile(req *Request, profile *oidc.TestedProfile) {
	if t.CreatesUser || api.Do.GetUser.Allows(req.Caller) || api.Do.CreateScimToken.Allows(req.Caller) {
		t.Profile = profile
	}
}

// Passed reports whether the test found nothing to fix.
func (t TestSignInResult) Passed() bool {
	return (t.Reason == "" || t.AwaitsUsers) && (t.Switch == nil || t.Switch.Passed) && !t.Outdated
}

// EvidenceText says in English why the account belongs to an existing user. It is empty if that was not recorded.
func (t TestSignInResult) EvidenceText() string { return evidenceTexts[t.Evidence] }

// SetTarget records what was tested, which is the connection or request with the ID req.ID. The test of a new connection
// continues in the guided setup, and that of a new identity provider in its replacement. Other tests return
// to the page of the request, or to the single sign-on page.
func (t *TestSignInResult) SetTarget(req *Request) error {
	t.TargetID, t.StartURL, t.SyncURL = req.ID, req.URL("/sign-in"), req.URL("/directory-sync")
	t.PeopleURL = req.URL("/people")
	request, err := loadConnectionRequest(req)
	if directory.KindOf(err) == directory.KindNotFound {
		connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
		if c := findFirstMatch(connections.Connections, func(c api.Connection) bool { return c.ID == req.ID }); c != nil {
			t.Settings, t.legacy = c.Registration, c.Legacy
		}
		if req.Caller.ViaSetupLink && t.Passed() {
			t.ContinueURL = req.URL(setupPath)
		}
		return cmp.Or(err, t.setMissingDomain(req, nil))
	} else if err != nil {
		return err
	}
	t.StartURL, t.Settings, t.legacy = req.URL("/requests/"+req.ID), request.Registration, request.Legacy
	if t.Flow, err = findFlowOfTest(req, &request); err != nil {
		return err
	}
	if t.Flow != nil {
		t.StartURL = t.Flow.Current.URL
	}
	return t.setMissingDomain(req, &request)
}

// findFlowOfTest returns the guided task of which a request's test is a step, or nil.
func findFlowOfTest(req *Request, request *connectionRequestData) (*setupFlow, error) {
	switch replacement, _, err := findReplacement(req); {
	case err != nil:
		return nil, err
	case replacement.Connection == request.Connection && (!replacement.Switched || request.ActivatedAutomatically()):
		return loadReplaceFlow(req, replaceSteps, "test", nil)
	case request.IsNew || request.ActivatedAutomatically():
		return loadSetupFlow(req, setupSteps, "test", url.Values{"request": {req.ID}})
	}
	return nil, nil
}

// setMissingDomain sets MissingDomain. The request is nil if a connection was tested.
func (t *TestSignInResult) setMissingDomain(req *Request, request *connectionRequestData) error {
	mayLackDomain := t.AwaitsUsers || slices.Contains(domainRefusals, t.Reason)
	if t.UntrustedDomain == "" || !mayLackDomain {
		return nil
	}
	setup, err := loadDomainSetup(req)
	switch {
	case err != nil || setup == nil:
		return err
	case request == nil:
		t.MissingDomain = setup.findMissingInConnection(t.UntrustedDomain, req.ID)
	case !request.Editable():
		t.MissingDomain = setup.findMissingInConnection(t.UntrustedDomain, request.Connection)
	default:
		editURL := t.StartURL
		if t.Flow != nil {
			editURL = t.Flow.CredentialsURL()
		}
		t.MissingDomain = setup.findMissing(t.UntrustedDomain, request.Connection, request.domainNames(), editURL)
	}
	if t.AwaitsUsers && t.MissingDomain != nil && t.MissingDomain.Pending {
		t.MissingDomain = nil // The setup allows a first test while the DNS record is still on its way.
	}
	return nil
}

// TestSignInPage shows the result of a test sign-in. The browser reaches it through a redirect from the identity
// provider, so it is not in the menu.
var TestSignInPage = Page{
	Title: "Sign-in test", File: "sign-in-trial", Requires: api.Do.EditConnectionRequest.Spec,
	Guide: "docs/customers/change-connection.md#test-a-connection",
}

// Check is the outcome of one of the checks that a sign-in must pass.
type Check struct {
	Name   string
	State  string // "good", "bad", "later" if there are no users to match yet, or "" if an earlier check failed
	Advice string
	Guide  ui.Guide // says more about Advice; may be empty
}

// Checks returns the outcome of each check that the tested sign-in must pass. If a check failed, all later checks have an
// empty state.
func (t TestSignInResult) Checks() (checks []Check) {
	applies := map[checkScope]bool{
		forBothProtocols: true, forOIDC: t.Settings.SAML == nil, forSAML: t.Settings.SAML != nil, forGroups: t.Settings.Groups != nil,
	}
	failed, lastCommon := -1, 0
	for _, check := range signInChecks {
		if !applies[check.Scope] {
			continue
		}
		if _, fails := check.AdviceByReason[t.Reason]; fails {
			failed = len(checks)
		}
		if check.Scope == forBothProtocols {
			lastCommon = len(checks)
		}
		checks = append(checks, Check{Name: check.Name, State: "good"})
	}
	if t.Switch != nil {
		checks = append(checks, t.checkTester())
	}
	if t.Reason == "" {
		return checks
	}
	if failed < 0 {
		failed = lastCommon
	}
	for i := failed + 1; i < len(checks); i++ {
		checks[i].State = ""
	}
	switch check := &checks[failed]; {
	case t.AwaitsUsers:
		check.State = "later"
		if t.Reason == string(oidc.ReasonNewcomerReserved) { // The sync will add other users, but not the tester.
			check.Advice, check.Guide = explainRefusalWithLegacy(t.Reason, t.legacy), findRefusalGuide(t.Reason)
		}
	case t.LacksSCIM:
		check.State = "bad"
		check.Advice = "No one in your organization matches this account, and nothing creates users. In the connection’s settings, request directory sync or let users be created when they first sign in."
	case t.MissingDomain != nil && t.Reason == string(oidc.ReasonNotProvisioned): // the usual advice would name the wrong cause
		check.State = "bad"
	default:
		check.State, check.Advice = "bad", explainRefusalWithLegacy(t.Reason, t.legacy)
		check.Guide = findRefusalGuide(t.Reason)
	}
	return checks
}

// MissesImportedUsers reports whether a migrated connection was tested with an account that has no user. The administrator of an
// identity provider often does not use the application.
func (t TestSignInResult) MissesImportedUsers() bool {
	isUnknown := t.Reason == string(oidc.ReasonNotProvisioned) && !t.AwaitsUsers
	return t.legacy != nil && (t.CreatesUser || isUnknown)
}

// GroupAdvice says in English what may be wrong with the groups of the sign-in. It returns "" if nothing is.
func (t TestSignInResult) GroupAdvice() string {
	if reading := findFirstMatch(t.Readings, func(r oidc.Reading) bool { return r.Problem != "" }); reading != nil {
		return groupAdvice[reading.Problem]
	}
	return ""
}
