package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// hour is one hour in ledger time, which counts microseconds.
const hour = directory.Time(3_600_000_000)

// newKeyCommand returns a command that creates a key of the given kind. The hash is derived from n, and the key expires
// in an hour.
func (l *ledger) newKeyCommand(id directory.KeyID, n int, kind directory.KeyKind) *command.CreateKey {
	return &command.CreateKey{ID: id, Hash: testHash(n), KeyKind: kind, KeyFields: directory.KeyFields{
		Name: "n", Hint: "h", Rights: []string{"people:read"}, Expires: l.fsm.View().Timestamp() + hour,
	}}
}

func TestKeys(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("acme", l.newKeyCommand("a", 1, directory.KeyAPI))
	l.mustReject("acme", l.newKeyCommand("b", 1, directory.KeyAPI), directory.KindConflict)
	l.mustReject("acme", l.newKeyCommand("a", 2, directory.KeyAPI), directory.KindConflict)
	l.mustReject("nowhere", l.newKeyCommand("b", 2, directory.KeyAPI), directory.KindNotFound)
	l.mustApply("", l.newKeyCommand("a", 3, directory.KeyAPI)) // the region's keys have a separate namespace

	for change, modify := range map[string]func(*command.CreateKey){
		"no permission":                func(k *command.CreateKey) { k.Rights = nil },
		"no name":                      func(k *command.CreateKey) { k.Name = "" },
		"no expiry":                    func(k *command.CreateKey) { k.Expires = 0 },
		"expiry too far in the future": func(k *command.CreateKey) { k.Expires += directory.MaxKeyLifetime },
		"organization list on an organization's key": func(k *command.CreateKey) {
			k.Organizations = []directory.OrganizationID{"acme"}
		},
		"an unknown kind": func(k *command.CreateKey) { k.KeyKind = 9 },
	} {
		invalid := l.newKeyCommand("b", 2, directory.KeyAPI)
		modify(invalid)
		t.Log(change)
		l.mustReject("acme", invalid, directory.KindInvalid)
	}

	use := command.TokenUse{Organization: "acme", ID: "a", At: l.fsm.View().Timestamp(), IP: "192.0.2.1"}
	l.mustApply("", &command.TouchTokens{Uses: []command.TokenUse{use}})
	key, ok := l.fsm.View().KeyByHash(testHash(1))
	if !ok || key.LastUsed != use.At || key.LastIP != use.IP {
		t.Fatalf("key %+v", key)
	}
	l.assertConsistent()
	l.mustApply("acme", &command.DeleteKey{ID: "a"})
	l.mustReject("acme", &command.DeleteKey{ID: "a"}, directory.KindNotFound)
	if _, ok := l.fsm.View().Key("", "a"); !ok {
		t.Error("deleting the organization's key also deleted the region's key")
	}
	l.mustApply("acme", l.newKeyCommand("c", 4, directory.KeySetupLink))
	l.mustApply("acme", &command.DeleteOrganization{})
	if _, ok := l.fsm.View().KeyByHash(testHash(4)); ok {
		t.Error("a key outlives its organization")
	}
	l.assertConsistent()
}

// A console link can be opened only once. A setup link can be opened any number of times.
func TestOpenKey_onlySetupLinksAreReusable(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("", l.newKeyCommand("once", 1, directory.KeyConsoleLink))
	end := l.fsm.View().Timestamp() + 12*hour
	l.mustApply("", &command.OpenKey{ID: "once", Expires: end})
	l.mustReject("", &command.OpenKey{ID: "once", Expires: end + hour}, directory.KindReplayed)
	if key, _ := l.fsm.View().Key("", "once"); key.Opened == 0 || key.Expires != end {
		t.Errorf("opened at %d, expires at %d, want %d", key.Opened, key.Expires, end)
	}
	l.mustApply("acme", l.newKeyCommand("guest", 2, directory.KeySetupLink))
	created, _ := l.fsm.View().Key("acme", "guest")
	l.mustApply("acme", &command.OpenKey{ID: "guest", Expires: end})
	l.mustApply("acme", &command.OpenKey{ID: "guest", Expires: end})
	if key, _ := l.fsm.View().Key("acme", "guest"); key.Opened == 0 || key.Expires != created.Expires {
		t.Errorf("opened at %d, expires at %d, want %d", key.Opened, key.Expires, created.Expires)
	}
	l.mustApply("acme", l.newKeyCommand("program", 3, directory.KeyAPI))
	l.mustReject("acme", &command.OpenKey{ID: "program", Expires: end}, directory.KindNotFound)
}

// Creating a key fails once the limit is reached. Expired keys do not count toward the limit.
func TestKeys_enforceLimit(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	for i := range directory.MaxKeys {
		l.mustApply("acme", l.newKeyCommand(directory.KeyID(fmt.Sprint(i)), i, directory.KeyAPI))
	}
	l.mustReject("acme", l.newKeyCommand("more", 1000, directory.KeyAPI), directory.KindTooLarge)
	l.mustApply("acme", l.newKeyCommand("guest", 1001, directory.KeySetupLink))
	l.now += 2 * hour
	l.mustApply("acme", &command.DeleteKey{ID: "guest"})
	l.mustApply("acme", l.newKeyCommand("more", 1000, directory.KeyAPI))
	left := 0
	for range l.fsm.View().KeysOf("acme") {
		left++
	}
	if left != 1 {
		t.Errorf("%d keys are left, want the new one", left)
	}
	l.assertConsistent()
}
