package apps

import (
	"context"
	"net/url"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Identity headers, in the order of Identity.Values. A proxy that copies them from our answer replaces what a client sent.
const (
	HeaderUser          = "X-Auth-User"
	HeaderEmail         = "X-Auth-Email"
	HeaderName          = "X-Auth-Name"
	HeaderOrganization  = "X-Auth-Organization"
	HeaderRole          = "X-Auth-Organization-Role"
	HeaderTeams         = "X-Auth-Teams"
	HeaderSession       = "X-Auth-Session"
	HeaderPhone         = "X-Auth-Phone"
	HeaderPhoneVerified = "X-Auth-Phone-Verified"
	// HeaderStart says, with a refusal, where signing in begins.
	HeaderStart = "X-Auth-Start"
)

// Headers lists the identity headers.
func Headers() []string {
	return []string{
		HeaderUser, HeaderEmail, HeaderName, HeaderOrganization, HeaderRole, HeaderTeams, HeaderSession, HeaderPhone, HeaderPhoneVerified,
	}
}

// Identity is the person behind a request, in texts that a header can carry: printable ASCII.
type Identity struct {
	User, Email, Name, Organization, Role, Teams, Session, Phone, PhoneVerified string
}

// Values returns the values of Headers, in their order.
func (i *Identity) Values() []string {
	return []string{i.User, i.Email, i.Name, i.Organization, i.Role, i.Teams, i.Session, i.Phone, i.PhoneVerified}
}

// Verify judges a request by its session cookie alone, in this node's memory. E-mail and name are percent-encoded UTF-8, teams
// are ids with commas between. Errors: KindUnauthenticated; KindForbidden of a session that is for the console only; KindUnavailable when this
// node cannot know.
func (s *Service) Verify(ctx context.Context, session string) (identity Identity, err error) {
	defer s.countRequest("verify", &err)
	principal, err := s.Resolve(ctx, session)
	if err != nil {
		return Identity{}, err
	}
	if reason := principal.denialReason(); reason != "" {
		return Identity{}, directory.Errorf(directory.KindForbidden, "", "%s", reason)
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return Identity{}, err
	}
	o, ok := view.Organization(principal.Organization.ID)
	if !ok {
		return Identity{}, directory.Errorf(directory.KindUnauthenticated, "", "nobody is signed in")
	}
	name := principal.User.DisplayName
	if name == "" {
		name = principal.User.UserName
	}
	access := o.Access(principal.User, s.now())
	phone, verified := o.PhoneNumber(principal.User), ""
	if phone.Number != "" {
		verified = strconv.FormatBool(phone.Confirmed)
	}
	email := principal.User.Email()
	if principal.User.EmailUnverified { // No header says whether the address is verified, and it may be a stranger's claim.
		email = ""
	}
	return Identity{
		User: string(principal.User.ID), Email: url.PathEscape(email), Name: url.PathEscape(name),
		Organization: string(principal.Organization.ID), Role: string(access.Role), Teams: teamIDs(&access),
		Session: string(principal.Session.ID), Phone: phone.Number, PhoneVerified: verified,
	}, nil
}

func teamIDs(access *directory.Access) string {
	teams := teamClaims(access, maxTeams)
	if len(teams) == 0 {
		return ""
	}
	var list strings.Builder
	list.Grow(len(teams) * (len(teams[0].ID) + 1))
	for i, team := range teams {
		if i > 0 {
			list.WriteByte(',')
		}
		list.WriteString(string(team.ID))
	}
	return list.String()
}

// StartURL is where a proxy sends people who have to sign in; it adds rd, where they wanted to go.
func (s *Service) StartURL() string { return s.origin + PathStart }

// maxReturnURL bounds an absolute address to go back to: it travels through the sign-in as a path of ours.
const maxReturnURL = 700

// IsAllowedReturnURL reports whether an absolute address is ours or an application's: its origin is that of our sign-in page, of a
// redirect URI or of an initiate_login_uri. Errors: KindUnavailable.
func (s *Service) IsAllowedReturnURL(ctx context.Context, rawURL string) (bool, error) {
	if len(rawURL) > maxReturnURL || strings.ContainsFunc(rawURL, isUnsafeInURL) {
		return false, nil
	}
	u, err := url.Parse(rawURL)
	if err != nil || u.Opaque != "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return false, nil
	}
	origin := originOf(rawURL)
	if origin == "" || origin == s.origin {
		return origin != "", nil
	}
	_, ok, err := s.findInView(ctx, func(view *state.View) bool {
		for application := range view.Applications() {
			if originOf(application.InitiateURI) == origin {
				return true
			}
			for _, uri := range application.RedirectURIs {
				if originOf(uri) == origin {
					return true
				}
			}
		}
		return false
	})
	return ok, err
}

// isUnsafeInURL finds what a browser reads otherwise than we do: spaces, controls, backslashes, and fragments that a redirect loses.
func isUnsafeInURL(r rune) bool { return r <= ' ' || r > '~' || r == '\\' || r == '#' }
