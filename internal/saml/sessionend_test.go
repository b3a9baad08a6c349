package saml_test

import (
	"testing"
	"time"

	"github.com/beevik/etree"

	"domicile/internal/saml/samltest"
)

func TestVerify_readsTheEarliestSessionEndButAllows15Minutes(t *testing.T) {
	for name, c := range map[string]struct {
		ends []time.Duration // one for each statement, from now
		want time.Duration
	}{
		"in an hour":          {[]time.Duration{time.Hour}, time.Hour},
		"in 15 minutes":       {[]time.Duration{15 * time.Minute}, 15 * time.Minute},
		"in under 15 minutes": {[]time.Duration{15*time.Minute - time.Second}, 15 * time.Minute},
		"in the past":         {[]time.Duration{-time.Hour}, 15 * time.Minute},
		"several statements":  {[]time.Duration{8 * time.Hour, 3 * time.Hour, 2 * time.Hour}, 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
				got := f.mustVerify(protect, editAssertion(func(a *etree.Element) {
					template := a.RemoveChild(a.SelectElement("AuthnStatement")).(*etree.Element)
					for _, end := range c.ends {
						statement := template.Copy()
						statement.CreateAttr("SessionNotOnOrAfter", f.sp.Now.Add(end).Format(time.RFC3339Nano))
						a.AddChild(statement)
					}
				}))
				if got.SessionEnds.Sub(f.sp.Now).Round(time.Second) != c.want {
					t.Errorf("the session ends at %v, and it is %v", got.SessionEnds, f.sp.Now)
				}
			})
		})
	}
}

func TestVerify_ignoresASessionEndThatRepeatsTheAssertionsExpiry(t *testing.T) {
	for _, path := range []string{"Conditions", ".//SubjectConfirmationData"} {
		forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
			expiry := f.sp.Now.Add(7 * time.Minute).Format(time.RFC3339)
			got := f.mustVerify(protect, editAssertion(func(a *etree.Element) {
				a.FindElement(path).CreateAttr("NotOnOrAfter", expiry)
				a.SelectElement("AuthnStatement").CreateAttr("SessionNotOnOrAfter", expiry)
			}))
			if !got.SessionEnds.IsZero() {
				t.Errorf("%s: the session ends at %v", path, got.SessionEnds)
			}
		})
	}
}

func TestVerify_takesNoSessionEndFromAReceivedSessionIndex(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		got := f.mustVerify(protect, editAssertion(setAttribute("AuthnStatement", "SessionIndex", "2100-01-01T00:00:00Z")))
		if !got.SessionEnds.IsZero() {
			t.Errorf("the session ends at %v", got.SessionEnds)
		}
	})
}
