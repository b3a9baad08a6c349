package console

import (
	"strconv"
	"strings"

	"domicile/internal/api"
	"domicile/internal/collections"
)

const (
	changedGroupsPath  = "/rules/changed-groups"
	changedGroupsGuide = "docs/customers/team-rules.md#a-group-has-another-external-id"
)

var changedGroupsPage = Page{
	Path: changedGroupsPath, Title: "Groups with another external ID", Parent: "/rules", File: "changed-groups",
	Requires: api.Do.ListChangedGroups.Spec, Guide: changedGroupsGuide, Show: showChangedGroups,
	Actions: map[string]Button{"confirm": {api.Do.ConfirmChangedGroups.Spec, confirmChangedGroups}},
}

// changedGroupsData is the template data for the page that lists the mapped groups whose external ID has changed.
type changedGroupsData struct {
	api.ChangedGroups
	CanConfirm bool
	AllIDs     string // separated by spaces
}

func showChangedGroups(req *Request) (any, error) {
	list, err := runOp(req, api.Do.ListChangedGroups, api.None{})
	return changedGroupsData{
		ChangedGroups: list, CanConfirm: api.Do.ConfirmChangedGroups.Allows(req.Caller),
		AllIDs: joinSelectableIDs(list.Groups, func(group api.ChangedGroup) (string, bool) { return group.ID, true }),
	}, err
}

func confirmChangedGroups(req *Request) (Result, error) {
	version, _ := strconv.ParseUint(req.Form.Get("version"), 10, 64) // The ledger confirms nothing for version 0.
	ids := strings.Fields(req.Form.Get("groups"))
	_, err := runOp(req, api.Do.ConfirmChangedGroups, api.GroupConfirmation{Groups: ids, Version: version})
	return Result{Text: "%d groups were confirmed.", Args: []any{len(ids)}}, err
}

// checkChangedGroups cannot be dismissed, because only an owner's confirmation ends the doubt.
func (l *attentionList) checkChangedGroups() error {
	const maxNamed = 5
	list, err := runOp(l.req, api.Do.ListChangedGroups, api.None{})
	if list.Total == 0 {
		return err
	}
	names := collections.Map(list.Groups[:min(len(list.Groups), maxNamed)], func(group api.ChangedGroup) string { return group.DisplayName })
	if list.Total > len(names) {
		names = append(names, "…")
	}
	l.add(warning, changedGroupsGuide, "%d mapped groups have another external ID. An owner must check their members.", list.Total).
		link("Review the groups", l.req.URL(changedGroupsPath)).Detail = strings.Join(names, ", ")
	return nil
}
