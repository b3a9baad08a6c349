package guarantees

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/command"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/api"
	"domicile/internal/egress/dnstest"
	"domicile/oidc/oidctest"
)

var do = api.Do

// world holds the system under test and its model.
type world struct {
	t             *testing.T
	clock         fsmtest.Clock
	dns           *dnstest.Server
	receiver      *httptest.Server // webhook receiver
	documents     *httptest.Server // serves the metadata documents of agents
	loopback      http.Transport
	regions       []*region
	organizations []*organization
	providers

	operation  string // operation that is being checked
	trace      []string
	succeeded  map[string]int
	excuses    map[cause]int
	unique     int
	relayState string // of the SAML request in progress, because the test's providers do not return it

	mu            sync.Mutex
	clientSecrets []string   // guarded by mu; client secrets sent to the identity provider since the last check
	deliveries    []delivery // guarded by mu; deliveries since the last call to takeDeliveries
}

// organization is the model of one organization.
type organization struct {
	id, slug    string
	region      *region
	people      []*person
	recent      *person // the person whom the last steps were about
	markers     []*marker
	handles     []*handle
	scimMapping scimMapping
	samlFormats [2]samlFormat // of each SAML provider
	workspace   *workspace    // nil unless the organization uses Google
	backups     []string      // names of the backups taken since the organization arrived in its current region

	// now is the latest observation. It is kept even after the organization is deleted.
	now                *observation
	unverified         bool // the region has changed since that observation, but the organization should not have
	deleted            bool
	deletedWithoutCopy bool            // the organization was deleted, and no copy could be saved
	isLocked           bool            // it has returned without a copy, and its suspension has not ended since
	converted          map[string]bool // users who were converted to or from SCIM and may have kept their teams

	credentials   []*credential
	accessTokens  []*accessToken
	browsers      map[string]*oidctest.Browser // by user ID
	imported      []importRow                  // rows that an import accepted
	importedUsers map[string]bool              // IDs of the users whom an import created or matched
	model
}

func (o *organization) domains() []string {
	return []string{o.slug + ".example", o.slug + "-labs.example"}
}

func newWorld(t *testing.T, withGoogle bool) *world {
	w := &world{t: t, dns: sharedDNS(t), succeeded: map[string]int{}, excuses: map[cause]int{}}
	w.clock.Stop(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	w.startProviders(withGoogle)
	w.receiver = httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.URL.Path == tokenPath {
			response.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(response, `{"access_token":"token-of-stream","token_type":"Bearer"}`)
			return
		}
		body, _ := io.ReadAll(request.Body)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.deliveries = append(w.deliveries, delivery{request.Header, body, request.URL.Path})
	}))
	w.documents = httptest.NewServer(newDocumentHandler(w.receiver.URL + "/callback"))
	for _, description := range servicestest.Regions() {
		w.regions = append(w.regions, w.newRegion(description))
	}
	return w
}

var dnsServers sync.Map // keyed by *testing.T

// sharedDNS returns the DNS server that all runs of a test share. Sharing avoids accumulating one server per run, since
// servers are not stopped until the test ends.
func sharedDNS(t *testing.T) *dnstest.Server {
	start, _ := dnsServers.LoadOrStore(t, sync.OnceValue(func() *dnstest.Server { return dnstest.New(t) }))
	return start.(func() *dnstest.Server)()
}

func (w *world) close() {
	w.loopback.CloseIdleConnections()
	w.receiver.Close()
	w.documents.Close()
	w.closeProviders()
	// The timer of a cached backup keeps the world reachable for minutes, which would add up to gigabytes in a long run.
	for _, r := range w.regions {
		r.services, r.handler = nil, nil
	}
	w.organizations = nil
}

// RoundTrip sends a request to a region or the forwarder in this process, or to an identity provider.
func (w *world) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasPrefix(request.URL.String(), w.legacyURL("")) {
		return w.forward(request), nil
	}
	for _, r := range w.regions {
		if strings.HasPrefix(request.URL.String(), r.URL+"/") {
			return r.serve(request), nil
		}
	}
	if w.google.serves(request.URL.String()) {
		return w.google.RoundTrip(request)
	}
	if !w.isProviderURL(request.URL.String()) {
		return nil, fmt.Errorf("%s is not part of the test", request.URL.Host)
	}
	return w.loopback.RoundTrip(request)
}

func (w *world) advanceClock(d time.Duration) {
	w.clock.Advance(d)
	for _, r := range w.regions {
		r.ledger.Advance(d)
	}
}

// removeExpiredRecords applies a no-op command in each region, because the ledger removes expired records only when it
// applies a command.
func (w *world) removeExpiredRecords() {
	for _, r := range w.regions {
		r.ledger.MustApply("", &command.RaiseLevel{Level: levels.Max})
	}
}

func (w *world) otherRegion(r *region) *region {
	if r == w.regions[0] {
		return w.regions[1]
	}
	return w.regions[0]
}

// populate creates two organizations with a basic set of resources. The seed selects the habits of their identity providers.
func (w *world) populate(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	w.operation = "setup"
	for _, r := range w.regions {
		r.application = w.runAsOperator(r, do.CreateApplication.Spec, object{
			"name": "Shop", "public": true, "redirect_uris": []string{w.receiver.URL + "/callback"},
			"attributes": listedAttributes, "refresh_tokens": true,
		}).decodeJSON().id()
		w.runAsOperator(r, do.CreateRole.Spec, object{"id": "billing", "name": "Billing"})
		r.proposer.prepares = rng.IntN(2) == 0
		r.mirror.connect(w, r)
		w.registerAPI(r)
		w.registerAgentApplication(r)
	}
	for _, slug := range []string{"acme", "globex"} {
		w.organizations = append(w.organizations, w.newOrganization(slug, seed%4 == 2, rng))
	}
	w.backUp(w.regions[0])
	w.checkGuarantees(&action{operation: "setup", actor: operator, global: true})
	if sc := (&stepContext{world: w, organization: w.organizations[0], rng: rng}); sc.randomBool(35) {
		sc.switchToSAML(sc.now.resources["connection"][0])
	}
	if sc := (&stepContext{world: w, organization: w.organizations[0], rng: rng}); w.google != nil && sc.randomBool(60) {
		sc.startGoogleSync()
		sc.syncWithGoogle()
	}
}

func (w *world) newOrganization(slug string, givesGroupsToSCIMUsers bool, rng *rand.Rand) *organization {
	o := &organization{
		slug: slug, region: w.regions[0], browsers: map[string]*oidctest.Browser{}, converted: map[string]bool{},
		importedUsers: map[string]bool{}, model: newModel(),
	}
	sc := &stepContext{world: w, organization: o, rng: rng}
	for _, name := range handleNames {
		o.handles = append(o.handles, o.newHandle(name))
	}
	for i, handle := range o.handles[:6] {
		o.newPerson(mailbox{handle, o.domains()[i/5]})
	}
	if w.google != nil {
		sc.createWorkspace()
	}
	o.people[5].login = pick(sc, o.handles[:6]...) // The identity provider of the second domain has names of its own.
	o.scimMapping, o.samlFormats = sc.pickSCIMMapping(), [2]samlFormat{pick(sc, samlFormats...), pick(sc, samlFormats...)}
	o.id = w.runAsOperator(o.region, do.CreateOrganization.Spec, object{
		"slug": slug, "name": slug, "domains": o.domains(), "root": object{"email": o.rootEmail()}, "scim": "active",
		"phone": object{"may_change": true},
	}).decodeJSON().id()
	admin := func(row api.Spec, body any, ids ...string) object {
		w.advanceClock(time.Second) // Give each resource a distinct creation time, because observations sort by it.
		return w.runAsOperator(o.region, row, body, append([]string{o.id}, ids...)...).decodeJSON()
	}
	for _, domain := range o.domains() {
		request := sc.newConnectionBody(domain, sc.randomBool(65))
		if slug == "acme" {
			request["groups"] = object{"claim": groupClaims[0], "keep_if_absent": sc.randomBool(30), "scim_users": givesGroupsToSCIMUsers}
		}
		connection := admin(do.CreateConnection.Spec, request)
		o.recordNewSecret(connection.id(), request.getString("client_secret"))
	}
	admin(do.PutSchema.Spec, newExtensionSchema(1), schemaURN)
	admin(do.CreateTeam.Spec, object{"name": "Support"})
	hook := admin(do.CreateWebhook.Spec, object{"name": "App", "url": w.receiver.URL, "attributes": listedAttributes})
	o.recordNewSecret(hook.id(), hook.getString("secret"))
	token := admin(do.CreateScimToken.Spec, object{"name": "IdP"})
	idp := o.addCredential(&credential{
		kind: "token", id: token.id(), actor: actor{name: "IdP", token: token.getString("token"), mayChangeOwners: true},
	})
	var members []object
	for i, role := range []string{"owner", "administrator", "member"} {
		user := w.requireSuccess(w.send(o.region, &idp.actor, http.MethodPost, o.scimPath("/Users"),
			o.people[i].scimResource(o.scimMapping, 0))).decodeJSON()
		o.addHolder(user.id(), o.people[i])
		members = append(members, object{"value": user.id()})
		if role != "member" {
			admin(do.GiveRole.Spec, object{}, user.id(), role)
		}
	}
	w.requireSuccess(w.send(o.region, &idp.actor, http.MethodPost, o.scimPath("/Groups"), newGroup("Engineering", members[1:])))
	o.addHolder(admin(do.InviteUser.Spec, object{"email": o.people[3].email(), "role": "administrator"}).id(), o.people[3])
	o.now = w.observe(o)
	return o
}

// backUp takes a backup of a region.
func (w *world) backUp(r *region) {
	w.advanceClock(time.Second) // Backup names have a resolution of one second.
	progress := w.runAsOperator(r, do.CreateBackup.Spec, nil).decodeJSONLines()
	name := progress[len(progress)-1].getObject("backup").getString("name")
	for _, o := range w.organizations {
		if o.region == r && !o.deleted {
			o.backups = append(o.backups, name)
			o.backedUp[name], o.now.returned = o.now, maps.Clone(o.returned)
			o.now.holdModel = holdModel{absentAs: maps.Clone(o.absentAs), blocked: maps.Clone(o.blocked)}
		}
	}
}
