package apps

import (
	"cmp"
	"context"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Link is an application as people go to it.
type Link struct {
	Application directory.ApplicationID
	Name        string
	Description string // for people; may be empty
	URL         string // where it begins
	Registered  bool   // the URL is its initiate_login_uri: browsers are sent there by themselves
	Default     bool   // people who signed in for nothing in particular go there
}

// Links lists the applications of the region by name, each with where it begins; those that a browser cannot go to are left
// out. Errors: KindUnavailable.
func (s *Service) Links(ctx context.Context) ([]Link, error) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	var links []Link
	for application := range view.Applications() {
		if startURL := s.applicationURL(application); startURL != "" {
			links = append(links, Link{
				Application: application.ID, Name: application.Name, Description: application.Description, URL: startURL, Registered: application.InitiateURI != "",
				Default: application.Default,
			})
		}
	}
	slices.SortFunc(links, func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Application, b.Application))
	})
	return links, nil
}

// applicationURL is where people begin at an application; empty: nowhere that a browser of theirs could go to. An application on
// loopback runs on the machine of the person who uses it, as the region itself does in development.
func (s *Service) applicationURL(application *directory.Application) string {
	if application.InitiateURI != "" {
		return withQuery(application.InitiateURI, url.Values{"iss": {s.issuer}})
	}
	for _, uri := range application.RedirectURIs {
		if origin := originOf(uri); origin != "" && (!isLoopback(origin) || isLoopback(s.origin)) {
			return origin + "/"
		}
	}
	return ""
}

// InitiateLoginURL is the application's initiate_login_uri with the issuer of another region, and with nothing about the person. Empty: it
// has none, or this node cannot know.
func (s *Service) InitiateLoginURL(ctx context.Context, id directory.ApplicationID, region directory.Region) string {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return ""
	}
	application, ok := view.Application(id)
	if !ok || application.InitiateURI == "" {
		return ""
	}
	return withQuery(application.InitiateURI, url.Values{"iss": {region.URL + directory.PathIssuer}})
}

func isLoopback(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil {
		return false
	}
	address, _ := netip.ParseAddr(u.Hostname())
	return address.IsLoopback() || u.Hostname() == "localhost" || strings.HasSuffix(u.Hostname(), ".localhost")
}
