package console

import (
	"slices"

	"domicile/internal/api"
	"domicile/internal/ui"
)

// A section is an entry in the menu. Its pages are listed below it while one of them is open.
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

// listSectionPages returns the pages of a section that the caller may open.
func listSectionPages(all []Page, s *section, caller api.Caller) (pages []*Page) {
	for i := range all {
		if all[i].Section == s && all[i].Requires.Allows(caller) {
			pages = append(pages, &all[i])
		}
	}
	return pages
}

// HomeURL returns the URL of the first page in the menu that the caller may open, or "/" if there is none. The holder of a
// setup link starts at the guided setup.
func HomeURL(all []Page, caller api.Caller, slug string) string {
	if caller.ViaSetupLink {
		return RootURL(slug) + setupPath
	}
	for _, s := range sections {
		if pages := listSectionPages(all, s, caller); len(pages) > 0 {
			return RootURL(slug) + pages[0].Path
		}
	}
	return "/"
}

// Navigation returns the menu, and the breadcrumbs of a detail page. It has only pages that the caller may open.
func (req *Request) Navigation(all []Page, current *Page) (nav ui.Navigation) {
	nav.SearchURL = req.URL(searchPath)
	listed, mark := current, "page"
	if current.Section == nil {
		listed, mark = &all[slices.IndexFunc(all, func(page Page) bool { return page.Path == current.Parent })], "true"
	}
	for _, s := range sections {
		pages := listSectionPages(all, s, req.Caller)
		if len(pages) == 0 {
			continue
		}
		entry := ui.Link{Title: s.title, URL: req.URL(pages[0].Path)}
		if listed != current && slices.Contains(pages, listed) {
			if nav.Breadcrumbs = []ui.Link{entry}; listed != pages[0] {
				nav.Breadcrumbs = append(nav.Breadcrumbs, ui.Link{Title: listed.Title, URL: req.URL(listed.Path)})
			}
		}
		entry.Icon = s.icon
		if s != listed.Section {
			nav.Menu = append(nav.Menu, entry)
			continue
		}
		entry.Current = "true"
		if len(pages) == 1 || pages[0].Title == s.title { // the section's own entry stands for its first page
			if pages[0] == listed {
				entry.Current = mark
			}
			pages = pages[1:]
		}
		nav.Menu = append(nav.Menu, entry)
		for _, page := range pages {
			link := ui.Link{Title: page.Title, URL: req.URL(page.Path)}
			if page == listed {
				link.Current = mark
			} else if !page.isRelevant(req) {
				continue
			}
			nav.Menu = append(nav.Menu, link)
		}
	}
	return nav
}
