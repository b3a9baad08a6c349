package guarantees

import (
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// holdings lists all that stops when a person leaves, in the words of the guide. Each value is the count that rises when it is tried
// after a departure, and TestGuarantees fails if one never does.
var holdings = map[string]string{
	"sessions":             "browser of a leaver",
	"tokens":               "access token of a leaver",
	"agents":               "agent that ends with its user's access",
	"passkeys":             "passkey of a leaver",
	"recovery codes":       "recovery code of a leaver",
	"emailed codes":        "emailed code of a leaver",
	"enrollment links":     "enrollment link of a leaver",
	"API keys":             "key of a leaver",
	"setup links":          "setup link of a leaver",
	"break-glass accounts": "departure with a break-glass account",
	"pending invitations":  "invitation of a leaver",
}

func TestHoldings_areThoseOfTheGuide(t *testing.T) {
	_, row, _ := strings.Cut(string(must(os.ReadFile("../../docs/customers/when-people-change.md"))), "| **stops** |")
	row, _, _ = strings.Cut(row, "\n")
	items := strings.Split(row, ", ")
	for _, name := range slices.Sorted(maps.Keys(holdings)) {
		if !strings.Contains(row, name) || len(items) != len(holdings) {
			t.Errorf("the guide lists %q, but the test tries %d things, such as %s", items, len(holdings), name)
		}
	}
}

// localCredentialSteps lists the steps in which a user has credentials for signing in without the identity provider.
var localCredentialSteps = []stepKind{{2, (*stepContext).leaveWithLocalCredentials}}

// leaveWithLocalCredentials gives an invited user every local credential, and tries each after their departure. The region of this
// test sends no email, so the commands go straight to the ledger, which has the last word on all of them.
func (sc *stepContext) leaveWithLocalCredentials() {
	user := pick(sc, sc.now.filterResources("user", fieldIs("source", "invited"), fieldIs("active", true), isNamedByAddress)...)
	if user == nil || sc.now.sync != nil {
		return
	}
	address, secret := strings.ToLower(user.getString("user_name")), seal.NewID()
	hash := directory.Hash(seal.HashToken(secret))
	if _, cookie := sc.openLocalSession(address, user.id()); cookie == "" {
		return // Single sign-on is required, or the invitation has stopped.
	}
	newPasskey := func(setup command.Setup) *command.PutPasskey {
		return &command.PutPasskey{Setup: setup, Email: address, Handle: secret, Passkey: directory.Passkey{ID: seal.NewID(), PublicKey: "key", Name: "Laptop"}}
	}
	passkey := newPasskey(command.Setup{})
	if !sc.proposeLocally(passkey) || !sc.proposeLocally(&command.PutRecovery{Email: address, Handle: secret, Hashes: []directory.Hash{hash}}) ||
		!sc.proposeLocally(&command.PutSetupLink{Email: address, Handle: secret, Hash: hash, Expires: sc.ledgerTimeIn(time.Hour)}) {
		return // The user has too many passkeys.
	}
	sc.acknowledgeMessages(directory.MessageCredentials)
	if s := sc.newSubstep(); sc.randomBool(30) {
		s.next.blocks = user.id()
		s.runOperation(do.BlockUser.Spec, nil, user.id())
	} else {
		s.removeUser(user)
	}
	if sc.now.findResource("user", user.id()).getBool("active") {
		return
	}
	signIn := func(passkey string, recovery directory.Hash) command.Payload {
		return &command.OpenLocalSession{
			ID: directory.SessionID(seal.NewID()), Hash: seal.HashToken(seal.NewID()), Email: address, User: directory.ResourceID(user.id()),
			Challenge: seal.HashToken(seal.NewID()), ChallengeExpiry: sc.ledgerTimeIn(time.Hour),
			Lifetime: int64(directory.DefaultSessionLifetime), Passkey: passkey, Recovery: recovery,
		}
	}
	for _, attempt := range []struct {
		holding string
		command.Payload
	}{
		{"passkeys", signIn(passkey.ID, directory.Hash{})}, {"recovery codes", signIn("", hash)},
		{"emailed codes", signIn("", directory.Hash{})}, {"enrollment links", newPasskey(command.Setup{Link: hash})},
	} {
		if sc.succeeded[holdings[attempt.holding]]++; sc.proposeLocally(attempt.Payload) {
			sc.fail(leavers, "a leaver's "+attempt.holding+" still work", "%s", address)
		}
	}
}

func (sc *stepContext) ledgerTimeIn(d time.Duration) directory.Time {
	return directory.Time(sc.clock.Now().Add(d).UnixMicro())
}

// proposeLocally sends a command of the pages for local sign-ins, and reports whether the ledger has accepted it.
func (sc *stepContext) proposeLocally(p command.Payload) bool {
	return sc.newSubstep().withActor(&actor{name: "browser"}).sendAndCheck("local credentials", p.Kind().String(), nil, func() response {
		result, err := sc.region.ledger.Propose(sc.t.Context(),
			command.Command{Organization: directory.OrganizationID(sc.id), Actor: directory.ActorRegion, Payload: p})
		if err != nil || result.Error != nil {
			return response{status: http.StatusForbidden}
		}
		return response{status: http.StatusOK}
	}).isSuccess()
}

// acknowledgeMessages does what the leader would after sending them. An erasure waits for that.
func (sc *stepContext) acknowledgeMessages(kinds ...directory.MessageKind) {
	var ack command.AckMessages
	for m := range sc.region.ledger.FSM.View().Messages() {
		if slices.Contains(kinds, m.Kind) {
			ack.IDs = append(ack.IDs, directory.MessageID{Seq: m.Seq, Ordinal: m.Ordinal})
		}
	}
	sc.region.ledger.MustApply("", &ack)
}
