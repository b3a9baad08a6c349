package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/internal/api"
)

// confirmPrompt is the data for a confirmation page. It is used for risky actions, such as those that may sign out or
// lock out users.
type confirmPrompt struct {
	Title, Text string
	TitleArg    string                // name of the affected resource, inserted into Title
	Preview     *api.SignInPreview    // nil if there is no preview or the caller may not see it
	Impact      *impact               // nil if the action needs no numbers beyond those of Preview
	Effects     []string              // what a dry run says, translated
	Groups      []api.PrivilegedGroup // groups that the user can select, as the field "keep_groups"
	Action      string                // action to run when the user confirms
	Hidden      []Value               // hidden fields that are submitted with the confirmation
	Button      string
}

// withConfirmation wraps an action so that it runs only after the user confirms. The prompt is a page, which console.js shows
// in a dialog.
func withConfirmation(prompt confirmPrompt, action Action) Action {
	return func(req *Request) (Result, error) {
		if req.Form.Has("sure") {
			return action(req)
		}
		return req.askToConfirm(prompt), nil
	}
}

// askToConfirm shows a prompt whose button submits the request's form again, with the field "sure".
func (req *Request) askToConfirm(prompt confirmPrompt) Result {
	prompt.Action = req.Form.Get("do")
	if prompt.TitleArg == "" && strings.Contains(prompt.Title, "%s") {
		prompt.TitleArg = cmp.Or(req.Form.Get("name"), req.Form.Get("user"))
	}
	for _, name := range slices.Sorted(maps.Keys(req.Form)) {
		for _, value := range req.Form[name] {
			if name != "do" {
				prompt.Hidden = append(prompt.Hidden, Value{name, value})
			}
		}
	}
	return Result{File: "question", Data: prompt}
}

// withDryRunUntilConfirmed returns a copy of an operation's form values, which asks for a dry run unless the user has confirmed.
func (req *Request) withDryRunUntilConfirmed(values url.Values) url.Values {
	values = maps.Clone(values)
	values.Set("dry_run", strconv.FormatBool(!req.Form.Has("sure")))
	return values
}

// withUserConfirmation is like withConfirmation for an action on the page's user, or on the one in the form field "user". The
// prompt's title takes that user's name.
func withUserConfirmation(prompt confirmPrompt, action Action) Action {
	return func(req *Request) (Result, error) {
		prompt := prompt
		prompt.TitleArg = req.lookupActor("user:"+cmp.Or(req.ID, req.Form.Get("user")), make(map[string]actorView)).Name
		return withConfirmation(prompt, action)(req)
	}
}

// previewSignInChange returns the users who would be locked out by a change. It returns nil if the caller may not see
// the preview.
func previewSignInChange(req *Request, change api.SignInTrial) (*api.SignInPreview, error) {
	if !api.Do.PreviewSignIn.Allows(req.Caller) {
		return nil, nil
	}
	preview, err := runOp(req, api.Do.PreviewSignIn, change)
	return &preview, err
}

// askAboutSignInChange shows a prompt with the users whom an action would lock out. A caller who may not see them, such as a
// break-glass account, gets only their number.
func askAboutSignInChange(req *Request, change api.SignInTrial, action Action, prompt confirmPrompt) (_ Result, err error) {
	if prompt.Preview, err = previewSignInChange(req, change); err == nil && prompt.Preview == nil {
		prompt.Impact, err = previewImpact(req, action, countUsersLockedOut)
	}
	return Result{File: "question", Data: prompt}, err
}
