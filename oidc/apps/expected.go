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

// expected is whom an application expects, as part of its request.
type expected struct {
	Hint         string                   `json:"hint,omitempty"`    // login_hint
	Organization directory.OrganizationID `json:"org,omitempty"`     // nobody of another one answers the request
	Domain       string                   `json:"domain,omitempty"`  // by which the organization was named: it picks the connection
	Unknown      bool                     `json:"unknown,omitempty"` // an organization was named that is not in this region
	left         string                   // its slug, if it has moved away: only the first redirect needs it
}

// Entrance is where a sign-in begins. The zero value is the page that asks for an address.
type Entrance struct {
	Connection   directory.ConnectionID // at this identity provider, without a page
	Organization string                 // on the page of the organization with this slug
	Local        bool                   // on the page for its people without an identity provider
	Unknown      bool                   // the page says that the organization is not in this region
	Hint         string                 // who is expected; empty: anyone
}

// Question asks which account to use, because the application expects another person than the one who is signed in.
type Question struct {
	Application  string // its name
	Organization string // name of the one that it asked for, if the session is of another
	Stay         string // the request with which the person who is signed in goes on; empty: they cannot
}

// readExpected reads login_hint and organization. Errors: KindUnavailable.
func (s *Service) readExpected(ctx context.Context, values url.Values) (expected, error) {
	var e expected
	if hint := strings.TrimFunc(values.Get("login_hint"), text.IsBlank); len(hint) <= maxLoginHint { // a longer one matches no user
		e.Hint = hint
		if address, err := text.Email(hint); err == nil {
			e.Hint = address
		}
	}
	name := strings.TrimFunc(values.Get("organization"), text.IsBlank)
	if name == "" {
		return e, nil
	}
	var o *state.Organization
	view, found, err := s.find(ctx, func(view *state.View) bool {
		o, e.Domain = organizationNamed(view, name)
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
	if move, left := view.Left(name); left {
		e.left = move.Slug
	}
	return e, nil
}

// organizationNamed finds an organization, and returns the domain if that is what named it. Ids come first, so that no choice of a
// slug or a domain can take their place.
func organizationNamed(view *state.View, name string) (*state.Organization, string) {
	if o, ok := view.Organization(directory.OrganizationID(name)); ok {
		return o, ""
	}
	if o, ok := view.OrganizationByReferenceID(name); ok {
		return o, ""
	}
	if o, ok := view.OrganizationBySlug(strings.ToLower(name)); ok {
		return o, ""
	}
	if domain, err := text.Domain(name); err == nil {
		if o, ok := view.OrganizationByDomain(domain); ok {
			return o, domain
		}
	}
	return nil, ""
}

// foreign reports whether a person is of another organization than the one that was found.
func (e *expected) foreign(who Who) bool {
	return e.Organization != "" && e.Organization != who.Organization.ID
}

// expects reports whether a person is whom the application expects. The hint gives way to id_token_hint, which is more exact, and to
// prompt=select_account, with which people choose for themselves.
func (q *request) expects(who Who) bool {
	if q.Unknown || q.foreign(who) {
		return false
	}
	hint := directory.Fold(q.Hint)
	return hint == "" || q.Subject != "" || q.Choose || q.Hint == string(who.User.ID) ||
		hint == who.User.UserNameKey || hint == who.Session.Email || slices.Contains(who.User.Emails, hint)
}

// ask lets the person say who goes on. It always takes a click, so an identity provider that returns the wrong person causes no loop.
func (s *Service) ask(q *request, view *state.View, who Who) (Next, error) {
	if q.Silent {
		return Next{}, s.toApplication(q, authserver.Refuse(authserver.CodeLoginRequired,
			"who is signed in in this browser does not match login_hint or organization"))
	}
	question := new(Question)
	if application, ok := view.Application(q.Application); ok {
		question.Application = application.Name
	}
	if o, ok := view.Organization(q.Organization); ok && q.foreign(who) {
		question.Organization = o.Record().Name
	}
	if !q.foreign(who) && who.shutOut() == "" && (q.Subject == "" || q.Subject == who.User.ID) {
		stay := *q
		stay.Subject, stay.Hint, stay.Unknown, stay.Switch = who.User.ID, "", false, false
		var err error
		if question.Stay, err = s.keep(&stay); err != nil {
			return Next{}, err
		}
	}
	entrance := q.entrance(view)
	q.Switch = entrance.Connection != "" && entrance.Connection == who.Session.Connection
	next, err := s.signIn(q, entrance)
	next.Question = question
	return next, err
}

// entrance is where the expected person signs in. Whether a person exists makes no difference to it.
func (q *request) entrance(view *state.View) Entrance {
	e := &q.expected
	entrance := Entrance{Hint: e.Hint, Organization: e.left, Unknown: e.Unknown}
	domain := directory.EmailDomain(e.Hint)
	o, ok := view.Organization(e.Organization)
	if e.Organization == "" && !e.Unknown && !q.Choose {
		o, ok = view.OrganizationByDomain(domain)
	}
	if !ok {
		return entrance
	}
	record := o.Record()
	connection, connected := o.ConnectionFor(cmp.Or(domain, e.Domain))
	switch {
	case !connected || !view.Settings().Allows(record.Plan).SignIn:
		if e.Organization != "" {
			entrance.Organization, entrance.Local = record.Slug, true
		}
	case domain == "" && enabledConnections(o) > 1 && (e.Domain == "" || q.Choose): // the address has to decide
	case q.Choose, domain != "" && !slices.Contains(record.Domains, domain): // perhaps a guest, whom the identity provider does not know
		entrance.Organization = record.Slug
	default:
		entrance.Connection = connection.ID
	}
	return entrance
}

func enabledConnections(o *state.Organization) (n int) {
	for connection := range o.Connections() {
		if connection.Enabled {
			n++
		}
	}
	return n
}

// entranceAgain is where somebody who has a session signs in once more: where they did before, unless another account may be meant.
func (q *request) entranceAgain(view *state.View, who Who) Entrance {
	if q.Choose || q.Subject != "" && q.Subject != who.User.ID {
		return q.entrance(view)
	}
	hint := cmp.Or(who.User.Email(), who.User.UserName)
	if connection, ok := view.Connection(who.Session.Connection); ok && connection.Enabled {
		return Entrance{Connection: connection.ID, Hint: hint}
	}
	if who.Session.Kind == directory.SessionLocal && who.User.Source != directory.SourceRoot {
		return Entrance{Organization: who.Organization.Slug, Local: true, Hint: hint}
	}
	return q.entrance(view)
}
