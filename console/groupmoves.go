package console

import (
	"slices"
	"strings"

	"domicile/internal/api"
	"domicile/internal/collections"
)

const (
	groupMovesPath  = "/rules/take-over"
	groupMovesGuide = "docs/customers/sign-in-groups.md#move-to-scim"
)

var groupMovesPage = Page{
	Path: groupMovesPath, Title: "Move teams to SCIM groups", Parent: "/rules", File: "group-moves", Requires: api.Do.MoveGroups.Spec,
	Guide: groupMovesGuide, APICall: api.Do.ListGroupMoves.Spec, Show: showGroupMoves,
	Actions: map[string]Button{
		"review": {api.Do.MoveGroups.Spec, reviewGroupMoves},
		"apply":  {api.Do.MoveGroups.Spec, applyGroupMoves},
	},
}

// groupMovesData is the template data for the page that offers to move teams and mappings to SCIM groups.
type groupMovesData struct {
	accessPreviewData // empty if no group is selected
	api.GroupMoves
	Selected  map[string]bool // by the ID of the group from sign-ins
	HasRivals bool            // two selected groups match the same SCIM group
}

func showGroupMoves(req *Request) (any, error) {
	offers, err := runOp(req, api.Do.ListGroupMoves, api.None{})
	if err != nil {
		return nil, err
	}
	data := groupMovesData{GroupMoves: offers, Selected: make(map[string]bool)}
	var ids []string
	isTaken := make(map[string]bool)
	for _, move := range offers.Moves {
		if req.Form.Has("do") && slices.Contains(req.Form["groups"], move.From.ID) || !req.Form.Has("do") && !move.Ambiguous {
			data.HasRivals = data.HasRivals || isTaken[move.To.ID]
			ids, data.Selected[move.From.ID], isTaken[move.To.ID] = append(ids, move.From.ID), true, true
		}
	}
	if len(ids) == 0 || data.HasRivals {
		return data, nil
	}
	preview, err := runOp(req, api.Do.PreviewGroupMoves,
		api.GroupMoveTrial{Groups: ids, Paging: api.Paging{PageSize: 20, PageToken: req.Query.Get("page_token")}})
	data.accessPreviewData = newAccessPreviewData(req, preview, groupMovesPath)
	if req.Form.Get("do") != "apply" { // The caller has asked for the new preview.
		data.Previous = nil
	}
	return data, err
}

func reviewGroupMoves(req *Request) (Result, error) {
	data, err := showGroupMoves(req)
	return Result{Data: data, File: "group-moves"}, err
}

func applyGroupMoves(req *Request) (Result, error) {
	gain, lose, err := readConfirmedCounts(req)
	if err != nil {
		return Result{}, err
	}
	_, err = runOp(req, api.Do.MoveGroups, api.GroupMoveChange{Groups: req.Form["groups"], Preview: req.Form.Get("preview")})
	return Result{Text: "The mappings were updated. %d users gained access and %d lost access.", Args: []any{gain, lose}, Redirect: "/rules"}, err
}

// checkGroupMoves can be dismissed, because an organization may use groups from both sources on purpose.
func (l *attentionList) checkGroupMoves() error {
	offers, err := runOp(l.req, api.Do.ListGroupMoves, api.None{})
	if offers.Total > 0 {
		ids := collections.Map(offers.Moves, func(move api.GroupMove) string { return move.From.ID })
		l.add(reminder, groupMovesGuide, "%d groups from sign-ins now also come from directory sync.", offers.Total).
			link("Review the groups", l.req.URL(groupMovesPath)).DismissKey = l.req.dismissKey("group moves " + strings.Join(ids, " "))
	}
	return err
}
