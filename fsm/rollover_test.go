package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestRemindSecret_rolloverFallsBetweenTheFirstTwoStages(t *testing.T) {
	const day, rollover = directory.Time(86_400_000_000), directory.RolloverReminder
	l := newSessionLedger(t, 0)
	var version uint64
	put := func(days directory.Time) {
		version = l.mustApply("acme", &command.PutConnection{
			ID: "saml", ExpectVersion: version, Issuer: "urn:idp", ClientID: "saml:saml", ConnectionSettings: directory.ConnectionSettings{
				AuthMethod: directory.AuthSAML,
				SAML:       directory.SAMLSettings{SSOURL: "https://idp.example", Certificates: []string{"der"}, Expires: l.now + days*day},
			},
		}).Version
	}
	remind := func(stage uint8) bool {
		return l.mustApply("acme", &command.RemindSecret{Connection: "saml", Stage: stage}).Changed
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	if put(18); remind(rollover) {
		t.Error("the reminder was accepted before v0.41")
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	if !remind(rollover) || remind(rollover) || remind(1) || remind(2) {
		t.Error("want only the reminder about the rollover, once")
	}
	l.checkAndReloadFromSnapshot()
	for _, days := range []directory.Time{20, 13, -1} {
		if put(days); remind(rollover) {
			t.Errorf("the reminder was accepted at %d days", days)
		}
	}
}
