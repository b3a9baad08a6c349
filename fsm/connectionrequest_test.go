package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/seal"
)

// raiseToLevel2 raises the ledger to level 2 and returns it.
func (l *ledger) raiseToLevel2() *ledger {
	l.mustApply("", &command.RaiseLevel{Level: 2})
	return l
}

func (l *ledger) acmeRecord() *directory.Organization { return l.organization("acme").Record() }

// outboxLines returns the undelivered messages, each formatted as "kind subject detail".
func (l *ledger) outboxLines() (list []string) {
	for message := range l.fsm.View().Messages() {
		list = append(list, fmt.Sprint(message.Kind, " ", message.Subject, " ", message.Detail))
	}
	return list
}

// auditLines returns the rows of the audit log, newest first. Each row is formatted as "event subject detail".
func (l *ledger) auditLines() (list []string) {
	for row := range l.organization("acme").AuditRows() {
		list = append(list, strings.TrimSpace(row.Event+" "+row.Subject+" "+row.Detail))
	}
	return list
}

func assertList(t *testing.T, label string, got []string, want ...string) {
	t.Helper()
	if fmt.Sprintf("%q", got) != fmt.Sprintf("%q", want) {
		t.Errorf("%s: %q, want %q", label, got, want)
	}
}

// newPutConnectionRequestCommand returns a command that creates a connection request with a client secret and a
// break-glass address.
func newPutConnectionRequestCommand(
	id, connection string, change ...func(*command.PutConnectionRequest),
) *command.PutConnectionRequest {
	p := &command.PutConnectionRequest{
		ID: directory.ConnectionRequestID(id), Connection: directory.ConnectionID(connection),
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://new.example", ClientID: connection, ClientSecret: seal.Sealed("secret of " + id),
			SecretExpires:      testEpoch + 1000,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPost, Prompt: "login"},
			Domains:            []string{"acme.example", "more.example"}, BreakGlass: []string{"glass@mail.more.example"},
			Phone: directory.PhonePolicy{MayChange: true},
		},
	}
	for _, change := range change {
		change(p)
	}
	return p
}

// advanceConnectionRequest moves a connection request through the given states.
func (l *ledger) advanceConnectionRequest(id string, states ...directory.ConnectionRequestState) {
	l.Helper()
	for _, state := range states {
		l.mustApply("acme", &command.StepConnectionRequest{ID: directory.ConnectionRequestID(id), To: state, Note: "note"})
	}
}

// putActiveRequest creates a connection request, and submits, approves and activates it.
func (l *ledger) putActiveRequest(p *command.PutConnectionRequest) {
	l.Helper()
	l.mustApply("acme", p)
	l.advanceConnectionRequest(string(p.ID), directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved,
		directory.ConnectionRequestActive)
}

func TestPutConnectionRequest_validatesAndEnforcesLimit(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	for name, c := range map[string]struct {
		change func(*command.PutConnectionRequest)
		want   directory.Kind
	}{
		"not found":        {func(p *command.PutConnectionRequest) { p.ExpectVersion = 1 }, directory.KindNotFound},
		"no id":            {func(p *command.PutConnectionRequest) { p.ID = "" }, directory.KindInvalid},
		"no connection":    {func(p *command.PutConnectionRequest) { p.Connection = "" }, directory.KindInvalid},
		"no issuer":        {func(p *command.PutConnectionRequest) { p.Issuer = "" }, directory.KindInvalid},
		"unknown method":   {func(p *command.PutConnectionRequest) { p.AuthMethod = "none" }, directory.KindInvalid},
		"invalid domain":   {func(p *command.PutConnectionRequest) { p.Domains = []string{"example"} }, directory.KindInvalid},
		"too many domains": {func(p *command.PutConnectionRequest) { p.Domains = make([]string, 101) }, directory.KindTooLarge},
		"break-glass address outside the domains": {
			func(p *command.PutConnectionRequest) { p.BreakGlass = []string{"a@else.example"} }, directory.KindInvalid,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			l.mustReject("acme", newPutConnectionRequestCommand("request", "new", c.change), c.want)
		})
	}
	l.TB = t
	l.mustReject("other", newPutConnectionRequestCommand("request", "connection"), directory.KindConflict)
	// Another organization can use the same request ID. It can also use the same connection ID, as long as that
	// connection does not exist yet.
	l.mustApply("other", newPutConnectionRequestCommand("request", "new"))
	first := l.mustApply("acme", newPutConnectionRequestCommand("request", "new"))
	l.mustReject("acme", newPutConnectionRequestCommand("request", "new"), directory.KindConflict)
	l.mustReject("acme", newPutConnectionRequestCommand("another", "new"), directory.KindConflict)
	expecting := func(version uint64) *command.PutConnectionRequest {
		return newPutConnectionRequestCommand("request", "new", func(p *command.PutConnectionRequest) {
			p.ExpectVersion, p.ClientID = version, "changed"
		})
	}
	l.mustReject("acme", expecting(first.Version+1), directory.KindStale)
	l.advanceConnectionRequest("request", directory.ConnectionRequestSubmitted, directory.ConnectionRequestReturned)
	cr, _ := l.organization("acme").ConnectionRequest("request")
	if cr.Note != "note" || cr.Reviewer != "operator" || cr.Author != "operator" {
		t.Errorf("a returned request: %+v", cr)
	}
	l.mustApply("acme", expecting(cr.Version))
	if cr, _ = l.organization("acme").ConnectionRequest("request"); cr.State != directory.ConnectionRequestDraft ||
		cr.Note != "note" || cr.ClientID != "changed" || cr.Created != l.now {
		t.Errorf("a changed request: %+v", cr)
	}
	for i := range directory.MaxConnectionRequests - 1 {
		l.mustApply("acme", newPutConnectionRequestCommand(fmt.Sprint(i), fmt.Sprint("connection", i)))
	}
	l.mustReject("acme", newPutConnectionRequestCommand("last", "last"), directory.KindTooLarge)
	l.mustApply("acme", &command.DeleteConnectionRequest{ID: "0"})
	l.mustReject("acme", &command.DeleteConnectionRequest{ID: "0"}, directory.KindNotFound)
}

func TestStepConnectionRequest_activatesConnection(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.putActiveRequest(newPutConnectionRequestCommand("request", "new"))
	o := l.organization("acme")
	c, _ := o.Connection("new")
	if !c.Enabled || c.Issuer != "https://new.example" || c.Prompt != "login" ||
		string(c.ClientSecret) != "secret of request" || c.SecretExpires != testEpoch+1000 {
		t.Errorf("connection %+v", c)
	}
	cr, _ := o.ConnectionRequest("request")
	if cr.State != directory.ConnectionRequestActive || len(cr.ClientSecret) != 0 || cr.SecretExpires != 0 ||
		cr.Version <= c.Version-1 {
		t.Errorf("request %+v", cr)
	}
	if org := o.Record(); org.AccountKind("glass@mail.more.example") != directory.AccountBreakGlass ||
		!org.Phone.MayChange || org.Version != cr.Version {
		t.Errorf("organization %+v", org)
	}
	assertList(t, "messages", l.outboxLines(), "1 request submitted", "1 request approved", "8 glass@mail.more.example ",
		"4  ", "1 request active")
	assertList(t, "audit", l.auditLines(), "request.active request note", "request.approved request note",
		"request.submitted request note", "request.changed request")

	l.mustReject("acme", &command.DeleteConnectionRequest{ID: "request"}, directory.KindConflict)
	l.mustReject("acme", newPutConnectionRequestCommand("request", "new", func(p *command.PutConnectionRequest) {
		p.ExpectVersion = cr.Version
	}), directory.KindConflict)
	l.advanceConnectionRequest("request", directory.ConnectionRequestDisabled)
	if c, _ := l.organization("acme").Connection("new"); c.Enabled {
		t.Error("a disabled request's connection is enabled")
	}
	l.advanceConnectionRequest("request", directory.ConnectionRequestActive) // uses the secret that the connection already has
	if c, _ := l.organization("acme").Connection("new"); !c.Enabled || string(c.ClientSecret) != "secret of request" ||
		c.SecretExpires != testEpoch+1000 {
		t.Errorf("connection %+v", c)
	}
}

func TestStepConnectionRequest_rejectsInvalidSteps(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustReject("acme", &command.StepConnectionRequest{ID: "request", To: directory.ConnectionRequestSubmitted},
		directory.KindNotFound)
	first := l.mustApply("acme",
		newPutConnectionRequestCommand("request", "new", func(p *command.PutConnectionRequest) { p.ClientSecret = nil }))
	step := func(version uint64, to directory.ConnectionRequestState, note string) *command.StepConnectionRequest {
		return &command.StepConnectionRequest{ID: "request", ExpectVersion: version, To: to, Note: note}
	}
	l.mustReject("acme", step(first.Version+1, directory.ConnectionRequestSubmitted, ""), directory.KindStale)
	l.mustReject("acme", step(0, directory.ConnectionRequestActive, ""), directory.KindConflict)
	l.mustReject("acme", step(0, 77, ""), directory.KindConflict)
	l.mustReject("acme", step(0, directory.ConnectionRequestSubmitted, strings.Repeat("n", directory.MaxNote+1)),
		directory.KindTooLarge)
	l.advanceConnectionRequest("request", directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved)
	l.mustReject("acme", step(0, directory.ConnectionRequestActive, ""), directory.KindInvalid) // no secret
	l.mustApply("acme", &command.PutConnection{ID: "rival", Issuer: "https://new.example", ClientID: "new"})
	// another connection already uses the same issuer and client ID
	l.mustReject("acme", step(0, directory.ConnectionRequestActive, ""), directory.KindConflict)
	l.mustApply("acme", &command.DeleteConnection{ID: "rival"})
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	l.mustApply("other", &command.PutConnection{ID: "new", Issuer: "https://other.example", ClientID: "new"})
	// the connection ID now belongs to another organization
	l.mustReject("acme", step(0, directory.ConnectionRequestActive, ""), directory.KindConflict)
	l.mustApply("other", &command.DeleteOrganization{})
	if cr, _ := l.organization("acme").ConnectionRequest("request"); cr.State != directory.ConnectionRequestApproved ||
		l.acmeRecord().Phone.MayChange {
		t.Error("a rejected command changed the state")
	}
	// With private_key_jwt, the request needs no secret.
	version := l.mustApply("acme", step(0, directory.ConnectionRequestDraft, "")).Version
	l.mustApply("acme", newPutConnectionRequestCommand("request", "new", func(p *command.PutConnectionRequest) {
		p.ExpectVersion = version
		p.ClientSecret = nil
		p.AuthMethod = directory.AuthPrivateKey
	}))
	l.advanceConnectionRequest("request", directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved,
		directory.ConnectionRequestActive)
}

// A newer request for a connection replaces the active request and rotates the secret. Sessions and links that become
// invalid are deleted.
func TestStepConnectionRequest_replacesActiveRequest(t *testing.T) {
	l := newLedger(t).withAcme(1).raiseToLevel2()
	same := func(p *command.PutConnectionRequest) { p.Issuer, p.ClientID = "https://idp.example", "client" }
	l.putActiveRequest(newPutConnectionRequestCommand("first", "connection", same))
	l.mustApply("acme", l.signInCommand(0, 0))
	l.putActiveRequest(newPutConnectionRequestCommand("second", "connection", same))
	o := l.organization("acme")
	c, _ := o.Connection("connection")
	if string(c.ClientSecret) != "secret of second" || string(c.PreviousSecret) != "secret of first" {
		t.Errorf("secrets %q and %q", c.ClientSecret, c.PreviousSecret)
	}
	if cr, _ := o.ConnectionRequest("first"); cr.State != directory.ConnectionRequestDisabled {
		t.Errorf("the first request is %s", cr.State)
	}
	if l.fsm.View().SessionCount() != 1 {
		t.Error("a rotation ended a session")
	}
	l.putActiveRequest(newPutConnectionRequestCommand("third", "connection", same, func(p *command.PutConnectionRequest) {
		p.ClientSecret, p.SecretExpires = nil, 0
	}))
	if c, _ := l.organization("acme").Connection("connection"); string(c.ClientSecret) != "secret of second" ||
		string(c.PreviousSecret) != "secret of first" || c.SecretExpires != testEpoch+1000 {
		t.Errorf("without a new secret: %+v", c)
	}
	l.putActiveRequest(newPutConnectionRequestCommand("fourth", "connection"))
	o = l.organization("acme")
	if c, _ := o.Connection("connection"); string(c.PreviousSecret) != "" || l.fsm.View().SessionCount() != 0 {
		t.Errorf("another provider's connection is %+v, with %d sessions", c, l.fsm.View().SessionCount())
	}
	if _, linked := o.Link("connection", "https://idp.example", string(userID(0))); linked {
		t.Error("a subject of the previous identity provider is still linked")
	}
	off, _ := l.organization("acme").Connection("connection")
	l.mustApply("acme", &command.PutConnection{
		ID: off.ID, Issuer: off.Issuer, ClientID: off.ClientID, ClientSecret: off.ClientSecret,
	})
	// reactivating the request enables a connection that was disabled manually
	l.advanceConnectionRequest("fourth", directory.ConnectionRequestDisabled, directory.ConnectionRequestActive)
	if c, _ := l.organization("acme").Connection("connection"); !c.Enabled {
		t.Error("reactivating the request did not enable its connection")
	}
	l.mustApply("acme", &command.DeleteConnection{ID: "connection"})
	if cr, _ := l.organization("acme").ConnectionRequest("fourth"); cr.State != directory.ConnectionRequestDisabled {
		t.Errorf("the request of a deleted connection is %s", cr.State)
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

// When a request changes the authentication method, the connection keeps its secret and expiry time only if the kind of
// credential stays the same. Nothing is kept when switching between a secret and a certificate.
func TestStepConnectionRequest_keepsSecretOnlyIfCompatible(t *testing.T) {
	for name, c := range map[string]struct {
		from, to directory.AuthMethod
		secret   string // the secret in the request
		want     string // secret, previous secret and expiry time
	}{
		"new method, same secret":    {directory.AuthBasic, directory.AuthPost, "", "old older 1000"},
		"new method, new secret":     {directory.AuthBasic, directory.AuthPost, "new", "new old 0"},
		"secret to certificate":      {directory.AuthPost, directory.AuthPrivateKey, "", "  0"},
		"certificate to secret":      {directory.AuthPrivateKey, directory.AuthPost, "new", "new  0"},
		"certificate to certificate": {directory.AuthPrivateKey, directory.AuthPrivateKey, "", "  1000"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t).withAcme(0).raiseToLevel2()
			put := &command.PutConnection{
				ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true, SecretExpires: 1000,
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: c.from},
			}
			if c.from.NeedsSecret() {
				put.ClientSecret, put.PreviousSecret = seal.Sealed("old"), seal.Sealed("older")
			}
			l.mustApply("acme", put)
			l.putActiveRequest(newPutConnectionRequestCommand("request", "connection", func(p *command.PutConnectionRequest) {
				p.Issuer, p.ClientID, p.ClientSecret, p.SecretExpires = put.Issuer, put.ClientID, seal.Sealed(c.secret), 0
				p.AuthMethod = c.to
			}))
			got, _ := l.organization("acme").Connection("connection")
			if text := fmt.Sprint(string(got.ClientSecret), " ", string(got.PreviousSecret), " ",
				got.SecretExpires); text != c.want {
				t.Errorf("%q, want %q", text, c.want)
			}
		})
	}
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustApply("acme", &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
	})
	l.mustApply("acme", newPutConnectionRequestCommand("request", "connection", func(p *command.PutConnectionRequest) {
		p.Issuer = "https://idp.example"
		p.ClientID = "client"
		p.ClientSecret = nil
	}))
	l.advanceConnectionRequest("request", directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved)
	// rejected, because the request has no secret
	l.mustReject("acme", &command.StepConnectionRequest{ID: "request", To: directory.ConnectionRequestActive},
		directory.KindInvalid)
}

func TestPutConnection_resetsRemindersWhenExpiryChanges(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	put := func(expires directory.Time, scopes ...string) *directory.Connection {
		l.mustApply("acme", &command.PutConnection{
			ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true, SecretExpires: expires,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Scopes: scopes},
		})
		c, _ := l.organization("acme").Connection("connection")
		return c
	}
	put(testEpoch + 1)
	l.mustApply("acme", &command.RemindSecret{Connection: "connection", Stage: 3})
	if c := put(testEpoch+1, "groups"); c.Reminded != 3 {
		t.Errorf("Reminded = %d after an unrelated change, want 3", c.Reminded)
	}
	if c := put(testEpoch + 2); c.Reminded != 0 {
		t.Errorf("Reminded = %d after the expiry time changed, want 0", c.Reminded)
	}
	assertList(t, "audit", l.auditLines(),
		"connection.changed connection secret_expires, scopes", "connection.changed connection scopes",
		"connection.changed connection secret_expires")
}

// When a break-glass address or the root user's email address is removed, its sessions end immediately.
func TestUpdateOrganization_endsSessionsForRemovedEmails(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	fields := command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
		RootEmail:  "root@acme.example",
		BreakGlass: []string{"a@acme.example", "b@sub.acme.example"},
	}
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	for i, address := range []string{"root@acme.example", "a@acme.example", "b@sub.acme.example"} {
		l.mustApply("acme", &command.OpenLocalSession{
			ID: directory.SessionID(fmt.Sprint(i)), Hash: testHash(i), Email: address, User: "root", Challenge: testHash(i),
			ChallengeExpiry: l.now, Lifetime: 3600_000_000,
		})
	}
	sessionIDs := func() (text string) {
		for s := range l.organization("acme").Sessions() {
			text += string(s.ID)
		}
		return text
	}
	fields.BreakGlass = fields.BreakGlass[1:]
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	if got := sessionIDs(); got != "02" {
		t.Errorf("sessions after removing a break-glass address: %q", got)
	}
	fields.RootEmail = ""
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	if got := sessionIDs(); got != "2" {
		t.Errorf("sessions after removing the root address: %q", got)
	}
	fields.Domains = nil // existing break-glass addresses are kept even though their domain is removed
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields})
	bad := fields
	bad.BreakGlass = []string{"c@acme.example"}
	l.mustReject("acme", &command.UpdateOrganization{OrganizationFields: bad}, directory.KindInvalid)
	bad = fields
	bad.SignIn.SessionIdle = 5
	l.mustReject("acme", &command.UpdateOrganization{OrganizationFields: bad}, directory.KindInvalid)
	bad.Slug = "new"
	l.mustReject("new", &command.CreateOrganization{OrganizationFields: bad}, directory.KindInvalid)
	assertList(t, "messages", l.outboxLines(), "8 root@acme.example ", "8 a@acme.example ", "8 b@sub.acme.example ",
		"4  ", "3 a@acme.example ", "3 b@sub.acme.example ", "4  a@acme.example, b@sub.acme.example")
}

func TestStepConnectionRequest_auditsThatTheConnectionStaysDisabled(t *testing.T) {
	for level, event := range map[uint64]string{levels.V0_19: "request.active", levels.V0_41: "request.applied"} {
		l := newLedger(t).withAcme(0)
		l.mustApply("", &command.RaiseLevel{Level: level})
		l.putActiveRequest(newPutConnectionRequestCommand("first", "new"))
		l.mustApply("acme", newPutConnectionRequestCommand("second", "new"))
		l.advanceConnectionRequest("first", directory.ConnectionRequestDisabled)
		l.advanceConnectionRequest("second",
			directory.ConnectionRequestSubmitted, directory.ConnectionRequestApproved, directory.ConnectionRequestActive)
		assertList(t, "audit of the activation", l.auditLines()[:1], event+" second note")
		if level < levels.V0_41 {
			continue // The activation has enabled the connection.
		}
		l.advanceConnectionRequest("second", directory.ConnectionRequestActive)
		assertList(t, "audit of enabling", l.auditLines()[:1], "request.active second note")
	}
}
