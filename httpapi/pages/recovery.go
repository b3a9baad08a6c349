package pages

import (
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var recoveryPages = []Page{
	{Path: "/recovery", Title: "Restore from a backup", File: "recovery", Group: "Access", For: api.Do.RecoverOrganization, Show: recoverable, Acts: map[string]Act{
		"recover": recoverOrganization,
	}},
}

// fromBackup is what recoverable shows.
type fromBackup struct {
	Backups []api.Backup
	Asked   api.Recovery
	Plan    *api.Recovered // nil: no backup was chosen yet
	Parts   []string       // of the plan, each once

	Steps, Choices []api.RecoveryStep // of the plan; choices are taken only if they are selected
	More           int                // steps that are not listed
}

// recoverable lists the backups and, once one is chosen, what would come back from it.
func recoverable(v *Visit) (any, error) {
	kept, err := ask(v.ofRegion(), api.Do.ListBackups, api.None{})
	if directory.KindOf(err) == directory.KindConflict { // the page says how to have some
		return fromBackup{}, nil
	}
	shown := fromBackup{Backups: kept.Backups, Asked: api.Recovery{
		Backup: v.Query.Get("backup"), Exactly: v.Query.Get("exactly") == "true", Also: v.Query["also"],
	}}
	if err != nil || shown.Asked.Backup == "" {
		return shown, err
	}
	plan, err := ask(v, api.Do.PreviewRecovery, shown.Asked)
	shown.Plan = &plan
	for _, step := range plan.Steps {
		if step.Part != "" && !slices.Contains(shown.Parts, step.Part) {
			shown.Parts = append(shown.Parts, step.Part)
		}
		list := &shown.Steps
		if step.Outcome == "chosen" {
			list = &shown.Choices
		}
		if len(*list) < maxStepsShown {
			*list = append(*list, step)
		} else {
			shown.More++
		}
	}
	return shown, err
}

const (
	// maxStepsShown limits each table by itself, so that many choices do not hide what the restore changes.
	maxStepsShown = 1000
	// maxUndoChoices keeps the link of the undo short enough for a cookie. The undo's preview offers the other choices.
	maxUndoChoices = 20
)

// ofRegion is the visit of a page about the region by the same person.
func (v *Visit) ofRegion() *Visit {
	region := *v
	region.Organization = Organization{}
	return &region
}

func recoverOrganization(v *Visit) (Done, error) {
	if !v.Form.Has("parts") { // which the API would take for all
		return Done{}, directory.Errorf(directory.KindInvalid, "parts", "tick first what to restore")
	}
	did, err := askWith(v, api.Do.RecoverOrganization, v.Form)
	done := Done{Text: "%d changes were made.", About: []any{did.Done}}
	if did.Left > 0 {
		done = Done{Text: "%d changes were made. %d are left: restore again to continue.", About: []any{did.Done, did.Left}}
	}
	if did.Undo != "" {
		undo := url.Values{"exactly": {"true"}, "backup": {did.Undo}, "also": did.UndoAlso[:min(len(did.UndoAlso), maxUndoChoices)]}
		done.Undo = "/recovery?" + undo.Encode()
	}
	return done, err
}
