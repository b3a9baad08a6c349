package move

import (
	"fmt"
	"io"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxClashes is the number of conflicting ids that an error lists.
const maxClashes = 20

// explainClash replaces the ledger's refusal of an arrival if people were imported with the same id in both clusters. The ledger reports
// that as a conflict of clients or credentials, and its texts cannot change.
func explainClash(view *state.View, c command.Command, refusal error) error {
	p, ok := c.Payload.(*command.Arrive)
	if !ok || directory.KindOf(refusal) != directory.KindConflict {
		return refusal
	}
	var parts []io.Reader
	for _, id := range p.Parts {
		if part, ok := view.Part(c.Organization, id); ok {
			parts = append(parts, strings.NewReader(part.Content))
		}
	}
	a, err := state.ReadArchive(io.MultiReader(parts...), c.Organization, view.Level())
	if err != nil {
		return refusal
	}
	var clashes []string
	for imported := range a.AllImported() {
		if other, ok := view.ImportedInto(imported.ID); ok && other.Record().ID != c.Organization {
			clashes = append(clashes, fmt.Sprintf("%s (in %s)", imported.ID, other.Record().Slug))
		}
	}
	if len(clashes) == 0 {
		return refusal
	}
	list := strings.Join(clashes[:min(len(clashes), maxClashes)], ", ")
	if more := len(clashes) - maxClashes; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return conflict("people were imported with the same id into an organization of this cluster, and an id must be unique here: %s. "+
		"Erase each of them in one of the two organizations (domicile user delete --erase), move, and invite them again", list)
}
