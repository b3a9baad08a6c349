package command_test

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// A note requires the level of v0.5 only if its Ignored field is set.
func TestSyncNote_ignoredFieldRequiresV0_5(t *testing.T) {
	c := sampleCommand(&command.DeleteUser{ID: "user-1"})
	_, without := c.EncodeWithLevel()
	c.Note = &directory.SyncNote{Method: directory.SyncPost, Ignored: []string{"shoeSize", `members[value eq "7"]`}}
	encoded, with := c.EncodeWithLevel()
	if without >= levels.V0_5 || with != levels.V0_5 {
		t.Errorf("level is %d without LeftOut and %d with it", without, with)
	}
	decoded, err := command.Decode(string(encoded))
	if err != nil || !slices.Equal(decoded.Note.Ignored, c.Note.Ignored) {
		t.Errorf("decoded as %+v, %v", decoded.Note, err)
	}
}
