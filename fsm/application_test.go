package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

func newPutApplicationCommand(id string, version uint64) *command.PutApplication {
	return &command.PutApplication{
		ID:            directory.ApplicationID(id),
		ExpectVersion: version,
		ApplicationFields: directory.ApplicationFields{
			Name: "Portal", RedirectURIs: []string{"https://portal.example/callback"},
		},
	}
}

func TestPutApplication_validatesAndEnforcesLimit(t *testing.T) {
	l := newLedger(t).raiseToLevel2()
	for name, change := range map[string]func(*command.PutApplication){
		"no id":                 func(p *command.PutApplication) { p.ID = "" },
		"no name":               func(p *command.PutApplication) { p.Name = "" },
		"no redirect URI":       func(p *command.PutApplication) { p.RedirectURIs = nil },
		"long logout URI":       func(p *command.PutApplication) { p.LogoutURIs = []string{strings.Repeat("a", 2001)} },
		"long back-channel URI": func(p *command.PutApplication) { p.BackChannelURI = strings.Repeat("a", 2001) },
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			bad := newPutApplicationCommand("portal", 0)
			change(bad)
			l.mustReject("", bad, directory.KindInvalid)
		})
	}
	l.TB = t
	l.mustReject("", newPutApplicationCommand("portal", 1), directory.KindNotFound)
	first := l.mustApply("", newPutApplicationCommand("portal", 0))
	l.mustReject("", newPutApplicationCommand("portal", 0), directory.KindConflict)
	l.mustReject("", newPutApplicationCommand("portal", first.Version+1), directory.KindStale)
	l.now++
	second := newPutApplicationCommand("portal", first.Version)
	second.SecretHash, second.PreviousHash = testHash(1), testHash(2)
	l.mustApply("", second)
	a, _ := l.fsm.View().Application("portal")
	if a.Created != testEpoch || a.Modified != testEpoch+1 || a.SecretHash != testHash(1) ||
		a.PreviousHash != testHash(2) || a.IsPublic() {
		t.Errorf("application %+v", a)
	}
	for i := range directory.MaxApplications - 1 {
		l.mustApply("", newPutApplicationCommand(fmt.Sprint(i), 0))
	}
	l.mustReject("", newPutApplicationCommand("more", 0), directory.KindTooLarge)
	l.mustApply("", &command.DeleteApplication{ID: "0"})
	l.mustReject("", &command.DeleteApplication{ID: "0"}, directory.KindNotFound)
	l.mustApply("", newPutApplicationCommand("more", 0))
}

func newPutSigningKeyCommand(id, expect string) *command.PutSigningKey {
	return &command.PutSigningKey{
		ID: id, Use: directory.KeyIDToken, Private: seal.Sealed("private"), Public: "{}", Expect: expect,
	}
}

func TestPutSigningKey_validatesAndOrdersKeys(t *testing.T) {
	l := newLedger(t).raiseToLevel2()
	for name, change := range map[string]func(*command.PutSigningKey){
		"no use":         func(p *command.PutSigningKey) { p.Use = "" },
		"no id":          func(p *command.PutSigningKey) { p.ID = "" },
		"no private key": func(p *command.PutSigningKey) { p.Private = nil },
		"no public key":  func(p *command.PutSigningKey) { p.Public = "" },
		"public key too large": func(p *command.PutSigningKey) {
			p.Public = strings.Repeat("a", directory.MaxSigningKeyText+1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			bad := newPutSigningKeyCommand("a", "")
			change(bad)
			l.mustReject("", bad, directory.KindInvalid)
		})
	}
	l.TB = t
	// Two nodes try to create the first key, and only one succeeds. Keys are sorted in creation order rather than by
	// ID, even if they have the same timestamp.
	results := l.send(l.newCommand("", newPutSigningKeyCommand("z", "")), l.newCommand("", newPutSigningKeyCommand("y", "")),
		l.newCommand("", newPutSigningKeyCommand("a", "z")))
	if results[0].Error != nil || directory.KindOf(results[1].Err()) != directory.KindStale || results[2].Error != nil {
		t.Fatalf("results %+v", results)
	}
	l.mustReject("", newPutSigningKeyCommand("z", "a"), directory.KindConflict)
	other := newPutSigningKeyCommand("z", "")
	other.Use = directory.KeyClientAssertion
	l.mustReject("", other, directory.KindConflict)
	other.ID = "other"
	l.mustApply("", other)
	last := "a"
	for i := range directory.MaxSigningKeys - 1 {
		l.now += 1000
		l.mustApply("", newPutSigningKeyCommand(fmt.Sprint(i), last))
		last = fmt.Sprint(i)
	}
	var kids []string
	for _, key := range l.fsm.View().SigningKeys(directory.KeyIDToken) {
		kids = append(kids, key.ID)
	}
	assertList(t, "keys", kids, "a", "0", "1", "2")
	if keys := l.fsm.View().SigningKeys(directory.KeyClientAssertion); len(keys) != 1 || keys[0].ID != "other" {
		t.Errorf("got %d client assertion keys, want only the key \"other\"", len(keys))
	}
}
