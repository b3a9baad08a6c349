package refusals

import (
	"net/http"
	"slices"

	"domicile/internal/ui"
	"domicile/oidc"
)

// Page holds the HTTP status and the message to show when a sign-in is refused.
type Page struct {
	Status  int
	Message ui.Message
}

// SignInPage returns the page for a refused sign-in through an identity provider. Related refusal reasons usually share
// one page, so that the page does not reveal whether a user exists. The message has no text from external sources.
func SignInPage(refusal *oidc.Refusal) Page {
	switch {
	case refusal.Reason == oidc.ReasonSuspended:
		return suspendedPage()
	case refusal.IsKeptOut: // Google has authenticated the account, so the page tells only its holder.
		page := pageForClass(oidc.ClassNotProvisioned)
		page.Message.Text = "This account is kept out, because a user with this account or email address was removed from your organization."
		page.Message.Advice = "An owner of your organization can readmit the account. Give them your email address and the reference below."
		page.Message.Guide = "docs/customers/google-findings.md#accounts-that-are-kept-out"
		return page
	case refusal.IsRootAddress:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "This address belongs to the root user",
			Text:   "The root user never signs in through the identity provider, so that your organization keeps access if single sign-on fails.",
			Advice: "Sign in as the root user, with a passkey or a recovery code. To use this address with single sign-on, give the root user another address, such as a shared mailbox, under Your account → Passkeys and recovery codes.",
			Action: "Back to sign-in",
			Guide:  "docs/customers/root-user.md",
		}}
	case refusal.Reason == oidc.ReasonPlan:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "Your plan does not include single sign-on",
			Text:   "Your organization’s plan does not include sign-in through an identity provider.",
			Advice: "Contact an owner of your organization and give them the reference below.",
			Action: "Back to sign-in",
			Guide:  "docs/customers/refusal-reasons.md#the-organization-and-the-connection",
		}}
	case refusal.Reason == oidc.ReasonProviderAccount:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "Your identity provider refused the sign-in",
			Text:   "Your account at the identity provider may be blocked, or your organization’s policies may not allow this sign-in.",
			Advice: "Contact your administrator and give them the reference below.",
			Action: "Try again",
			Guide:  "docs/customers/refusal-reasons.md#the-identity-provider-refused-or-failed",
		}}
	case refusal.Reason == oidc.ReasonProviderConsent:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "This application is not approved yet",
			Text:   "An administrator must approve this application at your organization’s identity provider before you can use it.",
			Advice: "Ask your administrator to approve the application, and give them the reference below.",
			Action: "Try again",
			Guide:  "docs/customers/refusal-reasons.md#the-identity-provider-refused-or-failed",
		}}
	case refusal.Reason == oidc.ReasonClientSecret || refusal.Reason == oidc.ReasonClientSecretExpired:
		return misconfiguredPage(ui.Message{
			Text:  "Your identity provider rejected our client secret because the secret has expired or been replaced.",
			Guide: "docs/customers/refusal-reasons.md#the-client-secret",
		})
	case refusal.Provider == "access_denied" && refusal.Reason == oidc.ReasonProviderRefused:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "Sign-in was not completed",
			Text:   "Your identity provider reported that access was denied or that the sign-in was canceled.",
			Advice: "If you did not cancel the sign-in, ask your administrator whether this application is assigned to you.",
			Action: "Try again",
			Guide:  "docs/customers/refusal-reasons.md#the-identity-provider-refused-or-failed",
		}}
	case refusal.Reason == oidc.ReasonProviderRefused:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneTrouble, Heading: "Your identity provider could not sign you in",
			Text:   "Your identity provider responded with an error.",
			Advice: "Try again in a moment. If the problem persists, contact your administrator and give them the reference below.",
			Action: "Try again",
			Guide:  "docs/customers/refusal-reasons.md#the-identity-provider-refused-or-failed",
		}}
	case refusal.Reason == oidc.ReasonTooManyGroups:
		return misconfiguredPage(ui.Message{
			Text:  "Your identity provider sent more groups for your account than this service accepts.",
			Guide: "docs/customers/sign-in-groups.md#what-a-sign-in-changes",
		})
	case refusal.Reason == oidc.ReasonSAMLExpired:
		return misconfiguredPage(ui.Message{
			Text:  "Your identity provider used a certificate that has expired.",
			Guide: "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
		})
	case refusal.Reason == oidc.ReasonSAMLCertificate:
		return misconfiguredPage(ui.Message{
			Text:  "Your identity provider used a certificate that this service does not know.",
			Guide: "docs/customers/renew-credentials.md#renew-the-identity-providers-certificate",
		})
	case refusal.Reason == oidc.ReasonSAMLRelayState:
		return misconfiguredPage(ui.Message{
			Text:  "The sign-in kept starting again, because your identity provider’s response did not reach this service. The identity provider probably does not return the RelayState parameter.",
			Guide: "docs/customers/refusal-reasons.md#the-saml-response",
		})
	case refusal.Reason == oidc.ReasonNoCookies:
		return NoCookiesPage()
	case refusal.Reason == oidc.ReasonProviderDown || refusal.Reason == oidc.ReasonProviderBusy:
		return Page{http.StatusServiceUnavailable, ui.Message{
			Tone: ui.ToneTrouble, Heading: "Your identity provider is not responding",
			Text:   "We could not reach your organization’s identity provider.",
			Advice: "Try again in a moment. If the problem persists, contact your administrator and give them the reference below.",
			Action: "Try again",
			Guide:  "docs/customers/refusal-reasons.md#the-identity-provider-refused-or-failed",
		}}
	}
	return pageForClass(refusal.Reason.Class())
}

// suspendedPage returns the page for users of a suspended organization. It is used for every sign-in method. Revealing
// the suspension is safe because these users have already authenticated.
func suspendedPage() Page {
	return Page{http.StatusForbidden, ui.Message{
		Tone: ui.ToneNotice, Heading: "Your organization is suspended",
		Text:   "No one in your organization can use this service at the moment. Your account and your data have not been deleted.",
		Advice: "Contact an owner of your organization. Only the operator of this service can lift the suspension.",
		Action: "Back to sign-in", Link: pathLogin,
		Guide: "docs/customers/refusal-reasons.md#the-organization-and-the-connection",
	}}
}

// CanRetryWithAnotherAccount reports whether the sign-in might succeed with a different account at the identity
// provider.
func CanRetryWithAnotherAccount(refusal *oidc.Refusal) bool {
	switch refusal.Reason {
	case oidc.ReasonPlan, oidc.ReasonSuspended:
		return false
	case oidc.ReasonProviderAccount, oidc.ReasonHeld:
		return true
	}
	return refusal.Reason.Class() == oidc.ClassNotProvisioned || refusal.Provider == "access_denied"
}

// IsPossibleDuplicateCallback reports whether the refused callback may be a repeat of an earlier one, for example because the
// user pressed Back or reloaded the page.
func IsPossibleDuplicateCallback(refusal *oidc.Refusal) bool {
	return refusal.Retry != nil && !refusal.Retry.Requirements.ForceLogin || slices.Contains([]oidc.Reason{
		oidc.ReasonReplayed, oidc.ReasonTransactionMissing, oidc.ReasonTransactionExpired,
	}, refusal.Reason)
}

// NoCookiesPage returns the page for a browser that did not return any of our cookies.
func NoCookiesPage() Page {
	return Page{http.StatusBadRequest, ui.Message{
		Tone: ui.ToneNotice, Heading: "Cookies are required",
		Text:   "Your browser did not accept our cookie, so we cannot complete your sign-in.",
		Advice: "Cookies may be blocked in your browser settings or in an extension. Allow cookies for this site and start again, or use another browser.",
		Action: "Start again",
		Guide:  "docs/customers/refusal-reasons.md#the-browser",
	}}
}

func pageForClass(class oidc.Class) Page {
	switch class {
	case oidc.ClassInvalid:
		return Page{http.StatusBadRequest, ui.Message{
			Tone: ui.ToneTrouble, Heading: "Invalid sign-in link",
			Text: "The link is incomplete or was modified.", Action: "Start again",
			Guide: "docs/customers/refusal-reasons.md#the-browser",
		}}
	case oidc.ClassExpired:
		return Page{http.StatusBadRequest, ui.Message{
			Tone:    ui.ToneNotice,
			Heading: "This sign-in has expired",
			Text:    "The sign-in took too long, was already completed, or was started in another browser. Start again.",
			Action:  "Start again",
			Guide:   "docs/customers/refusal-reasons.md#the-browser",
		}}
	case oidc.ClassProvider:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneTrouble, Heading: "We could not verify your identity provider’s response",
			Text:   "You were not signed in. Your administrator may need to check the connection settings.",
			Advice: "Try again. If the problem persists, contact your administrator and give them the reference below.",
			Action: "Try again",
			Guide:  "docs/customers/refusals.md",
		}}
	case oidc.ClassNotProvisioned:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "You don’t have access",
			Text:   "The account you signed in with does not have access to this service.",
			Advice: "If you have another account, try signing in with it. Otherwise, ask your administrator for access and give them the reference below. Access changes can take a few minutes to apply.",
			Action: "Back to sign-in",
			Guide:  "docs/customers/refusals.md",
		}}
	case oidc.ClassHeld:
		return Page{http.StatusForbidden, ui.Message{
			Tone: ui.ToneNotice, Heading: "An administrator must confirm your account",
			Text:   "Your identity provider has signed you in, but you cannot continue until your account is confirmed.",
			Advice: "Contact your administrator and give them the reference below. Try again once they have confirmed your account.",
			Action: "Try again",
			Guide:  "docs/customers/held-sign-ins.md",
		}}
	case oidc.ClassUnavailable:
		return Page{http.StatusServiceUnavailable, ui.Message{
			Tone: ui.ToneTrouble, Heading: "Sign-in is temporarily unavailable",
			Text: "The service cannot complete your sign-in right now. Try again in a few seconds.", Action: "Try again",
			Guide: "docs/customers/refusal-reasons.md#failures-of-the-service",
		}}
	default:
		return Page{http.StatusInternalServerError, ui.Message{
			Tone: ui.ToneTrouble, Heading: "Something went wrong on our side",
			Text: "You were not signed in. We can use the reference below to look up the error.", Action: "Try again",
			Guide: "docs/customers/refusal-reasons.md#failures-of-the-service",
		}}
	}
}

// misconfiguredPage completes a message about a problem that only the organization's administrator can fix.
func misconfiguredPage(m ui.Message) Page {
	m.Tone, m.Heading = ui.ToneTrouble, "Your administrator must fix single sign-on"
	m.Advice, m.Action = "Contact your administrator and give them the reference below.", "Try again"
	return Page{http.StatusForbidden, m}
}
