package move

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// checkNoKeyOfTestCopy refuses a real organization while a key or a console link is limited to its deleted test copy. Both have the
// same ID, so a key that was meant for anonymized data would give access to the real data.
func (s *Service) checkNoKeyOfTestCopy(view *state.View, id directory.OrganizationID) error {
	tombstone := view.Tombstone(id)
	if wasTestCopy := tombstone.Detailed && !tombstone.Original; !wasTestCopy {
		return nil
	}
	var found []string
	for key := range view.KeysOf("") {
		if slices.Contains(key.Organizations, id) && !key.Expired(directory.Time(s.Now().UnixMicro())) {
			found = append(found, fmt.Sprintf("%s (%s)", key.ID, key.Name))
		}
	}
	if len(found) == 0 {
		return nil
	}
	return conflictErrorf("these API keys or console links were limited to a test copy, and would get access to the real organization: %s. Revoke them in the new cluster with 'domicile key revoke', and repeat the move",
		strings.Join(found, ", "))
}
