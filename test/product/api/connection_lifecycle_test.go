package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

// lifecycleOrg is the organization "acme", with backups and an OpenID provider, but without a connection at first.
type lifecycleOrg struct {
	*regiontest.SAMLOrg
	issuer    *admintest.Issuer
	backupDir string
}

func newLifecycleOrg(t *testing.T, level uint64) *lifecycleOrg {
	t.Helper()
	env := &regiontest.AdminEnv{Env: regiontest.NewEnvWithLedger(t, fsmtest.New(t, regiontest.Identity, level), true)}
	dir := env.EnableBackups()
	return &lifecycleOrg{env.AddSAMLOrg("acme"), admintest.NewIssuer(t), dir}
}

// withSettings returns a JSON object of the given members, of which some may be empty.
func withSettings(members ...string) string {
	return "{" + strings.Join(slices.DeleteFunc(members, func(m string) bool { return m == "" }), ",") + "}"
}

func (o *lifecycleOrg) oidcClient(client string) string {
	return fmt.Sprintf(`"issuer":%q,"client_id":%q,"client_secret":"hush"`, o.issuer.URL, client)
}

func (o *lifecycleOrg) samlProvider(entityID string) string {
	return fmt.Sprintf(`"just_in_time":true,"saml":{"entity_id":%q,"sso_url":%q,"certificates":%q}`,
		entityID, o.IdP.Settings().URL+samltest.PathSSO, saml.EncodeCertificate(string(samltest.OtherKey().Certificate)))
}

// add creates a connection that is younger than all others, and returns its ID.
func (o *lifecycleOrg) add(members ...string) string {
	o.T.Helper()
	o.Ledger.Advance(time.Second)
	var created api.Connection
	o.Call("POST", "/connections", withSettings(members...), &created)
	return created.ID
}

func (o *lifecycleOrg) set(id string, members ...string) {
	o.T.Helper()
	o.Call("PUT", "/connections/"+id, withSettings(members...), nil)
}

func (o *lifecycleOrg) remove(id string) {
	o.T.Helper()
	o.Call("DELETE", "/connections/"+id, "", nil)
}

// stored returns a connection, or an empty one if it does not exist.
func (o *lifecycleOrg) stored(id string) *directory.Connection {
	if c, ok := o.State().Connection(directory.ConnectionID(id)); ok {
		return c
	}
	return new(directory.Connection)
}

// request saves a request for a connection, or for a new one if the ID is empty, and takes the given steps.
func (o *lifecycleOrg) request(connection, settings string, steps ...string) api.ConnectionRequest {
	o.T.Helper()
	var r api.ConnectionRequest
	o.Call("POST", "/connection-requests", withSettings(fmt.Sprintf(`"connection":%q`, connection), settings), &r)
	return o.advance(r, steps...)
}

func (o *lifecycleOrg) advance(r api.ConnectionRequest, steps ...string) api.ConnectionRequest {
	o.T.Helper()
	path := "/connection-requests/" + r.ID
	for _, step := range steps {
		o.Call("POST", path+"/"+step, fmt.Sprintf(`{"version":%d}`, o.reload(r).Version), nil)
	}
	return o.reload(r)
}

func (o *lifecycleOrg) reload(r api.ConnectionRequest) (latest api.ConnectionRequest) {
	o.T.Helper()
	o.Call("GET", "/connection-requests/"+r.ID, "", &latest)
	return latest
}

// wantOutdated checks that the API rejects a step, and that the ledger does too if the step makes the request active.
func (o *lifecycleOrg) wantOutdated(r api.ConnectionRequest, step string) {
	o.T.Helper()
	got := o.Do(regiontest.AdminRequest{Method: "POST", Path: o.Path + "/connection-requests/" + r.ID + "/" + step, Body: "{}"})
	if got.Status != http.StatusConflict || !strings.Contains(got.Body, "after this request was saved") || !o.reload(r).Outdated {
		o.T.Fatalf("%s: %d\n%s", step, got.Status, got.Body)
	}
	if step == "activate" || step == "enable" {
		result, _ := o.Ledger.Propose(o.T.Context(), command.Command{Organization: o.ID, Payload: &command.StepConnectionRequest{
			ID: directory.ConnectionRequestID(r.ID), To: directory.ConnectionRequestActive,
		}})
		if result.Error == nil || result.Error.Kind != directory.KindConflict {
			o.T.Fatalf("the ledger answers %+v", result)
		}
	}
}

func (o *lifecycleOrg) backUp() string {
	o.T.Helper()
	o.Ledger.Advance(time.Second)
	return regiontest.ParseBackupName(o.T.(*testing.T), o.Do(regiontest.CreateBackupRequest))
}

// restore runs a restore, and checks that its preview had the same steps and routes.
func (o *lifecycleOrg) restore(in api.Recovery) (done api.Recovered) {
	o.T.Helper()
	o.Ledger.Advance(time.Second)
	body, _ := json.Marshal(map[string]any{
		"backup": in.Backup, "exactly": in.RemoveNewer, "also": append([]string{}, in.ExtraIDs...),
	})
	var preview api.Recovered
	o.Call("POST", "/recovery/preview", string(body), &preview)
	o.Call("POST", "/recovery", string(body), &done)
	want, _ := json.Marshal([]any{preview.Steps, preview.Routes})
	if got, _ := json.Marshal([]any{done.Steps, done.Routes}); string(got) != string(want) {
		o.T.Errorf("the preview was\n%s\nand the restore\n%s", want, got)
	}
	return done
}

func (o *lifecycleOrg) wantHeldBack(done api.Recovered, id, reason string) {
	o.T.Helper()
	if !slices.ContainsFunc(done.Steps, func(s api.RecoveryStep) bool {
		return s.ID == id && s.Outcome == "chosen" && strings.Contains(s.Reason, reason)
	}) {
		o.T.Errorf("%s is not held back with %q: %+v", id, reason, done.Steps)
	}
}

// wantRoute checks what a restore reports about acme.example, and where the domain leads now.
func (o *lifecycleOrg) wantRoute(done api.Recovered, before, after string) {
	o.T.Helper()
	id := func(c *api.RoutedConnection) string {
		if c == nil {
			return ""
		}
		return c.ID
	}
	var route api.RecoveryRoute
	if i := slices.IndexFunc(done.Routes, func(r api.RecoveryRoute) bool { return r.Domain == "acme.example" }); i >= 0 {
		route = done.Routes[i]
	}
	actual := ""
	if c, ok := o.State().ConnectionForDomain("acme.example"); ok {
		actual = string(c.ID)
	}
	if id(route.Current) != before || id(route.New) != after || actual != after {
		o.T.Errorf("the route is reported as %q to %q and leads to %q, want %q to %q", id(route.Current), id(route.New), actual,
			before, after)
	}
}

const acmeDomain = `"domains":["acme.example"]`

func TestConnectionRequest_cannotBringBackReplacedProvider(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	o.Connect("")
	id := o.Connection.ID
	r := o.request(id, `"saml":{"attributes":{"name":"cn"}}`, "submit", "approve")
	o.set(id, o.samlProvider("urn:next"))
	o.wantOutdated(r, "activate")
	if row := o.TrySignIn(); row.Session != "" || o.stored(id).Issuer != "urn:next" {
		t.Fatalf("the replaced provider signs in: %+v", row)
	}
	page := o.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/requests/" + r.ID})
	regiontest.WantMainText(t, page, "This request can no longer be enabled")

	// Clients send back what they have read. That must bind the request to the new provider.
	body, _ := json.Marshal(map[string]any{"saml": o.reload(r).SAML})
	o.Call(api.Do.EditConnectionRequest.Spec.Method, "/connection-requests/"+r.ID, string(body), nil)
	o.advance(r, "submit", "approve", "activate")
	if c := o.stored(id); c.Issuer != "urn:next" || c.SAML.Attributes.Name != "cn" || c.SAML.MetadataURL != "" {
		t.Errorf("the connection is %+v", c)
	}
}

func TestConnectionRequest_staysOutdatedIfProviderReturns(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	id := o.add(o.oidcClient("first"))
	r := o.request(id, `"client_secret":"newer"`, "submit", "approve")
	o.set(id, o.oidcClient("second"))
	if got := o.reload(r); got.ClientID != "second" || got.ClientSecret != "kept" {
		t.Errorf("the request still has the replaced client: %+v", got)
	}
	o.set(id, o.oidcClient("first"))
	o.wantOutdated(r, "activate")
}

func TestConnectionRequest_cannotBringBackDeletedConnection(t *testing.T) {
	t.Parallel()
	for next, steps := range map[string][]string{"activate": {"submit", "approve"}, "submit": nil} {
		o := newLifecycleOrg(t, levels.Max)
		id := o.add(o.oidcClient("first"), acmeDomain, `"acr_values":["phr"]`)
		backup := o.backUp()
		r := o.request(id, `"client_secret":"newer"`, steps...)
		o.remove(id)
		if o.wantOutdated(r, next); o.stored(id).ID != "" {
			t.Error("the connection is back")
		}
		o.wantRoute(o.restore(api.Recovery{Backup: backup, ExtraIDs: []string{id}}), "", id) // It does not revive the request.
		o.wantOutdated(r, next)
	}
}

func TestConnectionRequest_isRejectedIfProviderChangesWhileItIsSaved(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	id := o.add(o.oidcClient("first"))
	replacement := command.NewPutConnection(o.stored(id))
	replacement.ClientID = "second"
	o.Ledger.SetBeforeApplyHook(func(c command.Command) error {
		if c.Payload.Kind() == command.KindPutConnectionRequest {
			o.Ledger.MustApply(o.ID, replacement)
		}
		return nil
	})
	o.MustDo(http.StatusConflict, regiontest.AdminRequest{
		Method: "POST", Path: o.Path + "/connection-requests", Body: fmt.Sprintf(`{"connection":%q,"client_secret":"newer"}`, id),
	})
}

func TestConnectionRequest_leavesConnectionDisabledSinceItWasSaved(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	id := o.request("", o.oidcClient("first"), "submit", "approve", "activate").Connection
	r := o.request(id, `"name":"Okta"`, "submit", "approve")
	o.Call("POST", "/connections/"+id+"/disable", "", nil)
	if changes := o.reload(r).Changes; len(changes) != 1 || changes[0].Field != "name" {
		t.Errorf("the request would change %+v", changes)
	}
	if r = o.advance(r, "activate"); r.State != "disabled" || o.stored(id).Enabled || o.stored(id).Name != "Okta" {
		t.Fatalf("the request is %s, and the connection %+v", r.State, o.stored(id))
	}
	if r = o.advance(r, "enable"); r.State != "active" || !o.stored(id).Enabled {
		t.Fatalf("the request is %s, and the connection %+v", r.State, o.stored(id))
	}

	o.Call("POST", "/connections/"+id+"/disable", "", nil)
	if o.request(id, `"name":"Entra"`, "submit", "approve", "activate"); !o.stored(id).Enabled {
		t.Error("a request that was saved for a disabled connection does not enable it")
	}
}

func TestConnectionRequest_survivesFirstSignInAndNewCertificate(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	o.Connect("")
	id := o.Connection.ID
	r := o.request(id, `"saml":{"attributes":{"name":"cn"}},"groups":{"claim":"groups"}`, "submit", "approve")
	o.MustSignIn()
	o.Connect(`"saml":{"attributes":{"email":"mail"}}`)
	next := string(samltest.OtherKey().Certificate)
	o.Call(api.Do.UpdateSAMLMetadata.Spec.Method, "/connections/"+id+strings.SplitN(api.Do.UpdateSAMLMetadata.Spec.Path, ":connection", 2)[1],
		fmt.Sprintf(`{"certificates":%q}`, saml.EncodeCertificate(next)), nil)
	o.advance(r, "activate")
	got := o.stored(id)
	if got.SAML.Attributes != (directory.SAMLAttributes{Email: "mail", Name: "cn"}) || got.Groups.Name != "groups" ||
		!slices.Equal(got.SAML.Certificates, []string{next}) {
		t.Errorf("attributes %+v, groups %+v, certificates %q", got.SAML.Attributes, got.Groups, got.SAML.Fingerprints())
	}
}

func TestConnectionRequest_forSecretKeepsAuthenticationMethod(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	id := o.add(o.oidcClient("first"))
	r := o.request(id, `"client_secret":"newer"`, "submit", "approve")
	o.set(id, o.oidcClient("first"), `"auth_method":"client_secret_post"`)
	before := o.stored(id)
	o.advance(r, "activate")
	if got := o.stored(id); got.AuthMethod != directory.AuthPost || string(got.ClientSecret) == string(before.ClientSecret) {
		t.Errorf("the connection is %+v", got)
	}
}

func TestConnectionRequest_losesItsTestOnlyIfInheritedSignInSettingChanges(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	id := o.add(o.oidcClient("first"))
	r := o.request(id, `"prompt":"login"`)
	for _, c := range []struct {
		method, path, body string
		keepsTest          bool
	}{
		{"PUT", "/connections/" + id, withSettings(o.oidcClient("first"), `"name":"Okta","prompt":"consent"`), true},
		{"PUT", "/connections/" + id, withSettings(o.oidcClient("first"), `"vouches_for_domains":true`), false},
		{"PATCH", "", `{"domains":["acme.example","other.example"]}`, true},
		{"PATCH", "", `{"domains":["acme.example"]}`, false},
	} {
		o.Ledger.MustApply(o.ID, &command.RecordTestSignIn{ID: directory.ConnectionRequestID(r.ID), ExpectVersion: r.Version})
		if o.Call(c.method, c.path, c.body, nil); (o.reload(r).Tested != nil) != c.keepsTest {
			t.Errorf("after %s, the test is kept: %t", c.body, !c.keepsTest)
		}
	}
}

func TestConnectionRequest_enablingNeverBringsBackProvider(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	first := o.request("", o.samlProvider("urn:first")+`,"name":"First"`, "submit", "approve", "activate")
	id := first.Connection
	o.request(id, `"name":"Second"`, "submit", "approve", "activate")
	last := o.request(id, o.samlProvider("urn:second"), "submit", "approve", "activate")
	o.wantOutdated(first, "enable")

	o.set(id, o.oidcClient("third"))
	if o.advance(last, "disable", "enable"); o.stored(id).ClientID != "third" || !o.stored(id).Enabled {
		t.Errorf("enabling the last request gives %+v", o.stored(id))
	}
	o.remove(id)
	o.wantOutdated(last, "enable")
}

func TestConnectionRequest_isBoundAtUpgrade(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.V0_19)
	ids, requests := map[string]string{}, map[string]api.ConnectionRequest{}
	for _, name := range []string{"untouched", "replaced", "deleted", "disabled", "replaced later"} {
		ids[name] = o.add(o.oidcClient("before " + name))
		o.set(ids[name], o.oidcClient(name))
		requests[name] = o.request(ids[name], `"client_secret":"newer","prompt":"login"`, "submit", "approve")
	}
	requests["new"] = o.request("", o.oidcClient("new"), "submit", "approve")
	o.set(ids["replaced"], o.oidcClient("next"))
	o.remove(ids["deleted"])
	o.Call("POST", "/connections/"+ids["disabled"]+"/disable", "", nil)
	o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	o.set(ids["replaced later"], o.oidcClient("later"))

	for _, name := range []string{"replaced", "deleted", "replaced later"} {
		o.wantOutdated(requests[name], "activate")
	}
	for name, enabled := range map[string]bool{"untouched": true, "new": true, "disabled": false} {
		if c := o.stored(o.advance(requests[name], "activate").Connection); c.ClientID != name || c.Enabled != enabled {
			t.Errorf("%s: the connection is %+v", name, c)
		}
	}
}

// The organization arrives in an archive of v0.19.
func TestConnectionRequest_isBoundOnArrival(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.V0_19)
	id := o.add(o.oidcClient("first"))
	r := o.request(id, `"client_secret":"newer"`, "submit", "approve")
	o.set(id, o.oidcClient("second"))
	o.Call("DELETE", "", "", nil)
	o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	o.wantRoute(o.restore(api.Recovery{}), "", id)
	o.wantOutdated(r, "activate")
}

func TestRestore_leavesSuccessorInUse(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		level      uint64
		old, newer string
	}{
		"without domains":             {levels.Max, "", ""},
		"the predecessor lists it":    {levels.Max, acmeDomain, ""},
		"the successor lists it":      {levels.Max, "", acmeDomain},
		"replaced before the upgrade": {levels.V0_19, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			o := newLifecycleOrg(t, c.level)
			a := o.add(o.oidcClient("a"), `"groups":{"claim":"groups"}`, c.old)
			backup := o.backUp()
			b := o.add(o.oidcClient("b"), c.newer)
			o.remove(a)
			o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
			for _, exactly := range []bool{false, true} {
				done := o.restore(api.Recovery{Backup: backup, RemoveNewer: exactly})
				o.wantHeldBack(done, a, "was deleted")
				if o.wantRoute(done, b, b); o.stored(a).ID != "" {
					t.Fatal("the replaced connection is back")
				}
			}
			done := o.restore(api.Recovery{Backup: backup, RemoveNewer: true, ExtraIDs: []string{a, b}})
			if o.wantRoute(done, b, a); o.stored(b).ID != "" {
				t.Error("the successor was not removed")
			}
			o.wantRoute(o.restore(api.Recovery{Backup: done.UndoBackup, RemoveNewer: true, ExtraIDs: done.UndoAlso}), a, b)
		})
	}
}

func TestRestore_previewShowsThatSelectedPredecessorTakesOver(t *testing.T) {
	t.Parallel()
	o := newLifecycleOrg(t, levels.Max)
	a := o.add(o.oidcClient("a"), `"name":"Okta","groups":{"claim":"groups"}`)
	backup := o.backUp()
	b := o.add(o.oidcClient("b"), `"name":"Entra"`)
	o.remove(a)
	page := o.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/recovery?exactly=true&backup=" + backup})
	for _, id := range []string{a, b} {
		if !strings.Contains(page.Body, `<input type="checkbox" name="also" value="`+id+`">`) {
			t.Errorf("the console does not offer the step for %s", id)
		}
	}
	page = o.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/recovery?backup=" + backup + "&also=" + a})
	regiontest.WantMainText(t, page, "acme.example Entra "+o.issuer.URL+" will be changed Okta")
	o.wantRoute(o.restore(api.Recovery{Backup: backup, ExtraIDs: []string{a}}), b, a)
}

// The successor was prepared before the backup, so the restore has earlier settings for it too.
func TestRestore_neitherDisablesNorNarrowsSuccessor(t *testing.T) {
	t.Parallel()
	for step, prepared := range map[string]string{"": `"enabled":false`, ":domains": `"domains":["other.example"]`} {
		o := newLifecycleOrg(t, levels.Max)
		a, b := o.add(o.oidcClient("a"), acmeDomain), o.add(o.oidcClient("b"), prepared)
		backup := o.backUp()
		o.remove(a)
		o.set(b, o.oidcClient("b"))
		done := o.restore(api.Recovery{Backup: backup})
		o.wantHeldBack(done, a, "was deleted")
		o.wantHeldBack(done, b+step, "this connection")
		o.wantRoute(done, b, b)
		o.wantRoute(o.restore(api.Recovery{Backup: backup, ExtraIDs: done.ConnectionsAlso}), b, a)
	}
}

func TestRestore_bringsBackADeletedConnectionOnlyIfSelected(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{levels.V0_19, levels.Max} {
		o := newLifecycleOrg(t, level)
		o.Connect(acmeDomain)
		a, other := o.Connection.ID, o.add(o.oidcClient("other"), `"domains":["other.example"]`)
		backup, user := o.backUp(), ""
		if level == levels.Max {
			user = o.MustSignIn()
		}
		o.add(o.oidcClient("newer"), `"domains":["newer.example"]`)
		o.remove(a)
		o.Ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
		done := o.restore(api.Recovery{Backup: backup})
		o.wantRoute(done, other, other)
		o.wantRoute(o.restore(api.Recovery{Backup: backup, ExtraIDs: done.ConnectionsAlso}), other, a)
		if got := o.MustSignIn(); user != "" && got != user {
			t.Errorf("signed in as %s, want %s", got, user)
		}
	}
}

func TestRestore_ofDeletedOrganizationKeepsProviderRetired(t *testing.T) {
	t.Parallel()
	for _, hasCopy := range []bool{true, false} {
		o := newLifecycleOrg(t, levels.Max)
		a := o.add(o.oidcClient("a"))
		r := o.request(a, `"name":"Okta"`, "submit", "approve")
		backup := o.backUp()
		b := o.add(o.oidcClient("b"))
		o.remove(a)
		o.Call("DELETE", "", "", nil)
		copies, _ := filepath.Glob(filepath.Join(o.backupDir, "*.deleted"))
		if len(copies) != 1 {
			t.Fatalf("copies: %q", copies)
		}
		if !hasCopy {
			if err := os.Remove(copies[0]); err != nil {
				t.Fatal(err)
			}
			b = ""
		}
		o.wantRoute(o.restore(api.Recovery{Backup: backup}), "", b)
		got := o.Do(regiontest.AdminRequest{
			Method: "POST", Path: o.Path + "/connection-requests/" + r.ID + "/activate", Body: "{}",
		})
		if got.Status/100 != 4 || o.stored(a).Enabled {
			t.Errorf("with a copy: %t; the activation answers %d, and the connection is %+v", hasCopy, got.Status, o.stored(a))
		}
	}
}

func TestImport_doesNotBringBackReplacedConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(o *lifecycleOrg, id string)
		want   string
	}{
		"deleted":        {func(o *lifecycleOrg, id string) { o.remove(id) }, api.ImportCreated},
		"another client": {func(o *lifecycleOrg, id string) { o.set(id, o.oidcClient("b")) }, api.ImportRefused},
		"another connection": {func(o *lifecycleOrg, id string) {
			o.add(o.oidcClient("b"), acmeDomain)
			o.remove(id)
		}, api.ImportRefused},
		"another client, evicted from the history": {func(o *lifecycleOrg, id string) {
			o.set(id, o.oidcClient("b"))
			connection, _ := o.Ledger.FSM.View().Connection(directory.ConnectionID(id))
			for n := 0; n <= directory.MaxConnectionFacts; {
				put := &command.PutConnection{ID: "other", Issuer: "https://other.example", ClientID: "other", Enabled: true}
				for range directory.MaxDomains {
					put.Domains, n = append(put.Domains, fmt.Sprintf("d%d.example", n)), n+1
				}
				o.Ledger.MustApply(connection.Organization, put)
			}
		}, api.ImportRefused},
	} {
		o := newLifecycleOrg(t, levels.Max)
		runImport := func() api.ImportOutcome {
			got := o.Do(regiontest.AdminRequest{
				Method: "POST", Path: "/api/v1/imports",
				Body: `{"organization":{"known_as":"acme"},"connections":[{` + o.oidcClient("a") + `}]}`,
			})
			var out api.ImportOutcomes
			if err := json.Unmarshal([]byte(got.Body), &out); err != nil || len(out.Connections) != 1 {
				t.Fatalf("%d\n%s", got.Status, got.Body)
			}
			return out.Connections[0]
		}
		c.change(o, runImport().ID)
		if got := runImport(); got.Outcome != c.want {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
	}
}
