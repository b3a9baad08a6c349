package saml_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func backUp(o *regiontest.SAMLOrg) string {
	o.T.Helper()
	o.Ledger.Advance(time.Second) // Backup names have a resolution of one second.
	defer o.Ledger.Advance(time.Second)
	return regiontest.ParseBackupName(o.T.(*testing.T), o.Do(regiontest.CreateBackupRequest))
}

func restore(o *regiontest.SAMLOrg, in api.Recovery) (done api.Recovered) {
	o.T.Helper()
	o.Ledger.Advance(time.Second)
	in.Parts, in.ExtraIDs = []string{}, append([]string{}, in.ExtraIDs...) // The API rejects null.
	o.Call("POST", "/recovery", toJSON(in), &done)
	return done
}

func undo(o *regiontest.SAMLOrg, done api.Recovered) {
	o.T.Helper()
	restore(o, api.Recovery{Backup: done.UndoBackup, ExtraIDs: done.UndoAlso, RemoveNewer: true})
}

func wantOutcome(t testing.TB, done api.Recovered, id, outcome string) {
	t.Helper()
	if !slices.ContainsFunc(done.Steps, func(s api.RecoveryStep) bool { return s.ID == id && s.Outcome == outcome }) {
		t.Errorf("no step %s is %s: %+v", id, outcome, done.Steps)
	}
}

// newCluster returns a second cluster, which belongs to the given region.
func newCluster(t *testing.T, region string) *regiontest.AdminEnv {
	ledger := fsmtest.New(t, state.Identity{Region: region, Cluster: "cluster-2"}, levels.Max)
	env := &regiontest.AdminEnv{Env: regiontest.NewEnvWithLedger(t, ledger, false)}
	env.Parts.Region.ID, env.Parts.Identity.Region, env.Parts.Identity.Cluster = region, region, "cluster-2"
	env.Parts.Regions = []directory.Region{env.Parts.Region}
	env.ReplaceNodes(1)
	return env
}

func destinationOf(env *regiontest.AdminEnv) api.Destination {
	return regiontest.FetchJSON[api.Destination](env, regiontest.AdminRequest{Method: "GET", Path: api.Do.GetDestination.Spec.Path})
}

// sendArchive takes an archive to another cluster. It returns the response to the import, or to the export if that fails.
func sendArchive(o *regiontest.SAMLOrg, to *regiontest.AdminEnv, order api.ArchiveOrder) regiontest.Reply {
	o.T.Helper()
	archive := o.Do(regiontest.AdminRequest{Method: "POST", Path: o.Path + "/archive", Body: toJSON(order)})
	if archive.Status != http.StatusOK {
		return archive
	}
	lines := slices.Collect(strings.Lines(archive.Body))
	for _, part := range lines[:len(lines)-1] {
		to.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "POST", Path: api.Do.AddArchivePart.Spec.Path, Body: part})
	}
	return to.Do(regiontest.AdminRequest{Method: "POST", Path: api.Do.ImportArchive.Spec.Path, Body: `{"index":` + lines[len(lines)-1] + `}`})
}

func consentToMove(o *regiontest.SAMLOrg, to *regiontest.AdminEnv) {
	o.Call("PUT", "/move", toJSON(destinationOf(to)), nil)
	o.Ledger.MustApply(o.ID, &command.StepMove{To: directory.MoveConsented})
}

// move moves an organization whose owner has consented, and returns the manual tasks.
func move(o *regiontest.SAMLOrg, to *regiontest.AdminEnv) string {
	o.T.Helper()
	o.Call("POST", "/move/freeze", "", nil)
	var arrival api.Arrival
	if got := sendArchive(o, to, api.ArchiveOrder{}); json.Unmarshal([]byte(got.Body), &arrival) != nil || arrival.Outcome != "moved" {
		o.T.Fatalf("%d %s", got.Status, got.Body)
	}
	o.Call("POST", "/move/finish", toJSON(arrival.Receipt), nil)
	o.AdminEnv = to
	o.Call("GET", "/connections/"+o.Connection.ID, "", &o.Connection)
	return toJSON(arrival.Tasks)
}

func TestLegacy_isRestoredOnlyIfSelected(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	o := newLegacyOrg(t, withLegacyKey(values))
	backup, step := backUp(o), o.Connection.ID+":legacy_key"
	setLegacy(o, `{"retire_key":true}`)
	wantOutcome(t, restore(o, api.Recovery{Backup: backup, RemoveNewer: true}), step, "chosen")
	wantLegacy(o, values)
	done := restore(o, api.Recovery{Backup: backup, ExtraIDs: []string{step}})
	wantForwardedSignIn(o, "", encryptToLegacyKey)
	undo(o, done)
	wantLegacy(o, values)

	o.Call("DELETE", "/connections/"+o.Connection.ID, "", nil)
	restore(o, api.Recovery{Backup: backup})
	wantLegacy(o)
	restore(o, api.Recovery{Backup: backup, ExtraIDs: []string{o.Connection.ID, o.Connection.ID + ":legacy"}})
	wantLegacy(o, values)
}

func TestLegacy_isOfferedWithItsDeletedConnection(t *testing.T) {
	t.Parallel()
	values := withLegacyKey(newLegacyValues(t))
	o := newLegacyOrg(t, values)
	backup := backUp(o)
	o.Call("DELETE", "/connections/"+o.Connection.ID, "", nil)
	restore(o, api.Recovery{Backup: backup, ExtraIDs: restore(o, api.Recovery{Backup: backup}).ConnectionsAlso})
	wantLegacy(o, values)
	wantForwardedSignIn(o, "", encryptToLegacyKey)
}

func TestLegacy_returnsWhenARestoreIsUndone(t *testing.T) {
	t.Parallel()
	o, values := regiontest.NewSAMLOrg(t, ""), withLegacyKey(newLegacyValues(t))
	o.EnableBackups()
	backup := backUp(o)
	o.IdP.Change(func(s *samltest.Settings) { s.EntityID += "/other" })
	o.Connect("")
	setLegacy(o, values)
	done := restore(o, api.Recovery{Backup: backup, ExtraIDs: []string{o.Connection.ID}})
	wantLegacy(o)
	undo(o, done)
	wantLegacy(o, values)
	wantForwardedSignIn(o, "", encryptToLegacyKey)
}

func TestLegacy_returnsWithADeletedOrganization(t *testing.T) {
	t.Parallel()
	o := newLegacyOrg(t, withLegacyKey(newLegacyValues(t)))
	o.Call("DELETE", "", "", nil)
	restore(o, api.Recovery{})
	wantForwardedSignIn(o, "", encryptToLegacyKey)
}

func TestLegacy_retiredKeyStaysOutOfAnOrganizationRestoredWithoutCopy(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	o := newLegacyOrg(t, withLegacyKey(values))
	backup := backUp(o)
	setLegacy(o, `{"retire_key":true}`)
	o.Ledger.MustApply(o.ID, &command.DeleteOrganization{})
	restore(o, api.Recovery{Backup: backup})
	wantLegacy(o, values)
}

func TestLegacy_movesToAnotherRegionOnlyWithoutItsKey(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	o, eu := newLegacyOrg(t, withLegacyKey(values)), newCluster(t, "eu")
	user := wantForwardedSignIn(o, "").User
	consentToMove(o, eu)
	if got := sendArchive(o, eu, api.ArchiveOrder{}); got.Status != http.StatusConflict || !strings.Contains(got.Body, "legacy key") {
		t.Errorf("the archive with a key gave %d %s", got.Status, got.Body)
	}
	setLegacy(o, `{"retire_key":true}`)
	if tasks := move(o, eu); !strings.Contains(tasks, values.ACSURL) || strings.Contains(tasks, "/saml/") {
		t.Errorf("the tasks must name only the forwarder: %s", tasks)
	}
	wantLegacy(o, values)
	if marker := o.StartSAML(o.NewBrowser()).Params.Get("RelayState"); marker != "dom.eu."+o.Connection.ID {
		t.Errorf("marker %q", marker)
	}
	if got := wantForwardedSignIn(o, "").User; got != user {
		t.Errorf("signed in as %s, want %s", got, user)
	}
	wantForwardedSignIn(o, oidc.ReasonSAMLEncryption, encryptToLegacyKey)
}

func TestLegacy_keyMovesWithinItsRegion(t *testing.T) {
	t.Parallel()
	o, to := newLegacyOrg(t, withLegacyKey(newLegacyValues(t))), newCluster(t, "us")
	consentToMove(o, to)
	move(o, to)
	wantForwardedSignIn(o, "", encryptToLegacyKey)
}

func TestLegacy_isNotInATestCopy(t *testing.T) {
	t.Parallel()
	values := withLegacyKey(newLegacyValues(t))
	o, eu := newLegacyOrg(t, values), newCluster(t, "eu")
	if got := sendArchive(o, eu, api.ArchiveOrder{CopyFor: new(destinationOf(eu))}); got.Status != http.StatusOK {
		t.Fatalf("%d %s", got.Status, got.Body)
	}
	copied := *o
	copied.AdminEnv = eu
	wantLegacy(&copied)
	wantLegacy(o, values)
}

// With the entity ID of acme at acme's identity provider, globex would receive acme's users.
func TestAttack83_legacyEntityIDCannotBeTakenAtTheSameProvider(t *testing.T) {
	t.Parallel()
	values := newLegacyValues(t)
	// swap lets globex hold the values at the time of a backup, and acme hold them after globex has released them.
	swap := func(acme, globex *regiontest.SAMLOrg, release func()) (backup string) {
		setLegacy(acme, `{"entity_id":""}`)
		setLegacy(globex, values)
		backup = backUp(globex)
		release()
		setLegacy(acme, values)
		return backup
	}
	connectionBody := func(idp *samltest.Provider) string {
		return fmt.Sprintf(`{"saml":{"entity_id":%q,"metadata":%q},"legacy":%s}`, idp.Settings().EntityID, idp.Metadata(),
			toJSON(values.LegacyValues))
	}
	for name, try := range map[string]func(*testing.T, *regiontest.SAMLOrg) *regiontest.SAMLOrg{
		"update": func(_ *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := addNeighbor(acme.AdminEnv, acme.IdP)
			acme.Call("POST", "/connections/"+acme.Connection.ID+"/disable", "", nil)
			globex.WantProblem(legacyRequest(globex, values), http.StatusConflict, "")
			acme.Call("POST", "/connections/"+acme.Connection.ID+"/enable", "", nil)
			return globex
		},
		"create": func(_ *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := acme.AddSAMLOrg("globex")
			globex.WantProblem(regiontest.AdminRequest{Method: "POST", Path: globex.Path + "/connections", Body: connectionBody(acme.IdP)},
				http.StatusBadRequest, "legacy")
			return globex
		},
		"replace": func(_ *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := addNeighbor(acme.AdminEnv, nil)
			setLegacy(globex, values)
			globex.IdP = acme.IdP
			globex.Connect("")
			return globex
		},
		"restore": func(t *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := addNeighbor(acme.AdminEnv, acme.IdP)
			backup := swap(acme, globex, func() { setLegacy(globex, api.LegacyChange{}) })
			step := globex.Connection.ID + ":legacy"
			wantOutcome(t, restore(globex, api.Recovery{Backup: backup, ExtraIDs: []string{step}}), step, "refused")
			return globex
		},
		"undelete": func(t *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := addNeighbor(acme.AdminEnv, acme.IdP)
			swap(acme, globex, func() { globex.Call("DELETE", "", "", nil) })
			wantOutcome(t, restore(globex, api.Recovery{}), legacyEntityID, "refused")
			return globex
		},
		"move in": func(t *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := newCluster(t, "eu").AddSAMLOrg("globex")
			globex.IdP = acme.IdP
			globex.Connect(fmt.Sprintf(`"saml":{"metadata_url":"","metadata":%q}`, acme.IdP.Metadata()))
			setLegacy(globex, values)
			consentToMove(globex, acme.AdminEnv)
			globex.Call("POST", "/move/freeze", "", nil)
			if got := sendArchive(globex, acme.AdminEnv, api.ArchiveOrder{}); got.Status != http.StatusConflict {
				t.Errorf("%d %s", got.Status, got.Body)
			}
			globex.Call("POST", "/move/unfreeze", "", nil)
			setLegacy(globex, api.LegacyChange{})
			move(globex, acme.AdminEnv)
			return globex
		},
		"import": func(t *testing.T, acme *regiontest.SAMLOrg) *regiontest.SAMLOrg {
			globex := acme.AddSAMLOrg("globex")
			got := globex.Do(regiontest.AdminRequest{
				Method: "POST", Path: api.Do.ImportPart.Spec.Path,
				Body: `{"organization":{"known_as":"globex"},"connections":[` + connectionBody(acme.IdP) + `]}`,
			})
			if !strings.Contains(got.Body, "already has this legacy entity ID") || slices.Collect(globex.State().Connections()) != nil {
				t.Errorf("the connection must be refused as a whole: %d %s", got.Status, got.Body)
			}
			return globex
		},
	} {
		t.Run(name, func(t *testing.T) {
			acme := newLegacyOrg(t, values)
			wantLegacy(try(t, acme))
			wantLegacy(acme, values)
			wantForwardedSignIn(acme, "")
		})
	}
}
