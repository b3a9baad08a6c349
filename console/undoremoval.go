package console

import (
	"net/url"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
)

const undoRemovalPath = "/undo-removal"

// undoRemovalPage offers to restore the users whom the caller removed in one action. The query has that action's period, because a
// link cannot hold the IDs of a full page.
var undoRemovalPage = Page{
	Path: undoRemovalPath, Title: "Undo the removal", Parent: "/restore", File: "undo-removal",
	Requires: api.Do.RestoreUser.Spec, APICall: api.Do.ListDeletedUsers.Spec,
	Guide: "docs/customers/restore-access.md",
	Show:  showRemovedUsers, Actions: map[string]Button{"restore": {api.Do.RestoreUser.Spec, undoRemoval}},
}

func showRemovedUsers(req *Request) (any, error) {
	var removed []api.UserWithGroups
	since, sinceErr := time.Parse(time.RFC3339Nano, req.Query.Get("since"))
	until, untilErr := time.Parse(time.RFC3339Nano, req.Query.Get("until"))
	if sinceErr != nil || untilErr != nil {
		return removed, nil
	}
	for query := (api.UserSearch{Paging: api.Paging{PageSize: maxBulkItems}}); ; {
		page, err := runOp(req, api.Do.ListDeletedUsers, query)
		for _, user := range page.Users {
			if user.Deleted.At.Before(since) || len(removed) == maxBulkItems {
				return removed, nil
			}
			if user.Deleted.Actor == req.Caller.Actor && !user.Deleted.At.After(until) {
				removed = append(removed, user)
			}
		}
		if query.PageToken = page.NextPageToken; err != nil || query.PageToken == "" {
			return removed, err
		}
	}
}

func undoRemoval(req *Request) (Result, error) {
	action := restoreUsers
	action.list = &bulkList{path: "/people", noneSelected: userBulkList.noneSelected, lookUp: lookUpDeletedUser}
	return action.run(req)
}

// withUndo links the result of a bulk removal to the page that undoes all of it: undoRemovalPage for users, and the loss for groups
// and memberships. If neither has anything to bring back, there is no link.
func withUndo(action Action) Action {
	return func(req *Request) (Result, error) {
		if !req.Form.Has("sure") {
			return action(req)
		}
		before := findCallersLastLoss(req)
		result, err := action(req)
		if err != nil {
			return result, err
		}
		path := findRemovalPath(req)
		if after := findCallersLastLoss(req); path == "" && after.Last.After(before.Last) {
			path = "/restore/" + after.ID
		}
		if report, ok := result.Data.(*bulkPage); ok && path != "" {
			report.UndoURL = req.URL(path)
		}
		result.UndoPath = path
		return result, nil
	}
}

// findRemovalPath returns the path of undoRemovalPage for the selected users whom the caller has removed, or "" if there are none.
func findRemovalPath(req *Request) string {
	var times []time.Time
	reader := req.withSharedView()
	for _, id := range slices.Concat(strings.Fields(req.Form.Get("all")), req.Form["ids"]) {
		if user, err := runOp(reader, api.Do.GetUser, api.None{}, id); err == nil && user.Deleted != nil && user.Deleted.Actor == req.Caller.Actor {
			times = append(times, user.Deleted.At)
		}
	}
	if len(times) == 0 {
		return ""
	}
	slices.SortFunc(times, time.Time.Compare)
	period := url.Values{"since": {times[0].Format(time.RFC3339Nano)}, "until": {times[len(times)-1].Format(time.RFC3339Nano)}}
	return undoRemovalPath + "?" + period.Encode()
}

// findCallersLastLoss returns the zero value if the caller has caused no recent loss, or the losses cannot be read.
func findCallersLastLoss(req *Request) api.Loss {
	list, _ := runOpIfAllowed(req, api.Do.ListLosses, api.LossQuery{})
	if loss := findFirstMatch(list.Losses, func(l api.Loss) bool { return l.Actor == req.Caller.Actor }); loss != nil {
		return *loss
	}
	return api.Loss{}
}
