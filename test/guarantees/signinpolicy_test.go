package guarantees

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// policySteps lists the steps that make the sign-in policy stricter while sessions are open.
var policySteps = []stepKind{{3, (*stepContext).tightenSignInPolicy}}

// openLocalSession tries to open a session as if its holder had passed the checks of a passkey or an emailed code, which the test
// cannot receive. It returns the session's ID and cookie, or empty strings if the ledger refuses.
func (sc *stepContext) openLocalSession(address, user string) (id, cookie string) {
	token, hash := seal.MintToken("dom_" + sc.region.ID + "_session_")
	session := seal.NewID()
	by := &actor{name: "browser", user: user, mayChangeOwners: address == sc.rootEmail()}
	sc.newSubstep().withActor(by).sendAndCheck("local sign-in", "sign in locally as "+address, nil, func() response {
		result, err := sc.region.ledger.Propose(sc.t.Context(), command.Command{
			Organization: directory.OrganizationID(sc.id), Actor: directory.ActorRegion, Payload: &command.OpenLocalSession{
				ID: directory.SessionID(session), Hash: hash, Email: address, User: directory.ResourceID(cmp.Or(user, seal.NewID())),
				Challenge: seal.HashToken(session), ChallengeExpiry: directory.Time(sc.clock.Now().Add(time.Minute).UnixMicro()),
				Lifetime: int64(directory.DefaultSessionLifetime),
			},
		})
		if err != nil || result.Error != nil {
			return response{status: http.StatusForbidden}
		}
		id, cookie = session, token.Reveal()
		return response{status: http.StatusOK}
	})
	return id, cookie
}

// tightenSignInPolicy opens sessions, and then changes the policy. The preview must have counted the sessions that end.
func (sc *stepContext) tightenSignInPolicy() {
	sc.newSubstep().withActor(operator).updateOrganization("sign_in.require_sso", object{"sign_in": object{"require_sso": false}})
	if user := pick(sc, sc.now.filterResources("user", fieldIs("source", "invited"), isNamedByAddress)...); user != nil {
		sc.openLocalSession(strings.ToLower(user.getString("user_name")), user.id())
	}
	sc.maybeSignIn(sc.pickPerson())
	change := pick(sc, object{"require_sso": true}, object{"session_lifetime": 8 * 3600}, object{"session_idle": 6 * 3600})
	predicted := sc.newSubstep().withActor(operator).runPreview(do.PreviewSignIn.Spec, change).decodeJSON()
	before := sc.now
	sc.withActor(operator).updateOrganization("sign_in", object{"sign_in": change})
	ended := len(before.resources["session"]) - len(sc.now.resources["session"])
	if predicted.getInt("sessions_ended") != ended {
		sc.fail(previews, "the preview of a sign-in policy miscounted the sessions that end", "%d: %s", ended, mustEncodeJSON(predicted))
	}
	if ended > 0 {
		sc.succeeded["session that a stricter policy ends"]++
	}
	if sc.randomBool(70) {
		sc.updateOrganization("sign_in", object{"sign_in": object{"session_lifetime": 0, "session_idle": 0}})
	}
}

// isNamedByAddress reports whether a user can enter their user name on the sign-in page, which accepts only addresses.
func isNamedByAddress(user object) bool { return strings.Contains(user.getString("user_name"), "@") }

// checkSignInPolicy checks that no session exists that the organization's current policy forbids.
func (t *transition) checkSignInPolicy() {
	record := t.after.organizationRecord()
	policy := record.getObject("sign_in")
	seconds := func(field string) time.Duration { return time.Duration(policy.getInt(field)) * time.Second }
	requiresSSO := policy.getBool("require_sso") && len(t.after.filterResources("connection", fieldIs("enabled", true))) > 0
	for _, session := range t.after.filterResources("session", fieldIsNot("kind", "break_glass")) {
		user, ends := t.after.findResource("user", session.getString("user")), timeOf(session, "expires_at")
		_, domain, _ := strings.Cut(primaryEmail(user), "@")
		switch idle := seconds("session_idle"); {
		case ends.Sub(timeOf(session, "created_at")) > seconds("session_lifetime"):
			t.fail(revocations, "a session outlasts the session lifetime", "%s", mustEncodeJSON(session))
		case idle != 0 && ends.Sub(t.clock.Now()) > idle:
			t.fail(revocations, "a session outlasts the idle timeout", "%s", mustEncodeJSON(session))
		case requiresSSO && session["kind"] == "local" && user["source"] != "root" && slices.Contains(record.getStrings("domains"), domain):
			t.fail(revocations, "a session bypasses required single sign-on", "%s", mustEncodeJSON(session))
		}
	}
}
