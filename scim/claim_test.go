package scim_test

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

// handoverEnv has the users ann and bob, who are both in the group it.
type handoverEnv struct {
	*testEnv
	ids *strings.Replacer // replaces $ann, $bob and $it
}

func newHandoverEnv(t *testing.T) handoverEnv {
	env := newTestEnv(t)
	user := func(name string) string {
		return env.create(t, scim.Users, `{"userName":"`+name+`","emails":[{"type":"work","value":"`+name+`@acme.example"}]}`)
	}
	ann, bob := user("ann"), user("bob")
	it := env.create(t, scim.Groups, `{"displayName":"it","members":[{"value":"`+ann+`"},{"value":"`+bob+`"}]}`)
	return handoverEnv{env, strings.NewReplacer("$ann", ann, "$bob", bob, "$it", it)}
}

// start begins the handover. The actor is still the old identity provider's.
func (env handoverEnv) start() {
	connection := command.PutConnection{
		ID: "connection", Issuer: "https://old.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	}
	env.ledger.MustApply(env.org, new(connection))
	env.ledger.MustApply(env.org, &command.StartReplacement{Connection: "connection", Provider: "entra"})
	connection.Issuer = "https://new.example"
	env.ledger.MustApply(env.org, &connection)
	env.ledger.MustApply(env.org, new(command.StartHandover))
}

func (env handoverEnv) authenticate(t *testing.T) {
	var err error
	if env.actor, err = env.Authenticate(t.Context(), env.org, bearerCaller(env.token)); err != nil {
		t.Fatal(err)
	}
}

// send sends a request such as "GET Users/$ann", "LIST Users FILTER" or "PUT Users/$ann BODY", which must succeed.
func (env handoverEnv) send(t *testing.T, request string) {
	t.Helper()
	parts := append(strings.SplitN(env.ids.Replace(request), " ", 3), "")
	endpoint, id, _ := strings.Cut(parts[1], "/")
	kind, ctx := map[string]scim.Kind{"Users": scim.Users, "Groups": scim.Groups}[endpoint], t.Context()
	var err error
	switch parts[0] {
	case "GET":
		_, err = env.Get(ctx, env.actor, kind, id, scim.Query{}, scim.Conditions{})
	case "LIST":
		query, _ := scim.ParseQuery("count=1")
		if parts[2] != "" {
			query, _ = scim.ParseQuery("count=1&filter=" + url.QueryEscape(parts[2]))
		}
		_, err = env.List(ctx, env.actor, kind, query)
	case "PUT":
		_, err = env.Replace(ctx, env.actor, kind, id, []byte(parts[2]), scim.Query{}, scim.Conditions{})
	case "PATCH":
		_, err = env.tryPatch(kind, id, parts[2], scim.Conditions{})
	case "BULK":
		_, err = env.Bulk(ctx, env.actor, []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],"Operations":[`+parts[2]+`]}`))
	}
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
}

// claimed lists the claims, with "it:ann" for a membership.
func (env handoverEnv) claimed() string {
	o := env.currentOrganization()
	handover, _ := o.Handover()
	return strings.Join(slices.DeleteFunc([]string{"ann", "bob", "it", "it:ann", "it:bob"}, func(name string) bool {
		var numbers [2]directory.Number
		for i, part := range strings.Split(name, ":") {
			numbers[i], _ = o.NumberOf(directory.ResourceID(env.ids.Replace("$" + part)))
		}
		if numbers[1] == 0 {
			return !handover.IsClaimed(0, numbers[0])
		}
		return !handover.IsClaimed(numbers[0], numbers[1])
	}), " ")
}

func TestHandover_recordsSingleLookupsAndWrites(t *testing.T) {
	for request, want := range map[string]string{
		`GET Users/$ann`:               "ann",
		`LIST Users userName eq "ANN"`: "ann",
		`LIST Users emails[type eq "work"].value eq "bob@acme.example"`: "bob",
		`LIST Users`:                 "",
		`LIST Users userName sw "a"`: "",
		`LIST Users userName eq "ann" or userName eq "bob"`: "",
		`LIST Users userName eq "ann" and active eq false`:  "",
		`LIST Groups`:                                          "",
		`LIST Groups members.value eq "$ann"`:                  "",
		`LIST Groups displayName eq "it"`:                      "it",
		`LIST Groups id eq "$it" and members eq "$bob"`:        "it it:bob",
		`LIST Groups id eq "$it" and members[value eq "$bob"]`: "it it:bob",
		`GET Groups/$it`:                                       "it",
		`PUT Users/$bob {"userName":"bob"}`:                    "bob",
		`PUT Groups/$it {"displayName":"it","members":[{"value":"$ann"},{"value":"$bob"}]}`:   "it it:ann it:bob",
		`PATCH Users/$ann {"op":"replace","path":"active","value":true}`:                      "ann",
		`PATCH Groups/$it {"op":"add","path":"members","value":[{"value":"$ann"}]}`:           "it it:ann",
		`PATCH Groups/$it {"op":"replace","path":"members","value":[{"value":"$bob"}]}`:       "it it:bob",
		`BULK - {"method":"PUT","path":"/Users/$ann","data":{"userName":"ann","title":"IT"}}`: "ann",
	} {
		env := newHandoverEnv(t)
		env.start()
		env.authenticate(t)
		env.send(t, request)
		if got := env.claimed(); got != want {
			t.Errorf("%s claims %q, want %q", request, got, want)
		}
	}
}

func TestHandover_claimsAJustInTimeUserWhomSCIMTakesOver(t *testing.T) {
	env := handoverEnv{testEnv: newTestEnv(t)}
	env.org, env.token = env.createOrganizationWith(t, func(f *command.OrganizationFields) { f.Domains = []string{"acme.example"} })
	env.ledger.MustApply(env.org, &command.CreateUser{ID: "ann", Source: directory.SourceJIT, UserFields: command.UserFields{
		Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", Emails: []string{"ann@acme.example"}, Attributes: "{}",
	}})
	env.start()
	env.authenticate(t)
	env.create(t, scim.Users, `{"userName":"ann@acme.example"}`)
	user, _ := env.currentOrganization().User("ann")
	if handover, _ := env.currentOrganization().Handover(); user.Source != directory.SourceSCIM || handover.IsLeftoverUser(user) {
		t.Errorf("the user is a leftover, or was not taken over: %+v", user)
	}
}

// stalledProposer counts proposals, and lets each run into its deadline.
type stalledProposer struct{ calls int }

func (p *stalledProposer) Propose(ctx context.Context, _ command.Command) (command.Result, error) {
	p.calls++
	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		panic("the request would wait for as long as the ledger stalls")
	}
	return command.Result{}, context.DeadlineExceeded
}

func TestHandover_proposesOnlyNewClaimsAndNeverFailsARead(t *testing.T) {
	env, stalled := newHandoverEnv(t), new(stalledProposer)
	read := func(id string, wantCalls int, when string) {
		t.Helper()
		env.Proposer, stalled.calls = stalled, 0
		if env.send(t, "GET Users/"+id); stalled.calls != wantCalls {
			t.Errorf("%s: a read made %d proposals", when, stalled.calls)
		}
		env.Proposer = env.ledger
	}
	read("$ann", 0, "without a handover")
	env.start()
	read("$ann", 0, "with a token that was accepted before the handover")
	env.authenticate(t)
	read("$bob", 1, "for a new claim")
	env.send(t, "GET Users/$ann")
	read("$ann", 0, "for a stored claim")
	if got := env.claimed(); got != "ann" {
		t.Errorf("the claims are %q", got)
	}
}

// unavailableProposer rejects every proposal, like a cluster without a leader.
type unavailableProposer struct{}

func (unavailableProposer) Propose(context.Context, command.Command) (command.Result, error) {
	return command.Result{}, directory.Unavailable(0, nil, "no leader")
}

func TestHandover_failsAWriteThatChangesNothingUnlessItsClaimIsStored(t *testing.T) {
	env := newHandoverEnv(t)
	env.start()
	env.authenticate(t)
	env.send(t, "GET Groups/$it")
	env.Proposer = unavailableProposer{}
	for _, write := range []struct {
		kind          scim.Kind
		id, operation string
	}{
		{scim.Users, "$ann", `{"op":"replace","path":"active","value":true}`},
		{scim.Groups, "$it", `{"op":"add","path":"members","value":[{"value":"$ann"}]}`},
	} {
		_, err := env.tryPatch(write.kind, env.ids.Replace(write.id), env.ids.Replace(write.operation), scim.Conditions{})
		if err == nil || scim.ToError(err).Status != http.StatusServiceUnavailable {
			t.Errorf("%s: got %v", write.operation, err)
		}
	}
}
