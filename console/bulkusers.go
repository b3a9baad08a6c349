package console

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var userBulkList = &bulkList{
	path:         "/people",
	noneSelected: func() error { return directory.Errorf(directory.KindInvalid, "", "select at least one user") },
	lookUp: func(req *Request, id string) (bulkItem, error) {
		user, err := runOp(req, api.Do.GetUser, api.None{}, id)
		return bulkItem{
			Name: req.Language.FormatUserName(cmp.Or(user.DisplayName, user.UserName)), Detail: user.UserName,
			isManaged: user.Source == "scim" && !req.Organization.SCIMOff,
		}, err
	},
}

var (
	convertToSCIM = bulkAction{
		Title: "Convert %d users to SCIM?", Button: "Convert to SCIM", Destructive: true,
		Text: "The users will sign in through your identity provider instead of using a passkey or an emailed code. " +
			"You will no longer be able to edit their names, email addresses or groups here. " +
			"Anyone without an account at the identity provider will lose access. You can undo this action.",
		list: userBulkList, requires: api.Do.ConvertUsers.Spec, done: "%d users are now managed by your identity provider.",
		spareCaller: true, apply: func(req *Request, id string) error { return req.convertUser(id, "scim") },
	}
	manageManually = bulkAction{
		Title: "Manage %d users manually?", Button: "Manage manually",
		Text: "Your identity provider will no longer update or deactivate these users. " +
			"They keep their current access as manual assignments.",
		list: userBulkList, requires: api.Do.ConvertUsers.Spec,
		done:  "%d users are now managed manually. Their access has not changed.",
		apply: func(req *Request, id string) error { return req.convertUser(id, "invited") },
	}
	activateUsers = bulkAction{
		Title: "Activate %d users?", Button: "Activate",
		Text: "Activated users can sign in, and their roles and teams apply again.",
		list: userBulkList, requires: api.Do.UpdateUser.Spec, done: "%d users are now active.",
		skipManaged: true, apply: (*Request).activateUser,
	}
	blockUsers = bulkAction{
		Title: "Block %d users?", Button: "Block access", Destructive: true,
		Text: "Blocked users are signed out and cannot sign in, whatever your identity provider sends. Directory sync keeps updating them, and their roles and teams are kept for when you unblock them. If directory sync manages them, other users with their addresses become inactive too, and open invitations to these are deleted.",
		list: userBulkList, requires: api.Do.BlockUser.Spec, done: "%d users are now blocked.", revokes: true,
		spareCaller: true, apply: func(req *Request, id string) error {
			_, err := runOp(req, api.Do.BlockUser, api.None{}, id)
			return err
		},
	}
	deactivateUsers = bulkAction{
		Title: "Deactivate %d users?", Button: "Deactivate", Destructive: true,
		Text: "Deactivated users are signed out and cannot sign in. Their roles and teams are kept for when you activate them.",
		list: userBulkList, requires: api.Do.UpdateUser.Spec, done: "%d users are now deactivated.", revokes: true,
		spareCaller: true, skipManaged: true, apply: func(req *Request, id string) error { return req.setUserActive(id, false) },
	}
	signOutUsers = bulkAction{
		Title: "End the sessions of %d users?", Button: "End sessions", Destructive: true,
		Text: "The users are signed out of all applications. They can sign in again.",
		list: userBulkList, requires: api.Do.EndUserSessions.Spec, done: "%d users were signed out.", revokes: true,
		spareCaller: true, apply: func(req *Request, id string) error {
			_, err := runOp(req, api.Do.EndUserSessions, api.None{}, id)
			return err
		},
	}
	resendInvitations = bulkAction{
		Title: "Resend the invitations of %d users?", Button: "Resend invitations",
		Text: "Each user whose invitation is pending gets an email with a new link.",
		list: userBulkList, requires: api.Do.SendInvitation.Spec, done: "%d invitations were resent.",
		apply: func(req *Request, id string) error {
			_, err := runOp(req, api.Do.SendInvitation, api.InvitationAgain{}, id)
			return err
		},
	}
	deleteUsers = bulkAction{
		Title: "Remove %d users?", Button: "Remove", Destructive: true,
		Text: "The users immediately lose all access. You can restore them later.",
		list: userBulkList, requires: api.Do.DeleteUser.Spec, done: "%d users were removed.", revokes: true, undoPath: "/restore",
		spareCaller: true, skipManaged: true, apply: func(req *Request, id string) error {
			_, err := runOp(req, api.Do.DeleteUser, api.UserDeletion{}, id)
			return err
		},
	}
)

// activateUser rejects a user who would stay inactive, so that the result does not claim otherwise.
func (req *Request) activateUser(id string) error {
	user, err := runOp(req, api.Do.GetUser, api.None{}, id)
	switch {
	case err != nil:
		return err
	case user.Blocked || user.Unconfirmed:
		return directory.Errorf(directory.KindConflict, "", "this user is blocked or waits for an answer; continue on the user’s page")
	}
	return req.setUserActive(id, true)
}

// findUserToConvert returns the ID of the manually managed user because of whom a SCIM request failed. It returns "" if there is
// none, or if the caller may not convert users.
func (req *Request) findUserToConvert(row *api.SyncRow) string {
	isCause := row.Status == http.StatusNotFound || (row.Status == http.StatusConflict && row.Method == http.MethodPost)
	if !isCause || row.Resource != "User" || row.Name == "" || !convertToSCIM.requires.Allows(req.Caller) {
		return ""
	}
	named, _ := runOp(req, api.Do.ListUsers, api.UserQuery{Named: row.Name})
	for _, user := range named.Users {
		hasName := directory.Fold(user.UserName) == directory.Fold(row.Name)
		if user.Source == "invited" && (user.ID == row.ResourceID || (row.Status == http.StatusConflict && hasName)) {
			return user.ID
		}
	}
	return ""
}

func (req *Request) convertUser(id, to string) error {
	_, err := runOp(req, api.Do.ConvertUsers, api.UserConversion{IDs: []string{id}, To: to})
	return err
}

// addUsersToTeam is a bulk action whose confirmation also asks for the team.
func addUsersToTeam(req *Request) (Result, error) {
	page, err := bulkAction{
		Title: "Add %d users to a team?", Button: "Add to the team", AsksForTeam: true,
		Text: "The users become members of the team. Users who are already in the team keep their role.",
		list: userBulkList, requires: api.Do.PutTeamMember.Spec, done: "%d users are now in the team.",
	}.newPage(req)
	if err != nil {
		return Result{}, err
	}
	if page.Team = strings.TrimSpace(req.Form.Get("team")); req.Form.Has("sure") {
		team, err := req.findTeam(page.Team)
		if err != nil {
			return Result{}, err
		}
		if team != "" {
			page.apply = func(req *Request, id string) error { return req.addUserToTeam(id, team) }
			return page.applyToAll(req)
		}
		page.TeamError = req.Language.Text("Choose a team from the list.")
	}
	page.Teams, err = req.listTeamChoices()
	return Result{File: "bulk", Data: page}, err
}

// findTeam returns the ID of the team with the given ID or unique name, or "" if there is no such team.
func (req *Request) findTeam(name string) (string, error) {
	if team, err := runOp(req, api.Do.GetTeam, api.None{}, name); directory.KindOf(err) != directory.KindNotFound {
		return team.ID, err
	}
	found, err := runOp(req, api.Do.ListTeams, api.TeamQuery{Prefix: name, Names: true, Paging: api.Paging{PageSize: 1}})
	for _, team := range found.Teams {
		if directory.Fold(team.Name) == directory.Fold(name) && !team.DuplicateName {
			return team.ID, nil
		}
	}
	return "", err
}

// addUserToTeam makes a user a member of a team. It leaves an existing membership alone, because a new assignment would
// replace its role and its expiry date. For the same reason it rejects a deactivated user, whose teams cannot be read.
func (req *Request) addUserToTeam(user, team string) error {
	access, err := runOp(req, api.Do.GetUserAccess, api.None{}, user)
	switch {
	case err != nil || slices.ContainsFunc(access.Teams, func(t api.UserInTeam) bool { return t.ID == team }):
		return err
	case access.Role == "":
		return directory.Errorf(directory.KindConflict, "", "this user is deactivated")
	}
	_, err = runOp(req, api.Do.PutTeamMember, api.Given{}, team, user)
	return err
}
