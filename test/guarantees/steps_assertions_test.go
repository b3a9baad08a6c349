package guarantees

import (
	"cmp"
)

// assertionSteps lists the steps that turn a connection's identity assertions on and off.
var assertionSteps = []stepKind{{3, func(sc *stepContext) {
	id := sc.pickConnection().id()
	if !sc.runOperation(do.EnableIdentityAssertions.Spec, nil, id).isSuccess() {
		return
	}
	sc.takeBackup()
	sc.newSubstep().runOperation(do.DisableIdentityAssertions.Spec, nil, id)
	if sc.now.findResource("connection", id).getBool("identity_assertions") {
		sc.mustRun(do.DisableIdentityAssertions.Spec, nil, id)
	}
	if sc.randomBool(50) {
		sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1]}, nil)
	}
}}}

// acceptedIssuerOf returns the issuer whose identity assertions a connection accepts, or "".
func acceptedIssuerOf(connection object) string {
	if !connection.getBool("identity_assertions") {
		return ""
	}
	return cmp.Or(connection.getString("assertion_issuer"), connection.getString("issuer"))
}

// checkAssertionTrust checks that a connection starts to accept an issuer only on request, and never together with another.
func (t *transition) checkAssertionTrust() {
	isRequested := t.action.operation == do.EnableIdentityAssertions.Spec.ID || t.action.operation == do.UpdateConnection.Spec.ID
	for _, c := range t.after.resources["connection"] {
		issuer := acceptedIssuerOf(c)
		if issuer == "" {
			continue
		}
		isNew := issuer != acceptedIssuerOf(t.before.findResource("connection", c.id()))
		if isNew && !isRequested && !t.wasExplicitlyRequested(c.id()+":identity_assertions") {
			t.fail(revocations, "a side effect turned identity assertions on", "%s", c.id())
		}
		if isAssertionIssuerTaken(t.region, c) {
			t.fail(isolation, "two connections accept the identity assertions of one issuer", "%s", issuer)
		}
	}
}

// isAssertionIssuerTaken reports whether another connection in a region accepts the assertions that a connection accepts.
func isAssertionIssuerTaken(r *region, connection object) bool {
	issuer := acceptedIssuerOf(connection)
	for other := range r.ledger.FSM.View().AllConnections() {
		if issuer != "" && string(other.ID) != connection.id() && other.AcceptedAssertionIssuer() == issuer {
			return true
		}
	}
	return false
}
