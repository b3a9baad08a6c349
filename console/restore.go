package console

import (
	"cmp"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
)

var restorePages = []Page{
	{
		Path: "/restore", Title: "Restore", Section: sectionUsers, File: "restore", Requires: api.Do.ListDeletedUsers,
		Guide: "docs/customers/restore-access.md",
		Show:  showRestorePage, Actions: map[string]Action{
			"restore": restoreUser, "restore-selected": restoreUsers.run,
			"erase": eraseUser,
		},
		Tasks: []string{
			"Restore deleted users or lost access: undo, mistake, recover",
			"Erase a deleted user: GDPR, privacy, erasure",
		},
	},
	{
		Path: "/restore/:id", Title: "Lost access", Parent: "/restore", File: "loss", Requires: api.Do.GetLoss, Show: showLoss,
		Guide: "docs/customers/restore-access.md",
		Actions: map[string]Action{
			"restore": requireSelection("users", restoreLoss), "restore-step": restoreLossStep,
			"restore-all": withConfirmation(confirmRestoreAll, restoreLossForAllUsers),
			"end":         withImpact(countUsersLosingAccess, withConfirmation(confirmRemoveRestoredAccess, removeRestoredAccess)),
		},
		Name: nameFrom(api.Do.GetLoss, func(req *Request, l api.LossWithPeople) string { return nameLoss(req, l.Loss) }),
	},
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

// IsLeaver reports whether the identity provider may have deleted the user. "Select all" omits such users (invariant 9).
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
		losses, err := runOp(req, api.Do.ListLosses, api.Paging{PageToken: req.Query.Get("losses")})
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
	requires: api.Do.RestoreUser, done: "%d users were restored.",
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

// lossData is the template data for the page that shows a single loss of access.
type lossData struct {
	api.LossWithPeople
	Next  string
	Steps []lossStep
}

// lossStep is a single change that contributed to a loss.
type lossStep struct {
	api.LossStep
	By       actorView
	From, To string // time range of the step, with nanosecond precision
}

func showLoss(req *Request) (any, error) {
	found, err := runOpWithForm(req, api.Do.GetLoss, req.Query, req.ID)
	data, actors := lossData{
		LossWithPeople: found, Next: req.nextPageURL("/restore/"+req.ID, found.NextPage),
	}, make(map[string]actorView)
	for _, step := range found.Steps {
		data.Steps = append(data.Steps, lossStep{
			step, req.lookupActor(step.Actor, actors), step.At.Format(time.RFC3339Nano), step.Last.Format(time.RFC3339Nano),
		})
	}
	return data, err
}

var confirmRestoreAll = confirmPrompt{
	Title: "Restore access for everyone?", Button: "Restore all",
	Text: "This restores all lost group memberships, teams and roles, including those that were removed intentionally. You can undo this action.",
}

func restoreLossForAllUsers(req *Request) (Result, error) {
	req.Form.Del("users") // ignore any selected users
	return restoreLoss(req)
}

// restoreLossStep restores the access that was removed in one step of a loss (see api.LossStep).
func restoreLossStep(req *Request) (Result, error) {
	var in api.LossRestoration
	for name, field := range map[string]**time.Time{"since": &in.Since, "until": &in.Until} {
		parsed, err := time.Parse(time.RFC3339Nano, req.Form.Get(name))
		if err != nil {
			return Result{}, directory.Errorf(directory.KindInvalid, name, "invalid timestamp")
		}
		*field = &parsed
	}
	if group := req.Form.Get("group"); group != "" {
		in.Groups = []string{group}
	}
	restored, err := runOp(req, api.Do.RestoreLoss, in, req.ID)
	return newRestoreLossResult(&restored), err
}

func restoreLoss(req *Request) (Result, error) {
	restored, err := runOpWithForm(req, api.Do.RestoreLoss, req.Form, req.ID)
	return newRestoreLossResult(&restored), err
}

func newRestoreLossResult(restored *api.LossRestored) Result {
	if restored.Skipped > 0 {
		return Result{
			Text: "Access was restored for everyone except %d users who are deactivated or deleted.",
			Args: []any{restored.Skipped},
		}
	}
	return Result{Text: "Access was restored."}
}

var confirmRemoveRestoredAccess = confirmPrompt{
	Title: "Remove the restored access?", Button: "Remove restored access",
	Text: "Users keep only the access that they also have in another way.",
}

func removeRestoredAccess(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.EndLossRestoration, api.RestorationEnd{}, req.ID)
	return Result{Text: "The restored access was removed."}, err
}

var eraseUser = withUserConfirmation(confirmPrompt{
	Title: "Erase %s permanently?", Text: "The user’s personal data is erased, and the user can no longer be restored.", Button: "Erase permanently",
}, newButtonAction(api.Do.EraseUser, Result{Text: "The user was erased permanently."}, "user"))

// nameLoss returns the cause of a loss as a sentence.
func nameLoss(req *Request, loss api.Loss) string {
	return ui.ToSentence(req.Language.Text(loss.Reason, loss.Values...))
}
