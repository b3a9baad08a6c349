package saml

import (
	"strings"
	"time"

	"github.com/beevik/etree"
	crewjam "github.com/crewjam/saml"

	"domicile/internal/seal"
)

// minSessionLength is how far ahead a SessionNotOnOrAfter must be to count. PingOne, for one, sends the assertion's own expiry there,
// which would sign its users out after five minutes.
const minSessionLength = 15 * time.Minute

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
	for i := range assertion.AuthnStatements {
		var parsed crewjam.RelaxedTime
		text, isHidden := strings.CutPrefix(assertion.AuthnStatements[i].SessionIndex, sessionEndPrefix)
		if !isHidden || parsed.UnmarshalText([]byte(text)) != nil {
			continue
		}
		if end := time.Time(parsed); end.Sub(now) >= minSessionLength && (earliest.IsZero() || end.Before(earliest)) {
			earliest = end
		}
	}
	return earliest
}
