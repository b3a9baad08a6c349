package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const (
	leftoversPath = replacePath + "/" + stepLeftovers
	paramKind     = "kind"
)

var leftoverActions = map[string]setupButton{
	"remove": {api.Do.RemoveLeftover.Spec, inSetup(withUndo(withImpact(countRemovedAccess, removeLeftovers.run)))},
	"move":   {api.Do.MoveLeftoverMappings.Spec, inSetup(withImpact(countChangedAccess, moveLeftoverMappings))},
	"finish": {api.Do.EndReplacement.Spec, inSetup(finishReplacement)},
}

// leftoverList is the data for the step that lists the leftovers.
type leftoverList struct {
	api.Leftovers
	Kind       string
	Tabs       []leftoverTab
	Selectable string
	Next       string
	Holds      int // the number of held sign-ins, which a new identity provider can cause

	Mapped    []*api.Group     // the listed groups that a mapping refers to
	NewGroups selectOptionList // suggestions for the group that gets their mappings
}

// leftoverTab is the link to the leftovers of one kind. Its title is English.
type leftoverTab struct {
	Kind, Title string
	Count       int
}

// loadLeftovers returns nil until the new identity provider can take over.
func loadLeftovers(req *Request, f *setupFlow) (any, error) {
	if !f.HasHandoverStarted() || f.Google != nil {
		return nil, nil
	}
	list := leftoverList{Kind: cmp.Or(req.Query.Get(paramKind), api.LeftoverUser)}
	var err error
	query := url.Values{paramKind: {list.Kind}, "page_size": {"200"}, "page_token": {req.Query.Get("page_token")}}
	if list.Leftovers, err = runOpWithForm(req, api.Do.ListLeftovers, query); err != nil {
		return nil, err
	}
	list.Tabs = []leftoverTab{
		{api.LeftoverUser, "Active users", list.Counts.Users}, {api.LeftoverGroup, "Groups", list.Counts.Groups},
		{api.LeftoverMembership, "Group memberships", list.Counts.Memberships},
		{api.LeftoverDeactivatedUser, "Deactivated users", list.Counts.DeactivatedUsers},
	}
	list.Selectable = joinSelectableIDs(list.Leftovers.Leftovers, func(l api.Leftover) (string, bool) { return l.ID, true })
	list.Next = req.nextPageURL(leftoversPath, list.NextPage)
	holds, err := runOp(req, api.Do.ListHolds, api.HoldQuery{Paging: api.Paging{PageSize: 1}})
	if list.Holds = holds.Total; err == nil && list.Kind == api.LeftoverGroup && api.Do.MoveLeftoverMappings.Allows(req.Caller) {
		err = list.loadMoveChoices(req, &f.Access)
	}
	return list, err
}

func (l *leftoverList) loadMoveChoices(req *Request, access *api.Access) error {
	for _, leftover := range l.Leftovers.Leftovers {
		// In auto mode, a group has its team without a mapping.
		if g := leftover.Group; len(g.Roles) > 0 || (access.Mode == "manual" && len(g.Teams) > 0) {
			l.Mapped = append(l.Mapped, g)
		}
	}
	groups, err := runOp(req, api.Do.ListGroups, api.GroupQuery{Names: true, Paging: api.Paging{PageSize: 200}})
	l.NewGroups.Total = groups.Total
	for _, g := range groups.Groups {
		if slices.ContainsFunc(l.Leftovers.Leftovers, func(leftover api.Leftover) bool { return leftover.ID == g.ID }) {
			l.NewGroups.Total--
		} else {
			l.NewGroups.Shown = append(l.NewGroups.Shown, selectOption{g.DisplayName, g.DisplayName})
		}
	}
	l.NewGroups.truncate()
	return err
}

var removeLeftovers = bulkAction{
	Title: "Remove %d leftovers?", Button: "Remove", Destructive: true,
	Text: "Users lose all access, and members lose what their group grants. You can restore users and lost access later. " +
		"Whatever the new identity provider has claimed in the meantime is not removed.",
	list: &bulkList{
		path: leftoversPath, lookUp: lookUpLeftover,
		noneSelected: func() error { return directory.Errorf(directory.KindInvalid, "", "select at least one row") },
	},
	requires: api.Do.RemoveLeftover.Spec, done: "%d leftovers were removed.",
	apply: func(req *Request, id string) error {
		_, err := runOp(req, api.Do.RemoveLeftover, api.None{}, id)
		return err
	},
}

// lookUpLeftover names a user, a group, or a membership by its user and group.
func lookUpLeftover(req *Request, id string) (bulkItem, error) {
	groupID, userID, isMembership := strings.Cut(id, ":")
	if !isMembership {
		if user, err := userBulkList.lookUp(req, id); directory.KindOf(err) != directory.KindNotFound {
			return user, err
		}
	}
	group, err := runOp(req, api.Do.GetGroup, api.None{}, groupID)
	if err != nil || !isMembership {
		return bulkItem{Name: group.DisplayName, Detail: group.DisplayName}, err
	}
	user, err := userBulkList.lookUp(req, userID)
	user.Detail = req.Language.Text("Member of %s", group.DisplayName)
	return user, err
}

// moveLeftoverMappings moves the mappings of the group in the form field "from" to the one in "group".
func moveLeftoverMappings(req *Request) (Result, error) {
	if req.Form.Has("sure") {
		_, err := runOp(req, api.Do.MoveLeftoverMappings, api.MappingTarget{Group: req.Form.Get("group")}, req.Form.Get("from"))
		return Result{Text: "The mappings were moved.", Redirect: req.withQuery(leftoversPath)}, err
	}
	from, err := runOp(req, api.Do.GetGroup, api.None{}, req.Form.Get("from"))
	effects := []string{req.Language.Text("New group: %s", req.Form.Get("group"))}
	for _, role := range from.Roles { // The numbers leave out the members whom the identity provider has yet to send.
		effects = append(effects, req.Language.Text("Its current and future members get the role %s.", req.Language.FormatRole(role)))
	}
	return req.askToConfirm(confirmPrompt{
		Title: "Move the mappings of %s?", TitleArg: from.DisplayName, Button: "Move the mappings",
		Text:    "The members of the new group get the mapped teams and roles instead. The old group stays until you remove it.",
		Effects: effects,
	}), err
}

func countRemovedAccess(req *Request, p *admin.Preview) *impact {
	removed := countUsersLockedOut(req, p)
	losing := countUsersLosingAccess(req, p)
	removed.Sentences = append(removed.Sentences, losing.Sentences...)
	return removed.basedOn(losing.basis()...)
}

func countChangedAccess(req *Request, p *admin.Preview) *impact {
	d := p.CompareAccess(req.Organization.ID)
	changed := new(impact).add(req, "%d users will gain a team or a role.", d.Gain).add(req, "%d users will lose a team or a role.", d.Lose)
	for _, role := range d.Roles {
		if role.Role == directory.RoleOwner {
			changed.add(req, "%d users will become owners.", role.Gain)
		}
	}
	return changed.basedOn(d.Digest)
}
