package move

import (
	"fmt"
	"io"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxListedConflicts is the maximum number of conflicting IDs that an error lists.
const maxListedConflicts = 20

// explainIDConflict returns a clearer error if an archive was rejected because both clusters had imported a user with
// the same ID. The ledger's own error misleadingly reports a conflicting client or credential, but its text cannot be
// changed. Other errors are returned unchanged.
func explainIDConflict(view *state.View, c command.Command, refusal error) error {
	cmd, ok := c.Payload.(*command.Arrive)
	if !ok || directory.KindOf(refusal) != directory.KindConflict {
		return refusal
	}
	var parts []io.Reader
	for _, id := range cmd.Parts {
		if part, ok := view.ArchivePart(c.Organization, id); ok {
			parts = append(parts, strings.NewReader(part.Content))
		}
	}
	a, err := state.ReadArchive(io.MultiReader(parts...), c.Organization, view.Level())
	if err != nil {
		return refusal
	}
	var conflicts []string
	for imported := range a.Organization.ImportRecords() {
		if other, ok := view.OrganizationByImportedID(imported.ID); ok && !imported.NeverImported && other.Record().ID != c.Organization {
			conflicts = append(conflicts, fmt.Sprintf("%s (in %s)", imported.ID, other.Record().Slug))
		}
	}
	if len(conflicts) == 0 {
		return refusal
	}
	list := strings.Join(conflicts[:min(len(conflicts), maxListedConflicts)], ", ")
	if more := len(conflicts) - maxListedConflicts; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return conflictErrorf("these user IDs were already imported into another organization in this cluster: %s. Erase each user from one of the two organizations with 'domicile user delete --erase'. Then complete the move and invite the erased users again", list)
}
