package apps

import (
	"context"
	"crypto/sha256"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Next is where a browser with an authorization request goes.
type Next struct {
	// Location is an address of the application: the answer. Empty: the person has to sign in first.
	Location string
	// Request is then to travel with the person through the sign-in, and to be given to Resume afterwards, however long it took.
	// Demand says what the sign-in has to be.
	Request string
	// Entrance is where that sign-in begins.
	Entrance Entrance
	// Question is to be answered before it; nil: there is none.
	Question *Question
}

// Demand is what a request wants of the sign-in for it (OpenID Connect Core §3.1.2.1).
type Demand struct {
	Login  bool  // the person has to authenticate again
	Select bool  // the person is to choose an account
	MaxAge int64 // seconds since the person authenticated; 0: no matter
}

// code is an authorization code (RFC 6749 §4.1.2), sealed for its application.
type code struct {
	ID        string         `json:"id"`
	Session   []byte         `json:"s"` // hash of its cookie
	Redirect  []byte         `json:"r"` // SHA-256 of the redirect URI that got it
	Challenge string         `json:"c"` // S256 (RFC 7636 §4.2)
	Nonce     string         `json:"n,omitempty"`
	Scopes    []string       `json:"p"`
	Expires   directory.Time `json:"exp"`
}

// Authorize answers an authorization request of a browser with this session cookie. Errors: *authserver.Error, with Redirect where the
// application may be told; KindUnavailable.
func (s *Service) Authorize(ctx context.Context, session string, values url.Values) (Next, error) {
	next, err := s.authorize(ctx, session, values)
	s.countNext("authorize", next, err)
	return next, err
}

func (s *Service) authorize(ctx context.Context, session string, values url.Values) (Next, error) {
	if fault := authserver.Once(values); fault != nil {
		return Next{}, fault
	}
	id, redirect := directory.ApplicationID(values.Get("client_id")), values.Get("redirect_uri")
	view, err := s.registered(ctx, id, redirect)
	if err != nil {
		return Next{}, err
	}
	q, fault := s.read(view, values)
	if fault != nil {
		return Next{}, s.toApplication(q, fault)
	}
	if q.expected, err = s.readExpected(ctx, values); err != nil {
		return Next{}, s.unavailable(q, err)
	}
	if q.demand() != (Demand{}) {
		// Only a session newer than the request can answer it, and this node may not know the newest yet.
		confirmed, err := s.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return Next{}, s.unavailable(q, err)
		}
		q.Seq = confirmed.Seq()
	}
	return s.decide(ctx, q, session)
}

// unavailable sends the error to the application if the request is silent, and otherwise shows it to the person.
func (s *Service) unavailable(q *request, err error) error {
	if q.Silent {
		return s.toApplication(q, authserver.Refuse(authserver.CodeUnavailable, "try again in a moment; nobody was signed out"))
	}
	return err
}

// ErrRequest says that a request that was kept cannot be read, and that the person has to begin at the application.
var ErrRequest = authserver.Refuse(authserver.CodeInvalidRequest, "the address that brought you here is incomplete, or very old")

// Resume continues the request that Authorize returned after the person has signed in. After RequestLife the application has
// most likely forgotten the request, and the person is sent back to start again if the application says where. Errors: those of
// Authorize, and ErrRequest.
func (s *Service) Resume(ctx context.Context, session, kept string) (Next, error) {
	next, err := s.resume(ctx, session, kept)
	s.countNext("resume", next, err)
	return next, err
}

func (s *Service) resume(ctx context.Context, session, kept string) (Next, error) {
	q, err := s.recall(ctx, kept)
	if err != nil {
		return Next{}, err
	}
	q.resumed = true
	next, err := s.decide(ctx, q, session)
	if err != nil || next.Location == "" || s.now() < q.Expires || q.demand() != (Demand{}) {
		return next, err
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return Next{}, err
	}
	if application, ok := view.Application(q.Application); ok && application.InitiateURI != "" {
		next.Location = s.begins(application)
	}
	return next, nil
}

// Abandon gives up a request that was kept, because its person cannot or will not sign in. It gives an error always: those of
// Resume, one of which tells the application.
func (s *Service) Abandon(ctx context.Context, kept string) error {
	q, err := s.recall(ctx, kept)
	if err == nil {
		err = s.toApplication(q, authserver.Refuse(authserver.CodeAccessDenied, "the person went back without signing in"))
	}
	s.countNext("abandon", Next{}, err)
	return err
}

// Kept says of which application a request that was kept is, and what the sign-in for it has to be. Of one that cannot be read it
// says nothing: Resume refuses it.
func (s *Service) Kept(kept string) (directory.ApplicationID, Demand) {
	q, err := s.reopen(kept)
	if err != nil {
		return "", Demand{}
	}
	return q.Application, q.demand()
}

func (s *Service) reopen(kept string) (*request, error) {
	q := new(request)
	if err := openText(s.requests, kept, "", q); err != nil {
		return nil, ErrRequest
	}
	return q, nil
}

// recall opens a request that was kept, if its application still has that redirect URI.
func (s *Service) recall(ctx context.Context, kept string) (*request, error) {
	q, err := s.reopen(kept)
	if err != nil {
		return nil, err
	}
	if _, err := s.registered(ctx, q.Application, q.Redirect); err != nil {
		return nil, err
	}
	return q, nil
}

// registered returns a view in which the application has this redirect URI.
func (s *Service) registered(ctx context.Context, id directory.ApplicationID, redirect string) (*state.View, error) {
	var fault *authserver.Error
	view, ok, err := s.find(ctx, func(view *state.View) bool {
		fault = register(view, id, redirect)
		return fault == nil
	})
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, fault
	}
	return view, nil
}

// decide returns a code, an error for the application, a request to sign in, or the question who goes on.
func (s *Service) decide(ctx context.Context, q *request, session string) (Next, error) {
	who, err := s.Resolve(ctx, session)
	nobody := directory.KindOf(err) == directory.KindUnauthenticated
	if err != nil && !nobody {
		return Next{}, s.unavailable(q, err)
	}
	view, err := s.Viewer.View(ctx, state.Local())
	switch {
	case err != nil:
		return Next{}, s.unavailable(q, err)
	case nobody && q.resumed: // a page, or a browser that loses its session would go to the identity provider for ever
		return s.signIn(q, Entrance{Hint: q.Hint, Unknown: q.Unknown})
	case nobody:
		return s.signIn(q, q.entrance(view))
	case !q.expects(who):
		return s.ask(q, view, who)
	}
	if why := who.shutOut(); why != "" {
		return Next{}, s.toApplication(q, authserver.Refuse(authserver.CodeAccessDenied, "%s", why))
	}
	if !q.suits(who) {
		return s.another(q, who.Session, q.entranceAgain(view, who))
	}
	location, err := s.issue(q, who)
	return Next{Location: location}, err
}

// another asks for a new sign-in if the current session does not meet the request. If the person has already signed in for this
// request, another sign-in would not help, and the application gets an error. There is one exception: if only the time of
// authentication is missing, the identity provider may be one that never sends it. It is then told to authenticate the person
// now.
func (s *Service) another(q *request, session *directory.Session, entrance Entrance) (Next, error) {
	untold := q.MaxAge > 0 && !q.Again && knownAuthTime(session) == 0
	switch {
	case untold:
		q.Again, q.Seq = true, session.Seq
	case q.opened(session):
		return Next{}, s.toApplication(q, authserver.Refuse(authserver.CodeLoginRequired,
			"the person who signed in was not asked to authenticate again, or is not the one that was meant"))
	}
	return s.signIn(q, entrance)
}

// signIn asks the person to sign in.
func (s *Service) signIn(q *request, entrance Entrance) (Next, error) {
	if q.Silent {
		return Next{}, s.toApplication(q, authserver.Refuse(authserver.CodeLoginRequired, "nobody is signed in in this browser, or not recently enough"))
	}
	kept, err := s.keep(q)
	return Next{Request: kept, Entrance: entrance}, err
}

// keep seals a request for its way through the browser.
func (s *Service) keep(q *request) (string, error) {
	kept, err := sealText(s.requests, q, "")
	if err != nil {
		return "", err
	}
	if len(kept) > maxKept {
		return "", s.toApplication(q, authserver.Refuse(authserver.CodeInvalidRequest, "the request is too large: shorten state"))
	}
	return kept, nil
}

// maxKept leaves room for the name of a cookie, and for the rest of an address.
const maxKept = maxSealed - 300

// issue makes the code.
func (s *Service) issue(q *request, who Who) (string, error) {
	sum := sha256.Sum256([]byte(q.Redirect))
	text, err := sealText(s.codes, code{
		ID: s.NewID(), Session: who.Session.Hash[:], Redirect: sum[:], Challenge: q.Challenge, Nonce: q.Nonce, Scopes: q.Scopes,
		Expires: s.after(CodeLife),
	}, string(q.Application))
	if err != nil {
		return "", err
	}
	return s.answer(q, url.Values{"code": {text}}), nil
}

func (s *Service) countNext(request string, next Next, err error) {
	outcome := authserver.Outcome(err)
	if err == nil && next.Location == "" {
		outcome = "sign_in"
	}
	s.outcomes.WithLabelValues(request, outcome).Inc()
}
