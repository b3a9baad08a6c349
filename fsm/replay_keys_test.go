package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestRegionRestore_endsTheKeysThatANamedLinkCreated(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	link := l.newKeyCommand("link", 1, directory.KeyConsoleLink)
	link.SessionEnds = link.Expires
	l.mustApplyChangeAs(directory.ActorOperator, "", link)
	l.mustApplyChangeAs("key:link", "", l.newKeyCommand("region", 2, directory.KeyAPI))
	l.mustApplyAs("key:link", l.newKeyCommand("child", 3, directory.KeyAPI))
	l.mustApplyAs("key:child", l.newKeyCommand("grandchild", 4, directory.KeySetupLink))
	l.mustApplyAs("key:link", l.newKeyCommand("adopted", 5, directory.KeyAPI))
	l.mustApplyAs(directory.ActorOperator, &command.AdoptKey{ID: "adopted", Hash: testHash(6)})
	l.mustApplyAs(directory.ActorOperator, l.newKeyCommand("unrelated", 7, directory.KeyAPI))

	for _, restored := range []*state.View{WithoutAgentGrants(l.fsm.View()), WithoutSessions(l.fsm.View())} {
		var kept []directory.KeyID
		for key := range restored.AllKeys() {
			kept = append(kept, key.ID)
		}
		if !slices.Equal(kept, []directory.KeyID{"adopted", "unrelated"}) {
			t.Errorf("the restored region has the keys %q", kept)
		}
		if err := restored.Check(); err != nil {
			t.Error(err)
		}
	}
}

func TestRegionRestore_listsAnAdoptionAsARevocation(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	l.mustApplyAs(l.addOwner(), l.newKeyCommand("payroll", 1, directory.KeyAPI))
	adopt := l.newCommand("acme", &command.AdoptKey{ID: "payroll", Hash: testHash(2)})
	adopt.Actor = directory.ActorOperator
	applied, err := l.fsm.applyEntry(l.encodeEntry(adopt))
	want := []state.Revocation{{Event: "key.adopted", Organization: "acme", Subject: "payroll"}}
	if err != nil || !slices.Equal(applied.Revocations, want) {
		t.Errorf("got %+v, %v; want %+v", applied.Revocations, err, want)
	}
}

func TestRegionRestore_stopsTheKeyOfAHolderWhoWasErasedLater(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	l.mustApplyAs(l.addOwner(), l.newKeyCommand("payroll", 1, directory.KeyAPI))
	restored, _, err := WithoutErased(l.fsm.View(), func(_ directory.OrganizationID, user directory.ResourceID) bool { return user == userID(90) },
		func() command.RequestID { return command.RequestID{1} })
	if err != nil {
		t.Fatal(err)
	}
	key, _ := restored.Key("acme", "payroll")
	if status := restored.KeyStatus(key, restored.Timestamp()); status != directory.KeyStopped {
		t.Errorf("the key is %s", status)
	}
}
