package guarantees

import (
	"bytes"
	"encoding/base64"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

// An actor is a caller, together with its permissions as documented in docs/reference/api.md.
type actor struct {
	name    string
	token   string
	browser *oidctest.Browser // used instead of token if not nil
	// organization is the only organization that the actor may access. If it is nil, the actor may access all
	// organizations.
	organization *organization

	user string   // ID of the signed-in user, or of the holder of a key or setup link; empty for the operator
	keys []string // IDs of the API keys that created this one, and its own

	mayChangeOwners bool // may create, change and remove owners
	mayConsent      bool // may consent to a move
}

var operator = &actor{name: "operator", token: servicestest.OperatorToken, mayChangeOwners: true}

// credential is a SCIM token, an API key or a setup link.
type credential struct {
	kind, id  string
	isAdopted bool
	isSpent   bool   // a SCIM credential is newer than this setup link
	path      string // where a setup link is opened
	actor
}

func (o *organization) addCredential(c *credential) *credential {
	c.organization = o
	o.credentials = append(o.credentials, c)
	return c
}

// findOrCreateCredential returns an actor that uses the newest valid credential with the given name. It creates the
// credential if necessary, and returns nil if that fails.
func (sc *stepContext) findOrCreateCredential(name string, create func(*stepContext) *credential) *actor {
	for _, c := range slices.Backward(sc.credentials) {
		if c.name == name && sc.now.findResource(c.kind, c.id) != nil && sc.now.hasRole(c.user, "owner") && !sc.returned[c.user] {
			return &c.actor
		}
	}
	if c := create(sc.newSubstep().withActor(operator)); c != nil {
		return &c.actor
	}
	return nil
}

// newSubstep returns a stepContext for a setup request that the current step needs. The setup request does not inherit
// the step's actor or its pending action.
func (sc *stepContext) newSubstep() *stepContext {
	return &stepContext{world: sc.world, organization: sc.organization, rng: sc.rng}
}

// chooseActor returns a random actor, usually one that is allowed to run the operation. If necessary, chooseActor signs
// in a user or creates a credential.
func (sc *stepContext) chooseActor(row api.Spec) *actor {
	if sc.deleted || sc.randomBool(30) || row.MinAuthority == api.Operator && sc.randomBool(85) {
		return operator
	}
	var chosen *actor
	switch roll := sc.rng.IntN(100); {
	case roll < 4:
		foreign := sc.newSubstep()
		foreign.organization = pick(sc, sc.organizations...)
		chosen = foreign.findSignedInActor("owner")
	case roll < 8:
		chosen = sc.findSignedInActor("member")
	case roll < 12:
		chosen = sc.findOrCreateCredential("setup link", (*stepContext).createSetupLink)
	case roll < 15:
		const rights = "people:write owners:write"
		chosen = sc.findOrCreateCredential("key "+rights, func(sc *stepContext) *credential { return sc.createKey(rights) })
	case roll < 35:
		permission := pick(sc, row.Scope, row.Scope, "people:write")
		if subject, _, _ := strings.Cut(permission, ":"); row.MinAuthority != api.Operator && subject != "" {
			chosen = sc.findOrCreateCredential("key "+subject+":write", func(sc *stepContext) *credential {
				return sc.createKey(subject + ":write")
			})
		}
	case roll < 45 || roll < 85 && api.Administrator.AtLeast(row.MinAuthority):
		chosen = sc.findSignedInActor("administrator")
	default:
		chosen = sc.findSignedInActor("owner")
	}
	if chosen == nil {
		return operator
	}
	return chosen
}

// findSignedInActor returns an actor for a signed-in user with the given role, or nil if no such user can sign in.
func (sc *stepContext) findSignedInActor(role string) *actor {
	user := pick(sc, sc.now.filterResources("user", fieldIs("role", role), fieldIsNot("source", "root"))...)
	if user == nil || sc.deleted {
		return nil
	}
	id := user.id()
	if browser := sc.browsers[id]; browser == nil || sc.sessionUser(sc.organization, browser) != id {
		if id = sc.newSubstep().signIn(sc.personOf(user)); id == "" {
			return nil
		}
	}
	role = sc.now.findResource("user", id).getString("role")
	isOwner := role == "owner"
	return &actor{
		name: role + " " + sc.names[id], browser: sc.browsers[id], organization: sc.organization,
		user: id, mayChangeOwners: isOwner, mayConsent: isOwner,
	}
}

// fetchTokens signs a browser in to the application, and returns the token response or nil. The resource may be empty.
func (sc *stepContext) fetchTokens(browser *oidctest.Browser, resource string) object {
	return sc.fetchClientTokens(browser, sc.region.application, "openid profile email", resource)
}

var consentForm = regexp.MustCompile(`<form method="post" action="(/oidc/[^"]+)">\s*<input type="hidden" name="(\w+)" value="([^"]+)"`)

// fetchClientTokens is like fetchTokens for any client. The user consents if asked.
func (sc *stepContext) fetchClientTokens(browser *oidctest.Browser, client, scope, resource string) object {
	// Example PKCE values from RFC 7636.
	const verifier, challenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
	query := url.Values{
		"response_type": {"code"}, "client_id": {client}, "redirect_uri": {sc.receiver.URL + "/callback"},
		"scope": {scope}, "code_challenge": {challenge}, "code_challenge_method": {"S256"},
		"resource": {resource},
	}
	authorized := must(browser.Do(must(http.NewRequestWithContext(sc.t.Context(), http.MethodGet,
		sc.region.URL+"/oidc/authorize?"+query.Encode(), nil))))
	if form := consentForm.FindStringSubmatch(string(readResponse(authorized, nil).body)); form != nil {
		authorized = sc.postForm(browser, form[1], url.Values{form[2]: {form[3]}})
	}
	code := must(url.Parse(authorized.Header.Get("Location"))).Query().Get("code")
	if code == "" {
		return nil
	}
	return sc.requireSuccess(readResponse(sc.postForm(oidctest.NewBrowser(sc.world), "/oidc/token", sc.withClientAssertion(sc.region, url.Values{
		"grant_type": {"authorization_code"}, "code": {code}, "code_verifier": {verifier},
		"client_id": query["client_id"], "redirect_uri": query["redirect_uri"],
	})), nil)).decodeJSON()
}

// fetchClaims signs a browser in to the application, and returns the ID token's payload followed by the userinfo
// response.
func (sc *stepContext) fetchClaims(browser *oidctest.Browser) []byte {
	tokens := sc.fetchTokens(browser, "")
	if tokens == nil {
		return nil
	}
	payload := must(io.ReadAll(base64.NewDecoder(base64.RawURLEncoding,
		strings.NewReader(strings.Split(tokens.getString("id_token"), ".")[1]))))
	userinfo := sc.requireSuccess(sc.send(sc.region, &actor{token: tokens.getString("access_token")}, http.MethodGet,
		"/oidc/userinfo", nil))
	return bytes.Join([][]byte{payload, userinfo.body}, nil)
}
