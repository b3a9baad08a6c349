package oidc

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"domicile/fsm/directory"
	"domicile/oidc/match"
	"domicile/oidc/provider"
)

// This file prepares the values that the sign-in log keeps about a refusal, or about a sign-in that links an account.

// typedEmail returns the case-folded address with which a sign-in was started. It returns "" for anything else, which could be a
// password that was typed into the wrong field, or a sentence that poses as ours.
func typedEmail(typed string) string {
	typed = strings.TrimSpace(typed)
	isUnfit := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	if !strings.Contains(match.EmailDomain(typed), ".") || strings.ContainsFunc(typed, isUnfit) {
		return ""
	}
	return directory.Fold(typed)
}

// receivedAccount returns what the identity provider has said about the account.
func (id *identity) receivedAccount() directory.ReceivedAccount {
	subjects := id.Subjects()
	if len(subjects) == 0 {
		return directory.ReceivedAccount{}
	}
	account := directory.ReceivedAccount{
		Issuer: id.issuer, Subject: subjects[0], ExternalID: id.ExternalID,
		Email: directory.Fold(id.address), EmailVerified: id.EmailVerified, Name: match.SanitizeDisplayName(id.Name),
	}
	for _, name := range append([]string{id.NameID}, id.UserNames...) {
		if name = directory.Fold(name); name != "" && !slices.Contains(account.UserNames, name) {
			account.UserNames = append(account.UserNames, name)
		}
	}
	return account
}

// removedText stands in a provider's error for what could be a credential.
const removedText = "[removed]"

// tokenPattern matches what is longer than any word or UUID, as the parts of tokens and assertions are.
var tokenPattern = regexp.MustCompile(`[A-Za-z0-9_+=%-]{40}`)

// formatProviderError returns an identity provider's error as one short line of printable text. Some identity providers quote the
// request, so the given secrets are removed, and so is each word that looks like a token. The line ends between two words, because
// an erasure would not recognize a part of an address.
func formatProviderError(code, description string, secrets ...string) string {
	text := code
	if code != "" && description != "" {
		text += ": "
	}
	text += description
	for _, secret := range secrets {
		if secret != "" {
			text = strings.NewReplacer(secret, removedText, url.QueryEscape(secret), removedText).Replace(text)
		}
	}
	const ellipsis = "…"
	var line string
	for word := range strings.FieldsFuncSeq(strings.ToValidUTF8(text, "?"), func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) {
		if tokenPattern.MatchString(word[:min(len(word), directory.MaxProviderError)]) {
			word = removedText
		}
		if len(line)+len(word)+len(" "+ellipsis) > directory.MaxProviderError {
			return line + ellipsis
		}
		line += word + " "
	}
	return strings.TrimSuffix(line, " ")
}

// formatExchangeError returns the error with which the token endpoint has answered a request, or "".
func formatExchangeError(err error, request *provider.ExchangeRequest) string {
	answer, ok := errors.AsType[*provider.Error](err)
	if !ok {
		return ""
	}
	return formatProviderError(answer.Code, answer.Description, request.Secret.Reveal(), request.Assertion, request.Code, request.Verifier)
}
