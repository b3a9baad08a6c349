package jobs

import (
	"strings"

	"domicile/fsm/directory"
)

// notice is the English text for a kind of message, as in the catalogue of texts. {organization} is the organization's name, {subject}
// and {detail} come from the message, and {issuer} is the identity provider of its connection or request.
type notice struct {
	kind     directory.MessageKind
	detail   string // of the messages that it matches; empty: all
	inRegion bool   // it matches only messages whose subject is the name of this region
	to       audience
	subject  string
	happened string
	advice   string // to the owner, or to operators
	own      string // replaces both for the person who made the change; empty: they get no mail
	changed  bool   // the detail lists what changed
	page     place  // for the owner, or for operators
}

// place is a page that a mail leads to; {slug} is the organization's, {subject} the message's.
type place struct{ path, title string }

var (
	overview      = place{"/console/{slug}", "Open the console"}
	people        = place{"/console/{slug}/people", "Open the list of people"}
	request       = place{"/console/{slug}/requests/{subject}", "Open the request"}
	signIn        = place{"/console/{slug}/sign-in", "Open single sign-on"}
	domains       = place{"/console/{slug}/domains", "Open the domains"}
	directorySync = place{"/console/{slug}/directory-sync", "Open directory sync"}
	loss          = place{"/console/{slug}/restore/{subject}", "View lost access"}
	webhooks      = place{"/console/{slug}/webhooks/{subject}", "View responses"}
	move          = place{"/console/{slug}/move", "Review the move"}
	reviews       = place{"/region/reviews", "Open the reviews"}
	emergency     = place{"/login/emergency", "Sign in with emergency access"}
)

// audience returns the recipients of a message, in order.
type audience func(t teller, org *directory.Organization, e *directory.Message) []string

func operators(t teller, _ *directory.Organization, _ *directory.Message) []string {
	return t.operators
}

func owner(_ teller, org *directory.Organization, _ *directory.Message) []string {
	return []string{org.RootEmail}
}

func ownerAndOperators(t teller, org *directory.Organization, _ *directory.Message) []string {
	return append([]string{org.RootEmail}, t.operators...)
}

// keepers are the owner and the break-glass addresses, including those just removed from the list.
func keepers(_ teller, org *directory.Organization, m *directory.Message) []string {
	to := append([]string{org.RootEmail}, org.BreakGlass...)
	if m.Kind == directory.MessageBreakGlassList {
		to = append(to, strings.Split(m.Detail, ", ")...)
	}
	return to
}

// holder is the person whose credentials changed, and the owner.
func holder(_ teller, org *directory.Organization, m *directory.Message) []string {
	return []string{m.Subject, org.RootEmail}
}

// formerly is the previous address.
func formerly(_ teller, _ *directory.Organization, m *directory.Message) []string {
	return []string{m.Subject}
}

// Why people get mails about an organization.
const (
	whyOwner     = "You received this mail because this address belongs to the owner of {organization}."
	whyOperator  = "You received this mail because you are an operator of this region."
	whyEmergency = "You received this mail because this is an emergency address of {organization}."
	whyOther     = "You received this mail because this address is, or was, used to sign in to {organization}."
)

// tellOwner is the advice for recipients who cannot change anything themselves.
const tellOwner = "If you did not expect this, tell the owner of {organization} at once."

// notices are checked in order; the first match is sent.
var notices = [...]notice{
	{
		kind: directory.MessageConnectionRequest, detail: "submitted", to: operators, page: reviews,
		subject:  "{organization} wants to connect an identity provider",
		happened: "An owner of {organization} has requested single sign-on through {issuer}.",
		advice:   "Review the changes, then approve the request or ask for changes.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "draft", to: owner, page: request,
		subject:  "Your request to connect {issuer} is a draft again",
		happened: "It was withdrawn or edited. Your current settings stay active.",
		advice:   "Submit it again when it is ready.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "changes_requested", to: owner, page: request,
		subject:  "Your request to connect {issuer} needs changes",
		happened: "The operator of the service has reviewed your request and asks for changes.",
		advice:   "Edit the request, and submit it again.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "approved", to: owner, page: request,
		subject:  "Your request to connect {issuer} is approved",
		happened: "The connection is not active yet.",
		advice:   "Enable it when you are ready.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "active", to: owner, page: request,
		subject:  "Single sign-on through {issuer} is enabled for {organization}",
		happened: "People of {organization} now sign in through this identity provider.",
		advice:   "Sign in yourself to check that it works. If it does not, use emergency access to fix it, or ask the operator of the service to disable the connection.",
	}, {
		kind: directory.MessageConnectionRequest, detail: "disabled", to: owner, page: request,
		subject:  "Single sign-on through {issuer} is disabled for {organization}",
		happened: "The connection was disabled, and all of its sessions have ended.",
		advice:   "If this was a mistake, ask the operator of the service to enable it again.",
	}, {
		kind: directory.MessageDirectorySync, detail: "requested", to: operators, page: reviews,
		subject:  "{organization} wants to use directory sync",
		happened: "An owner of {organization} has requested directory sync (SCIM).",
		advice:   "Approve the request, or return it with a note.",
	}, {
		kind: directory.MessageDirectorySync, detail: directory.DetailReturned, to: owner, page: directorySync,
		subject:  "Your request for directory sync was returned",
		happened: "The operator of the service did not approve it for {organization}.",
		advice:   "Complete what is missing, then request it again.",
	}, {
		kind: directory.MessageDirectorySync, detail: "approved", to: owner, page: directorySync,
		subject:  "Directory sync is approved for {organization}",
		happened: "You can now enable it, so that your identity provider can send people and groups.",
		advice:   "Enable it, and create a token for your identity provider.",
	}, {
		kind: directory.MessageDirectorySync, detail: "active", to: owner, page: directorySync,
		subject:  "Directory sync is enabled for {organization}",
		happened: "Your identity provider can now send people and groups.",
		advice:   "If you have not done so yet, enter the base URL and a token there.",
	}, {
		kind: directory.MessageSecret, to: owner, page: signIn,
		subject:  "Renew the client secret of {organization} before {detail}",
		happened: "The client secret or certificate that connects {organization} with {issuer} expires on {detail}. After that, nobody can sign in.",
		advice:   "Create a new client secret at the identity provider and enter it here, or upload our latest certificate there. The old one keeps working in the meantime, so nobody is locked out.",
	}, {
		kind: directory.MessageConnection, detail: directory.DetailAlgorithmOffered, to: owner, page: signIn,
		subject:  "{issuer} uses a new signing algorithm",
		happened: "A sign-in to {organization} was refused, because {issuer} signed it with a new algorithm, although it still announces the previous one.",
		advice:   "Ask the administrator of the identity provider whether this change is intended. If it is, accept the new algorithm in the connection.",
	}, {
		kind: directory.MessageConnection, detail: directory.DetailAlgorithmMoved, to: owner, page: signIn,
		subject:  "{issuer} uses a new signing algorithm",
		happened: "{issuer} now signs sign-ins to {organization} with a new algorithm, and no longer announces the previous one. People can still sign in.",
		advice:   "If you did not expect this, ask the administrator of the identity provider.",
	}, {
		kind: directory.MessageConnection, to: owner, page: signIn, changed: true,
		subject:  "Single sign-on for {organization} was changed",
		happened: "Somebody changed the connection of {organization} to {issuer}.",
		advice:   "If you did not expect this, check the audit log, and ask the operator of the service.",
	}, {
		kind: directory.MessageLoss, to: ownerAndOperators, page: loss,
		subject:  "Many people of {organization} have lost access",
		happened: "{detail} of {organization} have lost teams, roles, group memberships or their accounts so far.",
		advice:   "If this was a mistake, undo the cause: a change at the identity provider or in the group mappings. Owners can restore the lost access for 30 days, completely or in part.",
	}, {
		kind: directory.MessageWebhook, detail: directory.DetailGone, to: owner, page: webhooks,
		subject:  "A webhook of {organization} was stopped",
		happened: "The application responded with 410 Gone, so we no longer send it events about {organization}.",
		advice:   "If this is intended, delete the webhook. Otherwise, fix the application and restart the webhook. It continues where it stopped.",
	}, {
		kind: directory.MessageWebhook, to: owner, page: webhooks,
		subject:  "A webhook of {organization} is failing",
		happened: "An event could not be delivered for 15 minutes. Later events are waiting, except those that end somebody’s access.",
		advice:   "Check the responses and fix the application, or skip the event. We retry for two days.",
	}, {
		kind: directory.MessageSuspended, detail: directory.DetailResumed, to: owner, page: overview,
		subject:  "{organization} is no longer suspended",
		happened: "The operator of the service has lifted the suspension. Everybody can sign in to {organization} again.",
		advice:   "You don’t need to do anything.",
	}, {
		kind: directory.MessageSuspended, to: owner, page: overview,
		subject:  "{organization} is suspended",
		happened: "The operator of the service has suspended your organization. Everybody was signed out. Owners can still sign in to the console.",
		advice:   "Contact the operator of the service.",
	}, {
		kind: directory.MessageMove, detail: directory.DetailArrived, inRegion: true, to: owner, page: move,
		subject:  "{organization} has moved",
		happened: "{organization} has moved to another cluster in {subject}.",
		advice:   "Complete the remaining tasks now. Until then, changes at your identity provider may not arrive.",
	}, {
		kind: directory.MessageMove, detail: directory.DetailArrived, to: owner, page: move,
		subject:  "{organization} has moved",
		happened: "{organization} has moved from {subject} to its new location.",
		advice:   "Complete the remaining tasks now. Until then, changes at your identity provider may not arrive.",
	}, {
		kind: directory.MessageMove, inRegion: true, to: owner, page: move,
		subject:  "Your consent is needed to move {organization}",
		happened: "The operator of the service wants to move {organization} to another cluster in {subject}.",
		advice:   "Review what the move means for you. No data moves before an owner consents.",
	}, {
		kind: directory.MessageMove, to: owner, page: move,
		subject:  "Your consent is needed to move {organization}",
		happened: "The operator of the service wants to move {organization} to {subject}.",
		advice:   "Review what the move means for you. No data moves before an owner consents.",
	}, {
		kind: directory.MessageBreakGlass, to: keepers, page: people,
		subject:  "Emergency access to {organization} was used",
		happened: "{subject} signed in with emergency access. The session lasts an hour at most, and can only change the sign-in settings.",
		advice:   "If you did not expect this, end the session, and replace the passkeys and recovery codes of that address.",
		own:      "You signed in with emergency access. The owner and the other emergency addresses of {organization} were notified. If this wasn’t you, tell the owner at once.",
	}, {
		kind: directory.MessageBreakGlassList, to: keepers, page: signIn,
		subject:  "The emergency addresses of {organization} were changed",
		happened: "The list of addresses that can sign in to {organization} if its identity provider fails was changed.",
		advice:   "If you did not expect this, correct the list, and check the audit log.",
		own:      "You changed who can sign in to {organization} if its identity provider fails. Everybody on the old and the new list was notified.",
	}, {
		kind: directory.MessageDomain, detail: "verified", to: owner, page: domains,
		subject:  "{subject} is verified for {organization}",
		happened: "We found the DNS record. People with an address in this domain now sign in to {organization}.",
		advice:   "Leave the record in place: we check it every week.",
	}, {
		kind: directory.MessageDomain, detail: "missed", to: owner, page: domains,
		subject:  "The DNS record of {subject} is missing",
		happened: "This record verifies that {subject} belongs to {organization}. If it stays missing for a week, {organization} loses the domain.",
		advice:   "Restore the TXT record _domicile-challenge.{subject}.",
	}, {
		kind: directory.MessageDomain, detail: "lost", to: owner, page: domains,
		subject:  "{organization} has lost the domain {subject}",
		happened: "The DNS record has been missing for a week. People with an address in this domain are no longer sent to the identity provider of {organization}, and are not matched by it.",
		advice:   "Restore the TXT record _domicile-challenge.{subject}, then verify the domain again.",
	}, {
		kind: directory.MessageCredentials, to: holder, page: people, changed: true,
		subject:  "Passkeys or recovery codes of {subject} were changed",
		happened: "The passkeys or recovery codes with which {subject} signs in to {organization} were changed.",
		advice:   "If they did not do this, remove their passkeys and end their sessions.",
		own:      "You changed how you sign in to {organization}. If this wasn’t you, tell an owner or the operator of the service at once.",
	}, {
		kind: directory.MessageUserMoved, to: formerly,
		subject:  "Your e-mail address at {organization} was changed",
		happened: "An administrator of {organization} changed the e-mail address of your account. You can no longer sign in with {subject}; use the new address instead.",
		advice:   "If this was a mistake, change the address back in the list of people.",
	}, {
		kind: directory.MessageRootTakenBack, to: ownerAndOperators,
		subject:  "Somebody may have taken over the root account of {organization}",
		happened: "Its address was changed to {detail}, and the previous address {subject} reported that this was not authorized. The account has the address {subject} again. Its passkeys and recovery codes were deleted, so nobody can sign in to it.",
		advice:   "The operator of the service should verify who owns {subject}, check the audit log for other changes, and send a new setup link to that address (domicile credentials mail).",
	},
}

// changeWords are the readable names of the ledger's changes.
var changeWords = map[string]string{
	"created":                 "New connection",
	"deleted":                 "Deleted",
	"enabled":                 "Enabled",
	"disabled":                "Disabled",
	"issuer":                  "Identity provider",
	"client_id":               "Client ID",
	"client_secret":           "Client secret",
	"secret_expires":          "Expiry date of the client secret",
	"auth_method":             "Client authentication",
	"scopes":                  "Scopes",
	"domains":                 "Domains",
	"just_in_time":            "Create people at their first sign-in",
	"vouches_for_domains":     "Trust its e-mail addresses",
	"algorithm":               "Signing algorithm",
	"passkey added":           "New passkey",
	"passkey deleted":         "Passkey removed",
	"recovery codes replaced": "New recovery codes",

	"passkeys and recovery codes deleted": "All passkeys and recovery codes removed",
}
