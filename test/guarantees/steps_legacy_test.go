package guarantees

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

const legacyEntityID = "urn:example:earlier-system"

// legacyURL returns an address of the earlier system.
func (w *world) legacyURL(path string) string { return w.receiver.URL + "/earlier/" + path }

// forward follows the rules of a forwarder in docs/reference/legacy-values.md.
func (w *world) forward(request *http.Request) *http.Response {
	address, query, _ := strings.Cut(request.URL.String(), "?")
	marker, recorder := cmp.Or(request.URL.Query().Get("state"), w.relayState)+".", httptest.NewRecorder()
	for _, r := range w.regions {
		for _, c := range w.connectionsIn(r) {
			switch {
			case address == w.legacyURL("acs") && marker == "dom."+r.ID+"."+c.id()+".":
				http.Redirect(recorder, request, r.URL+"/saml/"+c.id()+"/acs", http.StatusTemporaryRedirect)
			case address == legacyOf(c)["redirect_uri"] && strings.HasPrefix(marker, "dom."+r.ID+"."):
				http.Redirect(recorder, request, c.getString("redirect_uri")+"?"+query, http.StatusTemporaryRedirect)
			default:
				continue
			}
			return recorder.Result()
		}
	}
	http.NotFound(recorder, request)
	return recorder.Result()
}

func (p *providers) samlProviderOf(connection object) *samltest.Provider {
	return p.samlProviders[slices.IndexFunc(p.samlProviders[:], func(provider *samltest.Provider) bool {
		return provider.Settings().EntityID == connection.getObject("saml")["entity_id"]
	})]
}

func (sc *stepContext) pickLegacyValues(connection object) object {
	if !usesSAML(connection) {
		return object{"redirect_uri": sc.legacyURL(pick(sc, "callback", "callback", "callback", "other-callback"))}
	}
	values := object{
		"entity_id": pick(sc, legacyEntityID, legacyEntityID, legacyEntityID, ""),
		"acs_url":   pick(sc, sc.legacyURL("acs"), sc.legacyURL("acs"), sc.legacyURL("acs"), ""),
	}
	if key := samltest.OtherKey(); sc.randomBool(35) {
		private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)})
		values["key"] = string(private) + saml.EncodeCertificate(string(key.Certificate))
	}
	return values
}

// updateLegacy sends a patch for a connection's legacy values. The operator's patch must succeed unless they would conflict.
func (sc *stepContext) updateLegacy(connection, patch object) {
	got := sc.withExplicitChoices(connection.id()+":legacy").runOperation(do.UpdateLegacy.Spec, patch, connection.id())
	switch {
	case sc.actor != operator:
	case got.status == http.StatusConflict && sc.areLegacyValuesTaken(sc.region, connection, patch):
		sc.succeeded["rejection of conflicting legacy values"]++
	default:
		sc.requireSuccess(got)
	}
}

// keepLegacyValues gives a connection legacy values, and signs a person in.
func (sc *stepContext) keepLegacyValues(useSAML, shareRedirect bool) {
	connection := sc.pickConnection()
	if useSAML && sc.mayUseSAML(nil) {
		sc.switchToSAML(connection)
	}
	if existing := sc.now.filterResources("connection", usesSAML); useSAML && len(existing) > 0 {
		connection = existing[0]
	} else if shareRedirect && !usesSAML(connection) && connection.getBool("enabled") && !connection.getBool("shared_redirect") {
		sc.requestAndActivate(connection, object{"shared_redirect": true})
	}
	if connection = sc.now.findResource("connection", connection.id()); connection == nil {
		return
	}
	sc.newSubstep().updateLegacy(connection, sc.pickLegacyValues(connection))
	if i := slices.IndexFunc(sc.people, func(p *person) bool { return p.employed && sc.now.serves(connection, p.mailbox.domain) }); i >= 0 {
		sc.newSubstep().signIn(sc.people[i])
	}
}

// shareLegacyValues gives both organizations legacy values. Each then gets a response of the other's identity provider.
func (sc *stepContext) shareLegacyValues() {
	useSAML, shareRedirect := sc.randomBool(50), sc.randomBool(70)
	var both []*stepContext
	for _, o := range sc.organizations {
		if s := (&stepContext{world: sc.world, organization: o, rng: sc.rng}); !o.deleted {
			s.checkUnchanged(o)
			s.keepLegacyValues(useSAML, shareRedirect)
			both = append(both, s)
		}
	}
	if len(both) < 2 || both[0].region != both[1].region {
		return
	}
	for i, s := range both {
		for _, foreign := range both[1-i].now.filterResources("connection", hasLegacyValues) {
			if len(s.now.filterResources("connection", func(c object) bool {
				return legacyURLOf(c) != "" && legacyURLOf(c) == legacyURLOf(foreign)
			})) > 0 {
				sc.succeeded["legacy values that two organizations share"]++
			}
			if legacyOf(foreign).getString("entity_id") != "" {
				s.newSubstep().presentForeignResponse(foreign)
			}
		}
	}
}

// presentForeignResponse answers a SAML request with the response that another organization's connection would get. Apart from
// its issuer or its audience, the response is valid for this organization.
func (sc *stepContext) presentForeignResponse(foreign object) {
	browser, p := oidctest.NewBrowser(sc.world), sc.pickPerson()
	started := sc.postForm(browser, "/login/start", url.Values{"email": {p.email()}, "return_to": {"/"}, "another": {"login"}})
	location := must(url.Parse(started.Header.Get("Location")))
	connection := sc.findAddressedConnection(location)
	if !usesSAML(connection) {
		return
	}
	request := must(samltest.ParseRequest(location.Query(), false))
	request.Issuer = legacyOf(foreign).getString("entity_id")
	r := sc.samlProviderOf(foreign).NewResponse(request)
	r.NameID, r.NameIDFormat = p.email(), samltest.FormatEmail
	attempt := &signInAttempt{person: p}
	sc.withActor(&actor{name: "browser", browser: browser}).sendAndCheck("foreign response",
		fmt.Sprint("the other organization's provider answers for ", p), nil, func() response {
			readResponse(sc.postForm(browser, "/saml/"+connection.id()+"/acs", url.Values{"SAMLResponse": {r.Encode()}}), nil)
			outcome := sc.readOutcome(browser, attempt)
			if attempt.user != "" {
				sc.fail(isolation, "an organization received another's user", "%s", mustEncodeJSON(foreign))
			}
			return outcome
		})
	if attempt.reason() == "saml_issuer" || attempt.reason() == "saml_audience" {
		sc.succeeded["refusal of another organization's response"]++
	}
}

// isHeldByConnections reports whether a connection prevents a move that has consent, and checks that the product says so before the
// freeze. A legacy key must be retired first.
func (sc *stepContext) isHeldByConnections(to *region) bool {
	for _, connection := range sc.now.filterResources("connection", hasLegacyKey) {
		if got := sc.send(sc.region, operator, http.MethodPost, operationPath(do.CreateArchive.Spec, sc.id), object{}); got.isSuccess() {
			sc.fail(isolation, "a legacy key left the region", "%s", connection.id())
		}
		if sc.randomBool(40) {
			return true
		}
		sc.updateLegacy(connection, object{"retire_key": true})
	}
	if !sc.wouldConflictIn(to) {
		return false
	}
	index := sc.uploadArchive(sc.runAsOperator(sc.region, do.CreateArchive.Spec, object{}, sc.id), to)
	if got := sc.send(to, operator, http.MethodPost, do.ImportArchive.Spec.Path, object{"index": index}); got.status != http.StatusConflict {
		sc.fail(isolation, "a region accepts an archive with a conflicting connection", "%d %s", got.status, got.body)
	}
	sc.runAsOperator(to, do.DeleteArchiveParts.Spec, nil, sc.id)
	return true
}

// removeAndRestoreLegacyValues removes legacy values after a backup, sometimes with their connection. Often a restore then selects them.
func (sc *stepContext) removeAndRestoreLegacyValues() {
	connection := pick(sc, sc.now.filterResources("connection", hasLegacyValues)...)
	if connection == nil {
		return
	}
	sc.takeBackup()
	backup := sc.backups[len(sc.backups)-1]
	if sc.randomBool(40) {
		sc.newSubstep().runOperation(do.DeleteConnection.Spec, nil, connection.id())
		sc.previewAndRestore(object{"backup": backup}, nil)
	} else {
		sc.newSubstep().updateLegacy(connection, object{"entity_id": "", "acs_url": "", "redirect_uri": "", "retire_key": true})
	}
	if also := []string{connection.id() + ":legacy", connection.id() + ":legacy_key"}; sc.randomBool(60) {
		sc.previewAndRestore(object{"backup": backup, "also": also}, also)
	}
}

func (sc *stepContext) countIfLegacy(operation string) {
	if len(sc.now.filterResources("connection", hasLegacyValues)) > 0 {
		sc.succeeded[operation]++
	}
}

func (w *world) countLegacySignIn(connection object) {
	switch values := legacyOf(connection); {
	case values.getString("acs_url") != "":
		w.succeeded["forwarded SAML sign-in"]++
	case values.getString("redirect_uri") == "":
	case connection.getBool("shared_redirect"):
		w.succeeded["forwarded sign-in at a shared redirect URI"]++
	default:
		w.succeeded["forwarded sign-in at an own redirect URI"]++
	}
	if hasLegacyKey(connection) {
		w.succeeded["sign-in with a legacy key"]++
	}
}

// legacySteps lists the steps for connections that keep the values of an earlier system.
var legacySteps = []stepKind{
	{3, func(sc *stepContext) { sc.keepLegacyValues(sc.randomBool(20), sc.randomBool(40)) }},
	{3, (*stepContext).shareLegacyValues},
	{2, (*stepContext).removeAndRestoreLegacyValues},
}
