package fsm

import (
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putReferenceIDs(tx *txn, o *state.Organization, p *command.PutReferences) (command.Result, *directory.Error) {
	if refusal := validateReferenceIDs(o, p); refusal != nil {
		return command.Result{}, refusal
	}
	changed := slices.DeleteFunc(slices.Clone(p.References), func(r directory.Reference) bool {
		return o.ReferenceID(r.Kind, r.ID) == r.Value
	})
	if len(changed) == 0 {
		return command.Result{}, nil
	}
	if first := changed[0]; len(changed) == 1 {
		event := "user.reference_id_changed"
		if first.Kind == directory.ReferenceTeam {
			event = "team.reference_id_changed"
		}
		tx.audit(event, first.ID, "", directory.AuditChange{
			Field: "reference_id", Old: o.ReferenceID(first.Kind, first.ID), New: first.Value,
		})
	} else {
		tx.audit("organization.reference_ids_changed", o.Record().Slug, strconv.Itoa(len(changed)))
	}
	for _, r := range changed {
		o.PutReference(directory.Reference{Kind: r.Kind, ID: strings.Clone(r.ID), Value: strings.Clone(r.Value)})
	}
	o.TrimReferences()
	return tx.resultForChange(tx.now), nil
}

// validateReferenceIDs rejects a command that would give two users or two teams the same reference ID. The reference ID
// of a deleted resource can be reused, and two resources can swap their reference IDs.
func validateReferenceIDs(o *state.Organization, p *command.PutReferences) *directory.Error {
	if len(p.References) > directory.MaxReferencesBatch {
		return directory.Errorf(directory.KindTooLarge, "", "at most %d reference IDs can be set in one request",
			directory.MaxReferencesBatch)
	}
	seen := make(map[directory.Reference]bool, 2*len(p.References)) // tracks both resource IDs and reference IDs
	for _, r := range p.References {
		id := directory.Reference{Kind: r.Kind, ID: r.ID}
		value := directory.Reference{Kind: r.Kind, Value: r.Value}
		switch current := o.ReferenceID(r.Kind, r.ID); {
		case !o.HasUserOrTeam(r.Kind, r.ID):
			return directory.Errorf(directory.KindNotFound, "", "%s %q not found", r.Kind, r.ID)
		case seen[id]:
			return directory.Errorf(directory.KindInvalid, "id", "%s %s is listed twice", r.Kind, r.ID)
		case seen[value] && r.Value != "":
			return directory.Errorf(directory.KindInvalid, "reference_id", "reference ID %q is listed twice", r.Value)
		case p.OnlyFirst && current != "" && current != r.Value:
			return directory.Errorf(directory.KindConflict, "reference_id",
				"%s %s already has a different reference ID", r.Kind, r.ID)
		}
		if refusal := asRefusal(directory.ValidateReferenceID(r.Value)); refusal != nil {
			return refusal
		}
		seen[id], seen[value] = true, true
	}
	for _, r := range p.References {
		if holder, ok := o.ResolveReferenceID(r.Kind, r.Value); ok && o.HasUserOrTeam(r.Kind, holder) &&
			!seen[directory.Reference{Kind: r.Kind, ID: holder}] {
			return directory.Errorf(directory.KindConflict, "reference_id", "%s %s already has the reference ID %q",
				r.Kind, holder, r.Value)
		}
	}
	return nil
}

// inheritReferenceID transfers a replaced user's reference ID to the new user, unless the new user already has one.
func inheritReferenceID(o *state.Organization, old, next *directory.User) {
	if value := o.ReferenceID(directory.ReferenceUser, string(old.ID)); value != "" &&
		o.ReferenceID(directory.ReferenceUser, string(next.ID)) == "" {
		o.PutReference(directory.Reference{Kind: directory.ReferenceUser, ID: strings.Clone(string(next.ID)), Value: value})
	}
}
