package pages

import (
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var recoveryPages = []Page{
	{Path: "/recovery", Title: "Restore from a backup", File: "recovery", Group: "Access", Requires: api.Do.RecoverOrganization, Show: showRecovery, Actions: map[string]Action{
		"recover": recoverOrganization,
	}},
}

// recoveryData is what recoverable shows.
type recoveryData struct {
	Backups []api.Backup
	Asked   api.Recovery
	Plan    *api.Recovered // nil: no backup was chosen yet
	Parts   []string       // of the plan, each once

	Steps, Choices []api.RecoveryStep // of the plan; choices are taken only if they are selected
	More           int                // steps that are not listed
}

// showRecovery lists the backups and, once one is chosen, what would come back from it.
func showRecovery(v *Request) (any, error) {
	backups, err := runOp(v.inRegionScope(), api.Do.ListBackups, api.None{})
	if directory.KindOf(err) == directory.KindConflict { // the page says how to have some
		return recoveryData{}, nil
	}
	data := recoveryData{Backups: backups.Backups, Asked: api.Recovery{
		Backup: v.Query.Get("backup"), Exactly: v.Query.Get("exactly") == "true", Also: v.Query["also"],
	}}
	if err != nil || data.Asked.Backup == "" {
		return data, err
	}
	plan, err := runOp(v, api.Do.PreviewRecovery, data.Asked)
	data.Plan = &plan
	for _, step := range plan.Steps {
		if step.Part != "" && !slices.Contains(data.Parts, step.Part) {
			data.Parts = append(data.Parts, step.Part)
		}
		list := &data.Steps
		if step.Outcome == "chosen" {
			list = &data.Choices
		}
		if len(*list) < maxStepsShown {
			*list = append(*list, step)
		} else {
			data.More++
		}
	}
	return data, err
}

const (
	// maxStepsShown limits each table by itself, so that many choices do not hide what the restore changes.
	maxStepsShown = 1000
	// maxUndoChoices keeps the link of the undo short enough for a cookie. The undo's preview offers the other choices.
	maxUndoChoices = 20
)

// inRegionScope is the visit of a page about the region by the same person.
func (v *Request) inRegionScope() *Request {
	region := *v
	region.Organization = Organization{}
	return &region
}

func recoverOrganization(v *Request) (Result, error) {
	if !v.Form.Has("parts") { // which the API would take for all
		return Result{}, directory.Errorf(directory.KindInvalid, "parts", "tick first what to restore")
	}
	result, err := runForm(v, api.Do.RecoverOrganization, v.Form)
	done := Result{Text: "%d changes were made.", Args: []any{result.Done}}
	if result.Left > 0 {
		done = Result{Text: "%d changes were made. %d are left: restore again to continue.", Args: []any{result.Done, result.Left}}
	}
	if result.Undo != "" {
		undo := url.Values{"exactly": {"true"}, "backup": {result.Undo}, "also": result.UndoAlso[:min(len(result.UndoAlso), maxUndoChoices)]}
		done.UndoPath = "/recovery?" + undo.Encode()
	}
	return done, err
}
