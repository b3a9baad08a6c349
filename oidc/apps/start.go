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

// Place is an application as people go to it.
type Place struct {
	Application directory.ApplicationID
	Name        string
	Description string // for people; may be empty
	URL         string // where it begins
	Registered  bool   // the URL is its initiate_login_uri: browsers are sent there by themselves
	Default     bool   // people who signed in for nothing in particular go there
}

// Places lists the applications of the region by name, each with where it begins; those that a browser cannot go to are left
// out. Errors: KindUnavailable.
func (s *Service) Places(ctx context.Context) ([]Place, error) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	var places []Place
	for application := range view.Applications() {
		if begins := s.begins(application); begins != "" {
			places = append(places, Place{
				Application: application.ID, Name: application.Name, Description: application.Description, URL: begins, Registered: application.InitiateURI != "",
				Default: application.Default,
			})
		}
	}
	slices.SortFunc(places, func(a, b Place) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Application, b.Application))
	})
	return places, nil
}

// begins is where people begin at an application; empty: nowhere that a browser of theirs could go to. An application on
// loopback runs on the machine of the person who uses it, as the region itself does in development.
func (s *Service) begins(application *directory.Application) string {
	if application.InitiateURI != "" {
		return withQuery(application.InitiateURI, url.Values{"iss": {s.issuer}})
	}
	for _, uri := range application.RedirectURIs {
		if origin := originOf(uri); origin != "" && (!onLoopback(origin) || onLoopback(s.origin)) {
			return origin + "/"
		}
	}
	return ""
}

// BeginsIn is the application's initiate_login_uri with the issuer of another region, and with nothing about the person. Empty: it
// has none, or this node cannot know.
func (s *Service) BeginsIn(ctx context.Context, id directory.ApplicationID, region directory.Region) string {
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

func onLoopback(origin string) bool {
	u, err := url.Parse(origin)
	if err != nil {
		return false
	}
	address, _ := netip.ParseAddr(u.Hostname())
	return address.IsLoopback() || u.Hostname() == "localhost" || strings.HasSuffix(u.Hostname(), ".localhost")
}
