package console

import (
	"cmp"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var restorePages = []Page{
	{
		Path: "/restore", Title: "Restore", Section: sectionUsers, File: "restore", Requires: api.Do.ListDeletedUsers.Spec,
		Guide: "docs/customers/restore-access.md",
		Show:  showRestorePage, Actions: map[string]Button{
			"restore":          {api.Do.RestoreUser.Spec, restoreUser},
			"restore-selected": {api.Do.RestoreUser.Spec, restoreUsers.run},
			"erase":            {api.Do.EraseUser.Spec, eraseUser},
		},
		Tasks: []Task{
			{api.Do.RestoreUser.Spec, "Restore deleted users or lost access: undo, mistake, recover"},
			{api.Do.EraseUser.Spec, "Erase a deleted user: GDPR, privacy, erasure"},
		},
	},
	{
		Path: "/restore/:id", Title: "Lost access", Parent: "/restore", File: "loss", Requires: api.Do.GetLoss.Spec, Show: showLoss,
		Guide: "docs/customers/restore-access.md",
		Actions: map[string]Button{
			"restore":      {api.Do.RestoreLoss.Spec, requireSelection("users", restoreLoss)},
			"restore-step": {api.Do.RestoreLoss.Spec, restoreLoss},
			"restore-all":  {api.Do.RestoreLoss.Spec, forAllUsers(restoreLoss)},
			"extend":       {api.Do.ExtendLossRestoration.Spec, extendRestoredAccess},
			"make-manual":  {api.Do.MakeLossRestorationManual.Spec, makeRestoredAccessManual},
			"end":          {api.Do.EndLossRestoration.Spec, removeRestoredAccess},
		},
		Name: nameFrom(api.Do.GetLoss, func(req *Request, l api.LossWithPeople) string { return nameLoss(req, l.Loss) }),
	},
	undoRemovalPage,
}

// restorePageData is the template data for the restore page, which lists deleted users and losses of access.
type restorePageData struct {
	People     []deletedUserRow
	NextPeople string
	Losses     []api.Loss // empty if the caller may not list losses
	NextLosses string
	Search     string
	Selectable string // IDs of the users that "Select all" selects, separated by spaces
	CanRestore bool
	CanErase   bool // whether the caller may erase users permanently
}

// deletedUserRow is a deleted user and the actor who deleted them.
type deletedUserRow struct {
	api.UserWithGroups
	By actorView
}

// IsLeaver reports whether the user may have left, because they came from the identity provider or it deleted them.
// "Select all" omits such users (invariant 9).
func (u deletedUserRow) IsLeaver() bool {
	return u.Source == "scim" || u.Deleted.Actor == "" || directory.IsProviderActor(u.Deleted.Actor)
}

// showRestorePage lists deleted users and losses of access. The two lists are paginated separately. The "losses" query
// parameter holds the page token for the second list.
func showRestorePage(req *Request) (any, error) {
	deleted, err := runOpWithForm(req, api.Do.ListDeletedUsers, req.Query)
	if err != nil {
		return nil, err
	}
	data := restorePageData{
		NextPeople: req.nextPageURL("/restore", deleted.NextPage), CanErase: api.Do.EraseUser.Allows(req.Caller),
		Search: req.Query.Get("search"), CanRestore: api.Do.RestoreUser.Allows(req.Caller),
	}
	names := make(map[string]actorView)
	for _, user := range deleted.Users {
		data.People = append(data.People, deletedUserRow{user, req.lookupActor(user.Deleted.Actor, names)})
	}
	data.Selectable = joinSelectableIDs(data.People, func(u deletedUserRow) (string, bool) { return u.ID, !u.IsLeaver() })
	if api.Do.ListLosses.Allows(req.Caller) {
		losses, err := runOp(req, api.Do.ListLosses, api.LossQuery{Paging: api.Paging{PageToken: req.Query.Get("losses")}})
		if err != nil {
			return nil, err
		}
		data.Losses = losses.Losses
		if losses.NextPageToken != "" {
			data.NextLosses = "?losses=" + losses.NextPageToken
		}
	}
	return data, nil
}

func restoreUser(req *Request) (Result, error) {
	user, err := runOp(req, api.Do.RestoreUser, api.None{}, req.Form.Get("user"))
	return Result{Text: "%s was restored.", Args: []any{user.UserName}, Redirect: "/people/" + user.ID}, err
}

var restoreUsers = bulkAction{
	Title: "Restore %d users?", Button: "Restore",
	Text:     "The users get back the access that they had when they were removed.",
	list:     &bulkList{path: "/restore", noneSelected: userBulkList.noneSelected, lookUp: lookUpDeletedUser},
	requires: api.Do.RestoreUser.Spec, done: "%d users were restored.",
	apply: func(req *Request, id string) error {
		_, err := runOp(req, api.Do.RestoreUser, api.None{}, id)
		return err
	},
}

func lookUpDeletedUser(req *Request, id string) (bulkItem, error) {
	user, err := runOp(req, api.Do.GetUser, api.None{}, id)
	item := bulkItem{Name: cmp.Or(user.DisplayName, user.UserName), Detail: user.UserName}
	if user.Deleted != nil && directory.IsProviderActor(user.Deleted.Actor) {
		item.Detail += " · " + req.Language.Text("Removed by your identity provider")
	}
	return item, err
}

var eraseUser = withUserConfirmation(confirmPrompt{
	Title: "Erase %s permanently?", Text: "The user’s personal data is erased, and the user can no longer be restored.", Button: "Erase permanently",
}, newButtonAction(api.Do.EraseUser, Result{Text: "The user was erased permanently."}, "user"))
