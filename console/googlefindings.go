package console

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"time"

	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// googleNamesTimeout is short, because the page is useful without the names that only Google has.
const googleNamesTimeout = 5 * time.Second

// googleFinding lists the users, accounts or groups with one kind of finding.
type googleFinding struct {
	googleFindingText
	Kind    string
	Count   int
	Rows    []googleFindingRow
	IsCut   bool   // the list has only the first ones
	Unnamed int    // the number of accounts that only Google could name
	LinkURL string // of the page that googleFindingText.Link names
	// Selectable is the value of the checkbox that selects all rows. It is empty if the rows have no checkboxes.
	Selectable string
	// AsksForAddress offers to readmit an account that has no row.
	AsksForAddress bool
}

// googleFindingRow is a user, an account or a group, with the repair that the caller may make.
type googleFindingRow struct {
	api.GoogleFindingItem
	Label, URL string
	// ShowsBothSides names the account even if it has the user's address, because it may be somebody else's.
	ShowsBothSides bool
	// Repair is the action of the row's button, or the English text of a link to RepairURL. It is empty if there is neither.
	Repair, RepairURL string
}

// loadGoogleFindings is like loadGoogleSync, but also describes the findings.
func loadGoogleFindings(req *Request) (*googleSyncData, error) {
	data, err := loadGoogleSync(req)
	if err != nil || data.Sync == nil {
		return data, err
	}
	isFirstPlan := !data.Sync.Started && data.Sync.Plan != ""
	for _, found := range data.completeFindings(req) {
		finding := data.describeFinding(req, found)
		isInPlan := finding.IsPartOfPlan || (isFirstPlan && found.Kind == directory.FoundUnknown.String())
		if isInPlan && data.Sync.Plan != "" {
			data.PlanFindings = append(data.PlanFindings, finding)
		} else {
			data.Findings = append(data.Findings, finding)
		}
	}
	return data, nil
}

// HasOtherName reports that the user and the account may be different people.
func (r googleFindingRow) HasOtherName() bool {
	return r.DisplayName != "" && r.AccountName != "" && directory.Fold(r.DisplayName) != directory.Fold(r.AccountName)
}

// completeFindings asks Google for the names that a report does not store, and returns the stored findings if that fails. A page
// updates itself during a run, and for a caller who waits for an owner, so it does not ask then.
func (d *googleSyncData) completeFindings(req *Request) []api.GoogleFinding {
	stored := d.Sync.Findings
	isSettled := d.CanRun() && d.HasConsent() && d.May.Approve
	if !isSettled || !slices.ContainsFunc(stored, lacksGoogleNames) || req.AllowProbe == nil || !req.AllowProbe() {
		return stored
	}
	ctx, cancel := context.WithTimeout(req.Context, googleNamesTimeout)
	defer cancel()
	named, err := api.Run(ctx, req.Console, api.Do.ListGoogleFindings, req.NewCall(), api.None{})
	if err != nil {
		return stored
	}
	return named.Findings
}

func lacksGoogleNames(found api.GoogleFinding) bool {
	if found.Kind == directory.FoundMatched.String() { // An owner compares the names in every match.
		return true
	}
	if !googleFindingTexts[found.Kind].NeedsAccount {
		return false
	}
	return len(found.Items) < min(found.Count, directory.MaxGoogleFindings) ||
		slices.ContainsFunc(found.Items, func(item api.GoogleFindingItem) bool { return item.Account == "" })
}

func (d *googleSyncData) describeFinding(req *Request, found api.GoogleFinding) googleFinding {
	f := googleFinding{googleFindingText: googleFindingTexts[found.Kind], Kind: found.Kind, Count: found.Count}
	f.Guide = cmp.Or(f.Guide, "docs/customers/google-findings.md#findings")
	if f.Link != "" {
		f.LinkURL = req.URL(f.LinkPath)
	}
	for _, item := range found.Items {
		row := googleFindingRow{GoogleFindingItem: item, Label: cmp.Or(item.Name, item.Account, item.ID)}
		switch {
		case found.Kind == directory.FoundUnmanagedGroup.String():
			row.URL = req.URL("/groups/" + url.PathEscape(item.ID))
		case found.Kind == directory.FoundUnverifiedDomain.String():
		case !f.IsAboutGroups && item.ID != "":
			row.URL = req.URL("/people/" + item.ID)
		}
		row.ShowsBothSides = found.Kind == directory.FoundConflict.String()
		row.Repair, row.RepairURL = d.chooseRepair(req, found.Kind, &row)
		f.Rows = append(f.Rows, row)
	}
	slices.SortStableFunc(f.Rows, func(a, b googleFindingRow) int { return cmp.Compare(directory.Fold(a.Label), directory.Fold(b.Label)) })
	f.IsCut = len(f.Rows) > 0 && found.Count > max(len(f.Rows), directory.MaxGoogleFindings)
	if f.NeedsAccount && d.May.Approve {
		f.Unnamed = max(0, min(found.Count, directory.MaxGoogleFindings)-len(f.Rows))
	}
	switch found.Kind {
	case directory.FoundUnknown.String():
		f.Selectable = joinSelectableIDs(f.Rows, func(row googleFindingRow) (string, bool) { return row.ID, d.May.Deactivate })
	case directory.FoundKeptOut.String():
		f.AsksForAddress = d.canReadmit() && (f.IsCut || lacksGoogleNames(found))
	}
	return f
}

func (d *googleSyncData) canReadmit() bool { return d.May.Readmit && d.Halt == nil }

// chooseRepair returns the values of googleFindingRow.Repair and RepairURL.
func (d *googleSyncData) chooseRepair(req *Request, kind string, row *googleFindingRow) (repair, address string) {
	offerIf := func(isPossible bool, action string) (string, string) {
		if !isPossible {
			return "", ""
		}
		return action, ""
	}
	switch kind {
	case directory.FoundSuspended.String(), directory.FoundUnconfirmed.String():
		return offerIf(d.May.Block && !row.IsRoot, "block")
	case directory.FoundKeptOut.String():
		return offerIf(d.canReadmit() && row.Account != "", "readmit")
	case directory.FoundUnmanagedGroup.String():
		return offerIf(api.Do.DeleteGroup.Allows(req.Caller), "delete-group")
	case directory.FoundDeletedGroup.String(), directory.FoundUnreadableGroup.String():
		if d.May.Approve && slices.Contains(d.Sync.Groups, row.ID) && !isEmptySelection(withoutGoogleGroup(d.Sync.GoogleSelection, row.ID)) {
			return "deselect", ""
		}
		return "Select users and groups", req.URL(googleGroupsPath)
	case directory.FoundUnverifiedDomain.String():
		if api.Do.ListDomains.Allows(req.Caller) && connection.IsClaimable(row.ID) {
			return "Add the domain", withDomainToAdd(req.URL("/domains"), row.ID)
		}
	case directory.FoundGroupConflict.String():
		return "Find the other group", req.URL("/groups?" + url.Values{"search": {row.Name}}.Encode())
	case directory.FoundConflict.String():
		if row.Hold != "" {
			return "Compare and answer", req.URL(holdsPath + "/" + url.PathEscape(row.Hold))
		}
		if row.URL != "" && !row.IsRoot {
			return "Open the user", row.URL
		}
	}
	return "", ""
}

// newGoogleRepairs returns the actions of the findings, for the page with the given path.
func newGoogleRepairs(path string) map[string]Button {
	// The sync does not manage these users, not even those from an earlier identity provider.
	deactivate := deactivateUsers
	deactivate.skipManaged = false
	deactivate.list = &bulkList{path: path, noneSelected: userBulkList.noneSelected, lookUp: userBulkList.lookUp}
	return map[string]Button{
		"run":        newButton(api.Do.RunGoogleSync, Result{Text: "The sync was requested."}),
		"approve":    {api.Do.ApproveGooglePlan.Spec, approveGooglePlan},
		"readmit":    newFormButton(api.Do.ReadmitGoogleUser, Result{Text: "The sync may now bring this user back."}),
		"deselect":   {api.Do.UpdateGoogleSync.Spec, withConfirmation(deselectGroupPrompt, deselectGoogleGroup)},
		"deactivate": {api.Do.UpdateUser.Spec, withGoogleRun(deactivate.run)},
		"block": {api.Do.BlockUser.Spec, withGoogleRun(withStoppedKeys(withUserConfirmation(blockUserPrompt,
			newButtonAction(api.Do.BlockUser, Result{Text: "The user was blocked."}, "user"))))},
		"delete-group": {api.Do.DeleteGroup.Spec, withGoogleRun(withImpact(countUsersLosingAccess, withConfirmation(confirmPrompt{
			Title: "Delete the group %s?", Button: "Delete", Text: "Its members lose the teams and roles that it grants.",
		}, newButtonAction(api.Do.DeleteGroup, Result{Text: "The group was deleted."}, "group"))))},
	}
}

// withGoogleRun requests a run after a confirmed repair, because only a run clears the finding.
func withGoogleRun(repair Action) Action {
	return func(req *Request) (Result, error) {
		result, err := repair(req)
		if err == nil && req.Form.Has("sure") {
			// The repair counts even if no run can start, as during a pause. The next one then clears the finding.
			_, _ = runOp(req, api.Do.RunGoogleSync, api.None{})
		}
		return result, err
	}
}

var deselectGroupPrompt = confirmPrompt{Title: "Deselect %s?", Button: "Deselect", Text: narrowSelectionPrompt.Text}

func deselectGoogleGroup(req *Request) (Result, error) {
	sync, err := runOp(req, api.Do.GetGoogleSync, api.None{})
	if err != nil {
		return Result{}, err
	}
	return Result{Text: "The selection was saved."}, req.updateGoogleSelection(withoutGoogleGroup(sync.GoogleSelection, req.Form.Get("group")))
}

func withoutGoogleGroup(selection api.GoogleSelection, id string) api.GoogleSelection {
	selection.Groups = mergeList(selection.Groups, []string{id}, nil)
	return selection
}

// refineGoogleStatus keeps a sync from looking plainly active while its last run has left something to an owner. sync may be nil.
func refineGoogleStatus(s status, sync *api.GoogleSync) status {
	if s != statusActive || sync == nil {
		return s
	}
	for _, found := range sync.Findings {
		switch found.Kind {
		case directory.FoundSuspended.String(), directory.FoundUnconfirmed.String(), directory.FoundConflict.String():
			return statusAttention
		case directory.FoundKeptOut.String(): // That is what an owner has asked for.
		default:
			s = statusHasFindings
		}
	}
	if sync.Failure != directory.GoogleSucceeded.String() {
		return statusIncomplete
	}
	return s
}
