package console

import (
	"slices"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// oldCredential is a SCIM token or an OAuth client that may be the old identity provider's.
type oldCredential struct {
	ID, Name    string
	Created     time.Time
	Preselected bool

	revoke api.Operation[api.None, api.None]
}

// listCredentials preselects what existed before the task, unless it may be that of another connection's identity provider.
func (r *replacementState) listCredentials() (all []oldCredential) {
	add := func(id, name string, created time.Time, revoke api.Operation[api.None, api.None]) {
		all = append(all, oldCredential{id, name, created, !r.hasOtherConnections && !created.After(r.Started), revoke})
	}
	for _, t := range r.sync.Tokens {
		add(t.ID, directory.LabelToken(t.Name, t.Hint), t.Created, api.Do.RevokeScimToken)
	}
	for _, c := range r.sync.Clients {
		add(c.ID, c.Name, c.Created, api.Do.DeleteScimClient)
	}
	return all
}

func loadOldCredentials(_ *Request, f *setupFlow) (any, error) {
	return f.Replacement.listCredentials(), nil
}

// stopOldSync revokes and retires the selected credentials or disconnects Google, and then starts the handover. In this order, the old
// identity provider claims nothing, and the action can be repeated if it fails halfway.
func stopOldSync(req *Request, f *setupFlow) (Result, error) {
	done := Result{Text: "The old directory sync was stopped."}
	switch {
	case !f.Replacement.Switched:
		return Result{}, directory.Errorf(directory.KindConflict, "", "switch sign-in to the new identity provider first")
	case f.HasHandoverStarted(): // By now, a sync with Google would be the new one.
		return done, nil
	case !req.Form.Has("sure"):
		return req.askToConfirm(newStopSyncPrompt(req, f)), nil
	}
	for _, c := range f.Replacement.listCredentials() {
		if !slices.Contains(req.Form["old"], c.ID) {
			continue
		}
		for _, op := range []api.Operation[api.None, api.None]{c.revoke, api.Do.RetireScimCredential} {
			if _, err := runOp(req, op, api.None{}, c.ID); err != nil {
				return Result{}, err
			}
		}
	}
	if f.Google != nil {
		if _, err := runOp(req, api.Do.DeleteGoogleSync, api.None{}); err != nil {
			return Result{}, err
		}
	}
	_, err := runOp(req, api.Do.StartHandover, api.Handover{KeepCredentials: true}) // The confirmation has named those that stay.
	return done, err
}

func newStopSyncPrompt(req *Request, f *setupFlow) confirmPrompt {
	prompt := confirmPrompt{
		Title: "Stop the old directory sync?", Button: "Stop the old directory sync",
		Text: "Until the new identity provider has taken over, users who leave are not deactivated. Block them in the meantime.",
	}
	for _, c := range f.Replacement.listCredentials() {
		effect := "%s keeps working, and whatever it looks up or changes is not listed as a leftover."
		if slices.Contains(req.Form["old"], c.ID) {
			effect = "%s is revoked."
		}
		prompt.Effects = append(prompt.Effects, req.Language.Text(effect, c.Name))
	}
	if f.Google != nil {
		prompt.Effects = append(prompt.Effects, req.Language.Text("Google Workspace is disconnected."))
	}
	prompt.Effects = append(prompt.Effects, describeAgentsWithoutSync(req)...)
	return prompt
}
