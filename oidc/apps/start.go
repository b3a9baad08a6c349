package apps

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/loopback"
)

// ApplicationLink describes an application that users can be sent to.
type ApplicationLink struct {
	Application directory.ApplicationID
	Name        string
	Description string // shown to users; may be empty
	URL         string // the application's start URL
	Registered  bool   // true if URL is the initiate_login_uri, so users can be redirected to it automatically
	Default     bool   // true if users are sent here when they sign in without a return URL
}

// ListApplicationLinks returns the region's applications with their start URLs, sorted by name. It omits applications
// that a browser cannot reach and, unless the organization is empty, those that are not available to it. It may fail with
// KindUnavailable.
func (s *Service) ListApplicationLinks(ctx context.Context, organization directory.OrganizationID) ([]ApplicationLink, error) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	o, exists := view.Organization(organization)
	var links []ApplicationLink
	for application := range view.Applications() {
		startURL := s.applicationURL(application)
		if startURL != "" && (organization == "" || exists && isAvailableTo(application, o.Record())) {
			links = append(links, ApplicationLink{
				Application: application.ID,
				Name:        application.Name,
				Description: application.Description,
				URL:         startURL,
				Registered:  application.InitiateURI != "",
				Default:     application.Default,
			})
		}
	}
	slices.SortFunc(links, func(a, b ApplicationLink) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Application, b.Application))
	})
	return links, nil
}

// applicationURL returns the URL at which users open an application, or "" if the application has no URL that a browser
// can reach. A loopback redirect URI points to the user's own machine, so it is used only if the region also runs on
// loopback, as in development. Without a port, it belongs to a program that listens only during its own sign-in.
func (s *Service) applicationURL(application *directory.Application) string {
	if application.InitiateURI != "" {
		return withQuery(application.InitiateURI, url.Values{"iss": {s.issuer}})
	}
	for _, uri := range application.RedirectURIs {
		origin := originOf(uri)
		isReachable := !isLoopback(origin) || isLoopback(s.origin) && hasPort(origin)
		if origin != "" && isReachable {
			return origin + "/"
		}
	}
	return ""
}

// InitiateLoginURL returns a URL that starts a sign-in at the application's initiate_login_uri. The URL names the given
// region as the issuer, and contains no user information. The result is "" if the application has no such URI or if
// this node cannot serve reads.
func (s *Service) InitiateLoginURL(ctx context.Context, id directory.ApplicationID, region directory.Region) string {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return ""
	}
	application, ok := view.Application(id)
	if !ok || application.InitiateURI == "" {
		return ""
	}
	return withQuery(application.InitiateURI, url.Values{"iss": {region.Issuer()}})
}

// HasAgentGrants reports whether an application's clients are agents. The result is false if this node cannot serve reads.
func (s *Service) HasAgentGrants(ctx context.Context, id directory.ApplicationID) bool {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return false
	}
	application, ok := view.Application(id)
	return ok && application.AgentGrants
}

func isLoopback(origin string) bool {
	u, err := url.Parse(origin)
	return err == nil && loopback.IsBrowserHost(u.Hostname())
}

func hasPort(origin string) bool {
	u, err := url.Parse(origin)
	return err == nil && u.Port() != ""
}
