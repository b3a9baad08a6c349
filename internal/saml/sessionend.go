package saml

import (
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"
	crewjam "github.com/crewjam/saml"

	"domicile/internal/seal"
)

const (
	// minSessionLength is the shortest session that a SessionNotOnOrAfter can cause. SimpleSAMLphp counts
	// from the first authentication, so a late sign-in gets an end that is only moments away.
	minSessionLength = 15 * time.Minute
	// expiryTolerance allows for a provider that reads its clock once for each time that it writes.
	expiryTolerance = time.Second
)

// sessionEndPrefix marks a SessionIndex that hideSessionEnd has written. It is random, so that no received value has it.
var sessionEndPrefix = seal.NewID() + " "

// hideSessionEnd moves a statement's SessionNotOnOrAfter into its SessionIndex, which we do not use otherwise. The library would
// reject the whole assertion for a value that is past.
func hideSessionEnd(statement *etree.Element) {
	if end := statement.RemoveAttr("SessionNotOnOrAfter"); end != nil {
		statement.CreateAttr("SessionIndex", sessionEndPrefix+trimXMLSpace(end.Value))
	}
}

// findSessionEnd returns the earliest SessionNotOnOrAfter that counts (SAML Profiles §4.1.4.3), or the zero time.
func findSessionEnd(assertion *crewjam.Assertion, now time.Time) (earliest time.Time) {
	soonest := now.Add(minSessionLength)
	for i := range assertion.AuthnStatements {
		var parsed crewjam.RelaxedTime
		text, isHidden := strings.CutPrefix(assertion.AuthnStatements[i].SessionIndex, sessionEndPrefix)
		if !isHidden || text == "" || parsed.UnmarshalText([]byte(text)) != nil {
			continue
		}
		end := time.Time(parsed)
		if end.Before(soonest) {
			if isAssertionExpiry(assertion, end) {
				continue
			}
			end = soonest
		}
		if earliest.IsZero() || end.Before(earliest) {
			earliest = end
		}
	}
	return earliest
}

// isAssertionExpiry reports whether the assertion itself expires at t. PingOne, for one, repeats that
// time as SessionNotOnOrAfter, and does not mean that its users have five minutes.
func isAssertionExpiry(assertion *crewjam.Assertion, t time.Time) bool {
	matches := func(expiry time.Time) bool { return expiry.Sub(t).Abs() <= expiryTolerance }
	if assertion.Conditions != nil && matches(assertion.Conditions.NotOnOrAfter) {
		return true
	}
	return assertion.Subject != nil && slices.ContainsFunc(assertion.Subject.SubjectConfirmations, func(c crewjam.SubjectConfirmation) bool {
		return c.SubjectConfirmationData != nil && matches(c.SubjectConfirmationData.NotOnOrAfter)
	})
}
