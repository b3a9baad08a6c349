package jobs

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/ui"
)

// notice is the email template for a kind of message. Its English strings are also the translation keys. The strings
// can contain these placeholders:
//   - {organization}: the organization's name
//   - {subject} and {detail}: the message's fields
//   - {issuer}: the issuer of the message's connection or connection request
type notice struct {
	kind     directory.MessageKind
	detail   string // matches only messages with this detail; empty matches all
	inRegion bool   // matches only messages whose subject is the name of this region
	saml     bool   // matches only messages about a SAML connection
	to       audience
	subject  string
	summary  string
	advice   string // recommended action for the owner or the operators
	// text for the user who made the change, instead of the summary and advice; if empty, that user gets no email
	actorText    string
	listsChanges bool     // the message's detail is a list of changes
	page         pageLink // link for the owner or the operators
	guide        ui.Guide // the section that says what to do, for everyone but the operators
}

// pageLink is a page that an email links to. In the path, {slug} is replaced with the organization's slug, and
// {subject} is replaced with the message's subject.
type pageLink struct{ path, title string }

var (
	overviewPage      = pageLink{"/console/{slug}", "Open the console"}
	peoplePage        = pageLink{"/console/{slug}/people", "View people"}
	requestPage       = pageLink{"/console/{slug}/requests/{subject}", "Open the request"}
	signInPage        = pageLink{"/console/{slug}/sign-in", "View single sign-on settings"}
	domainsPage       = pageLink{"/console/{slug}/domains", "View domains"}
	directorySyncPage = pageLink{"/console/{slug}/directory-sync", "View directory sync"}
	googleSyncPage    = pageLink{"/console/{slug}/google-sync", "View the Google Workspace sync"}
	lossPage          = pageLink{"/console/{slug}/restore/{subject}", "View lost access"}
	webhookPage       = pageLink{"/console/{slug}/webhooks/{subject}", "View responses"}
	movePage          = pageLink{"/console/{slug}/move", "Review the move"}
	holdsPage         = pageLink{"/console/{slug}/held-sign-ins", "View held sign-ins"}
	keysPage          = pageLink{"/console/{slug}/keys", "View API keys"}
	reviewsPage       = pageLink{"/region/reviews", "View pending reviews"}
	emergencyPage     = pageLink{"/login/emergency", "Sign in with a break-glass account"}
)

// audience returns the recipients of a message, in order.
type audience func(c emailComposer, org *directory.Organization, e *directory.Message) []string

func operatorRecipients(c emailComposer, _ *directory.Organization, _ *directory.Message) []string {
	return c.operators
}

func ownerRecipients(_ emailComposer, org *directory.Organization, _ *directory.Message) []string {
	return []string{org.RootEmail}
}

// rootOrOperatorRecipients returns the root user's email address, or the operators' if there is no root user.
func rootOrOperatorRecipients(c emailComposer, org *directory.Organization, _ *directory.Message) []string {
	if org.RootEmail == "" && len(c.operators) > 0 {
		return c.operators
	}
	return []string{org.RootEmail}
}

func ownerAndOperatorRecipients(c emailComposer, org *directory.Organization, _ *directory.Message) []string {
	return append([]string{org.RootEmail}, c.operators...)
}

// ownerAndBreakGlassRecipients returns the owner's email address and the break-glass addresses, including any that were just
// removed.
func ownerAndBreakGlassRecipients(_ emailComposer, org *directory.Organization, m *directory.Message) []string {
	to := append([]string{org.RootEmail}, org.BreakGlass...)
	if m.Kind == directory.MessageBreakGlassList {
		to = append(to, strings.Split(m.Detail, ", ")...)
	}
	return to
}

// userAndOwnerRecipients returns the email addresses of the owner and of the user whose credentials changed.
func userAndOwnerRecipients(_ emailComposer, org *directory.Organization, m *directory.Message) []string {
	return []string{m.Subject, org.RootEmail}
}

// previousEmailRecipients returns the email address that the user had before the change.
func previousEmailRecipients(_ emailComposer, _ *directory.Organization, m *directory.Message) []string {
	return []string{m.Subject}
}

// These sentences explain to recipients why they received an email.
const (
	reasonOwner      = "You received this email because you are the owner of {organization}."
	reasonOperator   = "You received this email because you are an operator of this region."
	reasonBreakGlass = "You received this email because your email address is on the break-glass list for {organization}."
	reasonOther      = "You received this email because your email address is or was used to sign in to {organization}."
)

// contactOwnerAdvice is the advice for recipients who cannot change anything themselves.
const contactOwnerAdvice = "If you did not expect this, contact the owner of {organization} immediately."

// notices lists the email templates. It is searched in order, and the first match is used.
var notices = [...]notice{
	{
		kind: directory.MessageConnectionRequest, detail: "submitted", to: operatorRecipients, page: reviewsPage,
		subject: "{organization} wants to connect an identity provider",
		summary: "{organization} has requested single sign-on through {issuer}.",
		advice:  "Review the request, then approve it or return it with a note.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "draft", to: ownerRecipients, page: requestPage,
		subject: "Your request to connect {issuer} was returned to draft",
		summary: "The request was withdrawn or edited. Your current settings remain active.",
		advice:  "Submit the request again when it is ready.",
		guide:   "docs/customers/connections.md#guided-setup",
	}, {
		kind: directory.MessageConnectionRequest, detail: "changes_requested", to: ownerRecipients, page: requestPage,
		subject: "Your request to connect {issuer} needs changes",
		summary: "The service operator has reviewed your request and asked for changes.",
		advice:  "Edit the request and submit it again.",
		guide:   "docs/customers/connections.md#guided-setup",
	}, {
		kind: directory.MessageConnectionRequest, detail: "approved", to: ownerRecipients, page: requestPage,
		subject: "Your request to connect {issuer} was approved",
		summary: "The connection is not active yet.",
		advice:  "Enable the connection when you are ready.",
		guide:   "docs/customers/connections.md#guided-setup",
	}, {
		kind: directory.MessageConnectionRequest, detail: "active", to: ownerRecipients, page: requestPage,
		subject: "Single sign-on through {issuer} is enabled for {organization}",
		summary: "People in {organization} now sign in through this identity provider.",
		advice:  "Sign in to test the connection. If you cannot sign in, use a break-glass account to fix the settings, or ask the service operator to disable the connection.",
		guide:   "docs/customers/change-connection.md#test-a-connection",
	}, {
		kind: directory.MessageConnectionRequest, detail: "disabled", to: ownerRecipients, page: requestPage,
		subject: "Single sign-on through {issuer} is disabled for {organization}",
		summary: "The connection was disabled, and all of its sessions have ended.",
		advice:  "If this was a mistake, ask the service operator to re-enable the connection.",
		guide:   "docs/customers/change-connection.md#disable-and-enable-a-connection",
	}, {
		kind: directory.MessageDirectorySync, detail: "requested", to: operatorRecipients, page: reviewsPage,
		subject: "{organization} wants to use directory sync",
		summary: "An owner of {organization} has requested directory sync (SCIM).",
		advice:  "Approve the request, or return it with a note.",
	}, {
		kind: directory.MessageDirectorySync, detail: directory.DetailReturned, to: ownerRecipients, page: directorySyncPage,
		subject: "Your request for directory sync was not approved",
		summary: "The service operator reviewed the request for {organization} and did not approve it.",
		advice:  "Complete any missing steps, then request directory sync again.",
		guide:   "docs/customers/directory-sync.md#enable-directory-sync",
	}, {
		kind: directory.MessageDirectorySync, detail: "approved", to: ownerRecipients, page: directorySyncPage,
		subject: "Directory sync is approved for {organization}",
		summary: "You can now enable directory sync so that your identity provider can provision people and groups.",
		advice:  "Enable directory sync, then create a token for your identity provider.",
		guide:   "docs/customers/directory-sync.md#enable-directory-sync",
	}, {
		kind: directory.MessageDirectorySync, detail: "active", to: ownerRecipients, page: directorySyncPage,
		subject: "Directory sync is enabled for {organization}",
		summary: "Your identity provider can now provision people and groups.",
		advice:  "If you have not done so yet, enter the base URL and a token in your identity provider.",
		guide:   "docs/customers/directory-sync.md#enable-directory-sync",
	}, {
		kind: directory.MessageRetiredCredential, detail: directory.CredentialBearerToken.String(), to: rootOrOperatorRecipients,
		page:    directorySyncPage,
		subject: "A directory sync request for {organization} used an old credential",
		summary: "We rejected a request that used the SCIM token “{subject}”, which was revoked, was replaced or has expired. Until your identity provider has a valid token, users who leave keep their access.",
		advice:  "Paste a valid token into your identity provider. If it already has one, someone else still uses the old token. If that is expected, mark the token as retired. We report each token only once.",
		guide:   "docs/customers/directory-sync.md#when-an-old-credential-is-still-sent",
	}, {
		kind: directory.MessageRetiredCredential, to: rootOrOperatorRecipients, page: directorySyncPage,
		subject: "A directory sync request for {organization} used an old credential",
		summary: "We rejected a request from the OAuth client “{subject}”, because the client was deleted, its secret is no longer valid, or its approval has ended. Until your identity provider can connect again, users who leave keep their access.",
		advice:  "Connect your identity provider again, with a new client if this one was deleted. We report this only once.",
		guide:   "docs/customers/directory-sync.md#when-an-old-credential-is-still-sent",
	}, {
		kind: directory.MessageSCIMSecret, to: rootOrOperatorRecipients, page: directorySyncPage,
		subject: "Rotate the directory sync secret for {organization} before {detail}",
		summary: "A secret of the OAuth client “{subject}” expires on {detail}. If your identity provider uses it then, directory sync stops, and users who leave keep their access.",
		advice:  "Rotate the secret in the console, enter the new one in your identity provider, then finish the rotation. If your identity provider already uses the new secret of an unfinished rotation, finish that rotation first.",
		guide:   "docs/customers/directory-sync.md#rotate-a-token-or-secret",
	}, {
		kind: directory.MessageSCIMRotation, to: rootOrOperatorRecipients, page: directorySyncPage,
		subject: "Finish rotating the directory sync secret for {organization} before {detail}",
		summary: "The previous secret of the OAuth client “{subject}” expires on {detail}. If your identity provider still uses it then, directory sync stops, and users who leave keep their access.",
		advice:  "Enter the new secret in your identity provider, then finish the rotation in the console. If the new secret is lost, rotate the secret again.",
		guide:   "docs/customers/directory-sync.md#rotate-a-token-or-secret",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GoogleConsentEnded.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "The Google Workspace sync for {organization} has stopped",
		summary: "Google no longer lets us read your directory. Until it does, users who leave keep their access.",
		advice:  "The console shows the cause and its repair. If the administrator who consented has left, block them there, because the sync can no longer deactivate them.",
		guide:   "docs/customers/google-sync.md#problems",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GoogleConsentExpires.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "The Google Workspace sync for {organization} will stop",
		summary: "Google has limited the lifetime of your consent, because the OAuth app is External and in Testing. Once it expires, users who leave keep their access.",
		advice:  "In the Google Cloud console, make the app Internal or publish it. Then connect Google Workspace again.",
		guide:   "docs/customers/google-sync.md#problems",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GoogleSuspendedHasAccess.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "A suspended Google account still has access to {organization}",
		summary: "An account is suspended, archived or deleted at Google, but a user with its address or ID is still active, because the sync does not manage that user.",
		advice:  "Review the users in the console, and block those who have left.",
		guide:   "docs/customers/google-sync.md#problems",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GoogleReadsFail.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "The Google Workspace sync for {organization} keeps failing",
		summary: "We have not been able to read all of your directory for two hours. Users who leave may keep their access.",
		advice:  "The console shows what fails. We try again every 30 minutes.",
		guide:   "docs/customers/google-sync.md#problems",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GoogleRemovalsHeld.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "Removals from {organization} wait for your approval",
		summary: "Google’s directory would take access away from many users within a day, from every selected user, or from an owner, so we have held these removals. Suspensions still apply, and so do other removals that stay below the thresholds.",
		advice:  "Review the changes in the console. Approve them, or correct the directory at Google.",
		guide:   "docs/customers/google-rules.md#removals-that-wait",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.FoundUnverifiedDomain.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "Some users of {organization} cannot sign in until you add their domain",
		summary: "The Google Workspace sync has provisioned accounts in a domain that your organization has not verified. These users cannot sign in.",
		advice:  "Add and verify the domain in the console. If these people need no access, remove them from your selection.",
		guide:   "docs/customers/google-findings.md#findings",
	}, {
		kind: directory.MessageGoogleSync, detail: directory.GooglePlanWaits.String(), to: ownerRecipients, page: googleSyncPage,
		subject: "The Google Workspace sync for {organization} has not started",
		summary: "The first plan has waited a day for an owner’s approval. Until then, no user is added or deactivated.",
		advice:  "Review the plan in the console, and approve it.",
		guide:   "docs/customers/google-sync.md#problems",
	}, {
		kind: directory.MessageSecret, saml: true, to: ownerRecipients, page: signInPage,
		subject: "Renew the SAML certificate for {organization} before {detail}",
		summary: "The last certificate with which {issuer} signs users in to {organization} expires on {detail}. If the identity provider switches to a certificate that we do not know, no one will be able to sign in.",
		advice:  "Create a new certificate at the identity provider. Before you activate it, update the certificates in the console, and keep the current one until the identity provider has switched. If the connection has a metadata URL, we read the new certificate from there.",
		guide:   "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsMissing.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "A sign-in to {organization} had no groups",
		summary: "{issuer} did not send the claim or attribute that lists a user’s groups. The user keeps their current groups until those expire.",
		advice:  "Some identity providers omit the claim for users without groups. If other users are affected, check the name of the claim with a test sign-in. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsNeverSent.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "No sign-in to {organization} has had groups",
		summary: "{issuer} has not sent the claim or attribute that lists a user’s groups at any sign-in with the connection’s current settings. No one gets groups until it does.",
		advice:  "Some identity providers omit the claim for users without groups. Ask someone who is in a group to run a test sign-in, and check the name of the claim and the scopes. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsStopped.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "Many users of {organization} have lost their groups",
		summary: "{issuer} has stopped sending the claim or attribute that lists a user’s groups for many users. They have lost the teams and roles that those groups gave them.",
		advice:  "If that is not intended, correct the claim at the identity provider. Users get their groups back when they next sign in, but overrides that made them administrators of those teams have ended. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsUnreadable.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "The groups of a sign-in to {organization} could not be read",
		summary: "{issuer} sent a group claim that is neither a list of names nor a single name. The user keeps their current groups until those expire.",
		advice:  "A test sign-in shows the claim. If the list is inside an object, enter its path as the claim, such as realm_access.roles. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsUserinfoFailed.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "The groups of a sign-in to {organization} could not be read",
		summary: "An ID token from {issuer} had no group claim, and the UserInfo request failed. The user keeps their current groups until those expire.",
		advice:  "If the request keeps failing, users who leave their last group keep its access. Check the UserInfo endpoint of the identity provider. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsJoined.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "The groups of {organization} may need a separator",
		summary: "{issuer} sent one value that looks like a list of groups, such as “Sales,Admins”. We read it as one group with that name.",
		advice:  "If it is a list, choose a group separator in the connection’s settings. If it is the name of one group, no action is needed. We report this only once.",
		guide:   "docs/customers/sign-in-groups.md#several-groups-in-one-value",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsOverage.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "A sign-in to {organization} had no groups",
		summary: "{issuer} left out a user’s groups because the user has too many. The user keeps their current groups until those expire.",
		advice:  "In Microsoft Entra ID, limit the claim to “Groups assigned to the application”. We report this at most every 30 days.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageConnection, detail: directory.GroupsAtLimit.MessageDetail(), to: ownerRecipients, page: signInPage,
		subject: "{organization} has too many groups from sign-ins",
		summary: "{organization} has reached the limit of 10,000 groups from sign-ins. New groups from {issuer} are ignored.",
		advice:  "Have the identity provider send only the groups that you map, and delete the groups that you do not need.",
		guide:   "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
	}, {
		kind: directory.MessageSecret, to: ownerRecipients, page: signInPage,
		subject: "Renew the client secret for {organization} before {detail}",
		summary: "The client secret or certificate that connects {organization} to {issuer} expires on {detail}. After that, no one will be able to sign in.",
		advice:  "Create a new client secret at the identity provider and enter it in the console. If the connection uses a certificate, upload our latest certificate to the identity provider instead. The current secret or certificate keeps working in the meantime.",
		guide:   "docs/customers/renew-credentials.md#rotate-the-client-secret",
	}, {
		kind: directory.MessageConnection, detail: directory.DetailAlgorithmOffered, to: ownerRecipients, page: signInPage,
		subject: "{issuer} uses a new signing algorithm",
		summary: "A sign-in to {organization} was refused because {issuer} used a new signing algorithm, although it still lists the previous one as supported.",
		advice:  "Ask your identity provider’s administrator whether this change is intended. If it is, accept the new algorithm in the connection settings.",
		guide:   "docs/customers/refusal-reasons.md#token_algorithm_changed",
	}, {
		kind: directory.MessageConnection, detail: directory.DetailAlgorithmChanged, to: ownerRecipients, page: signInPage,
		subject: "{issuer} uses a new signing algorithm",
		summary: "{issuer} now uses a new algorithm to sign ID tokens for {organization}, and no longer advertises the previous one. People can still sign in.",
		advice:  "If you did not expect this, contact your identity provider’s administrator.",
		guide:   "docs/customers/refusal-reasons.md#token_algorithm_changed",
	}, {
		kind: directory.MessageConnection, to: ownerRecipients, page: signInPage, listsChanges: true,
		subject: "Single sign-on for {organization} was changed",
		summary: "The connection between {organization} and {issuer} was changed.",
		advice:  "If you did not expect this, check the audit log and contact the service operator.",
		guide:   "docs/customers/change-connection.md",
	}, {
		kind: directory.MessageLoss, to: ownerAndOperatorRecipients, page: lossPage,
		subject: "Many people in {organization} have lost access",
		summary: "So far, {detail} in {organization} have lost their teams, roles, group memberships or accounts.",
		advice:  "If this was a mistake, undo the change that caused it, either at the identity provider or in the group mappings. Owners can restore some or all of the lost access within 30 days.",
		guide:   "docs/customers/restore-access.md",
	}, {
		kind: directory.MessageRestoredAccess, to: rootOrOperatorRecipients, page: lossPage,
		subject: "Restored access in {organization} ends soon",
		summary: "Some users in {organization} have teams or roles only because their lost access was restored. This access starts to end on {detail}.",
		advice:  "If they still need it, correct the groups at the identity provider or the group mappings. You can also extend the access, or make it manual.",
		guide:   "docs/customers/restore-access.md#when-restored-access-ends",
	}, {
		kind: directory.MessageWebhook, detail: directory.DetailGone, to: ownerRecipients, page: webhookPage,
		subject: "A webhook for {organization} was stopped",
		summary: "The application responded with 410 Gone, so we stopped sending events for {organization} to this webhook.",
		advice:  "If this is intended, delete the webhook. Otherwise, fix the application and restart the webhook. Delivery resumes where it left off.",
		guide:   "docs/customers/webhooks.md#when-a-webhook-fails",
	}, {
		kind: directory.MessageWebhook, detail: directory.DetailStreamGone, to: ownerRecipients, page: webhookPage,
		subject: "A log stream for {organization} was stopped",
		summary: "Your SIEM responded with 410 Gone, so we stopped sending entries to it.",
		advice:  "If this is intended, delete the log stream. Otherwise, fix the problem and start the stream again. It continues where it stopped.",
		guide:   "docs/customers/siem.md#when-the-siem-fails",
	}, {
		kind: directory.MessageWebhook, detail: directory.DetailStreamFailing, to: ownerRecipients, page: webhookPage,
		subject: "A log stream for {organization} is failing",
		summary: "Your SIEM has not accepted any entries for 15 minutes. We keep retrying, and skip nothing.",
		advice:  "Check the responses and fix the problem. Entries that wait for too long are pruned from the logs.",
		guide:   "docs/customers/siem.md#when-the-siem-fails",
	}, {
		kind: directory.MessageWebhook, detail: directory.DetailStreamPruned, to: ownerRecipients, page: webhookPage,
		subject: "A log stream for {organization} has lost entries",
		summary: "Some entries were pruned from the logs before your SIEM received them. They cannot be sent anymore.",
		advice:  "The stream’s page shows how many. If the stream is still failing, fix it so that no more are lost.",
		guide:   "docs/customers/siem-entries.md#gaps",
	}, {
		kind: directory.MessageWebhook, to: ownerRecipients, page: webhookPage,
		subject: "A webhook for {organization} is failing",
		summary: "Delivery of an event has been failing for 15 minutes. Later events are on hold, except those that revoke a user’s access.",
		advice:  "Check the application’s responses and fix the problem, or skip the event. We keep retrying for two days.",
		guide:   "docs/customers/webhooks.md#when-a-webhook-fails",
	}, {
		kind: directory.MessageSuspended, detail: directory.DetailResumed, to: ownerRecipients, page: overviewPage,
		subject: "{organization} is no longer suspended",
		summary: "The service operator has lifted the suspension. Users can sign in to {organization} again.",
		advice:  "The suspension ended all sessions and disconnected all agents. Tell the users who had an agent, such as an AI assistant, to connect it again.",
		guide:   "docs/customers/refusal-reasons.md#suspended",
	}, {
		kind: directory.MessageSuspended, to: ownerRecipients, page: overviewPage,
		subject: "{organization} is suspended",
		summary: "The service operator has suspended your organization. All users were signed out, and their agents were disconnected. Owners can still sign in to the console.",
		advice:  "Contact the service operator.",
		guide:   "docs/customers/refusal-reasons.md#suspended",
	}, {
		kind: directory.MessageMove, detail: directory.DetailArrived, inRegion: true, to: ownerRecipients, page: movePage,
		subject: "{organization} has moved",
		summary: "{organization} has moved to another cluster in {subject}.",
		advice:  "Complete the remaining tasks now. Until you do, changes made at your identity provider may not be synced.",
		guide:   "docs/customers/hosting-region.md",
	}, {
		kind: directory.MessageMove, detail: directory.DetailArrived, to: ownerRecipients, page: movePage,
		subject: "{organization} has moved",
		summary: "{organization} has moved from {subject} to its new location.",
		advice:  "Complete the remaining tasks now. Until you do, changes made at your identity provider may not be synced.",
		guide:   "docs/customers/hosting-region.md",
	}, {
		kind: directory.MessageMove, inRegion: true, to: ownerRecipients, page: movePage,
		subject: "Your consent is needed to move {organization}",
		summary: "The service operator wants to move {organization} to another cluster in {subject}.",
		advice:  "Review what the move means for you. No data is moved until an owner consents.",
		guide:   "docs/customers/hosting-region.md",
	}, {
		kind: directory.MessageMove, to: ownerRecipients, page: movePage,
		subject: "Your consent is needed to move {organization}",
		summary: "The service operator wants to move {organization} to {subject}.",
		advice:  "Review what the move means for you. No data is moved until an owner consents.",
		guide:   "docs/customers/hosting-region.md",
	}, {
		kind: directory.MessageBreakGlass, to: ownerAndBreakGlassRecipients, page: peoplePage,
		subject:   "Break-glass access to {organization} was used",
		summary:   "{subject} signed in with break-glass access. The session lasts up to an hour and allows changes only to the sign-in settings.",
		advice:    "If you did not expect this, end the session and replace that account’s passkeys and recovery codes.",
		actorText: "You signed in with break-glass access. We notified the owner of {organization} and its other break-glass accounts. If this wasn’t you, contact the owner immediately.",
		guide:     "docs/customers/passkeys.md#set-up",
	}, {
		kind: directory.MessageBreakGlassList, to: ownerAndBreakGlassRecipients, page: signInPage,
		subject:   "The break-glass email addresses for {organization} were changed",
		summary:   "Someone changed the list of email addresses that can sign in to {organization} during an identity provider outage.",
		advice:    "If you did not expect this, correct the list, and check the audit log.",
		actorText: "You changed who can sign in to {organization} during an identity provider outage. Everyone on the old and new lists was notified.",
		guide:     "docs/customers/passkeys.md#set-up",
	}, {
		kind: directory.MessageDomain, detail: "verified", to: ownerRecipients, page: domainsPage,
		subject: "{subject} is verified for {organization}",
		summary: "We found the DNS record. People with an email address in this domain now sign in to {organization}.",
		advice:  "Do not remove the record. We check it every week.",
		guide:   "docs/customers/domains.md",
	}, {
		kind: directory.MessageDomain, detail: "missed", to: ownerRecipients, page: domainsPage,
		subject: "The DNS record for {subject} is missing",
		summary: "This record verifies that {subject} belongs to {organization}. If the record remains missing for a week, {organization} will lose the domain.",
		advice:  "Restore the TXT record _domicile-challenge.{subject}.",
		guide:   "docs/customers/domains.md",
	}, {
		kind: directory.MessageDomain, detail: "lost", to: ownerRecipients, page: domainsPage,
		subject: "{organization} has lost the domain {subject}",
		summary: "The DNS record has been missing for a week. People in this domain are no longer redirected to the identity provider for {organization} or matched to their accounts by email address. Any subdomains that were added without a record have ended too.",
		advice:  "Restore the TXT record _domicile-challenge.{subject}, then verify the domain again.",
		guide:   "docs/customers/domains.md",
	}, {
		kind: directory.MessageCredentials, to: userAndOwnerRecipients, page: peoplePage, listsChanges: true,
		subject:   "Passkeys or recovery codes for {subject} were changed",
		summary:   "The passkeys or recovery codes that {subject} uses to sign in to {organization} were changed.",
		advice:    "If this person did not make the change, remove their passkeys and end their sessions.",
		actorText: "You changed how you sign in to {organization}. If this wasn’t you, contact an owner or the service operator immediately.",
		guide:     "docs/customers/passkeys.md#set-up",
	}, {
		kind: directory.MessageHolds, to: ownerRecipients, page: holdsPage,
		subject: "People are waiting to sign in to {organization}",
		summary: "We could not tell which user in {organization} some accounts belong to. An owner must decide.",
		advice:  "Compare each account with its possible users in the console, and say whether they are the same person.",
		guide:   "docs/customers/held-sign-ins.md",
	}, {
		kind: directory.MessageKeys, detail: directory.DetailUpgrade, to: ownerAndOperatorRecipients, page: keysPage,
		subject: "API keys of {organization} need a new holder",
		summary: "From now on, an API key or setup link works only while the person who created it is an active owner. Those below belong to people who are not.",
		advice:  "In the console, adopt the keys that your programs still use, and revoke the rest. If directory sync reactivates that user, they work again after the user’s next sign-in.",
		guide:   "docs/customers/api-keys.md#adopt-a-key",
	}, {
		kind: directory.MessageKeys, to: ownerRecipients, page: keysPage,
		subject: "API keys or setup links of {organization} have stopped",
		summary: "The keys and links below belong to someone who is no longer an active owner of {organization}. Programs that use them are refused.",
		advice:  "In the console, adopt the keys that your programs still use, and revoke the rest. If directory sync reactivates that user, they work again after the user’s next sign-in.",
		guide:   "docs/customers/api-keys.md#adopt-a-key",
	}, {
		kind: directory.MessageUserEmailChanged, to: previousEmailRecipients,
		subject: "Your email address at {organization} was changed",
		summary: "An administrator of {organization} changed your account’s email address. You can no longer sign in with {subject}. Use your new email address instead.",
		advice:  "If this was a mistake, change the email address back on the People page.",
		guide:   "docs/customers/people.md#change-an-email-address",
	}, {
		kind: directory.MessageRootEmailReverted, to: ownerAndOperatorRecipients,
		subject: "Someone may have taken over the root account of {organization}",
		summary: "The account’s email address was changed to {detail}, but someone at {subject} reported the change as unauthorized. We reset the email address to {subject} and deleted the account’s passkeys and recovery codes. No one can currently sign in to the account.",
		advice:  "The service operator should verify who owns {subject}, check the audit log for other changes, and then run 'domicile credentials mail' to send a new enrollment link to that email address.",
		guide:   "docs/customers/root-user.md",
	},
}

// changeLabels maps the ledger's names for changes to display labels.
var changeLabels = map[string]string{
	"created":                 "New connection",
	"deleted":                 "Deleted",
	"enabled":                 "Enabled",
	"disabled":                "Disabled",
	"issuer":                  "Identity provider",
	"client_id":               "Client ID",
	"client_secret":           "Client secret",
	"secret_expires":          "Client secret expiry date",
	"auth_method":             "Client authentication",
	"scopes":                  "Scopes",
	"domains":                 "Domains",
	"just_in_time":            "Create accounts on first sign-in",
	"vouches_for_domains":     "Trust email addresses from this identity provider",
	"email_claim":             "Claim with the email address",
	"assertion_issuer":        "Issuer of identity assertions",
	"identity_assertions":     "Identity assertions",
	"saml.metadata_url":       "Metadata URL",
	"saml.sso_url":            "Sign-in URL",
	"saml.certificates":       "Signing certificates",
	"saml.sign_requests":      "Sign requests",
	"saml.encrypt_assertions": "Encrypted assertions",
	"saml.refuse_expired":     "Refuse expired certificates",
	"saml.attributes":         "Attributes",
	"saml.key":                "Our SAML key",
	"groups":                  "Groups from sign-ins",
	"algorithm":               "Signing algorithm",
	"passkey added":           "New passkey",
	"passkey deleted":         "Passkey removed",
	"recovery codes replaced": "New recovery codes",

	"passkeys and recovery codes deleted": "All passkeys and recovery codes removed",
}
