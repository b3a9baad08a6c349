package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// A domain belongs to at most one enabled connection. Activating a request assigns its domains to the connection, and
// no other enabled connection may use them.
func TestConnection_domainsAreExclusive(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.putActiveRequest(newPutConnectionRequestCommand("request", "first"))
	first, _ := l.organization("acme").Connection("first")
	if !slices.Equal(first.Domains, []string{"acme.example", "more.example"}) {
		t.Fatalf("%+v", first)
	}
	put := func(enabled bool, domains ...string) *command.PutConnection {
		return &command.PutConnection{
			ID: "second", Issuer: "https://b.example", ClientID: "b", Enabled: enabled, Domains: domains,
		}
	}
	l.mustReject("acme", put(true, "other.example", "more.example"), directory.KindConflict)
	l.mustReject("acme", put(false, "acme.example", "acme.example"), directory.KindInvalid)
	l.mustReject("acme", put(false, "Acme.example"), directory.KindInvalid)
	l.mustReject("acme", put(false, make([]string, directory.MaxDomains+1)...), directory.KindTooLarge)
	l.mustApply("acme", put(true, "other.example"))
	l.mustApply("acme", put(false, "more.example")) // allowed while the connection is disabled

	l.mustApply("acme", newPutConnectionRequestCommand("another", "third", func(p *command.PutConnectionRequest) {
		p.Domains, p.BreakGlass = []string{"acme.example"}, nil
	}))
	l.advanceConnectionRequest("another", directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved)
	activate := &command.StepConnectionRequest{ID: "another", To: directory.ConnectionRequestActive}
	l.mustReject("acme", activate, directory.KindConflict)
	l.advanceConnectionRequest("request", directory.ConnectionRequestDisabled)
	l.mustApply("acme", activate)
	// re-enabling the connection also causes a conflict
	l.mustReject("acme", &command.StepConnectionRequest{ID: "request", To: directory.ConnectionRequestActive},
		directory.KindConflict)
	l.advanceConnectionRequest("another", directory.ConnectionRequestDisabled)
	l.advanceConnectionRequest("request", directory.ConnectionRequestActive)
	l.mustReject("acme", put(true, "more.example"), directory.KindConflict)

	l.mustApply("acme", put(false))
	if row := l.auditLines()[0]; row != "connection.changed second domains" {
		t.Errorf("audit %q", row)
	}
	l.checkAndReloadFromSnapshot()
}

// describeAlgorithmState returns a string that shows the connection's pinned algorithm, its offered algorithm, and whether its
// version differs from *seen. It then stores the current version in *seen.
func (l *ledger) describeAlgorithmState(seen *uint64) string {
	l.Helper()
	c, _ := l.organization("acme").Connection("connection")
	moved := "same"
	if c.Version != *seen {
		moved = "moved"
	}
	*seen = c.Version
	return fmt.Sprintf("%q %q %s", c.Algorithm, c.AlgorithmOffered, moved)
}

func TestConnection_pinsSigningAlgorithm(t *testing.T) {
	l := newSessionLedger(t, 2)
	ackAllMessages(l)
	var version uint64
	l.describeAlgorithmState(&version)
	n := 0
	signIn := func(algorithm string) *command.OpenSession {
		n++
		cmd := l.signInCommand(0, n)
		cmd.Algorithm = algorithm
		return cmd
	}
	offer := func(algorithm string) *command.OfferAlgorithm {
		return &command.OfferAlgorithm{Connection: "connection", Algorithm: algorithm}
	}
	pin := func(algorithm string) *command.PinAlgorithm {
		return &command.PinAlgorithm{Connection: "connection", Algorithm: algorithm}
	}
	put := &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPost},
	}
	otherClient := *put
	otherClient.ClientID = "another"
	for i, step := range []struct {
		payload command.Payload
		want    string
		changed bool
		audit   string // the audit row that the step writes, if any
		email   string
	}{
		{offer("ES256"), `"" "" same`, false, "", ""}, // no algorithm is pinned yet
		{pin(""), `"" "" same`, false, "", ""},
		{signIn(""), `"" "" same`, true, "", ""}, // the service does not report the algorithm
		{signIn("RS256"), `"RS256" "" moved`, true, "connection.algorithm connection RS256", ""},
		{signIn("RS256"), `"RS256" "" same`, true, "", ""},
		{offer("RS256"), `"RS256" "" same`, false, "", ""},
		{offer("ES256"), `"RS256" "ES256" same`, true, "", "algorithm_offered"},
		{offer("ES256"), `"RS256" "ES256" same`, false, "", ""},
		{signIn("RS256"), `"RS256" "ES256" same`, true, "", ""},
		{put, `"RS256" "ES256" moved`, true, "connection.changed connection auth_method", "auth_method"},
		// pinning the current algorithm declines the offered one
		{pin("RS256"), `"RS256" "" moved`, true, "connection.algorithm connection RS256", ""},
		{offer("ES256"), `"RS256" "ES256" same`, true, "", "algorithm_offered"},
		{pin("ES256"), `"ES256" "" moved`, true, "connection.algorithm connection ES256, before RS256", "algorithm"},
		{pin("ES256"), `"ES256" "" same`, false, "", ""},
		{offer("RS256"), `"ES256" "RS256" same`, true, "", "algorithm_offered"},
		{offer("EdDSA"), `"ES256" "EdDSA" same`, true, "", ""},
		{signIn("EdDSA"), `"EdDSA" "" moved`, true, "connection.algorithm connection EdDSA, before ES256", "algorithm_moved"},
		{pin(""), `"" "" moved`, true, "connection.algorithm connection none, before EdDSA", "algorithm"},
		{signIn("PS512"), `"PS512" "" moved`, true, "connection.algorithm connection PS512", ""},
		{&otherClient, `"" "" moved`, true, "connection.changed connection client_id", "client_id"},
	} {
		ackAllMessages(l)
		rows := len(slices.Collect(l.organization("acme").AuditRows()))
		if cmd, ok := step.payload.(*command.OpenSession); ok {
			cmd.ConnectionVersion = version
		}
		r := l.mustApply("acme", step.payload)
		if got := l.describeAlgorithmState(&version); got != step.want || r.Changed != step.changed {
			t.Fatalf("step %d: %s, changed %v, want %s", i, got, r.Changed, step.want)
		}
		audit := ""
		if len(slices.Collect(l.organization("acme").AuditRows())) > rows {
			audit = l.auditLines()[0]
		}
		if audit != step.audit {
			t.Errorf("step %d: audit %q, want %q", i, audit, step.audit)
		}
		wantEmail := ""
		if step.email != "" {
			wantEmail = "acme  connection " + step.email
		}
		if got := l.formatMessages(directory.MessageConnection); got != wantEmail {
			t.Errorf("step %d: messages %q, want %q", i, got, wantEmail)
		}
		l.checkAndReloadFromSnapshot()
	}
	l.mustApply("acme", signIn("RS256"))
	l.mustReject("acme", pin("ES256"), directory.KindConflict)
	l.mustReject("acme", offer(""), directory.KindInvalid)
	l.mustReject("acme", offer(strings.Repeat("x", directory.MaxAlgorithm+1)), directory.KindInvalid)
	for _, p := range []command.Payload{
		&command.OfferAlgorithm{Connection: "other", Algorithm: "ES256"}, &command.PinAlgorithm{Connection: "other"},
	} {
		l.mustReject("acme", p, directory.KindNotFound)
	}
	l.mustReject("nowhere", pin(""), directory.KindNotFound)
}

// If a connection's first two sign-ins are concurrent, the one that is applied first pins the algorithm. The other is
// rejected, because it was verified against the previous version of the connection.
func TestConnection_firstSignInPinsAlgorithm(t *testing.T) {
	l := newSessionLedger(t, 2)
	one, two := l.signInCommand(0, 0), l.signInCommand(1, 1)
	one.Algorithm, two.Algorithm = "RS256", "ES256"
	l.mustApply("acme", one)
	l.mustReject("acme", two, directory.KindForbidden)
	two = l.signInCommand(1, 1)
	two.Algorithm = "RS256"
	l.mustApply("acme", two)
	l.checkAndReloadFromSnapshot()
}

func TestConnection_skipsAlgorithmPinningAtLevel1(t *testing.T) {
	l := newLedger(t).withAcme(1)
	cmd := l.signInCommand(0, 0)
	cmd.Algorithm = "RS256"
	l.mustApply("acme", cmd)
	if c, _ := l.organization("acme").Connection("connection"); c.Algorithm != "" {
		t.Errorf("connection %+v", c)
	}
}
