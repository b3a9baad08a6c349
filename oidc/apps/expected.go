package apps

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/text"
)

// expectedUser is whom an application expects, as part of its request.
type expectedUser struct {
	Hint         string                   `json:"hint,omitempty"`    // login_hint
	Organization directory.OrganizationID `json:"org,omitempty"`     // nobody of another one answers the request
	Domain       string                   `json:"domain,omitempty"`  // by which the organization was named: it picks the connection
	Unknown      bool                     `json:"unknown,omitempty"` // an organization was named that is not in this region
	movedSlug    string                   // its slug, if it has moved away: only the first redirect needs it
}

// SignInTarget is where a sign-in begins. The zero value is the page that asks for an address.
type SignInTarget struct {
	Connection   directory.ConnectionID // at this identity provider, without a page
	Organization string                 // on the page of the organization with this slug
	Local        bool                   // on the page for its people without an identity provider
	Unknown      bool                   // the page says that the organization is not in this region
	Hint         string                 // who is expected; empty: anyone
}

// AccountChoice asks which account to use, because the application expects another person than the one who is signed in.
type AccountChoice struct {
	Application     string // its name
	Organization    string // name of the one that it asked for, if the session is of another
	ContinueRequest string // the request with which the person who is signed in goes on; empty: they cannot
}

// parseExpectedUser reads login_hint and organization. Errors: KindUnavailable.
func (s *Service) parseExpectedUser(ctx context.Context, values url.Values) (expectedUser, error) {
	var e expectedUser
	if hint := strings.TrimFunc(values.Get("login_hint"), text.IsBlank); len(hint) <= maxLoginHint { // a longer one matches no user
		e.Hint = hint
		if address, err := text.ParseEmail(hint); err == nil {
			e.Hint = address
		}
	}
	name := strings.TrimFunc(values.Get("organization"), text.IsBlank)
	if name == "" {
		return e, nil
	}
	var o *state.Organization
	view, found, err := s.findInView(ctx, func(view *state.View) bool {
		o, e.Domain = findOrganization(view, name)
		return o != nil
	})
	switch {
	case err != nil:
		return e, err
	case found:
		e.Organization = o.Record().ID
		return e, nil
	}
	e.Unknown = true
	if move, moved := view.MovedOrganization(name); moved {
		e.movedSlug = move.Slug
	}
	return e, nil
}

// findOrganization finds an organization, and returns the domain if that is what named it. Ids come first, so that no choice of a
// slug or a domain can take their place.
func findOrganization(view *state.View, name string) (*state.Organization, string) {
	if o, ok := view.Organization(directory.OrganizationID(name)); ok {
		return o, ""
	}
	if o, ok := view.OrganizationByReferenceID(name); ok {
		return o, ""
	}
	if o, ok := view.OrganizationBySlug(strings.ToLower(name)); ok {
		return o, ""
	}
	if domain, err := text.ParseDomain(name); err == nil {
		if o, ok := view.OrganizationByDomain(domain); ok {
			return o, domain
		}
	}
	return nil, ""
}

// isOtherOrganization reports whether a person is of another organization than the one that was found.
func (e *expectedUser) isOtherOrganization(principal Principal) bool {
	return e.Organization != "" && e.Organization != principal.Organization.ID
}

// isExpectedUser reports whether a person is whom the application expects. The hint gives way to id_token_hint, which is more exact, and to
// prompt=select_account, with which people choose for themselves.
func (q *request) isExpectedUser(principal Principal) bool {
	if q.Unknown || q.isOtherOrganization(principal) {
		return false
	}
	hint := directory.Fold(q.Hint)
	return hint == "" || q.Subject != "" || q.SelectAccount || q.Hint == string(principal.User.ID) ||
		hint == principal.User.UserNameKey || hint == principal.Session.Email || slices.Contains(principal.User.Emails, hint)
}

// promptAccountChoice lets the person say who goes on. It always takes a click, so an identity provider that returns the wrong person causes no loop.
func (s *Service) promptAccountChoice(q *request, view *state.View, principal Principal) (AuthorizeResult, error) {
	if q.Silent {
		return AuthorizeResult{}, s.redirectError(q, authserver.NewError(authserver.CodeLoginRequired,
			"who is signed in in this browser does not match login_hint or organization"))
	}
	choice := new(AccountChoice)
	if application, ok := view.Application(q.Application); ok {
		choice.Application = application.Name
	}
	if o, ok := view.Organization(q.Organization); ok && q.isOtherOrganization(principal) {
		choice.Organization = o.Record().Name
	}
	if !q.isOtherOrganization(principal) && principal.denialReason() == "" && (q.Subject == "" || q.Subject == principal.User.ID) {
		stay := *q
		stay.Subject, stay.Hint, stay.Unknown, stay.SwitchUser = principal.User.ID, "", false, false
		var err error
		if choice.ContinueRequest, err = s.sealRequest(&stay); err != nil {
			return AuthorizeResult{}, err
		}
	}
	target := q.signInTarget(view)
	q.SwitchUser = target.Connection != "" && target.Connection == principal.Session.Connection
	result, err := s.requireSignIn(q, target)
	result.AccountChoice = choice
	return result, err
}

// signInTarget is where the expected person signs in. Whether a person exists makes no difference to it.
func (q *request) signInTarget(view *state.View) SignInTarget {
	e := &q.expectedUser
	target := SignInTarget{Hint: e.Hint, Organization: e.movedSlug, Unknown: e.Unknown}
	domain := directory.EmailDomain(e.Hint)
	o, ok := view.Organization(e.Organization)
	if e.Organization == "" && !e.Unknown && !q.SelectAccount {
		o, ok = view.OrganizationByDomain(domain)
	}
	if !ok {
		return target
	}
	record := o.Record()
	connection, connected := o.ConnectionFor(cmp.Or(domain, e.Domain))
	switch {
	case !connected || !view.Settings().Allows(record.Plan).SignIn:
		if e.Organization != "" {
			target.Organization, target.Local = record.Slug, true
		}
	case domain == "" && countEnabledConnections(o) > 1 && (e.Domain == "" || q.SelectAccount): // the address has to decide
	case q.SelectAccount, domain != "" && !slices.Contains(record.Domains, domain): // perhaps a guest, whom the identity provider does not know
		target.Organization = record.Slug
	default:
		target.Connection = connection.ID
	}
	return target
}

func countEnabledConnections(o *state.Organization) (n int) {
	for connection := range o.Connections() {
		if connection.Enabled {
			n++
		}
	}
	return n
}

// reauthTarget is where somebody who has a session signs in once more: where they did before, unless another account may be meant.
func (q *request) reauthTarget(view *state.View, principal Principal) SignInTarget {
	if q.SelectAccount || q.Subject != "" && q.Subject != principal.User.ID {
		return q.signInTarget(view)
	}
	hint := cmp.Or(principal.User.Email(), principal.User.UserName)
	if connection, ok := view.Connection(principal.Session.Connection); ok && connection.Enabled {
		return SignInTarget{Connection: connection.ID, Hint: hint}
	}
	if principal.Session.Kind == directory.SessionLocal && principal.User.Source != directory.SourceRoot {
		return SignInTarget{Organization: principal.Organization.Slug, Local: true, Hint: hint}
	}
	return q.signInTarget(view)
}
