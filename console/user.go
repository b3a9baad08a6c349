package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/ui"
)

var userPage = Page{
	Path: "/people/:id", Title: "User", Parent: "/people", File: "person", Requires: api.Do.GetUser.Spec, Show: showPerson,
	Guide: "docs/customers/people.md",
	Actions: stayingOnTab(map[string]Button{
		"save":         newFormButton(api.Do.UpdateUser, Result{Text: "The user was updated."}),
		"activate":     newFormButton(api.Do.UpdateUser, Result{Text: "The user was activated."}),
		"deactivate":   {api.Do.UpdateUser.Spec, withStoppedKeys(deactivateUser)},
		"reinvite":     newFormButton(api.Do.SendInvitation, Result{Text: "The invitation was resent."}),
		"leave-team":   {api.Do.RemoveTeamMember.Spec, removeUserFromTeam},
		"end-override": {api.Do.RemoveTeamMember.Spec, removeDormantOverride},
		"give":         {api.Do.GiveRole.Spec, withOwnerConfirmation(confirmIfKeysStop(replaceOwnerRolePrompt, assignRole))},
		"take":         {api.Do.TakeRole.Spec, removeRole},
		"delete":       {api.Do.DeleteUser.Spec, withStoppedKeys(deleteUser)},
		"sign-out":     {api.Do.EndUserSessions.Spec, signOutUser},
		"export":       {withReceivedValues{api.Do.GetUser.Spec}, exportUser},
		"unlink":       {api.Do.DeleteLinks.Spec, unlinkUser},
		"link":         {api.Do.CreateLink.Spec, linkAccount},
		"move-link":    {api.Do.CreateLink.Spec, linkAccount},
		"block":        {api.Do.BlockUser.Spec, withStoppedKeys(blockUser)},
		"unblock":      {api.Do.UnblockUser.Spec, unblockUser},
		"revoke-agent": {api.Do.RevokeAgent.Spec, revokeAgent},
		"end-restored": {api.Do.EndLossRestoration.Spec, removeRestoredAccessOfUser},
	}),
	Name: nameFrom(api.Do.GetUser, func(req *Request, u api.UserWithGroups) string {
		return req.Language.FormatUserName(cmp.Or(u.DisplayName, u.UserName))
	}),
}

// personData is the data for a user's page.
type personData struct {
	api.UserWithGroups
	May         userPermissions
	Options     admin.SignInOptions
	Tabs        []ui.Link
	Tab         string // the name of the selected tab; the data of the others is not loaded
	Details     []attributeView
	Access      *api.UserAccess     // nil if the user is deleted, or the caller may not see access
	Roles       []string            // roles that can be assigned
	Explanation *accessExplanation  // nil unless an explanation was requested
	Sessions    []api.PersonSession // empty if the caller may not see sessions
	HasSessions bool                // the page has a section for sessions
	Agents      []api.Agent         // empty if the caller may not see agents
	Links       *userLinks          // nil if the caller may not see links
	Questions   []holdView          // the held sign-ins that name the user; empty if the caller may not see them
	Activity    *userActivity       // nil if the caller may not read the logs
	StatusCause *datedSentence      // who deactivated or deleted the user; nil if that is unknown

	HasSignInGroups bool // at least one of the user's groups comes from sign-ins
}

// maxShownUnverified keeps strangers from filling a user's page.
const maxShownUnverified = 3

// userActivity holds the newest log entries about a user, prepared for display.
type userActivity struct {
	SignIns    []signInRow
	Unverified []signInRow // attempts in which somebody only typed the user's address
	SyncLog    []syncLogRow
	Audit      []auditRow
	LastSignIn *time.Time
	Refusal    *signInRow // the last attempt to sign in, if it needs advice
}

// datedSentence is a sentence about something that happened at a known time.
type datedSentence struct {
	Sentence sentence
	At       time.Time
}

// Name returns the name that the page shows for the user.
func (p personData) Name() string { return cmp.Or(p.DisplayName, p.UserName) }

// IsProvisioned reports whether the user is provisioned through SCIM, and can therefore be changed only by the identity
// provider.
func (p personData) IsProvisioned() bool { return p.Source == "scim" }

// IsEditable reports whether the page offers to change the user.
func (p personData) IsEditable() bool { return !p.IsProvisioned() && p.Deleted == nil }

// IsRestricted reports whether the user is inactive whatever their source says.
func (p personData) IsRestricted() bool { return p.Blocked || p.Unconfirmed }

// IsActiveAtSource returns the status that the identity provider or an owner's edit has set.
func (p personData) IsActiveAtSource() bool { return *cmp.Or(p.ActiveAtSource, &p.Active) }

// CanBeBlocked reports whether the page offers to block or unblock the user.
func (p personData) CanBeBlocked() bool { return p.May.Block && p.Source != "root" && p.Deleted == nil }

// PrimaryEmail returns the user's primary email address, or "" if there is none.
func (p personData) PrimaryEmail() string { return strings.Join(p.Emails[:min(len(p.Emails), 1)], "") }

func showPerson(req *Request) (any, error) {
	user, err := runOp(req, api.Do.GetUser, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	data := &personData{UserWithGroups: user, May: newUserPermissions(req.Caller)}
	holds, err := listHeldAccounts(req, req.ID)
	if err != nil {
		return nil, err
	}
	if err := data.loadQuestions(req, holds); err != nil {
		return nil, err
	}
	if data.May.ReadLogs {
		if err := data.loadActivity(req, holds); err != nil {
			return nil, err
		}
	}
	if user.Deleted != nil {
		actor := req.describeActor(req.lookupActor(user.Deleted.Actor, make(map[string]actorView)))
		data.StatusCause = &datedSentence{
			req.buildSentence("{actor} deleted {subject}", actor, sentencePart{Name: data.Name()}), user.Deleted.At,
		}
	} else if data.Options, err = req.Console.FindSignInOptions(req, req.NewCall(req.ID)); err != nil {
		return nil, err
	}
	return data, data.loadTab(req)
}

func (p *personData) loadQuestions(req *Request, holds []holdView) error {
	p.Questions = newestQuestions(slices.Clone(holds))
	isBack := p.Unconfirmed && p.IsActiveAtSource() && p.Deleted == nil
	if !isBack || !api.Do.GetHold.Allows(req.Caller) {
		return nil
	}
	own, err := runOp(req, api.Do.GetHold, api.None{}, p.ID)
	p.Questions = append(p.Questions, req.newHoldView(own))
	return err
}

func (p *personData) loadAccess(req *Request) error {
	access, err := runOp(req, api.Do.GetUserAccess, api.None{}, req.ID)
	if err != nil {
		return err
	}
	p.Access = &access
	if p.Roles, err = req.listAssignableRoles(); err != nil {
		return err
	}
	if roleOrTeam := strings.TrimSpace(req.Query.Get("lacks")); roleOrTeam != "" {
		p.Explanation, err = p.explainAccess(req, roleOrTeam)
	}
	return err
}

func (p *personData) loadActivity(req *Request, holds []holdView) error {
	found, err := runOp(req, api.Do.GetUserActivity, api.None{}, req.ID)
	if err != nil {
		return err
	}
	p.Activity = &userActivity{
		SignIns:    collections.Map(found.SignIns, req.newSignInRow),
		Unverified: collections.Map(found.Unverified[:min(len(found.Unverified), maxShownUnverified)], req.newSignInRow),
		SyncLog:    collections.Map(found.SyncLog, req.newSyncLogRow),
		Audit:      collections.Map(found.Audit, req.newAuditRow),
		LastSignIn: found.LastSignIn,
	}
	req.addQuestions(p.Activity.SignIns, holds)
	last := slices.IndexFunc(p.Activity.SignIns, func(row signInRow) bool { return !row.IsTokenReuse() })
	if last >= 0 && p.Activity.SignIns[last].needsAdvice() {
		p.Activity.Refusal = &p.Activity.SignIns[last]
	}
	if d := found.Deactivation; d != nil {
		actor := req.describeActor(req.newNamedActorView(d.Actor, cmp.Or(req.lookupCredentialName(d.Actor), d.ActorName)))
		p.StatusCause = &datedSentence{req.buildSentence(userDeactivated, actor, sentencePart{Name: p.Name()}), d.At}
	}
	return addMissingDomains(req, p.Activity.SignIns)
}

// needsAdvice reports whether the user's page should explain a refusal. A held sign-in has a banner of its own while it is open.
func (r signInRow) needsAdvice() bool {
	mayBeSomeoneElses := r.IsHeld() || r.HasOnlyLeaversName()
	return r.Outcome == "refused" && !r.Resolved && !mayBeSomeoneElses
}

var replaceOwnerRolePrompt = confirmPrompt{Title: "Change the role of %s?", Text: "The user will no longer be an owner.", Button: "Assign role"}

func assignRole(req *Request) (Result, error) {
	if req.Form.Get("role") == "" {
		return Result{}, directory.Errorf(directory.KindInvalid, "role", "choose a role")
	}
	_, err := runOpWithForm(req, api.Do.GiveRole, req.Form, req.ID, req.Form.Get("role"))
	return Result{Text: "The role was assigned."}, err
}

var removeRole = withImpact(countUsersLosingAccess, withUserConfirmation(confirmPrompt{
	Title: "Remove this role from %s?", Button: "Remove",
	Text: "The manual assignment is removed. A user who also has the role through a group keeps it.",
}, newButtonAction(api.Do.TakeRole, Result{Text: "The role was removed."}, "role")))

var removeUserFromTeam = withImpact(countUsersLosingAccess, withUserConfirmation(removeMemberPrompt, func(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.RemoveTeamMember, api.None{}, req.Form.Get("team"), req.ID)
	return Result{Text: "The manual assignment was removed."}, err
}))

var removeDormantOverride = withUserConfirmation(confirmPrompt{
	Title: "Remove the role override of %s?", Button: "Remove",
	Text: "If the user joins the team again, their groups decide their role.",
}, func(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.RemoveTeamMember, api.None{}, req.Form.Get("team"), req.ID)
	return Result{Text: "The role override was removed."}, err
})

var signOutUser = withEndedAgents(withUserConfirmation(confirmPrompt{
	Title: "End all sessions of %s?", Text: "The user is signed out everywhere, and can sign in again.", Button: "End all sessions",
}, newButtonAction(api.Do.EndUserSessions, Result{Text: "The user was signed out of all sessions."})))

var deleteUser = withUserConfirmation(confirmPrompt{
	Title: "Remove %s?", Text: "The user immediately loses all access. You can restore them later.", Button: "Remove from the organization",
}, func(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.DeleteUser, api.UserDeletion{}, req.ID)
	return Result{Text: "The user was removed. You can undo this action.", Redirect: "/people", UndoPath: "/restore"}, err
})

var deactivateUser = withUserConfirmation(confirmPrompt{
	Title: "Deactivate %s?", Text: deactivateUsers.Text, Button: "Deactivate",
}, func(req *Request) (Result, error) {
	return Result{Text: "The user was deactivated."}, req.setUserActive(req.ID, false)
})

var blockUserPrompt = confirmPrompt{Title: "Block %s?", Text: blockUsers.Text, Button: "Block access"}

var blockUser = withUserConfirmation(blockUserPrompt, newButtonAction(api.Do.BlockUser, Result{Text: "The user was blocked."}))

var unblockUser = withImpact(describeReturningRole, withUserConfirmation(confirmPrompt{
	Title: "Unblock %s?", Button: "Unblock",
	Text: "The user gets their roles and teams back and can sign in again, unless they are deactivated or wait for an answer.",
}, newButtonAction(api.Do.UnblockUser, Result{Text: "The user was unblocked."})))

// describeReturningRole names the role that the page's user has after an action. Their page shows none while they are inactive.
func describeReturningRole(req *Request, p *admin.Preview) *impact {
	access, err := api.Run(req, p.Service, api.Do.GetUserAccess, req.NewCall(req.ID), api.None{})
	if err != nil || access.Role == "" {
		return nil
	}
	return &impact{Sentences: []string{req.Language.Text("Their role will be %s.", req.formatRole(access.Role))}}
}

func (req *Request) setUserActive(id string, active bool) error {
	patch, err := api.NewPatch[api.UserChange](map[string]bool{"active": active})
	if err == nil {
		_, err = runOp(req, api.Do.UpdateUser, patch, id)
	}
	return err
}
