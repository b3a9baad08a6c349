package console

import (
	"net/url"
	"slices"

	"domicile/internal/api"
	"domicile/internal/ui"
)

// userTab is one of the views of a user's page below its summary. The tabs are links, so they work without JavaScript.
type userTab struct {
	name, title   string // name is the value of the query parameter "tab"
	requires      Operation
	isForDeleted  bool
	loadExtraData func(*personData, *Request) error // nil if the summary has loaded all that the tab shows
}

var userTabs = []userTab{
	{"", "Overview", api.Do.GetUser.Spec, true, (*personData).loadOverview},
	{"sign-ins", "Sign-ins", api.Do.GetUserActivity.Spec, true, nil},
	{"sessions", "Sessions", anyOf{api.Do.ListAgents.Spec, api.Do.ListSessions.Spec}, false, (*personData).loadSessions},
	{"accounts", "Linked accounts", api.Do.ListUserLinks.Spec, false, (*personData).loadLinks},
	{"history", "History", api.Do.GetUserActivity.Spec, true, nil},
}

func (t userTab) path(user string) string {
	path := "/people/" + url.PathEscape(user)
	if t.name == "" {
		return path
	}
	return path + "?tab=" + t.name
}

// selectUserTab returns the tab that the query names, or else the first.
func selectUserTab(req *Request, tabs []userTab) userTab {
	return tabs[max(0, slices.IndexFunc(tabs, func(t userTab) bool { return t.name == req.Query.Get("tab") }))]
}

// loadTab lists the tabs that the caller may open, and reads the data of the selected one.
func (p *personData) loadTab(req *Request) error {
	tabs := slices.DeleteFunc(slices.Clone(userTabs), func(t userTab) bool {
		return !t.requires.Allows(req.Caller) || p.Deleted != nil && !t.isForDeleted
	})
	selected := selectUserTab(req, tabs)
	for _, tab := range tabs {
		link := ui.Link{Title: tab.title, URL: req.URL(tab.path(p.ID))}
		if tab.name == selected.name {
			link.Current = "page"
		}
		p.Tabs = append(p.Tabs, link)
	}
	if p.Tab = selected.name; p.Deleted != nil || selected.loadExtraData == nil {
		return nil
	}
	return selected.loadExtraData(p, req)
}

// stayingOnTab makes the buttons of a user's page return to the tab on which they were clicked.
func stayingOnTab(buttons map[string]Button) map[string]Button {
	for name, button := range buttons {
		buttons[name] = Button{button.Requires, func(req *Request) (Result, error) {
			result, err := button.Run(req)
			if result.Redirect == "" {
				result.Redirect = selectUserTab(req, userTabs).path(req.ID)
			}
			return result, err
		}}
	}
	return buttons
}

func (p *personData) loadOverview(req *Request) (err error) {
	if p.Details, err = req.loadUserAttributes(req.ID); err != nil {
		return err
	}
	p.HasSignInGroups = (!p.IsProvisioned() || req.givesGroupsToSCIMUsers()) && slices.ContainsFunc(p.Groups, func(g api.UserGroup) bool {
		group, err := runOp(req, api.Do.GetGroup, api.None{}, g.ID)
		return err == nil && group.Connection != ""
	})
	if !api.Do.GetUserAccess.Allows(req.Caller) {
		return nil
	}
	return p.loadAccess(req)
}

func (p *personData) loadSessions(req *Request) error {
	sessions, err := runOpIfAllowed(req, api.Do.ListSessions, api.SessionQuery{User: req.ID})
	if err != nil {
		return err
	}
	p.Sessions, p.HasSessions = sessions.Sessions, api.Do.ListSessions.Allows(req.Caller)
	p.Agents, err = listUserAgents(req)
	return err
}

// loadLinks also reads the user's role, because an owner cannot be linked ahead of time.
func (p *personData) loadLinks(req *Request) (err error) {
	if p.Links, err = loadUserLinks(req, &p.User); err != nil {
		return err
	}
	access, err := runOpIfAllowed(req, api.Do.GetUserAccess, api.None{}, req.ID)
	p.Access = &access
	return err
}
