package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
)

const (
	moveTaskPeriod = 30 * 24 * time.Hour // how long the tasks after a move need attention
	refusalPeriod  = 24 * time.Hour      // how far before the latest refusal another IP address is looked for
	maxSyncItems   = 3                   // number of failed SCIM requests that get an item of their own
)

// organizationFacts is what both the status cards and the problems of the overview are derived from, so that it is read once.
// Whatever the caller may not read has its zero value.
type organizationFacts struct {
	health       api.Health
	organization *api.Organization
	connections  []connectionDetails
	gaps         planGaps
}

func loadOrganizationFacts(req *Request) (facts organizationFacts, err error) {
	if facts.health, err = runOp(req, api.Do.GetHealth, api.None{}); err != nil {
		return facts, err
	}
	if api.Do.GetOrganization.Allows(req.Caller) {
		found, err := runOp(req, api.Do.GetOrganization, api.None{})
		if err != nil {
			return facts, err
		}
		facts.organization = &found
	}
	if api.Do.ListConnections.Allows(req.Caller) {
		if facts.connections, err = loadConnections(req); err != nil {
			return facts, err
		}
	}
	checkClients(req, facts.connections, func(c *connectionDetails) bool { return c.Rotating })
	facts.gaps, err = loadPlanGaps(req)
	return facts, err
}

// findOrganizationProblems returns what needs the attention of an organization's owners. It skips the checks whose
// operations the caller may not run, and reports whether it has made all checks.
func findOrganizationProblems(req *Request, facts *organizationFacts) (items []attentionItem, isComplete bool, err error) {
	health, organization, connections := facts.health, facts.organization, facts.connections
	isComplete = organization != nil
	l := &attentionList{req: req}
	if !api.Do.ListConnections.Allows(req.Caller) && len(health.FailingConnections) > 0 {
		l.add(warning, "docs/customers/refusals.md", "Recent sign-ins have failed.").
			link("View the log", req.URL("/sign-ins?outcome=refused"))
	}
	l.checkPlan(facts.gaps, organization, connections)
	for i := range connections {
		l.checkConnection(&connections[i], health.FailingConnections)
		l.checkRouting(&connections[i], organization)
		l.checkCertificates(&connections[i])
		l.checkKeptCertificates(&connections[i])
		l.checkGroupClaim(&connections[i])
	}
	l.checkSyncStop(&health)
	l.checkCredentials(&health)
	l.checkSync(organization, &health)
	l.checkPaddedUsers(health.PaddedUsers)
	err = l.checkDerivedEmails()
	if organization != nil && slices.ContainsFunc(connections, func(c connectionDetails) bool { return c.Enabled }) {
		err = cmp.Or(err, l.checkLockout(organization))
	}
	for _, check := range []struct {
		requires Operation
		run      func() error
	}{
		{api.Do.ListHolds.Spec, l.checkHolds}, {api.Do.ListHolds.Spec, l.checkTwins}, {api.Do.ListUsers.Spec, l.checkTakeover},
		{api.Do.ListDomains.Spec, l.checkDomains}, {api.Do.ListScimTokens.Spec, l.checkSCIMTokens},
		{api.Do.ListScimClients.Spec, func() error { return l.checkSCIMSecrets(organization, &health) }},
		{api.Do.ListLosses.Spec, l.checkRestoredAccess}, {api.Do.ListLosses.Spec, l.checkLosses},
		{api.Do.ListWebhooks.Spec, func() error { return l.checkWebhooks(api.Do.ListWebhooks) }},
		{api.Do.GetMove.Spec, l.checkMove}, {api.Do.ListConnectionRequests.Spec, l.checkConnectionRequests},
		{api.Do.GetReplacement.Spec, l.checkReplacement}, {api.Do.ListOrganizationKeys.Spec, l.checkKeys}, {api.Do.ListUsers.Spec, l.checkInvitations},
		{api.Do.ListBreakGlassAccounts.Spec, l.checkBreakGlassMarks}, {api.Do.ListMachineClients.Spec, l.checkMachineClients},
		{api.Do.ListChangedGroups.Spec, l.checkChangedGroups}, {api.Do.ListGroupMoves.Spec, l.checkGroupMoves},
	} {
		if check.requires.Allows(req.Caller) {
			err = cmp.Or(err, check.run())
		} else {
			isComplete = false
		}
	}
	return l.sorted(), isComplete, err
}

// checkPlan adds the features that are enabled, but do not work because the plan does not include them.
func (l *attentionList) checkPlan(gaps planGaps, organization *api.Organization, connections []connectionDetails) {
	advice := l.req.Language.Text("Ask the service operator to change the plan.")
	if gaps.SignIn && slices.ContainsFunc(connections, func(c connectionDetails) bool { return c.Enabled }) {
		l.add(urgent, "docs/customers/refusal-reasons.md#plan",
			"Your plan does not include single sign-on, so no one can sign in through your identity provider.").
			link("Review the connection", l.req.URL("/sign-in")).Detail = advice
	}
	if gaps.SCIM && organization.SCIM == "active" {
		item := l.add(urgent, "docs/customers/README.md#the-service-operator",
			"Your plan does not include directory sync, so users are not added or removed.")
		item.link("Open directory sync", l.req.URL("/directory-sync")).Detail = advice
		item.DismissKey = l.req.dismissKey("plan " + organization.Modified.String()) // an owner cannot turn directory sync off
	}
}

func (l *attentionList) checkConnection(c *connectionDetails, failing []api.FailingConnection) {
	pageURL := l.req.URL("/sign-in")
	i := slices.IndexFunc(failing, func(f api.FailingConnection) bool { return f.ID == c.ID })
	switch {
	case c.AlgorithmOffered != "":
		l.add(urgent, "docs/customers/refusal-reasons.md#token_algorithm_changed",
			"Your identity provider has changed its signing algorithm. Sign-ins will be refused until you accept the new algorithm.").
			link("Review the connection", pageURL)
	case i >= 0 && !c.ClientRefused && l.mayBeOneVisitor(c, failing[i].At):
		item := l.add(warning, findRefusalGuide(failing[i].Reason),
			"Several sign-ins through %s failed, all from one IP address. Test the connection.", c.Name)
		item.link("Review the connection", pageURL).Detail = l.req.Language.Text(explainRefusalWithLegacy(failing[i].Reason, c.Legacy))
		item.DismissKey = l.req.dismissKey("refusals " + c.ID + " " + failing[i].At.String())
	case i >= 0:
		l.add(urgent, findRefusalGuide(failing[i].Reason), "Sign-ins through %s are failing.", c.Name).
			link("Review the connection", pageURL).Detail = l.req.Language.Text(explainRefusalWithLegacy(failing[i].Reason, c.Legacy))
	case c.Enabled && c.ClientRefused:
		l.add(urgent, "docs/customers/refusal-reasons.md#client_secret_refused", "Sign-ins through %s are failing.", c.Name).
			link("Review the connection", pageURL).Detail = l.req.Language.Text(explainRefusal("client_secret_refused"))
	case c.Unused() && c.Tested == nil:
		l.add(reminder, "docs/customers/change-connection.md#test-a-connection",
			"No one has signed in through %s yet. Test the connection.", c.Name).
			link("Review the connection", pageURL).DismissKey = l.req.dismissKey("unused " + c.ID)
	}
	switch {
	case !c.Enabled || !c.SecretExpiresSoon():
	case time.Now().After(*c.SecretExpires):
		l.add(urgent, "docs/customers/renew-credentials.md#rotate-the-client-secret", "The client secret of %s has expired.", c.Name).
			link("Replace the secret", pageURL)
	default:
		l.add(warning, "docs/customers/renew-credentials.md#rotate-the-client-secret",
			"Your identity provider’s client secret expires soon. Replace it before it expires, or no one will be able to sign in.").
			link("Replace the secret", pageURL)
	}
	if c.Refused {
		l.add(warning, "docs/customers/renew-credentials.md#rotate-the-client-secret",
			"%s rejected the new client secret. Enter the correct secret before the old one expires.", c.Name).
			link("Replace the secret", pageURL)
	}
}

// lacksDomain reports whether no email address leads to an enabled connection. The organization is nil if the caller may not read it.
func lacksDomain(c *connectionDetails, organization *api.Organization) bool {
	if organization == nil || !c.Enabled {
		return false
	}
	return !slices.ContainsFunc(organization.Domains, func(domain string) bool { return len(c.Domains) == 0 || slices.Contains(c.Domains, domain) })
}

// checkRouting adds a connection without a domain. The item can be dismissed, because applications can also select the organization.
func (l *attentionList) checkRouting(c *connectionDetails, organization *api.Organization) {
	if lacksDomain(c, organization) {
		l.add(urgent, "docs/customers/domains.md", "%s has no verified domain, so no one can sign in through it by email address.", c.Name).
			link("Verify a domain", l.req.URL("/domains")).DismissKey = l.req.dismissKey("no domain " + c.ID + " " + organization.Modified.String())
	}
}

// provenRefusalPrefixes matches the reason codes that do not rest on what a browser sent.
var provenRefusalPrefixes = []string{"client_secret_", "token_", "userinfo", "no_signing_key", "plan"}

// mayBeOneVisitor reports whether one visitor could have caused all unresolved refusals of a connection. Anyone can send an
// invalid response. Such refusals cannot be ignored either, because a whole office may share one IP address.
func (l *attentionList) mayBeOneVisitor(c *connectionDetails, latest time.Time) bool {
	log, err := runOp(l.req, api.Do.ListSignIns, api.SignInQuery{Outcome: "refused", Paging: api.Paging{PageSize: 200}})
	if err != nil {
		return false
	}
	var address string
	for _, row := range log.Rows {
		isResolved := c.LastSignIn() != nil && row.At.Before(*c.LastSignIn())
		if row.Connection != c.ID || isResolved || latest.Sub(row.At) > refusalPeriod {
			continue
		}
		address = cmp.Or(address, row.Address)
		isProven := func(prefix string) bool { return strings.HasPrefix(row.Reason, prefix) }
		if row.Address != address || slices.ContainsFunc(provenRefusalPrefixes, isProven) {
			return false
		}
	}
	return address != ""
}

// checkCertificates adds a warning before the last certificate of a SAML identity provider expires. By default, an expired
// certificate is still accepted, so sign-in fails only once the identity provider uses one that we do not know.
func (l *attentionList) checkCertificates(c *connectionDetails) {
	if !c.Enabled || !c.CertificatesExpireSoon() {
		return
	}
	text := "The last certificate of %s expires on %s."
	if c.CertificatesHaveExpired() {
		text = "The last certificate of %s expired on %s."
	}
	severity := warning
	if c.RefusesAllCertificates() {
		severity = urgent
	}
	l.add(severity, "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
		text, c.Name, l.formatDate(*c.CertificatesExpire())).
		link("Update the certificates", l.req.URL("/sign-in")).Detail = l.req.Language.Text(c.CertificateAdvice())
}

// checkGroupClaim adds a recent sign-in whose groups could not be applied. The item can be dismissed, because the connection
// reports the problem for 30 days even if it has been fixed.
func (l *attentionList) checkGroupClaim(c *connectionDetails) {
	if !c.Enabled || c.GroupProblem == nil {
		return
	}
	item := l.add(warning, "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
		"The groups of a sign-in through %s could not be applied on %s.", c.Name,
		l.formatDate(c.GroupProblem.At))
	item.link("Review the connection", l.req.URL("/sign-in")).Detail = l.req.Language.Text(c.GroupAdvice())
	item.DismissKey = l.req.dismissKey("groups " + c.ID + " " + c.GroupProblem.At.String())
}

// checkSync adds the failed SCIM requests. One failed request is only a warning, unless it left a user with access.
// The organization is nil if the caller may not read it.
func (l *attentionList) checkSync(organization *api.Organization, health *api.Health) {
	req, logURL := l.req, l.req.URL("/sync-log?outcome=failed")
	if organization != nil && organization.SCIMPaused {
		l.add(warning, "docs/customers/directory-sync.md#pause-directory-sync",
			"Directory sync is paused. Users will not be added or removed until you resume it.").
			link("Open directory sync", req.URL("/directory-sync"))
	}
	if health.SyncFailing {
		item := l.add(urgent, "docs/customers/sync-errors.md#requests-fail",
			"Directory sync is failing: the latest requests were all rejected.").link("View the log", logURL)
		if len(health.SyncFailures) > 0 {
			item.Detail, item.DismissKey = explainSyncFailure(req, &health.SyncFailures[0]), req.dismissKey("failing "+health.SyncFailures[0].ID)
		}
	}
	var leavers, others []api.SyncRow
	for _, row := range listUndismissedSyncFailures(req, health) {
		switch {
		case isFailedDeactivation(row):
			leavers = append(leavers, row)
		case !health.SyncFailing:
			others = append(others, row)
		}
	}
	for i, row := range slices.Concat(leavers, others) {
		var item *attentionItem
		switch {
		case i == maxSyncItems:
			l.add(warning, "docs/customers/logs.md#fix-a-failed-sync-request", "%d more sync requests failed.", len(leavers)+len(others)-i).
				link("View the log", logURL).DismissKey = req.dismissKey("more failures " + health.SyncFailures[0].ID)
			return
		case i < len(leavers):
			item = l.add(urgent, findSyncErrorGuide(&row), "%s still has access: the request to deactivate this user failed.", row.Name)
		case row.Name != "":
			item = l.add(warning, findSyncErrorGuide(&row), "%s could not be synced.", row.Name)
		default:
			item = l.add(warning, findSyncErrorGuide(&row), "A sync request failed.")
		}
		item.link("View the request", req.URL("/sync-log/"+row.ID))
		item.Detail, item.DismissKey = explainSyncFailure(req, &row), syncDismissKey(req, &row)
	}
}

// checkPaddedUsers links to one user at a time, because each of them needs its own decision.
func (l *attentionList) checkPaddedUsers(ids []string) {
	if len(ids) == 0 {
		return
	}
	item := l.add(warning, "docs/customers/sync-errors.md#two-user-names-differ-only-by-spaces",
		"%d user names have spaces around them, and may duplicate other users' names.", len(ids))
	item.link("Review the user", l.req.URL("/people/"+ids[0]))
	item.DismissKey = l.req.dismissKey("padded " + strings.Join(ids, " "))
}

func isFailedDeactivation(row api.SyncRow) bool {
	return strings.HasPrefix(row.Detail, directory.NotDeactivated)
}

func listUndismissedSyncFailures(req *Request, health *api.Health) []api.SyncRow {
	return slices.DeleteFunc(slices.Clone(health.SyncFailures), func(row api.SyncRow) bool {
		return slices.Contains(req.Dismissed, syncDismissKey(req, &row))
	})
}

// syncDismissKey is the same for all retries of a request, so that a retry does not bring back a dismissed item.
func syncDismissKey(req *Request, row *api.SyncRow) string {
	return req.dismissKey("sync " + row.ResourceID + "\n" + row.Name + "\n" + row.Detail)
}

// findSyncErrorGuide returns the section about the error of a failed request.
func findSyncErrorGuide(row *api.SyncRow) ui.Guide {
	switch row.Status {
	case http.StatusForbidden, http.StatusUnauthorized, http.StatusTooManyRequests: // The cause is the plan, the token or the rate, not the user.
		return "docs/customers/sync-errors.md#the-idp-cannot-connect"
	}
	return "docs/customers/sync-errors.md#a-request-for-one-user-or-group-fails"
}

func explainSyncFailure(req *Request, row *api.SyncRow) string {
	detail := strings.TrimPrefix(row.Detail, directory.NotDeactivated)
	return ui.ToSentence(req.Language.TranslateText(detail))
}

// checkLockout adds a warning if an outage of the identity provider would lock out everyone who can repair single sign-on.
func (l *attentionList) checkLockout(organization *api.Organization) error {
	addresses := slices.Clone(organization.BreakGlass)
	if organization.Root != nil {
		addresses = append(addresses, organization.Root.Email)
	}
	known, err := loadBreakGlassAddresses(l.req, addresses)
	if err != nil || slices.ContainsFunc(known, canSignIn) {
		return err
	}
	owners, err := runOp(l.req, api.Do.ListUsers, api.UserQuery{Role: "owner", Paging: api.Paging{PageSize: 200}})
	if err != nil || !organization.SignIn.RequireSSO &&
		slices.ContainsFunc(owners.Users, func(u api.User) bool { return u.Active && u.Source == "invited" }) {
		return err
	}
	text := "If your identity provider fails, no owner will be able to sign in."
	if len(organization.BreakGlass) > 0 && !slices.ContainsFunc(known, breakGlassAddress.IsStopped) {
		text = "The break-glass account is not set up yet. If your identity provider fails, no one will be able to sign in."
	}
	l.add(warning, "docs/customers/passkeys.md#set-up", text).
		link("Set up a break-glass account", breakGlassURL(l.req, organization.BreakGlass))
	return nil
}

// canSignIn reports whether an account has credentials. If that is unknown, it assumes so to avoid a false alarm.
func canSignIn(a breakGlassAddress) bool {
	return !a.IsStopped() && (a.HasCredentials || !a.CredentialsKnown)
}

// breakGlassURL returns the page on which to add a break-glass account, or to send an existing one its enrollment link.
func breakGlassURL(req *Request, addresses []string) string {
	if len(addresses) > 0 {
		return req.URL("/sign-in")
	}
	return req.URL("/settings") + "#break_glass"
}

// checkDomains adds the domains whose DNS record has disappeared.
func (l *attentionList) checkDomains() error {
	domains, err := loadVisibleDomains(l.req)
	for _, d := range domains {
		switch {
		case d.State == "lost" && !d.Belongs:
			l.add(urgent, "docs/customers/domains.md",
				"The domain %s is no longer verified. Its new users cannot use single sign-on.", d.Name).
				link("Review the domain", l.req.URL("/domains"))
		case d.State == "verified" && d.MissingSince != nil:
			l.add(warning, "docs/customers/domains.md", "The DNS record of %s is missing.", d.Name).
				link("Review the domain", l.req.URL("/domains")).Detail = l.req.Language.Text("Restore it, or you will lose the domain after a week.")
		}
	}
	return err
}

// checkSCIMTokens adds the used tokens that expire soon, and those that a leaver created.
func (l *attentionList) checkSCIMTokens() error {
	tokens, err := runOp(l.req, api.Do.ListScimTokens, api.None{})
	for _, token := range tokens.Tokens {
		if token.CreatorLeft {
			l.addLeftBehind(leftSCIMCredential, token.Name, "/directory-sync", token.ID+" "+token.Creator)
		}
		if token.Kind == "bearer" && token.LastUsed != nil && expiresSoon(token.Expires) {
			l.add(warning, "docs/customers/directory-sync.md#rotate-a-token-or-secret",
				"The SCIM token “%s” expires soon. Replace it, or directory sync will stop.", token.Name).
				link("Open directory sync", l.req.URL("/directory-sync")).DismissKey = l.req.dismissKey("token " + token.ID)
		}
	}
	return err
}

// checkSCIMSecrets adds the OAuth clients whose secret expires soon or has expired, unless checkSyncStop has named them. The
// organization is nil if the caller may not read it.
func (l *attentionList) checkSCIMSecrets(organization *api.Organization, health *api.Health) error {
	if organization != nil && organization.SCIM != "active" {
		return nil
	}
	clients, err := runOp(l.req, api.Do.ListScimClients, api.None{})
	for _, client := range clients.Clients {
		if client.CreatorLeft {
			l.addLeftBehind(leftSCIMCredential, client.Name, "/directory-sync", client.ID+" "+client.Creator)
		}
		isRejected := func(c api.RejectedCredential) bool { return c.ID == client.ID }
		switch advice, pageURL := adviseOnSecrets(client), l.req.URL(scimClientsPath); {
		case advice == nil || slices.ContainsFunc(health.RejectedCredentials, isRejected):
		case advice.IsUrgent:
			l.add(urgent, "docs/customers/directory-sync.md#rotate-a-token-or-secret", advice.Text, client.Name).
				link(advice.Action, pageURL).Detail = l.req.Language.Text("Users who leave keep their access until your identity provider has a valid credential.")
		default:
			l.add(warning, "docs/customers/directory-sync.md#rotate-a-token-or-secret", advice.Text, client.Name).
				link(advice.Action, pageURL)
		}
	}
	return err
}

// checkWebhooks adds the webhooks and log streams of an organization or of the region that fail, or that a leaver has set up.
func (l *attentionList) checkWebhooks(list api.Operation[api.None, api.Webhooks]) error {
	webhooks, err := runOpIfAllowed(l.req, list, api.None{})
	for _, webhook := range webhooks.Webhooks {
		isFailing := webhook.FailingSince != nil && (!webhook.Paused || webhook.GoneSince != nil)
		kind := leftWebhook
		if webhook.Format != "" {
			kind = leftLogStream
			l.checkLogStream(&webhook, isFailing)
		} else if isFailing {
			l.add(warning, "docs/customers/webhooks.md#when-a-webhook-fails", "A webhook is failing.").
				link("View the webhook", l.req.URL("/webhooks/"+webhook.ID)).Detail = webhook.Name
		}
		if webhook.CreatorLeft {
			l.addLeftBehind(kind, webhook.Name, "/webhooks/"+webhook.ID, webhook.ID+webhook.Modified.String())
		}
	}
	return err
}

// checkMove adds a move that waits for consent, and the owners' tasks before and after a move. The region cannot tell
// whether a task is done, so the owner dismisses them.
func (l *attentionList) checkMove() error {
	move, err := runOp(l.req, api.Do.GetMove, api.None{})
	if err != nil || move.Other == nil {
		return err
	}
	pageURL, tasks := l.req.URL("/move"), 0
	for _, task := range move.Tasks {
		if task.Assignee == "owner" && (task.BeforeMove || move.State == "arrived") {
			tasks++
		}
	}
	key := l.req.dismissKey("move " + move.Modified.String())
	switch {
	case move.State == "requested":
		l.add(warning, "docs/customers/hosting-region.md", "A move to %s is waiting for an owner’s consent.", move.Other.Name).
			link("Review the move", pageURL)
	case tasks == 0:
	case move.State != "arrived":
		l.add(warning, "docs/customers/hosting-region.md", "You have %d tasks to do before the move to %s.", tasks, move.Other.Name).
			link("View the tasks", pageURL).DismissKey = key
	case time.Since(*move.Modified) < moveTaskPeriod:
		l.add(warning, "docs/customers/hosting-region.md", "You have %d tasks to do after the move from %s.", tasks, move.Other.Name).
			link("View the tasks", pageURL).DismissKey = key
	}
	return nil
}

// checkConnectionRequests adds the connection requests that have been reviewed and now wait for the organization.
func (l *attentionList) checkConnectionRequests() error {
	requests, err := loadPendingRequests(l.req)
	for _, r := range requests {
		switch pageURL := l.req.URL("/requests/" + r.ID); r.State {
		case "changes_requested":
			l.add(reminder, "docs/customers/connections.md#guided-setup",
				"The operator has asked for changes to your request for %s.", r.Name).
				link("View the request", pageURL)
		case "approved":
			l.add(reminder, "docs/customers/connections.md#guided-setup",
				"Your request for %s was approved. Enable the connection.", r.Name).link("View the request", pageURL)
		}
	}
	return err
}
