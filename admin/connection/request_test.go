package connection_test

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// toRequestEdit converts the input for a new request into an edit of an existing request. The version is left unset.
func toRequestEdit(in api.NewConnectionRequest) api.ConnectionRequestEdit {
	return api.ConnectionRequestEdit{RequestFields: in.RequestFields}
}

var activationSteps = []string{"submit", "approve", "activate"}

func TestConnectionRequest_lifecycle(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer))
	if r.Discovery.Issuer != issuer.URL || r.State != "draft" || r.ClientSecret != "given" || r.Author != apitest.Owner {
		t.Fatalf("created %+v with %+v", r, r.Discovery)
	}
	if want := []api.ConnectionRequestDomain{{Name: "acme.example", State: "pending"}}; !slices.Equal(r.Domains, want) {
		t.Fatalf("domains %+v", r.Domains)
	}
	// a draft has no connection yet
	apitest.WantRejected(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection), directory.KindNotFound, "")
	setup := r.ConnectionSetup
	if !strings.HasSuffix(setup.RedirectURI, "/signin-oidc/"+r.Connection) {
		t.Fatalf("the redirect URI is %s", setup.RedirectURI)
	}
	r = h.RunSteps(t, r, "submit", "return")
	if r.Note != "look again" || r.Reviewer != apitest.Actor || r.State != "changes_requested" {
		t.Fatalf("returned %+v", r)
	}
	r = h.RunSteps(t, r, activationSteps...)
	wantEnabled := func(want bool) {
		t.Helper()
		if c := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, r.Connection)); c.Enabled != want ||
			c.Issuer != issuer.URL || c.ConnectionSetup != setup {
			t.Fatalf("the request is %s: %+v", r.State, c)
		}
		h.wantSecrets(t, org, r.Connection, "hush", "")
	}
	wantEnabled(true)
	got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org))
	if !slices.Equal(got.BreakGlass, []string{"help@it.acme.example"}) || !got.Phone.MayChange || len(got.Domains) != 0 {
		t.Fatalf("the organization is %+v", got)
	}
	if len(r.Changes) != 0 || r.ClientSecret != "kept" {
		t.Fatalf("the active request has changes %+v and secret state %s", r.Changes, r.ClientSecret)
	}
	r = h.RunSteps(t, r, "disable")
	wantEnabled(false)
	r = h.RunSteps(t, r, "enable")
	apitest.WantRejected(t, h, api.Do.DeleteConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindConflict, "state")
	wantEnabled(true)
}

// This test tries every step from every state. A step that is not allowed must be rejected and change nothing.
func TestRunRequestStep_allowsOnlyValidTransitions(t *testing.T) {
	for from, test := range map[string]struct{ path, allowed []string }{
		"draft":             {nil, []string{"submit"}},
		"submitted":         {activationSteps[:1], []string{"withdraw", "return", "approve"}},
		"changes_requested": {[]string{"submit", "return"}, []string{"submit", "withdraw"}},
		"approved":          {activationSteps[:2], []string{"withdraw", "activate"}},
		"active":            {activationSteps, []string{"disable"}},
		"disabled":          {[]string{"submit", "approve", "activate", "disable"}, []string{"enable"}},
	} {
		for name, step := range apitest.Steps {
			t.Run(from+" "+name, func(t *testing.T) {
				h := newHarness(t)
				r := h.CreateConnectionRequest(t, h.CreateOrganization(t, "acme"),
					apitest.NewConnectionRequest(admintest.NewIssuer(t)), test.path...)
				if r.State != from {
					t.Fatalf("the request is %s", r.State)
				}
				_, err := step(t.Context(), h.Service, apitest.AsOperator(r.Organization.ID, r.ID),
					api.ConnectionRequestStep{Version: r.Version, Note: "x"})
				if slices.Contains(test.allowed, name) {
					if err != nil {
						t.Fatal(err)
					}
					return
				}
				apitest.WantError(t, err, directory.KindConflict, "state")
				if got := apitest.Run(t, h, api.Do.GetConnectionRequest,
					apitest.AsOperator(r.Organization.ID, r.ID)); got.Version != r.Version {
					t.Fatalf("a rejected step changed the request to %+v", got)
				}
			})
		}
	}
}

func TestRunRequestStep_rejectsInvalidInput(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), "submit")
	for name, test := range map[string]struct {
		step  string
		in    api.ConnectionRequestStep
		kind  directory.Kind
		field string
	}{
		"return without a note": {"return", api.ConnectionRequestStep{Note: " \r\n"}, directory.KindInvalid, "note"},
		"long note": {
			"return", api.ConnectionRequestStep{Note: strings.Repeat("x", directory.MaxNote+1)}, directory.KindInvalid, "note",
		},
		"note with control":         {"return", api.ConnectionRequestStep{Note: "a\x00b"}, directory.KindInvalid, "note"},
		"approve without a version": {"approve", api.ConnectionRequestStep{}, directory.KindInvalid, "version"},
		"approve another version": {
			"approve", api.ConnectionRequestStep{Version: r.Version - 1}, directory.KindStale, "version",
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := apitest.Steps[test.step](t.Context(), h.Service, apitest.AsOperator(org, r.ID), test.in)
			apitest.WantError(t, err, test.kind, test.field)
		})
	}
	apitest.WantRejected(t, h, api.Do.WithdrawConnectionRequest,
		apitest.AsOperator(h.CreateOrganization(t, "other"), r.ID), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.ReturnConnectionRequest, apitest.AsOperator(org, r.ID),
		api.ConnectionRequestStep{Note: "one\r\n\ttwo"})
	if r = apitest.Run(t, h, api.Do.GetConnectionRequest, apitest.AsOperator(org, r.ID)); r.Note != "one\n\ttwo" {
		t.Fatalf("note %q", r.Note)
	}
}

// Editing an approved request resets it to a draft, so that only reviewed settings can be activated.
func TestEditConnectionRequest_resetsApproval(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps[:2]...)
	in := toRequestEdit(apitest.NewConnectionRequest(issuer))
	in.ClientID = "another"
	edited := apitest.Run(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, r.ID), apitest.NewFullPatch(in))
	if edited.State != "draft" || edited.Connection != r.Connection {
		t.Fatalf("edited %+v", edited)
	}
	apitest.WantRejected(t, h, api.Do.ActivateConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindConflict, "state")
	stale := in
	stale.Version = r.Version
	apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindStale, "version",
		apitest.NewFullPatch(stale))
	h.RunSteps(t, edited, activationSteps...)
	apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindConflict,
		"state", apitest.NewFullPatch(in))
}

// editAndCheckSecret edits a request and then checks the state of its client secret.
func (h *harness) editAndCheckSecret(t *testing.T, org, id string, in api.NewConnectionRequest, secret string) {
	t.Helper()
	if r := apitest.Run(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, id),
		apitest.NewFullPatch(toRequestEdit(in))); r.ClientSecret != secret {
		t.Fatalf("the client secret is %s, want %s", r.ClientSecret, secret)
	}
}

// A client secret must never be reused with a different issuer or client ID.
func TestAttack44_preventsSecretReuseInRequest(t *testing.T) {
	h := newHarness(t)
	issuer := admintest.NewIssuer(t)
	other := admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer))
	keep := apitest.NewConnectionRequest(issuer)
	keep.ClientSecret, keep.Issuer = "", issuer.URL+"/"
	h.editAndCheckSecret(t, org, r.ID, keep, "given")
	for name, change := range map[string]func(*api.NewConnectionRequest){
		"another issuer":    func(f *api.NewConnectionRequest) { f.Issuer = other.URL },
		"another client id": func(f *api.NewConnectionRequest) { f.ClientID = "other" },
	} {
		t.Run(name, func(t *testing.T) {
			moved := keep
			change(&moved)
			apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindInvalid,
				"client_secret", apitest.NewFullPatch(toRequestEdit(moved)))
			if got := apitest.Run(t, h, api.Do.GetConnectionRequest,
				apitest.AsOperator(org, r.ID)); got.ClientSecret != "given" || got.Issuer != r.Issuer ||
				got.ClientID != r.ClientID {
				t.Fatalf("a rejected edit changed the request to %+v", got)
			}
			moved.AuthMethod = "private_key_jwt"
			h.editAndCheckSecret(t, org, r.ID, moved, "not_needed")
			if stored, _ := h.StoredOrganization(org).ConnectionRequest(directory.ConnectionRequestID(r.ID)); len(
				stored.ClientSecret) != 0 {
				t.Fatal("the ledger still has the secret")
			}
			h.editAndCheckSecret(t, org, r.ID, keep, "missing") // switching back does not restore the secret
			apitest.WantRejected(t, h, api.Do.SubmitConnectionRequest, apitest.AsOwner(org, r.ID),
				directory.KindInvalid, "client_secret")
			h.editAndCheckSecret(t, org, r.ID, apitest.NewConnectionRequest(issuer), "given")
		})
	}
	t.Run("secret of the active connection", func(t *testing.T) {
		r := h.RunSteps(t, apitest.Run(t, h, api.Do.GetConnectionRequest, apitest.AsOperator(org, r.ID)), activationSteps...)
		change := apitest.NewConnectionRequest(other)
		change.Connection, change.ClientSecret = r.Connection, ""
		next := h.CreateConnectionRequest(t, org, change)
		if next.ClientSecret != "missing" {
			t.Fatalf("secret %s", next.ClientSecret)
		}
		same := apitest.NewConnectionRequest(issuer)
		same.ClientSecret = ""
		h.editAndCheckSecret(t, org, next.ID, same, "kept") // same client as the active connection
		apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, next.ID), directory.KindInvalid,
			"client_secret", apitest.NewFullPatch(toRequestEdit(change)))
		h.editAndCheckSecret(t, org, next.ID, apitest.NewConnectionRequest(other), "given")
		change.AuthMethod = "private_key_jwt"
		h.editAndCheckSecret(t, org, next.ID, change, "not_needed")
		change.AuthMethod = ""
		h.editAndCheckSecret(t, org, next.ID, change, "missing")
		apitest.WantRejected(t, h, api.Do.SubmitConnectionRequest, apitest.AsOwner(org, next.ID), directory.KindInvalid,
			"client_secret")
	})
}

// If another connection in the region already uses the client, the request is rejected before review. The error does
// not reveal which organization uses the client.
func TestConnectionRequest_rejectsDuplicateClient(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	in := apitest.NewConnectionRequest(issuer)
	in.Issuer += "/"
	early := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer))
	late := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), "submit")
	ready := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps[:2]...)
	taken := apitest.NewConnectionRequest(issuer)
	taken.Domains, taken.BreakGlass = nil, nil
	holder := h.CreateConnectionRequest(t, other, taken, activationSteps...)
	wantNoLeak := func(msg string) {
		t.Helper()
		if strings.Contains(msg, other) || strings.Contains(msg, holder.Connection) {
			t.Error(msg)
		}
	}
	wantNoLeak(apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindConflict,
		"client_id", apitest.NewFullPatch(in)))
	wantNoLeak(apitest.WantRejected(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, early.ID),
		directory.KindConflict, "client_id", apitest.NewFullPatch(toRequestEdit(in))))
	for step, r := range map[string]api.ConnectionRequest{"submit": early, "approve": late, "activate": ready} {
		_, err := apitest.Steps[step](t.Context(), h.Service, apitest.AsOperator(org, r.ID),
			api.ConnectionRequestStep{Version: r.Version})
		apitest.WantError(t, err, directory.KindConflict, "client_id")
		wantNoLeak(err.Error())
	}
	in.ClientID = "our own"
	apitest.Run(t, h, api.Do.EditConnectionRequest, apitest.AsOwner(org, early.ID), apitest.NewFullPatch(toRequestEdit(in)))
	// The error names the other connection if it is in the same organization. A request to change that connection is
	// allowed.
	if msg := apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(other), directory.KindConflict,
		"client_id", apitest.NewFullPatch(taken)); !strings.Contains(msg, strconv.Quote(holder.Name)) ||
		strings.Contains(msg, holder.Connection) {
		t.Errorf("in the same organization: %s", msg)
	}
	taken.Connection, taken.JustInTime = holder.Connection, true
	h.CreateConnectionRequest(t, other, taken, activationSteps...)
}

// lastAuditRow returns the newest row of an organization's audit log.
func (h *harness) lastAuditRow(t *testing.T, org string) api.AuditRow {
	t.Helper()
	return apitest.Run(t, h, api.Do.ListAudit, apitest.AsOperator(org), api.AuditQuery{Paging: api.Paging{PageSize: 1}}).Rows[0]
}

// If an identity provider uses the shared redirect URL without identifying itself, the operator must explicitly trust
// the provider. The audit log records that decision.
func TestConnectionRequest_requiresTrustForSharedCallback(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnectionRequest(issuer)
	in.SharedRedirect = true
	r := h.CreateConnectionRequest(t, org, in, "submit")
	approval := api.ConnectionRequestApproval{ConnectionRequestStep: api.ConnectionRequestStep{Version: r.Version}}
	apitest.WantRejected(t, h, api.Do.ApproveConnectionRequest, apitest.AsOperator(org, r.ID), directory.KindConflict,
		"trust_shared_callback", approval)
	approval.TrustSharedCallback, approval.Note = true, strings.Repeat("x", directory.MaxNote)
	apitest.WantRejected(t, h, api.Do.ApproveConnectionRequest, apitest.AsOperator(org, r.ID), directory.KindInvalid,
		"note", approval)
	approval.Note = " We know them. "
	r = apitest.Run(t, h, api.Do.ApproveConnectionRequest, apitest.AsOperator(org, r.ID), approval)
	if !strings.HasPrefix(r.Note, "Approved for the shared redirect URI") || !strings.HasSuffix(r.Note, "\nWe know them.") {
		t.Fatalf("note %q", r.Note)
	}
	if row := h.lastAuditRow(t, org); row.Event != "request.approved" || row.Detail != r.Note {
		t.Errorf("audit %+v", row)
	}
	h.RunSteps(t, r, "activate")

	// If the identity provider identifies itself, the operator does not need to confirm trust, and the note does not
	// mention trust.
	issuer.SetField("authorization_response_iss_parameter_supported", true)
	in.ClientID, in.Domains = "second", nil
	if r := h.CreateConnectionRequest(t, org, in, "submit", "approve"); r.Note != "look again" {
		t.Errorf("note %q", r.Note)
	}
}

// The operator must also confirm trust when creating or replacing a connection directly.
func TestPutConnection_requiresTrustForSharedCallback(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	f := apitest.NewConnection(issuer)
	f.SharedRedirect = true
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindConflict,
		"trust_shared_callback", f)
	f.TrustSharedCallback = true
	id := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), f).ID
	wantAudit := func(want string) {
		t.Helper()
		if row := h.lastAuditRow(t, org); row.Event != "connection.changed" || row.Detail != want {
			t.Errorf("audit %+v, want %q", row, want)
		}
	}
	wantAudit("created, shared_callback_trusted")
	f.ClientSecret, f.SharedRedirect = "", false
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, id), f)
	wantAudit("shared_redirect")
	f.SharedRedirect = true
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, id), f)
	wantAudit("shared_redirect, shared_callback_trusted")
}

func TestConnectionRequest_updatesExistingConnection(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	id := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps...).Connection
	change := apitest.NewConnectionRequest(issuer)
	change.Connection = id
	change.ClientSecret = "newer"
	change.Scopes = nil
	change.JustInTime = true
	change.BreakGlass, change.Domains = nil, []string{"acme.test"}
	second := h.CreateConnectionRequest(t, org, change)
	want := []api.Change{
		{Field: "client_secret", From: nil, To: "changed"},
		{Field: "scopes", From: []string{"groups"}, To: nil},
		{Field: "just_in_time", From: false, To: true},
		{Field: "domains", From: []string{"acme.example"}, To: []string{"acme.test"}},
		{Field: "organization.domains", From: nil, To: []string{"acme.test"}},
		{Field: "break_glass", From: []string{"help@it.acme.example"}, To: nil},
	}
	if !reflect.DeepEqual(second.Changes, want) {
		t.Fatalf("changes %+v", second.Changes)
	}
	apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindConflict,
		"connection", apitest.NewFullPatch(change))
	h.RunSteps(t, second, activationSteps...)
	if c := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, id)); !c.JustInTime ||
		!slices.Equal(c.Domains, []string{"acme.test"}) {
		t.Fatalf("changed to %+v", c)
	}
	h.wantSecrets(t, org, id, "newer", "hush")
	if all := apitest.Run(t, h, api.Do.ListConnectionRequests, apitest.AsOperator(org)).Requests; len(all) != 2 ||
		all[0].State != "disabled" || all[1].State != "active" {
		t.Fatalf("requests %+v", all)
	}
}

// Switching to private_key_jwt removes the client secret and its expiry, and the reviewer sees that change.
func TestConnectionRequest_switchingToPrivateKeyRemovesSecret(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	in := apitest.NewConnectionRequest(issuer)
	in.SecretExpires = new(time.Now().Add(day))
	in.Connection = h.CreateConnectionRequest(t, org, in, activationSteps...).Connection
	in.ClientSecret = ""
	in.SecretExpires = nil
	in.AuthMethod = "private_key_jwt"
	second := h.CreateConnectionRequest(t, org, in)
	if len(second.Changes) == 0 || second.Changes[0].Field != "client_secret_expires_at" || second.Changes[0].To != nil {
		t.Errorf("changes %+v", second.Changes)
	}
	h.RunSteps(t, second, activationSteps...)
	h.wantSecrets(t, org, in.Connection, "", "")
	if c := apitest.Run(t, h, api.Do.GetConnection, apitest.AsOperator(org, in.Connection)); c.SecretExpires != nil {
		t.Errorf("%+v", c)
	}
	in.AuthMethod = "client_secret_post"
	if third := h.CreateConnectionRequest(t, org, in); third.ClientSecret != "missing" {
		t.Errorf("after switching back without a secret, the secret is %s", third.ClientSecret)
	}
}

func TestCreateConnectionRequest_rejectsInvalidInput(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	other := h.CreateOrganization(t, "other")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(other),
		apitest.ParseOrganizationPatch(`{"domains": ["taken.example"]}`))
	past := time.Now().Add(-time.Hour)
	for name, test := range map[string]struct {
		change func(*api.NewConnectionRequest)
		kind   directory.Kind
		field  string
	}{
		"issuer missing": {
			func(f *api.NewConnectionRequest) { f.Issuer = "" }, directory.KindInvalid, "issuer",
		},
		"issuer a file": {
			func(f *api.NewConnectionRequest) { f.Issuer = "file:///issuer" }, directory.KindInvalid, "issuer",
		},
		"client id missing": {
			func(f *api.NewConnectionRequest) { f.ClientID = "" }, directory.KindInvalid, "client_id",
		},
		"expired secret": {
			func(f *api.NewConnectionRequest) { f.SecretExpires = &past }, directory.KindInvalid, "client_secret_expires_at",
		},
		"secret with private_key_jwt": {
			func(f *api.NewConnectionRequest) { f.AuthMethod = "private_key_jwt" }, directory.KindInvalid, "client_secret",
		},
		"response mode": {
			func(f *api.NewConnectionRequest) { f.ResponseMode = "fragment" }, directory.KindInvalid, "response_mode",
		},
		"prompt": {
			func(f *api.NewConnectionRequest) { f.Prompt = "none" }, directory.KindInvalid, "prompt",
		},
		"max age": {
			func(f *api.NewConnectionRequest) { f.MaxAge = -1 }, directory.KindInvalid, "max_age",
		},
		"public suffix": {
			func(f *api.NewConnectionRequest) { f.Domains, f.BreakGlass = []string{"co.uk"}, nil },
			directory.KindInvalid, "domains",
		},
		"public email domain": {
			func(f *api.NewConnectionRequest) { f.Domains, f.BreakGlass = []string{"gmail.com"}, nil },
			directory.KindInvalid, "domains",
		},
		"twice": {
			func(f *api.NewConnectionRequest) { f.Domains = []string{"a.example", "A.example"} }, directory.KindInvalid,
			"domains",
		},
		"domain of another organization": {
			func(f *api.NewConnectionRequest) { f.Domains = []string{"acme.example", "taken.example"} },
			directory.KindConflict, "domains",
		},
		"break-glass elsewhere": {
			func(f *api.NewConnectionRequest) { f.BreakGlass = []string{"a@evil.example"} }, directory.KindInvalid,
			"break_glass",
		},
		"break-glass suffix": {
			func(f *api.NewConnectionRequest) { f.BreakGlass = []string{"a@evilacme.example"} }, directory.KindInvalid,
			"break_glass",
		},
		"break-glass many": {func(f *api.NewConnectionRequest) {
			f.BreakGlass = []string{
				"a@acme.example", "b@acme.example", "c@acme.example", "d@acme.example", "e@acme.example", "f@acme.example",
			}
		}, directory.KindTooLarge, "break_glass"},
		"no such connection": {
			func(f *api.NewConnectionRequest) { f.Connection = "nothing" }, directory.KindInvalid, "connection",
		},
	} {
		t.Run(name, func(t *testing.T) {
			in := apitest.NewConnectionRequest(issuer)
			test.change(&in)
			apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), test.kind, test.field,
				apitest.NewFullPatch(in))
		})
	}
	if issuer.RequestCount() != 0 {
		t.Fatal("the issuer was contacted for a request that could have been rejected locally")
	}
	if claims := apitest.Run(t, h, api.Do.ListDomains, apitest.AsOperator(org)).Domains; len(claims) != 0 {
		t.Fatalf("rejected requests left claims: %+v", claims)
	}
	apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOperator("nobody"), directory.KindNotFound, "",
		apitest.NewFullPatch(apitest.NewConnectionRequest(issuer)))
}

// The per-organization limit holds even if many requests are created concurrently.
func TestCreateConnectionRequest_enforcesLimit(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	var group sync.WaitGroup
	errs := make([]error, directory.MaxConnectionRequests+5)
	for i := range errs {
		group.Go(func() {
			_, errs[i] = api.Run(t.Context(), h.Service, api.Do.CreateConnectionRequest, apitest.AsOwner(org),
				apitest.NewFullPatch(apitest.NewConnectionRequest(issuer)))
		})
	}
	group.Wait()
	rejected := 0
	for _, err := range errs {
		if err != nil {
			apitest.WantError(t, err, directory.KindTooLarge, "")
			rejected++
		}
	}
	if all := apitest.Run(t, h, api.Do.ListConnectionRequests,
		apitest.AsOperator(org)).Requests; len(all) != directory.MaxConnectionRequests || rejected != 5 {
		t.Fatalf("%d requests created, %d rejected", len(all), rejected)
	}
}

// Only one of many concurrent activations succeeds. The others fail because the request is already active.
func TestConnectionRequest_oneConcurrentActivationWins(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer), activationSteps[:2]...)
	apitest.WantExactlyOneSuccess(t, directory.KindConflict, "state", func(int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.ActivateConnectionRequest, apitest.AsOwner(org, r.ID),
			api.ConnectionRequestStep{})
		return err
	})
}

func TestListAllConnectionRequests(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	for _, slug := range []string{"a", "b", "c"} {
		org := h.CreateOrganization(t, slug)
		in := apitest.NewConnectionRequest(issuer)
		in.Domains, in.BreakGlass = nil, nil
		h.CreateConnectionRequest(t, org, in)
		in.ClientID = slug
		h.CreateConnectionRequest(t, org, in, "submit")
	}
	seen := map[string]bool{}
	apitest.ForEachPage(2, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ReviewConnectionRequests, apitest.AsOperator(),
			api.ConnectionRequestQuery{State: "submitted", Paging: p})
		for _, r := range page.Requests {
			if r.State != "submitted" || seen[r.Organization.Slug] || len(r.Changes) == 0 {
				t.Fatalf("listed %+v", r)
			}
			seen[r.Organization.Slug] = true
		}
		return page.NextPage
	})
	if len(seen) != 3 {
		t.Fatalf("seen %v", seen)
	}
	if all := apitest.Run(t, h, api.Do.ReviewConnectionRequests, apitest.AsOperator()).Requests; len(all) != 6 {
		t.Fatalf("got %d requests, want 6", len(all))
	}
	apitest.WantRejected(t, h, api.Do.ReviewConnectionRequests, apitest.AsOperator(), directory.KindInvalid,
		"page_token", api.ConnectionRequestQuery{Paging: api.Paging{PageToken: "AAAA"}})
}

func TestConnectionRequest_requiresPlanWithSignIn(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer))
	syncOnly := api.Plan{Name: "sync-only", SCIM: true}
	h.PutSettings(t, api.Settings{Plans: []api.Plan{syncOnly}, DefaultPlan: syncOnly.Name})
	apitest.WantRejected(t, h, api.Do.CreateConnectionRequest, apitest.AsOwner(org), directory.KindForbidden, "",
		apitest.NewFullPatch(apitest.NewConnectionRequest(issuer)))
	apitest.WantRejected(t, h, api.Do.SubmitConnectionRequest, apitest.AsOwner(org, r.ID), directory.KindForbidden, "")
}

func TestRevalidateConnectionRequest(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	org := h.CreateOrganization(t, "acme")
	r := h.CreateConnectionRequest(t, org, apitest.NewConnectionRequest(issuer))
	if discovery := apitest.Run(t, h, api.Do.CheckConnectionRequest,
		apitest.AsOperator(org, r.ID)); discovery.TokenEndpoint != issuer.URL+"/token" {
		t.Fatalf("%+v", discovery)
	}
	issuer.SetField("issuer", "https://evil.example")
	apitest.WantRejected(t, h, api.Do.CheckConnectionRequest, apitest.AsOperator(org, r.ID), directory.KindInvalid, "issuer")
	apitest.WantRejected(t, h, api.Do.CheckConnectionRequest,
		apitest.AsOperator(h.CreateOrganization(t, "other"), r.ID), directory.KindNotFound, "")
}
