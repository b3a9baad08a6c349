package command_test

import (
	"reflect"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/levels"
)

func TestProtectOwners_requiresV0_19(t *testing.T) {
	for _, p := range allSamples() {
		c := sampleCommand(p)
		c.ProtectOwners = true
		encoded, level := c.EncodeWithLevel()
		decoded, err := command.Decode(string(encoded))
		if level < levels.V0_19 || err != nil || !reflect.DeepEqual(decoded, c) {
			t.Errorf("%s needs level %d and decodes as %+v, %v", sampleName(p), level, decoded, err)
		}
		if sampleName(p) == "create_user" {
			checkGolden(t, "create_user_protecting_owners", encoded)
		}
	}
}
