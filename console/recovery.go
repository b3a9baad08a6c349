package console

import (
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

var recoveryPages = []Page{
	{
		Path: "/recovery", Title: "Restore from a backup", Section: sectionSettings, File: "recovery",
		Guide:    "docs/customers/restore-access.md",
		Requires: api.Do.RecoverOrganization.Spec, Show: showRecovery, Actions: map[string]Button{
			"recover": {api.Do.RecoverOrganization.Spec, restoreOrganization},
			"preview": {api.Do.PreviewRecovery.Spec, updateRecoveryPreview},
		},
	},
}

// recoveryData is the template data for the page that restores an organization from a backup.
type recoveryData struct {
	Backups []api.Backup
	Options api.Recovery
	Plan    *api.Recovered // nil until a backup is selected
	Parts   []string       // parts of the organization that the plan affects, without duplicates

	Steps, OptionalSteps []recoveryStep // the plan's mandatory steps, and those that run only if selected
	UnlistedIDs          []string       // selected steps that have no checkbox
	Missing              string         // why the selected backup cannot be used, if so
	OmittedSteps         int            // number of steps that are not shown
}

// IsPartSelected reports whether the preview includes a part of the organization.
func (d recoveryData) IsPartSelected(part string) bool {
	return len(d.Options.Parts) == 0 || slices.Contains(d.Options.Parts, part)
}

// recoveryStep is a step of the plan, with the state of its checkbox.
type recoveryStep struct {
	api.RecoveryStep
	Optional, Selected bool
}

// showRecovery lists the backups. If a backup is selected, it also previews the changes that a restore would make.
// A rejected form keeps its own selection, which can differ from the one in the URL.
func showRecovery(req *Request) (any, error) {
	if options, err := readRecoveryForm(req); err == nil {
		return loadRecovery(req, options, req.Form["offered"])
	}
	return loadRecovery(req, api.Recovery{
		Backup: req.Query.Get("backup"), RemoveNewer: req.Query.Get("exactly") == "true", ExtraIDs: req.Query["also"],
	}, nil)
}

// updateRecoveryPreview previews the parts and steps that the user has selected. The form lists the parts that it offered,
// so that a part can be selected again although the new plan has no step for it.
func updateRecoveryPreview(req *Request) (Result, error) {
	options, err := readRecoveryForm(req)
	if err != nil {
		return Result{}, err
	}
	data, err := loadRecovery(req, options, req.Form["offered"])
	return Result{File: "recovery", Data: data}, err
}

func readRecoveryForm(req *Request) (api.Recovery, error) {
	if !req.Form.Has("parts") { // the API would treat an empty list as all parts
		return api.Recovery{}, directory.Errorf(directory.KindInvalid, "parts", "select what to restore")
	}
	return apischema.ReadForm[api.Recovery](req.Form)
}

func loadRecovery(req *Request, options api.Recovery, offeredParts []string) (recoveryData, error) {
	backups, err := runOp(req.withRegionScope(), api.Do.ListBackups, api.None{})
	if directory.KindOf(err) == directory.KindConflict { // the page explains how to set up backups
		return recoveryData{}, nil
	}
	data := recoveryData{Backups: backups.Backups, Options: options, Parts: offeredParts}
	if err != nil || options.Backup == "" {
		return data, err
	}
	plan, err := runOp(req, api.Do.PreviewRecovery, options)
	if directory.KindOf(err) == directory.KindNotFound {
		data.Missing = "This backup no longer exists. Choose another one."
		if slices.ContainsFunc(data.Backups, func(b api.Backup) bool { return b.Name == options.Backup }) {
			data.Missing = "This backup was taken when the organization did not exist in this region. Choose a newer one."
		}
		return data, nil
	}
	data.setPlan(&plan)
	return data, err
}

func (d *recoveryData) setPlan(plan *api.Recovered) {
	d.Plan, d.UnlistedIDs = plan, slices.Clone(d.Options.ExtraIDs)
	for _, step := range plan.Steps {
		if step.Part != "" && !slices.Contains(d.Parts, step.Part) {
			d.Parts = append(d.Parts, step.Part)
		}
		selected := slices.Contains(d.Options.ExtraIDs, step.ID)
		row, list := recoveryStep{step, selected || step.Outcome == "chosen", selected}, &d.Steps
		if row.Optional {
			list = &d.OptionalSteps
		}
		if len(*list) == maxStepsShown {
			d.OmittedSteps++
			continue
		}
		*list = append(*list, row)
		if selected {
			d.UnlistedIDs = slices.DeleteFunc(d.UnlistedIDs, func(id string) bool { return id == step.ID })
		}
	}
}

const (
	// maxStepsShown limits the number of steps in each table. Each table has its own limit, so that optional steps
	// cannot crowd out mandatory ones.
	maxStepsShown = 1000
	// maxUndoChoices limits how many optional steps a restore's undo link can preselect, because the link must fit in a
	// cookie. The user can select the remaining steps on the preview page.
	maxUndoChoices = 20
)

// withRegionScope returns a copy of the request that is scoped to the region instead of an organization. The caller stays
// the same.
func (req *Request) withRegionScope() *Request {
	region := *req
	region.Organization = Organization{}
	return &region
}

func restoreOrganization(req *Request) (Result, error) {
	options, err := readRecoveryForm(req)
	if err != nil {
		return Result{}, err
	}
	result, err := runOp(req, api.Do.RecoverOrganization, options)
	done := Result{Text: "%d changes were made.", Args: []any{result.Applied}}
	if result.Remaining > 0 {
		done = Result{
			Text: "%d changes were made and %d remain. Run the restore again to continue.",
			Args: []any{result.Applied, result.Remaining},
		}
	}
	if result.UndoBackup != "" {
		undo := url.Values{
			"exactly": {"true"}, "backup": {result.UndoBackup},
			"also": result.UndoAlso[:min(len(result.UndoAlso), maxUndoChoices)],
		}
		done.UndoPath = "/recovery?" + undo.Encode()
	}
	return done, err
}
