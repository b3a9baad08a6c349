package guarantees

import (
	"path"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

// samlKeys returns the keys with which the SAML identity provider can sign.
func samlKeys() []*samltest.Key { return []*samltest.Key{samltest.DefaultKey(), samltest.OtherKey()} }

var usesSAML = fieldIs("protocol", "saml")

// trustedFingerprints returns the fingerprints of the certificates that a connection trusts.
func trustedFingerprints(connection object) (all []string) {
	for _, certificate := range connection.getObjects("saml_certificates") {
		all = append(all, certificate.getString("fingerprint"))
	}
	return all
}

func (sc *stepContext) pickSAMLProvider() object {
	i := pick(sc, 0, 0, 1)
	return pick(sc, object{"metadata": string(sc.samlProviders[i].Metadata())},
		object{"metadata_url": sc.samlServers[i].URL + samltest.PathMetadata})
}

// mayUseSAML reports whether no other connection uses SAML. An organization has few, because generating a key is slow.
func (sc *stepContext) mayUseSAML(connection object) bool {
	return len(sc.now.filterResources("connection", usesSAML, fieldIsNot("id", connection.id()))) == 0
}

func (sc *stepContext) switchToSAML(connection object) {
	if sc.requestAndActivate(connection, sc.pickProvider(true), providerChoices(connection)...) {
		sc.succeeded["switch to SAML"]++
	}
}

// createConnection creates a connection without a request.
func (sc *stepContext) createConnection(body object) {
	// The new connection may get the ID of a deleted one, which may have been disabled.
	id := path.Base(sc.runAsOperator(sc.region, do.GetSAMLSetup.Spec, nil, sc.id).decodeJSON().getString("entity_id"))
	s := sc.newSubstep()
	if body["saml"] != nil {
		s.withExplicitChoices(id)
	}
	created := s.runOperation(do.CreateConnection.Spec, body)
	switch {
	case !created.isSuccess():
	case body["saml"] == nil:
		sc.recordNewSecret(created.decodeJSON().id(), body.getString("client_secret"))
	case created.decodeJSON().id() != id:
		sc.fail(previews, "a SAML connection does not have the announced entity ID", "%s", created.body)
	default:
		sc.succeeded["new SAML connection"]++
	}
}

func (sc *stepContext) updateCertificates(connection object) {
	var certificates string
	for _, key := range pick(sc, samlKeys()[:1], samlKeys()[1:], samlKeys()[1:], samlKeys()) {
		certificates += saml.EncodeCertificate(string(key.Certificate))
	}
	sc.newSubstep().withExplicitChoices(connection.id()+":saml").runOperation(do.UpdateSAMLMetadata.Spec,
		pick(sc, object{"certificates": certificates}, object{"certificates": certificates, "keep_certificates": true},
			object{"remove_kept": true}, object{}), connection.id())
}

func (sc *stepContext) replaceSAMLKey(connection object) {
	sc.withExplicitChoices(connection.id()+":client_secret").runOperation(do.RotateSAMLKey.Spec, nil, connection.id())
	if sc.randomBool(70) {
		sc.runOperation(do.DropPreviousSecret.Spec, nil, connection.id())
	}
}

// changeSAMLConnection changes the organization's SAML connection or its provider, and signs a person in. If there is no such
// connection, it sets one up first.
func (sc *stepContext) changeSAMLConnection() {
	if sc.mayUseSAML(nil) {
		sc.switchToSAML(sc.pickConnection())
	}
	connection := pick(sc, sc.now.filterResources("connection", usesSAML)...)
	if connection == nil {
		return
	}
	switch roll := sc.rng.IntN(100); {
	case roll < 20:
		sc.updateCertificates(connection)
	case roll < 40:
		request := sc.saveRequest(connection, object{"saml": object{"attributes": object{"name": pick(sc, "cn", "fullName")}}})
		sc.updateCertificates(connection)
		sc.activateRequest(request)
	case roll < 50:
		sc.replaceSAMLKey(connection)
	case roll < 70:
		sc.requestAndActivate(connection, object{"saml": object{"attributes": object{"id": pick(sc, customIDAttribute, "")}}})
	default:
		sc.samlFormats = [2]samlFormat{pick(sc, samlFormats...), pick(sc, samlFormats...)}
		sc.note("the SAML providers send other NameIDs and attributes")
	}
	sc.signInWithGroups()
}

// samlSteps lists the steps for SAML connections.
var samlSteps = []stepKind{{2, (*stepContext).changeSAMLConnection}}
