package console

import (
	"cmp"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/export"
)

var peoplePages = []Page{
	{
		Path: "/people", Title: "Users", Section: sectionUsers, File: "people", Requires: api.Do.ListUsers.Spec, Show: showPeople,
		Guide:    "docs/customers/people.md",
		Download: downloadUsers,
		Actions: map[string]Button{
			"invite":      {api.Do.InviteUser.Spec, withOwnerConfirmation(inviteUser)},
			"hand-over":   {api.Do.ConvertUsers.Spec, convertToSCIM.run},
			"take":        {api.Do.ConvertUsers.Spec, withEndedAgents(manageManually.run)},
			"add-to-team": {api.Do.PutTeamMember.Spec, addUsersToTeam},
			"activate":    {api.Do.UpdateUser.Spec, activateUsers.run},
			"deactivate":  {api.Do.UpdateUser.Spec, withStoppedKeys(deactivateUsers.run)},
			"sign-out":    {api.Do.EndUserSessions.Spec, withEndedAgents(signOutUsers.run)},
			"delete":      {api.Do.DeleteUser.Spec, withStoppedKeys(deleteUsers.run)},
			"reinvite":    {api.Do.SendInvitation.Spec, resendInvitations.run},
			"block":       {api.Do.BlockUser.Spec, withStoppedKeys(blockUsers.run)},
		},
		Tasks: []Task{
			{anyOf{api.Do.UpdateUser.Spec, api.Do.EndUserSessions.Spec}, "Remove a leaver’s access: leavers, block, deactivate, offboarding, fired, terminate, revoke, sessions"},
			{anyCaller{}, "Find out why a user has a role: roles, administrator, permissions, explain access"},
			{api.Do.InviteUser.Spec, "Invite a user: add, invitation, guest"},
		},
	},
	{
		Path: "/user-names", Title: "User names", Parent: "/people", File: "usernames", Requires: api.Do.RenameUsers.Spec,
		Guide: "docs/customers/people.md#use-email-addresses-as-user-names",
		Show:  showRenamePreview, Actions: map[string]Button{
			"rename": {api.Do.RenameUsers.Spec, renameAllUsers},
		},
	},
	userPage,
	takeoverPage,
}

// peopleList is the data for the list of users.
type peopleList struct {
	api.Users
	Query       url.Values // search filters
	Roles       []string
	Teams       selectOptionList
	UnknownTeam bool // whether the search filter refers to a team that does not exist
	Count       int  // total across all pages; negative if there are too many to count
	Sort        listSort
	Next        string
	Selectable  string // IDs of the users that "Select all" selects, separated by spaces
	May         userPermissions
}

// userPermissions records which of the optional columns, sections and buttons about users the caller gets.
type userPermissions struct{ SetStatus, Block, GiveOwner, EndRestored, ReadLogs, Export bool }

func newUserPermissions(caller api.Caller) userPermissions {
	return userPermissions{
		SetStatus:   api.Do.UpdateUser.Allows(caller) && caller.Authority.AtLeast(api.Owner),
		Block:       api.Do.BlockUser.Allows(caller),
		GiveOwner:   caller.CanChangeOwners(),
		EndRestored: api.Do.EndLossRestoration.Allows(caller),
		ReadLogs:    api.Do.GetUserActivity.Allows(caller),
		Export:      !slices.ContainsFunc(export.UserOperations, func(o api.Spec) bool { return !o.Allows(caller) }),
	}
}

// usersPerPage is the default length of a list of users.
const usersPerPage = "25"

// statusFilters maps each value of the status filter to the parameters of the API.
var statusFilters = map[string]url.Values{
	"active":      {"active": {"true"}, "invitation_pending": {"false"}},
	"invited":     {"active": {"true"}, "invitation_pending": {"true"}},
	"deactivated": {"active": {"false"}, "blocked": {"false"}},
	"blocked":     {"blocked": {"true"}},
}

// listUsers returns the page of users that the request's query selects, sorted by name. If group is not empty, only the
// members of that group are listed.
func (req *Request) listUsers(group string) (api.Users, error) {
	return runOpWithForm(req, api.Do.ListUsers, req.newUserQuery(group))
}

// downloadUsers returns all users that the request's query selects.
func downloadUsers(req *Request) (api.Download, error) {
	return runOpWithForm(req, api.Do.SaveUsers, req.newUserQuery(""))
}

func (req *Request) newUserQuery(group string) url.Values {
	query := url.Values{"page_size": {usersPerPage}}
	maps.Copy(query, req.Query)
	maps.Copy(query, statusFilters[req.Query.Get("status")])
	query.Set("order", cmp.Or(req.Query.Get("order"), orderByName))
	query.Set("group", group)
	query.Set("last_sign_in", strconv.FormatBool(api.Do.ListSignIns.Allows(req.Caller)))
	return query
}

// DownloadURL returns the URL of the whole list as CSV, with the current filters and order.
func (l peopleList) DownloadURL() string {
	query := maps.Clone(l.Query)
	query.Del("page_token")
	query.Del("page_size")
	return "people.csv?" + query.Encode()
}

// LongerURL returns the URL of the same list with the largest page size, or "" if that would show no more users.
func (l peopleList) LongerURL() string {
	if l.Next == "" || l.Query.Has("page_size") {
		return ""
	}
	query := url.Values{"page_size": {strconv.Itoa(maxBulkItems)}}
	maps.Copy(query, l.Query)
	return "?" + query.Encode()
}

// HasInvitations reports whether a user on this page has a pending invitation.
func (l peopleList) HasInvitations() bool {
	return slices.ContainsFunc(l.Users.Users, func(u api.User) bool { return u.Invitation != nil })
}

// HasFilters reports whether some users may be filtered out.
func (l peopleList) HasFilters() bool {
	return l.Filter("search")+l.Filter("status")+l.Filter("active")+l.Filter("role")+l.Filter("source")+l.Filter("team") != ""
}

// Filter returns the value of a search filter.
func (l peopleList) Filter(field string) string { return l.Query.Get(field) }

// listAssignableRoles returns the roles that can be assigned to users. The built-in roles come first, from highest to
// lowest, followed by the region's custom roles. The member role is omitted, because every user has it.
func (req *Request) listAssignableRoles() ([]string, error) {
	custom, err := runOp(req, api.Do.ListRolesToGive, api.None{})
	all := []string{"owner", "administrator"}
	for _, role := range custom.Roles {
		all = append(all, role.ID)
	}
	return all, err
}

// listTeamChoices returns the teams to suggest in a text field.
func (req *Request) listTeamChoices() (selectOptionList, error) {
	teams, err := runOp(req, api.Do.ListTeams, api.TeamQuery{Names: true, Paging: api.Paging{PageSize: 200}})
	choices := selectOptionList{Total: teams.Total}
	for _, team := range teams.Teams {
		option := selectOption{team.Name, team.Name}
		if team.DuplicateName {
			option.Value = team.ID
		}
		choices.Shown = append(choices.Shown, option)
	}
	choices.truncate()
	return choices, err
}

func showPeople(req *Request) (any, error) {
	req = req.withDefaultOrder(orderByName)
	data := peopleList{Query: req.Query, Sort: req.listSort(), May: newUserPermissions(req.Caller)}
	roles, err := req.listAssignableRoles()
	if err != nil {
		return nil, err
	}
	data.Roles = append(roles, "member")
	if data.Teams, err = req.listTeamChoices(); err != nil {
		return nil, err
	}
	data.Users, err = req.listUsers("")
	if fieldErr, ok := errors.AsType[*directory.Error](err); ok && fieldErr.Field == "team" {
		data.UnknownTeam, err = true, nil
	}
	if data.Count = -1; data.Total != nil {
		data.Count = *data.Total
	} else if data.UnknownTeam {
		data.Count = 0
	}
	data.Selectable = joinSelectableIDs(data.Users.Users, func(u api.User) (string, bool) { return u.ID, u.Source != "root" })
	data.Next = req.nextPageURL("/people", data.Users.NextPage)
	return data, err
}

func inviteUser(req *Request) (Result, error) {
	user, err := runOpWithForm(req, api.Do.InviteUser, req.Form)
	if conflict, ok := errors.AsType[*directory.Error](err); ok && conflict.Kind == directory.KindConflict {
		matches, _ := runOp(req, api.Do.ListUsers, api.UserQuery{Named: strings.TrimSpace(req.Form.Get("email"))})
		if conflict.Field == "confirm" && !slices.ContainsFunc(matches.Users, func(u api.User) bool { return u.Active }) {
			return askToInviteLeaver(req, err)
		}
		for _, existing := range matches.Users {
			return Result{ConflictPath: "/people/" + existing.ID}, directory.Errorf(directory.KindConflict, "email",
				"%s is already in this organization", existing.UserName)
		}
	}
	return Result{Text: "%s was invited.", Args: []any{user.UserName}, Redirect: "/people/" + user.ID}, err
}

// askToInviteLeaver lets an owner confirm the invitation of a user whom the identity provider removed. Other callers get the refusal.
func askToInviteLeaver(req *Request, refusal error) (Result, error) {
	if !req.Caller.Authority.AtLeast(api.Owner) {
		return Result{}, refusal
	}
	asking := *req
	asking.Form = maps.Clone(req.Form)
	asking.Form.Del("sure") // Confirming the owner role does not answer this question.
	asking.Form.Set("confirm", "true")
	return withConfirmation(confirmPrompt{
		Title: "Invite %s again?", TitleArg: req.Form.Get("email"), Button: "Send invitation",
		Text: "Your identity provider deactivated or deleted this user. The invitation creates a new user, whom directory sync does not manage. A deactivated user with this user name or primary email address is deleted.",
	}, inviteUser)(&asking)
}

var newOwnerPrompt = confirmPrompt{
	Title:  "Make %s an owner?",
	Text:   "Owners have full access to the organization: they can change sign-in settings, and add and remove other owners.",
	Button: "Make owner",
}

// withOwnerConfirmation wraps an action so that making a user an owner requires confirmation.
func withOwnerConfirmation(action Action) Action {
	return func(req *Request) (Result, error) {
		if req.Form.Get("role") != "owner" {
			return action(req)
		}
		prompt := newOwnerPrompt
		if prompt.TitleArg = req.Form.Get("email"); req.ID != "" {
			prompt.TitleArg = req.lookupActor("user:"+req.ID, make(map[string]actorView)).Name
		}
		return withConfirmation(prompt, action)(req)
	}
}

// userRenamePreview is the data for the page that previews a bulk change of user names. The page lists some of the affected
// names.
type userRenamePreview struct {
	api.UserRenamingResult
	Collisions []userNameCollision
}

// userNameCollision is a pair of users who would get the same user name.
type userNameCollision struct {
	api.RenamingCollision
	Name, OtherName string
}

// maxRenamePreviewRows limits the length of each list in a userRenamePreview.
const maxRenamePreviewRows = 50

func (p userRenamePreview) basis() []string {
	basis := []string{strconv.Itoa(p.Count)}
	for _, rename := range p.Renames {
		basis = append(basis, rename.ID, rename.To)
	}
	return basis
}

// Digest returns the value with which the page's form says what it showed.
func (p userRenamePreview) Digest() string { return digestBasis(p.basis()) }

func showRenamePreview(req *Request) (any, error) {
	plan, err := runOp(req, api.Do.RenameUsers, api.UserRenaming{DryRun: true})
	data, names := userRenamePreview{UserRenamingResult: plan}, make(map[string]actorView)
	data.Renames = plan.Renames[:min(len(plan.Renames), maxRenamePreviewRows)]
	for _, c := range plan.Collisions[:min(len(plan.Collisions), maxRenamePreviewRows)] {
		data.Collisions = append(data.Collisions, userNameCollision{
			c, req.lookupActor("user:"+c.ID, names).Name, req.lookupActor("user:"+c.OtherID, names).Name,
		})
	}
	return data, err
}

func renameAllUsers(req *Request) (Result, error) {
	current, err := showRenamePreview(req)
	if err := cmp.Or(err, req.checkShown(current.(question))); err != nil {
		return Result{}, err
	}
	result, err := runOp(req, api.Do.RenameUsers, api.UserRenaming{})
	return Result{
		Text: "%d users now use their email address as their user name.", Args: []any{result.Count}, Redirect: "/people",
	}, err
}
