package apps_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

const (
	acme       directory.OrganizationID = "acme"
	rosa       directory.ResourceID     = "rosa"
	connection directory.ConnectionID   = "connection"
	idp                                 = "https://idp.example"

	billing        directory.ApplicationID = "billing" // confidential client
	spa            directory.ApplicationID = "spa"     // public client
	callback                               = "https://billing.example/callback?tenant=1"
	spaRedirectURI                         = "https://spa.example/"
	postLogoutURI                          = "https://billing.example/bye"
	secret                                 = "s3cret/with+odd characters"
	issuer                                 = "https://eu.example.com/oidc"

	verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk" // RFC 7636 appendix B
	s256     = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// harness is a Service backed by a test ledger with one organization and two applications.
type harness struct {
	*apps.Service
	*fsmtest.Ledger
	t           testing.TB
	ring        *seal.Keyring
	sessionIdle time.Duration // idle timeout of new sessions
}

func testIdentity() state.Identity { return state.Identity{Region: "eu", Cluster: "cluster-1"} }

func newHarness(t testing.TB) *harness {
	h := &harness{t: t, Ledger: fsmtest.New(t, testIdentity(), levels.Max), ring: seal.GenerateKeyring()}
	h.Service = h.newNode(h.ring)
	h.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, RootEmail: "root@acme.example",
		Profile: directory.ProfileInterop, BreakGlass: []string{"fire@acme.example"},
	}})
	h.MustApply(acme, &command.PutConnection{
		ID: connection, Issuer: idp, ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		Enabled:            true,
	})
	h.addUser(rosa, "rosa@acme.example", "rosa@other.example")
	h.addSigningKey()
	h.registerApplication(billing, seal.HashToken(secret), callback, "https://billing.example/other")
	h.registerApplication(spa, directory.Hash{}, spaRedirectURI)
	return h
}

// newNode returns another Service for the same region.
func (h *harness) newNode(ring *seal.Keyring) *apps.Service {
	return apps.New(apps.Deps{
		Proposer: h, Viewer: h, Keyring: ring, Identity: testIdentity(), NewID: seal.NewID, Now: h.Now,
		Resolve: h.resolveSession,
		Touch:   h.touchSession,
		HTTP:    http.DefaultClient,
		Region:  directory.Region{ID: "eu", URL: "https://eu.example.com", LoginURL: "https://Login.eu.example.com:443/login"},
	})
}

// resolveSession stands in for the sign-in service's session lookup.
func (h *harness) resolveSession(ctx context.Context, cookie string) (apps.Principal, error) {
	view, err := h.View(ctx, state.Local())
	if err != nil {
		return apps.Principal{}, err
	}
	session, ok := view.Session(seal.HashToken(cookie))
	if !ok || session.Expired(directory.Time(h.Now().UnixMicro())) {
		return apps.Principal{}, directory.Errorf(directory.KindUnauthenticated, "", "not signed in")
	}
	o, _ := view.Organization(session.Organization)
	user, _ := o.UserByNumber(session.UserNumber)
	return apps.Principal{User: user, Organization: o.Record(), Session: session}, nil
}

// touchSession stands in for the sign-in service's activity tracking, but writes immediately.
func (h *harness) touchSession(session *directory.Session) {
	if now := directory.Time(h.Now().UnixMicro()); session.ShouldUpdateLastUsed(now) {
		h.MustApply("", &command.TouchSessions{Uses: []command.SessionUse{{Hash: session.Hash, At: now}}})
	}
}

// Now returns the ledger's time. Without this method, h.Now would be ambiguous, because the embedded Ledger and Service
// both define Now.
func (h *harness) Now() time.Time { return h.Ledger.Now() }

func (h *harness) addUser(id directory.ResourceID, emails ...string) {
	h.t.Helper()
	h.MustApply(acme, &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: string(id), UserNameKey: string(id), DisplayName: "Rosa Díaz, 100%", Emails: emails,
		Attributes: "{}",
	}})
}

func (h *harness) deactivateUser(id directory.ResourceID) {
	h.t.Helper()
	o, _ := h.FSM.View().Organization(acme)
	user, _ := o.User(id)
	h.MustApply(acme, &command.ReplaceUser{ID: id, ExpectVersion: user.Version, UserFields: command.UserFields{
		UserName: user.UserName, UserNameKey: user.UserNameKey, Attributes: "{}",
	}})
}

func (h *harness) addGroup(id directory.ResourceID, name string, members ...directory.ResourceID) {
	h.t.Helper()
	h.MustApply(acme, &command.CreateGroup{
		ID: id, Source: directory.SourceSCIM, Members: members,
		GroupFields: command.GroupFields{
			DisplayName: name, DisplayNameKey: directory.Fold(name), Attributes: "{}",
		},
	})
}

func (h *harness) registerApplication(id directory.ApplicationID, hash directory.Hash, uris ...string) {
	h.t.Helper()
	h.putApplication(&command.PutApplication{
		ID:         id,
		SecretHash: hash,
		ApplicationFields: directory.ApplicationFields{
			Name: "The " + string(id), RedirectURIs: uris, LogoutURIs: []string{postLogoutURI},
		},
	})
}

// putApplication creates or replaces an application.
func (h *harness) putApplication(p *command.PutApplication) {
	h.t.Helper()
	if old, ok := h.FSM.View().Application(p.ID); ok {
		p.ExpectVersion = old.Version
	}
	h.MustApply("", p)
}

// updateApplication applies change to an application's settings.
func (h *harness) updateApplication(id directory.ApplicationID, change func(*directory.ApplicationFields)) {
	h.t.Helper()
	a, _ := h.FSM.View().Application(id)
	p := &command.PutApplication{ID: id, SecretHash: a.SecretHash, ApplicationFields: a.ApplicationFields}
	change(&p.ApplicationFields)
	h.putApplication(p)
}

// addSigningKey adds an ES256 signing key and returns its ID.
func (h *harness) addSigningKey() string { return h.addSigningKeyFor(directory.KeyIDToken) }

func (h *harness) addSigningKeyFor(use directory.KeyUse) string {
	h.t.Helper()
	private, err := seal.NewSigningKey(use.Algorithm())
	if err != nil {
		h.t.Fatal(err)
	}
	signer, err := seal.ParseSigningKey(private)
	if err != nil {
		h.t.Fatal(err)
	}
	id, expect := seal.NewID(), ""
	if keys := h.FSM.View().SigningKeys(use); len(keys) > 0 {
		expect = keys[len(keys)-1].ID
	}
	public, err := json.Marshal(jose.JSONWebKey{Key: signer.Public(), KeyID: id, Algorithm: use.Algorithm(), Use: "sig"})
	if err != nil {
		h.t.Fatal(err)
	}
	sealed, err := h.ring.Seal(seal.Scope{Region: "eu", Cluster: "cluster-1", Row: id, Field: "signing_key"}, private)
	if err != nil {
		h.t.Fatal(err)
	}
	h.MustApply("", &command.PutSigningKey{ID: id, Use: use, Private: sealed, Public: string(public), Expect: expect})
	return id
}

// signIn opens a session with the given auth_time and returns its cookie. A zero time means that the IdP reported no
// auth_time.
func (h *harness) signIn(id directory.ResourceID, authed time.Time) string {
	h.t.Helper()
	cookie := seal.NewID()
	conn, _ := h.FSM.View().Connection(connection)
	open := &command.OpenSession{
		ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(cookie), User: id, Connection: connection,
		ConnectionVersion: conn.Version, Transaction: seal.HashToken(seal.NewID()),
		TransactionExpiry: directory.Time(h.Now().Add(time.Hour).UnixMicro()),
		Lifetime:          (12 * time.Hour).Microseconds(), Issuer: idp, Subject: "subject of " + string(id),
		Context:        "urn:acr",
		SessionDetails: command.SessionDetails{Methods: []string{"pwd", "mfa"}, Idle: directory.Time(h.sessionIdle.Microseconds())},
	}
	if !authed.IsZero() {
		open.AuthTime = directory.Time(authed.UnixMicro())
	}
	h.MustApply(acme, open)
	return cookie
}

// signInLocally opens a root or break-glass session and returns its cookie.
func (h *harness) signInLocally(email string) string {
	h.t.Helper()
	cookie := seal.NewID()
	h.MustApply(acme, &command.OpenLocalSession{
		ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(cookie), Email: email, User: "root",
		Challenge: seal.HashToken(seal.NewID()), ChallengeExpiry: directory.Time(h.Now().Add(time.Hour).UnixMicro()),
		Lifetime: time.Hour.Microseconds(),
	})
	return cookie
}

func (h *harness) sessionForCookie(cookie string) *directory.Session {
	h.t.Helper()
	session, ok := h.FSM.View().Session(seal.HashToken(cookie))
	if !ok {
		h.t.Fatal("session not found")
	}
	return session
}

// authorizeParams returns a valid authorization request for the billing application. The name-value pairs override its
// parameters. An empty value removes a parameter.
func authorizeParams(pairs ...string) url.Values {
	values := url.Values{
		"response_type": {"code"}, "client_id": {string(billing)}, "redirect_uri": {callback},
		"scope": {"openid profile email"},
		"state": {"a state & more"}, "nonce": {"the nonce"}, "code_challenge": {s256}, "code_challenge_method": {"S256"},
	}
	return overrideParams(values, pairs...)
}

func overrideParams(values url.Values, pairs ...string) url.Values {
	for i := 0; i < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			values.Del(pairs[i])
		}
	}
	return values
}

// mustAuthorize sends an authorization request and returns the code.
func (h *harness) mustAuthorize(cookie string, pairs ...string) string {
	h.t.Helper()
	next, err := h.Authorize(h.t.Context(), cookie, authorizeParams(pairs...))
	if err != nil || next.Location == "" {
		h.t.Fatalf("%+v, %v", next, err)
	}
	code := parseQuery(h.t, next.Location).Get("code")
	if code == "" {
		h.t.Fatalf("no code in %s", next.Location)
	}
	return code
}

func parseQuery(t testing.TB, rawURL string) url.Values {
	t.Helper()
	u, err := url.Parse(rawURL)
	if err != nil {
		t.Fatal(err)
	}
	return u.Query()
}

// codeGrantRequest returns a valid token request for the billing application. The name-value pairs override its
// parameters.
func codeGrantRequest(code string, pairs ...string) authserver.Request {
	return authserver.Request{Form: overrideParams(url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {callback}, "code_verifier": {verifier},
		"client_id": {string(billing)}, "client_secret": {secret},
	}, pairs...)}
}

func (h *harness) obtainTokens(cookie string) apps.Tokens {
	h.t.Helper()
	tokens, err := h.IssueTokens(h.t.Context(), codeGrantRequest(h.mustAuthorize(cookie)))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

// verifyJWT verifies a token against the published keys and returns its typ header and its claims.
func (h *harness) verifyJWT(text string) (typ string, claims map[string]any) {
	h.t.Helper()
	set, err := h.KeySet(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	raw, _ := json.Marshal(set)
	var keys jose.JSONWebKeySet
	if err := json.Unmarshal(raw, &keys); err != nil {
		h.t.Fatal(err)
	}
	token, err := jose.ParseSignedCompact(text, []jose.SignatureAlgorithm{jose.ES256, jose.RS256})
	if err != nil {
		h.t.Fatal(err)
	}
	payload, err := token.Verify(keys)
	if err != nil {
		h.t.Fatal(err)
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		h.t.Fatal(err)
	}
	typ, _ = token.Signatures[0].Protected.ExtraHeaders[jose.HeaderType].(string)
	return typ, claims
}

func accessTokenHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}
