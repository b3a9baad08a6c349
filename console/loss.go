package console

import (
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
)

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

// nameLoss returns the cause of a loss as a sentence.
func nameLoss(req *Request, loss api.Loss) string {
	return ui.ToSentence(req.Language.Text(loss.Reason, loss.Values...))
}

// forAllUsers makes an action ignore any selected users.
func forAllUsers(action Action) Action {
	return func(req *Request) (Result, error) {
		req.Form.Del("users")
		return action(req)
	}
}

// restoreLoss shows each user's resulting roles, and restores the access once that is confirmed. The form selects users, or one
// step of the loss (see api.LossStep).
func restoreLoss(req *Request) (Result, error) {
	in := api.LossRestoration{Users: req.Form["users"], Groups: req.Form["group"], DryRun: !req.Form.Has("sure")}
	if req.Form.Get("group") == "" {
		in.Groups = nil
	}
	for name, field := range map[string]**time.Time{"since": &in.Since, "until": &in.Until} {
		parsed, err := time.Parse(time.RFC3339Nano, req.Form.Get(name))
		if err == nil {
			*field = &parsed
		} else if req.Form.Get("do") == "restore-step" {
			return Result{}, directory.Errorf(directory.KindInvalid, name, "invalid timestamp")
		}
	}
	restored, err := runOp(req, api.Do.RestoreLoss, in, req.ID)
	switch {
	case err != nil:
		return Result{}, err
	case restored.Changed == 0 && restored.Skipped > 0:
		return Result{Text: "Nothing to restore. %d users are deactivated or deleted.", Args: []any{restored.Skipped}}, nil
	case restored.Changed == 0:
		return Result{Text: "Nothing to restore."}, nil
	case in.DryRun:
		effects := req.describeRestoredUsers(&restored)
		return req.askToConfirm(confirmPrompt{
			Title: "Restore this access?", Button: "Restore", Effects: effects, Basis: effects,
			Text: "The users get these roles, even if they were removed intentionally. Restored access ends after 30 days. Role overrides that return do not end with it.",
		}), nil
	case restored.Skipped > 0:
		return Result{Text: "Access was restored for everyone except %d users who are deactivated or deleted.", Args: []any{restored.Skipped}}, nil
	}
	return Result{Text: "Access was restored."}, nil
}

// describeRestoredUsers returns a line for each user, with the resulting roles.
func (req *Request) describeRestoredUsers(restored *api.LossRestored) (lines []string) {
	for _, user := range restored.Users {
		var roles []string
		for _, team := range user.Teams {
			roles = append(roles, req.Language.Text("%s in the team %s", req.Language.Label(team.Role), team.Name))
		}
		if user.Role != string(directory.RoleMember) || len(roles) == 0 {
			roles = append(roles, req.Language.Text("%s in the organization", req.Language.Label(user.Role)))
		}
		lines = append(lines, user.UserName+": "+strings.Join(append(roles, user.Roles...), ", "))
	}
	if more := restored.Changed - len(restored.Users); more > 0 {
		lines = append(lines, req.Language.Text("and %d more", more))
	}
	return lines
}

// confirmForSelection asks before an action on the restored access of the selected users, or of all users if none is selected.
// The prompt says which of the two applies.
func confirmForSelection(prompt confirmPrompt, action Action) Action {
	return func(req *Request) (Result, error) {
		prompt := prompt
		prompt.Revokes = len(req.Form["users"]) == 1
		for _, id := range req.Form["users"] {
			prompt.Effects = append(prompt.Effects, req.lookupActor(directory.ActorUserPrefix+id, make(map[string]actorView)).Name)
		}
		if len(prompt.Effects) == 0 {
			prompt.Effects = []string{req.Language.Text("All users whose access was restored")}
		}
		return withConfirmation(prompt, action)(req)
	}
}

var extendRestoredAccess = confirmForSelection(confirmPrompt{
	Title: "Extend the restored access?", Text: "It then ends 30 days from now.", Button: "Extend",
}, keepRestoredAccess(api.Do.ExtendLossRestoration, "The restored access was extended."))

var makeRestoredAccessManual = confirmForSelection(confirmPrompt{
	Title: "Make the restored access manual?", Button: "Make manual",
	Text: "The teams and roles are assigned manually and do not expire. Removing a user from a group no longer takes them away.",
}, keepRestoredAccess(api.Do.MakeLossRestorationManual, "The teams and roles are now assigned manually."))

const noRestoredAccess = "No active user in the selection has restored access."

func keepRestoredAccess(operation api.Operation[api.RestoredUsers, api.RestorationKept], done string) Action {
	return func(req *Request) (Result, error) {
		kept, err := runOp(req, operation, api.RestoredUsers{Users: req.Form["users"]}, req.ID)
		if kept.Changed == 0 {
			return Result{Text: noRestoredAccess}, err
		}
		return Result{Text: done}, err
	}
}

var removeRestoredPrompt = confirmPrompt{
	Title: "Remove the restored access?", Button: "Remove restored access",
	Text: "Users keep only the access that they also have in another way. Those who stay in a team keep their role override.",
}

var removeRestoredAccess = withImpact(countUsersLosingAccess, confirmForSelection(removeRestoredPrompt, func(req *Request) (Result, error) {
	users := req.Form["users"]
	if len(users) == 0 {
		users = []string{""} // An empty ID selects all users.
	}
	return req.endRestoredAccess(req.ID, users)
}))

// removeRestoredAccessOfUser is for the pages of users and teams. It takes the form fields "loss" and "user".
var removeRestoredAccessOfUser = withImpact(countUsersLosingAccess, withConfirmation(confirmPrompt{
	Title: "Remove the restored access of %s?", Button: "Remove restored access", Revokes: true,
	Text: "The user loses all teams and roles that were restored together with this one, unless they also have them in another way.",
}, func(req *Request) (Result, error) {
	if req.Form.Get("user") == "" {
		return Result{}, directory.Errorf(directory.KindInvalid, "user", "select at least one user")
	}
	return req.endRestoredAccess(req.Form.Get("loss"), []string{req.Form.Get("user")})
}))

// endRestoredAccess skips users who have no restored access, so that one of them does not stop the others' removal.
func (req *Request) endRestoredAccess(loss string, users []string) (Result, error) {
	result := Result{Text: noRestoredAccess}
	for _, user := range users {
		switch _, err := runOp(req, api.Do.EndLossRestoration, api.RestorationEnd{User: user}, loss); {
		case err == nil:
			result.Text = "The restored access was removed."
		case directory.KindOf(err) != directory.KindNotFound:
			return Result{}, err
		}
	}
	return result, nil
}

// findRestoredLoss returns the ID of the loss from which one of the reasons was restored, or "" if there is none.
func findRestoredLoss(reasons []api.Reason) string {
	for _, reason := range reasons {
		if reason.Loss != "" {
			return reason.Loss
		}
	}
	return ""
}
