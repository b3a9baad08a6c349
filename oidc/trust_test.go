package oidc

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
)

// If a connection is updated while the user is at the IdP, the sign-in fails only if a relevant setting changed.
func TestFlow_detectsConnectionChangeBeforeCallback(t *testing.T) {
	for name, test := range map[string]struct {
		change func(put *command.PutConnection)
		want   Reason
	}{
		"secret": {func(put *command.PutConnection) { put.PreviousSecret = put.ClientSecret }, ""},
		"secret expiry": {func(put *command.PutConnection) {
			put.SecretExpires = 1 << 60
		}, ""},
		"request parameters": {func(put *command.PutConnection) {
			put.Scopes = []string{"groups"}
			put.Prompt = "consent"
			put.ResponseMode = directory.ResponseFormPost
		}, ""},
		"client auth method":  {func(put *command.PutConnection) { put.AuthMethod = directory.AuthPost }, ""},
		"client":              {func(put *command.PutConnection) { put.ClientID = "another" }, ReasonConnectionChanged},
		"issuer":              {func(put *command.PutConnection) { put.Issuer += "/" }, ReasonConnectionChanged},
		"age":                 {func(put *command.PutConnection) { put.MaxAge = 60 }, ReasonConnectionChanged},
		"context":             {func(put *command.PutConnection) { put.ACRValues = []string{"phr"} }, ReasonConnectionChanged},
		"connection disabled": {func(put *command.PutConnection) { put.Enabled = false }, ReasonConnectionChanged},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlow(t)
			f.addAlice(nil)
			_, callback := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
			put := f.currentConnectionCommand()
			test.change(put)
			f.mustApply(put)
			_, err := f.service.FinishSignIn(t.Context(), callback)
			if test.want != "" {
				f.assertRefusal(err, test.want)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
}

// currentConnectionCommand returns a PutConnection command with the test connection's current settings.
func (f *flow) currentConnectionCommand() *command.PutConnection {
	f.t.Helper()
	conn, ok := f.FSM.View().Connection(connection)
	if !ok {
		f.t.Fatal("connection not found")
	}
	return &command.PutConnection{
		ID: conn.ID, Issuer: conn.Issuer, ClientID: conn.ClientID, ClientSecret: conn.ClientSecret, Enabled: conn.Enabled,
		ConnectionSettings: conn.ConnectionSettings, PreviousSecret: conn.PreviousSecret,
	}
}

// If a connection is updated while the session is being opened, the sign-in fails only if a relevant setting changed.
func TestFlow_detectsConnectionChangeWhileOpeningSession(t *testing.T) {
	for name, test := range map[string]struct {
		times  int
		change func(put *command.PutConnection)
		want   Reason
	}{
		"secret":                   {2, func(*command.PutConnection) {}, ""},
		"updated on every attempt": {maxOpenAttempts, func(*command.PutConnection) {}, ReasonConnectionChanged},
		"client":                   {1, func(put *command.PutConnection) { put.ClientID = "another" }, ReasonConnectionChanged},
		"domains include the user": {1, func(put *command.PutConnection) { put.Domains = []string{"acme.example"} }, ""},
		"domains exclude the user": {
			1, func(put *command.PutConnection) { put.Domains = []string{"acme.test"} }, ReasonNotProvisioned,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFlow(t)
			f.addAlice(nil)
			remaining := test.times
			f.SetBeforeApplyHook(func(c command.Command) error {
				if _, ok := c.Payload.(*command.OpenSession); ok && remaining > 0 {
					remaining--
					put := f.currentConnectionCommand()
					put.ClientSecret = f.sealSecret("newer still") // force a new connection version
					test.change(put)
					f.mustApply(put)
				}
				return nil
			})
			_, err := f.signIn("alice@acme.example")
			if test.want != "" {
				f.assertRefusal(err, test.want)
			} else if err != nil {
				t.Error(err)
			}
			if sessions := slices.Collect(f.organization().Sessions()); (len(sessions) == 1) != (test.want == "") {
				t.Errorf("%d sessions", len(sessions))
			}
		})
	}
}

// Each sign-in gets one code exchange, whether or not the exchange succeeds. A sign-in can be retried if it failed
// before the code was sent.
func TestFlow_exchangesCodeOnlyOnce(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	_, callback := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	f.SetUnavailable(true)
	_, err := f.service.FinishSignIn(t.Context(), callback)
	f.assertRefusal(err, ReasonUnavailable)
	if err.(*Refusal).CodeUsed {
		t.Error("an unsent code was marked as used")
	}
	f.SetUnavailable(false)
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.CodeReusable, oidctest.NonceOther}})
	_, err = f.service.FinishSignIn(t.Context(), callback)
	f.assertRefusal(err, ReasonTokenNonce)
	if !err.(*Refusal).CodeUsed {
		t.Error("a sent code was not marked as used")
	}
	f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.CodeReusable}})
	f.provider.ResetRequests()
	_, err = f.service.FinishSignIn(t.Context(), callback)
	f.assertRefusal(err, ReasonReplayed)
	if n := f.provider.CountRequests(oidctest.EndpointToken); n != 0 {
		t.Errorf("got %d more token requests, want 0", n)
	}
	f.mustSignIn("alice@acme.example") // a new sign-in is unaffected
}

func TestUsedCodeSet(t *testing.T) {
	f := newLedger(t)
	now := f.Now()
	s := newUsedCodeSet()
	if !s.add("a", now) || s.add("a", now) || !s.contains("a") || s.contains("b") {
		t.Error("a transaction should be accepted exactly once")
	}
	if s.add("a", now.Add(transactionLifetime)) {
		t.Error("a transaction was forgotten while it could still be replayed")
	}
	if !s.add("b", now.Add(2*transactionLifetime)) || s.add("b", now.Add(2*transactionLifetime)) || s.contains("a") {
		t.Error("an expired transaction was not forgotten")
	}
	for range 3 * maxUsedCodes {
		s.add(seal.NewID(), now)
	}
	if n := len(s.current) + len(s.previous); n > 2*maxUsedCodes {
		t.Errorf("the set has %d entries, which exceeds the limit", n)
	}
}
