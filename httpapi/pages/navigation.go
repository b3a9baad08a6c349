package pages

import (
	"slices"

	"domicile/internal/api"
	"domicile/internal/ui"
)

// A section is an entry in the menu. Its pages are its tabs.
type section struct{ title, icon string }

var (
	sectionOverview      = &section{"Overview", "home"}
	sectionOrganizations = &section{"Organizations", "building"}
	sectionApplications  = &section{"Applications", "grid"}
	sectionUsers         = &section{"Users", "user"}
	sectionTeams         = &section{"Teams", "users"}
	sectionSignIn        = &section{"Single sign-on", "key"}
	sectionSync          = &section{"Directory sync", "sync"}
	sectionLogs          = &section{"Logs", "list"}
	sectionSettings      = &section{"Settings", "sliders"}

	// sections lists the entries in menu order. An entry appears only if the caller may open one of its pages.
	sections = []*section{
		sectionOverview, sectionOrganizations, sectionApplications, sectionUsers, sectionTeams, sectionSignIn, sectionSync,
		sectionLogs, sectionSettings,
	}
)

// listTabs returns the pages of a section that the caller may open.
func listTabs(all []Page, s *section, caller api.Caller) (tabs []*Page) {
	for i := range all {
		if all[i].Section == s && all[i].Requires.Allows(caller) {
			tabs = append(tabs, &all[i])
		}
	}
	return tabs
}

// HomeURL returns the URL of the first page in the menu that the caller may open, or "/" if there is none. The holder of a
// setup link starts at the guided setup.
func HomeURL(all []Page, caller api.Caller, slug string) string {
	if caller.ViaSetupLink {
		return RootURL(slug) + setupPath
	}
	for _, s := range sections {
		if tabs := listTabs(all, s, caller); len(tabs) > 0 {
			return RootURL(slug) + tabs[0].Path
		}
	}
	return "/"
}

// Navigation returns the menu, and the current page's tabs or breadcrumbs. It has only pages that the caller may open.
func (req *Request) Navigation(all []Page, current *Page) (nav ui.Navigation) {
	nav.SearchURL = req.URL(searchPath)
	tab := current
	if current.Section == nil {
		tab = &all[slices.IndexFunc(all, func(page Page) bool { return page.Path == current.Parent })]
	}
	for _, s := range sections {
		tabs := listTabs(all, s, req.Caller)
		if len(tabs) == 0 {
			continue
		}
		entry := ui.Link{Title: s.title, URL: req.URL(tabs[0].Path)}
		nav.Menu = append(nav.Menu, ui.Link{Title: entry.Title, URL: entry.URL, Icon: s.icon, Current: s == tab.Section})
		switch {
		case !slices.Contains(tabs, tab):
		case tab != current && tab == tabs[0]:
			nav.Breadcrumbs = []ui.Link{entry}
		case tab != current:
			nav.Breadcrumbs = []ui.Link{entry, {Title: tab.Title, URL: req.URL(tab.Path)}}
		case len(tabs) > 1:
			for _, page := range tabs {
				nav.Tabs = append(nav.Tabs, ui.Link{Title: page.Title, URL: req.URL(page.Path), Current: page == tab})
			}
		}
	}
	return nav
}
