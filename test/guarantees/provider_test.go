package guarantees

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"

	"domicile/internal/google/googletest"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

// providers holds the identity providers. Each protocol has two, so that one can replace the other. Only the first of each
// sends the same IDs as SCIM.
type providers struct {
	oidcProviders [2]*oidctest.Provider
	samlProviders [2]*samltest.Provider
	samlServers   [2]*httptest.Server
	google        *googleServer      // nil unless the seed uses Google
	clients       map[string]*client // by client ID
}

func (w *world) startProviders(withGoogle bool) {
	if withGoogle {
		w.google = startGoogle(w.clock.Now)
	}
	w.clients = map[string]*client{}
	for i := range w.oidcProviders {
		w.oidcProviders[i] = must(oidctest.New(oidctest.Config{Now: w.clock.Now}))
		w.samlProviders[i] = samltest.NewProvider(fmt.Sprint("urn:example:idp:", i))
		w.samlServers[i] = httptest.NewServer(w.samlProviders[i])
		w.samlProviders[i].Change(func(s *samltest.Settings) { s.URL, s.Now = w.samlServers[i].URL, w.clock.Now })
	}
}

func (p *providers) closeProviders() {
	if p.google != nil {
		p.google.close()
	}
	for i := range p.oidcProviders {
		p.oidcProviders[i].Close()
		p.samlServers[i].Close()
	}
}

func (p *providers) isProviderURL(address string) bool {
	for i := range p.oidcProviders {
		if strings.HasPrefix(address, p.oidcProviders[i].Issuer()+"/") || strings.HasPrefix(address, p.samlServers[i].URL+"/") {
			return true
		}
	}
	return p.google.serves(address)
}

// A nameFunc selects one of a person's names or IDs.
type nameFunc func(*person) string

func noName(*person) string { return "" }

// A client is an application at an OpenID provider, and the way in which the provider describes people to it.
type client struct {
	oidctest.Client
	isAtGoogle bool // the remaining fields do not apply
	provider   int
	pairwise   bool // each client gets different subjects
	unverified bool // the provider does not verify addresses
	userName   nameFunc
}

// newConnectionBody registers a new client, and returns the request body for creating a connection with it.
func (sc *stepContext) newConnectionBody(domain string, justInTime bool) object {
	if sc.workspace != nil && sc.randomBool(75) {
		return sc.newGoogleConnectionBody(domain, justInTime)
	}
	sc.unique++
	c := &client{
		Client:   oidctest.Client{ID: fmt.Sprint("client-", sc.unique)},
		provider: pick(sc, 0, 0, 0, 1), pairwise: sc.randomBool(15), unverified: sc.randomBool(4),
		userName: pick(sc, noName, (*person).email, (*person).loginName, (*person).loginName),
	}
	sc.clients[c.ID] = c
	sc.setClientSecret(c.ID, fmt.Sprint("secret-", sc.unique))
	return object{
		"issuer": sc.oidcProviders[c.provider].Issuer(), "client_id": c.ID, "client_secret": c.Secret,
		"auth_method": "client_secret_basic", "domains": []string{domain}, "just_in_time": justInTime,
	}
}

func (p *providers) setClientSecret(id, secret string) {
	c := p.clients[id]
	if c == nil {
		return
	}
	if c.Secret = secret; c.isAtGoogle {
		p.google.SetClient(c.ID, c.Secret, c.RedirectURIs...)
	} else {
		p.oidcProviders[c.provider].SetClient(c.Client)
	}
}

const (
	formatUnspecified = "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified"
	// The product recognizes usualIDAttribute by itself. It reads customIDAttribute only if a connection names it.
	usualIDAttribute  = "http://schemas.microsoft.com/identity/claims/objectidentifier"
	customIDAttribute = "uid"
)

// A samlFormat is a way in which a SAML provider describes people.
type samlFormat struct {
	format     string
	nameID     nameFunc
	sendsID    bool // in usualIDAttribute
	omitsEmail bool
}

var samlFormats = []samlFormat{
	{format: samltest.FormatPersistent, nameID: (*person).accountID},
	{format: samltest.FormatPersistent, nameID: (*person).accountNumber},
	{format: samltest.FormatEmail, nameID: (*person).email},
	{format: samltest.FormatEmail, nameID: (*person).email, omitsEmail: true},
	{format: samltest.FormatEmail, nameID: (*person).email, sendsID: true},
	{format: formatUnspecified, nameID: (*person).loginName},
	{format: formatUnspecified, nameID: (*person).loginName, omitsEmail: true},
	{format: formatUnspecified, nameID: (*person).accountNumber},
	{format: samltest.FormatTransient, nameID: func(*person) string { return "_transient" }, sendsID: true},
}

// An assertion is what an identity provider says about a person at a sign-in.
type assertion struct {
	since      string // when the connection was created; a new SAML connection may have the ID of a deleted one
	connection string
	provider   string // see providerOf
	issuer     string
	// ids holds the permanent IDs by claim or attribute, and idSource names the best of them.
	ids               map[string]string
	idSource          string
	nameID            string // a NameID that can be given to someone else
	userName          string
	address           string // empty unless it is verified
	displayName       string
	unverifiedAddress string // matches no user, but can speak against a name
	groups            []string
}

func (a *assertion) String() string {
	return fmt.Sprintf("ID %q, name %q, address %q", a.ids[a.idSource], a.userName, a.address)
}

// externalID returns the ID that can be compared with SCIM's externalId.
func (a *assertion) externalID() string {
	if a.idSource == "NameID" && len(a.ids[a.idSource]) < 16 {
		return ""
	}
	return a.ids[a.idSource]
}

// providerOf returns the settings that select a connection's identity provider and its application there.
func providerOf(connection object) string {
	return connection.getString("issuer") + connection.getString("client_id") + connection.getObject("saml").getString("entity_id")
}

func issuerOf(connection object) string {
	return connection.getString("issuer") + connection.getObject("saml").getString("entity_id")
}

// lookUpAccount returns what an owner can find out about a person's account before it signs in: its ID, or else its NameID.
func (sc *stepContext) lookUpAccount(connection object, p *person) *assertion {
	a := &assertion{connection: connection.id(), provider: providerOf(connection), issuer: issuerOf(connection)}
	if c := sc.clients[connection.getString("client_id")]; c != nil {
		a.idSource, a.ids = "sub", map[string]string{"sub": c.subjectOf(p)}
		return a
	}
	i := slices.Index(sc.samlProviders[:], sc.samlProviderOf(connection))
	if a.idSource = idAttributeOf(connection); a.idSource != "" {
		a.ids = map[string]string{a.idSource: strings.Repeat("other-", i) + p.accountID()}
	} else {
		a.nameID = sc.samlFormats[i].nameID(p)
	}
	return a
}

func (c *client) subjectOf(p *person) string {
	subject := strings.Repeat("other-", c.provider) + p.accountID()
	if c.pairwise {
		return c.ID + "-" + subject
	}
	return subject
}

// idAttributeOf returns the SAML attribute that a connection names as the permanent ID.
func idAttributeOf(connection object) string {
	return connection.getObject("saml").getObject("attributes").getString("id")
}

// authenticate follows a redirect to a connection's identity provider, which signs the person in and sends the browser
// back. It returns what the provider said, and the last response.
func (sc *stepContext) authenticate(browser *oidctest.Browser, to *url.URL, connection object, p *person) (*assertion, response) {
	a := &assertion{connection: connection.id(), provider: providerOf(connection), groups: p.groups}
	a.since, sc.relayState = connection.getString("created_at"), to.Query().Get("RelayState")
	if usesSAML(connection) {
		defer sc.prepareSAMLResponse(a, connection, p)()
	} else {
		defer sc.prepareIDToken(a, to, connection, p)()
	}
	browser.StopAt = func(next *url.URL) bool { return next.Path == "/" }
	last, _, err := browser.SignIn(sc.t.Context(), to.String(), p.email(), googletest.Password)
	return a, readResponse(last, err)
}

// prepareIDToken creates a person's account at an OpenID provider, and returns a function that removes it.
func (sc *stepContext) prepareIDToken(a *assertion, to *url.URL, connection object, p *person) (remove func()) {
	c := sc.clients[to.Query().Get("client_id")]
	if c.isAtGoogle {
		return sc.prepareGoogleSignIn(a, to, p)
	}
	provider, subject := sc.oidcProviders[c.provider], c.subjectOf(p)
	a.issuer, a.ids, a.idSource, a.userName = provider.Issuer(), map[string]string{"sub": subject}, "sub", c.userName(p)
	a.displayName = "Name " + p.marker.String()
	claims := map[string]any{}
	if a.userName != "" {
		claims["preferred_username"] = a.userName
	}
	for _, name := range groupClaims {
		if p.groups != nil {
			claims[name] = p.groups
		}
	}
	if !c.unverified {
		a.address = p.email()
	} else if a.unverifiedAddress = p.email(); a.userName == p.email() {
		a.userName = ""
	}
	sc.addProfileClaims(claims, a, connection, p)
	c.RedirectURIs = to.Query()["redirect_uri"]
	provider.SetClient(c.Client)
	provider.AddUser(oidctest.User{
		Subject: subject, Email: p.email(), EmailVerified: !c.unverified, Name: a.displayName, Password: googletest.Password,
		Claims: claims,
	})
	return func() { provider.RemoveUser(subject) }
}

// prepareSAMLResponse makes a SAML provider sign in a person with a key that the connection trusts. It returns a function
// that ends this, because the product may start another sign-in by itself.
func (sc *stepContext) prepareSAMLResponse(a *assertion, connection object, p *person) (end func()) {
	a.issuer, a.ids = connection.getObject("saml").getString("entity_id"), map[string]string{}
	i := slices.IndexFunc(sc.samlProviders[:], func(p *samltest.Provider) bool { return p.Settings().EntityID == a.issuer })
	f, id := sc.samlFormats[i], strings.Repeat("other-", i)+p.accountID()
	attributes := []samltest.Attribute{{Name: customIDAttribute, Values: []string{id}}}
	switch f.format {
	case samltest.FormatPersistent:
		a.userName, a.idSource, a.ids["NameID"] = f.nameID(p), "NameID", f.nameID(p)
	case samltest.FormatEmail, formatUnspecified:
		a.userName, a.nameID = f.nameID(p), f.nameID(p)
	}
	if f.sendsID {
		attributes = append(attributes, samltest.Attribute{Name: usualIDAttribute, Values: []string{id}})
	}
	if named := idAttributeOf(connection); named != "" || f.sendsID {
		a.idSource = cmp.Or(named, usualIDAttribute)
		a.ids[a.idSource] = id
	}
	if !f.omitsEmail {
		attributes = append(attributes, samltest.Attribute{Name: "email", Values: []string{p.email()}})
	}
	if !f.omitsEmail || f.format == samltest.FormatEmail {
		a.address = p.email()
	}
	for _, name := range groupClaims {
		if p.groups != nil {
			attributes = append(attributes, samltest.Attribute{Name: name, Values: p.groups})
		}
	}
	nameID := f.nameID(p)
	respond := func(_ samltest.Request, r *samltest.Response) {
		r.NameID, r.NameIDFormat, r.Attributes = nameID, f.format, attributes
		if hasLegacyKey(connection) {
			r.EncryptTo, r.SignResponse = must(x509.ParseCertificate(samltest.OtherKey().Certificate)), true
		}
		for _, key := range samlKeys() {
			if slices.Contains(trustedFingerprints(connection), fmt.Sprintf("%x", sha256.Sum256(key.Certificate))) {
				r.Key = key
			}
		}
	}
	sc.samlProviders[i].Change(func(s *samltest.Settings) { s.Respond = respond })
	return func() { sc.samlProviders[i].Change(func(s *samltest.Settings) { s.Respond = nil }) }
}

// A scimMapping says which of a person's values an identity provider sends as userName and externalId.
type scimMapping struct{ userName, externalID nameFunc }

func (sc *stepContext) pickSCIMMapping() scimMapping {
	return scimMapping{
		userName:   pick(sc, (*person).email, (*person).email, (*person).loginName, (*person).loginName, (*person).staffNumber),
		externalID: pick(sc, (*person).accountID, (*person).accountID, (*person).loginName), // Entra ID sends mailNickname.
	}
}

// scimResource returns the person's SCIM resource. Resources of different versions have different titles.
func (p *person) scimResource(mapping scimMapping, version int) object {
	pad := ""
	if version == 3 {
		pad = padding
	}
	emails := []object{{"value": pad + p.email(), "primary": true}}
	for _, alias := range p.aliases {
		if alias != p.mailbox {
			emails = append(emails, object{"value": alias.String()})
		}
	}
	own := p.marker.String()
	return object{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User", schemaURN}, "userName": mapping.userName(p) + pad,
		"externalId": mapping.externalID(p), "displayName": "Name " + own, "emails": emails, "active": true,
		"title": fmt.Sprint("title.", own, version), schemaURN: object{"a0": "a0." + own},
	}
}

// padding is the white space around some names and addresses. It must make no difference.
const padding = "\u00a0"
