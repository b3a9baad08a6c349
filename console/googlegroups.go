package console

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
)

const (
	// maxOfferedGroups is the number of unselected groups that the form lists. A search finds the others.
	maxOfferedGroups = 200
	// googleGroupsTimeout leaves time to render the form without Google's list.
	googleGroupsTimeout = 20 * time.Second
	// paramFromSetup makes the form return to the guided setup.
	paramFromSetup        = "setup"
	googleGroupsSetupPath = googleGroupsPath + "?" + paramFromSetup
)

// googleGroupsPage is apart from GoogleSyncPage, because showing it contacts Google.
var googleGroupsPage = Page{
	Path: googleGroupsPath, Title: "Select users and groups", Parent: googleSyncPath, File: "google-groups",
	Guide:    "docs/customers/google-sync.md#connect",
	Requires: api.Do.UpdateGoogleSync.Spec, APICall: api.Do.ListGoogleGroups.Spec, CallsExternalHost: true, Show: showGoogleGroups,
	Actions: map[string]Button{
		"search": {api.Do.UpdateGoogleSync.Spec, searchGoogleGroups},
		"save":   {api.Do.UpdateGoogleSync.Spec, saveGoogleSelection},
	},
}

// googleGroupsData is the data for the form that selects what is provisioned. A search submits the form, so that it keeps the
// unsaved selection without JavaScript.
type googleGroupsData struct {
	IsConnected, HasStarted bool
	Everybody               bool
	Saved                   string // the IDs of the groups that were selected when the form was first shown
	WasEverybody            string // the value of the field "everybody" at that time
	Patterns, WasPatterns   string // one per line
	Matched                 []googleGroupRow
	MatchedCount            int
	ConsentExpires          *time.Time
	Search                  string
	Selected, Offered       []googleGroupRow
	OfferedIDs              string
	Omitted                 int    // the number of unselected groups that match the search, but are not listed
	Failure                 string // why Google's list is missing, translated
	BackURL                 string
}

// googleGroupRow is a group in the form.
type googleGroupRow struct {
	api.GoogleGroup
	IsListed bool // false if Google's list does not have the group, or is missing
}

// readGoogleSelection returns the selection in a form. The checked groups that were offered are in the fields of a bulk action.
func readGoogleSelection(form url.Values) api.GoogleSelection {
	groups := slices.Concat(form["groups"], form["ids"], strings.Fields(form.Get("all")))
	return api.GoogleSelection{
		Everybody: form.Get("everybody") == "true", Groups: slices.Compact(slices.Sorted(slices.Values(groups))),
		Patterns: splitPatterns(form.Get("patterns")),
	}
}

// splitPatterns splits at lines only, because the name of a group can have spaces and commas.
func splitPatterns(text string) (patterns []string) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !slices.Contains(patterns, line) {
			patterns = append(patterns, line)
		}
	}
	return patterns
}

func googleGroupsReturnPath(req *Request) string {
	if req.Query.Has(paramFromSetup) {
		return setupPath + "/" + stepGooglePlan
	}
	return googleSyncPath
}

func showGoogleGroups(req *Request) (any, error) {
	data := &googleGroupsData{BackURL: req.URL(googleGroupsReturnPath(req))}
	sync, err := findGoogleSync(req)
	if err != nil || sync == nil {
		return data, err
	}
	selection := sync.GoogleSelection
	data.IsConnected, data.HasStarted, data.Saved = true, sync.Started, strings.Join(sync.Groups, " ")
	data.WasEverybody = cmp.Or(req.Form.Get("was_everybody"), strconv.FormatBool(sync.Everybody))
	data.WasPatterns, data.ConsentExpires = strings.Join(sync.Patterns, "\n"), sync.ConsentExpires
	if req.Form.Has("everybody") {
		data.WasPatterns = req.Form.Get("was_patterns")
		selection, data.Saved, data.Search = readGoogleSelection(req.Form), req.Form.Get(ui.FieldWas), req.Form.Get("search")
	}
	data.Everybody, data.Patterns = selection.Everybody, strings.Join(selection.Patterns, "\n")
	listed, failure, err := listGoogleGroups(req)
	if err != nil {
		return nil, err
	}
	data.Failure = failure
	unlisted := data.addListedGroups(listed, selection)
	return data, data.addUnlistedGroups(req, unlisted)
}

func searchGoogleGroups(req *Request) (Result, error) {
	data, err := showGoogleGroups(req)
	return Result{File: "google-groups", Data: data}, err
}

// listGoogleGroups returns a translated sentence instead of the groups if Google does not provide them.
func listGoogleGroups(req *Request) (groups []api.GoogleGroup, failure string, err error) {
	if req.AllowProbe == nil || !req.AllowProbe() {
		return nil, req.Language.Text("Google was asked too often. Wait a moment, and try again."), nil
	}
	ctx, cancel := context.WithTimeout(req.Context, googleGroupsTimeout)
	defer cancel()
	found, err := api.Run(ctx, req.Console, api.Do.ListGoogleGroups, req.NewCall(), api.None{})
	if refusal, ok := errors.AsType[*directory.Error](err); ok &&
		(refusal.Kind == directory.KindConflict || refusal.Kind == directory.KindForbidden) {
		return nil, ui.ToSentence(req.Language.Translate(refusal.Message())), nil
	}
	return found.Groups, "", err
}

// addListedGroups returns the selected IDs that the list does not have. It does not offer the groups that a pattern matches, because
// one that is selected as well stays when it no longer matches.
func (d *googleGroupsData) addListedGroups(listed []api.GoogleGroup, selection api.GoogleSelection) (unlisted map[string]string) {
	unlisted = make(map[string]string)
	for _, id := range selection.Groups {
		unlisted[id] = id
	}
	search := directory.Fold(strings.TrimSpace(d.Search))
	for _, group := range listed {
		group.Matched = directory.MatchesGoogleGroup(selection.Patterns, group.Name, group.Email) // The patterns may not be saved yet.
		if group.Matched {
			if d.MatchedCount++; len(d.Matched) < maxOfferedGroups {
				d.Matched = append(d.Matched, googleGroupRow{group, true})
			}
		}
		switch _, isSelected := unlisted[group.ID]; {
		case isSelected:
			d.Selected = append(d.Selected, googleGroupRow{group, true})
			delete(unlisted, group.ID)
		case group.Matched, !directory.ContainsWords(search, directory.Fold(group.Name), directory.Fold(group.Email)):
		case len(d.Offered) < maxOfferedGroups:
			d.Offered = append(d.Offered, googleGroupRow{group, true})
		default:
			d.Omitted++
		}
	}
	d.OfferedIDs = joinSelectableIDs(d.Offered, func(row googleGroupRow) (string, bool) { return row.ID, true })
	return unlisted
}

// addUnlistedGroups puts the groups first, so that they are easy to deselect. names maps their IDs to what is shown, which is the
// provisioned group's name if the caller may read it.
func (d *googleGroupsData) addUnlistedGroups(req *Request, names map[string]string) error {
	query := api.GroupQuery{Names: true, Paging: api.Paging{PageSize: 200}}
	for hasMore := len(names) > 0 && api.Do.ListGroups.Allows(req.Caller); hasMore; hasMore = query.PageToken != "" {
		page, err := runOp(req, api.Do.ListGroups, query)
		if err != nil {
			return err
		}
		for _, group := range page.Groups {
			if _, ok := names[group.ExternalID]; ok {
				names[group.ExternalID] = group.DisplayName
			}
		}
		query.PageToken = page.NextPageToken
	}
	var rows []googleGroupRow
	for id, name := range names {
		rows = append(rows, googleGroupRow{GoogleGroup: api.GoogleGroup{ID: id, Name: name}})
	}
	slices.SortFunc(rows, func(a, b googleGroupRow) int {
		return cmp.Or(cmp.Compare(directory.Fold(a.Name), directory.Fold(b.Name)), cmp.Compare(a.ID, b.ID))
	})
	d.Selected = append(rows, d.Selected...)
	return nil
}

var narrowSelectionPrompt = confirmPrompt{
	Title: "Provision fewer users or groups?", Button: "Save",
	Text: "Deselected groups are deleted here, and users who are no longer selected are deactivated. This starts at once, unless it affects so many users that it waits for an owner.",
}

// saveGoogleSelection applies only what the user has checked and unchecked, so that it keeps the changes of others.
func saveGoogleSelection(req *Request) (Result, error) {
	sync, err := runOp(req, api.Do.GetGoogleSync, api.None{})
	if err != nil {
		return Result{}, err
	}
	entered, saved := readGoogleSelection(req.Form), strings.Fields(req.Form.Get(ui.FieldWas))
	if req.Form.Get("everybody") == req.Form.Get("was_everybody") {
		entered.Everybody = sync.Everybody
	}
	next := api.GoogleSelection{
		Everybody: entered.Everybody, Groups: mergeList(sync.Groups, saved, entered.Groups),
		Patterns: mergeList(sync.Patterns, splitPatterns(req.Form.Get("was_patterns")), entered.Patterns),
	}
	save := func(req *Request) (Result, error) {
		return Result{Text: "The selection was saved.", Redirect: googleGroupsReturnPath(req)}, req.updateGoogleSelection(next)
	}
	isNarrower := lacksAny(next.Groups, sync.Groups) || lacksAny(next.Patterns, sync.Patterns) || (sync.Everybody && !next.Everybody)
	if sync.Started && isNarrower && !isEmptySelection(next) { // The operation rejects an empty one, so there is nothing to ask.
		return withConfirmation(narrowSelectionPrompt, save)(req)
	}
	return save(req)
}

func (req *Request) updateGoogleSelection(next api.GoogleSelection) error {
	// A patch would take null for "no change".
	next.Groups, next.Patterns = append([]string{}, next.Groups...), append([]string{}, next.Patterns...)
	patch, err := api.NewPatch[api.GoogleSelection](next)
	if err == nil {
		_, err = runOp(req, api.Do.UpdateGoogleSync, patch)
	}
	return err
}

func isEmptySelection(s api.GoogleSelection) bool {
	return !s.Everybody && len(s.Groups)+len(s.Patterns) == 0
}

// mergeList returns a copy of current with the changes that lead from before to after.
func mergeList(current, before, after []string) []string {
	merged := slices.DeleteFunc(slices.Clone(current), func(v string) bool { return slices.Contains(before, v) && !slices.Contains(after, v) })
	for _, v := range after {
		if !slices.Contains(before, v) && !slices.Contains(merged, v) {
			merged = append(merged, v)
		}
	}
	return merged
}

func lacksAny(list, values []string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return !slices.Contains(list, v) })
}
