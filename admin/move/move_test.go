package move

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/events"
	"domicile/admin/ledger"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/internal/ui"
)

const acme = "acme"

var (
	operator = api.At{Caller: api.Caller{Actor: "operator", Authority: api.Operator}, Organization: acme, ID: acme}
	owner    = api.At{Caller: api.Caller{Actor: "user:ann", Authority: api.Owner}, Organization: acme}
	none     api.None
)

// cluster is one side of a move.
type cluster struct {
	*Service
	t   *testing.T
	log *fsmtest.Ledger
}

func newCluster(t *testing.T, region, id string) *cluster {
	log, address := fsmtest.New(t, state.Identity{Region: region, Cluster: id}, command.MaxLevel), "https://"+region+".example.com"
	return &cluster{t: t, log: log, Service: &Service{
		Ledger: ledger.Ledger{Proposer: log, Viewer: log, Try: fsm.DryRun}, Keyring: seal.GenerateKeyring(), Identity: seal.Identity{Region: region, Cluster: id},
		Region: directory.Region{ID: region, Name: region, URL: address, LoginURL: address + "/login"}, Now: log.Now,
	}}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// refused returns what wants a call to fail with these words.
func refused(t *testing.T, words string) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("got %v, want %q", err, words)
		}
	}
}

func person(id string) *command.CreateUser {
	name := "real-" + id + "@acme.example"
	return &command.CreateUser{ID: directory.ResourceID(id), Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, ExternalID: "real-" + id, Emails: []string{name}, Attributes: fmt.Sprintf(`{"userName":%q}`, name),
	}}
}

// newHome is a cluster with an organization that has one of everything, and more people.
func newHome(t *testing.T, more int) *cluster {
	c := newCluster(t, "us", "one")
	sealed := func(row directory.SecretRow) seal.Sealed {
		return must(c.Keyring.Seal(row.In("us", "one", acme), seal.NewSecret("secret of "+row.ID)))
	}
	for _, p := range []command.Payload{
		&command.CreateOrganization{OrganizationFields: command.OrganizationFields{
			Slug: acme, Name: "Acme", Domains: []string{"acme.example"}, RootEmail: "real-root@acme.example", SCIM: directory.SCIMActive,
		}},
		person("ann"), person("bob"), &command.ChangeGrants{Put: []command.Grant{{User: "bob", Role: directory.RoleAdministrator}}}, &command.DeleteUser{ID: "bob"},
		&command.CreateGroup{ID: "devs", Source: directory.SourceSCIM, Members: []directory.ResourceID{"ann"}, GroupFields: command.GroupFields{
			DisplayName: "devs@acme.example", DisplayNameKey: "devs@acme.example", Attributes: `{"displayName":"devs@acme.example"}`,
		}},
		&command.PutConnection{ID: "entra", Issuer: "https://real.example", ClientID: "client", ClientSecret: sealed(directory.ConnectionID("entra").SecretRow()), Enabled: true},
		&command.CreateToken{Tokens: []command.NewToken{{ID: "token", Hash: directory.Hash{1}, Name: "real token"}}},
		&command.CreateSCIMClient{ID: "client", Name: "real client", SecretHash: directory.Hash{2}},
		&command.CreateKey{ID: "key", Hash: directory.Hash{3}, KeyFields: directory.KeyFields{Name: "real key", Rights: []string{"events:read"}, Expires: directory.Time(c.Now().Add(time.Hour).UnixMicro())}},
		&command.PutRecovery{Email: "real-root@acme.example", Handle: "handle", Hashes: []directory.Hash{{4}}},
		&command.PutWebhook{ID: "hook", WebhookFields: directory.WebhookFields{Name: "App", URL: "https://real.example/hook"}, Secret: sealed(directory.WebhookID("hook").SecretRow())},
	} {
		c.log.Must(acme, p)
	}
	for i := range more {
		c.log.Must(acme, person(fmt.Sprint(i)))
	}
	return c
}

func (c *cluster) view() *state.View { return c.log.FSM.View() }

func (c *cluster) agree(to *cluster) {
	must(c.request(c.t.Context(), operator, destinationOf(to.here())))
	must(c.consent(c.t.Context(), owner, api.MoveConsent{Region: to.Region.ID}))
}

type buffer struct {
	bytes.Buffer
	io.Closer
}

func (c *cluster) write(order api.ArchiveOrder) []byte {
	var out buffer
	must(0, must(c.archive(c.t.Context(), operator, order)).Write(c.t.Context(), &out))
	return out.Bytes()
}

// final returns the final archive for another cluster.
func (c *cluster) final(to *cluster) []api.Envelope {
	c.agree(to)
	must(c.freeze(c.t.Context(), operator, none))
	return envelopes(c.write(api.ArchiveOrder{}))
}

func envelopes(archive []byte) (all []api.Envelope) {
	for line := range bytes.Lines(archive) {
		var e api.Envelope
		must(0, json.Unmarshal(line, &e))
		all = append(all, e)
	}
	return all
}

func (c *cluster) take(archive []api.Envelope) (api.Arrival, error) {
	for _, part := range archive[:len(archive)-1] {
		if _, err := c.addPart(c.t.Context(), operator, part); err != nil {
			return api.Arrival{}, err
		}
	}
	arrival, err := c.arrive(c.t.Context(), operator, api.Import{Index: archive[len(archive)-1]})
	must(0, c.view().Check())
	return arrival, err
}

func (c *cluster) moveTo(to *cluster) api.Arrival {
	arrival := must(to.take(c.final(to)))
	must(c.finish(c.t.Context(), operator, *arrival.Receipt))
	must(0, c.view().Check())
	return arrival
}

// has says what of the organization works in a cluster.
func (c *cluster) has() string {
	view := c.view()
	o, there := view.Organization(acme)
	if !there {
		return "nothing"
	}
	ann, _ := o.User("ann")
	_, token := view.TokenByHash(directory.Hash{1})
	_, client := view.SCIMClient("client")
	_, key := view.KeyByHash(directory.Hash{3})
	_, code := view.CredentialsByRecovery(directory.Hash{4})
	all := fmt.Sprint(ann.UserName, " in ", o.Access(ann, 0).Teams[0].Name, "; credentials ", token, client, key, code)
	for _, s := range must(c.secrets(view, o)) {
		all += "; " + s.Text
	}
	return all
}

const everything = "real-ann@acme.example in devs@acme.example; credentials true true true true; secret of hook; secret of entra"

func TestMove_withinARegionAndBack(t *testing.T) {
	one, two := newHome(t, 0), newCluster(t, "us", "two")
	one.moveTo(two)
	if one.has() != "nothing" || two.has() != everything {
		t.Errorf("left: %s; arrived: %s", one.has(), two.has())
	}
	o, _ := two.view().Organization(acme)
	if hook, _ := two.view().Webhook(acme, "hook"); hook.Paused || hook.Cursor != o.EventsBefore(0) {
		t.Errorf("a webhook that had missed nothing does not go on: %+v", hook)
	}
	for c, want := range map[*cluster]string{one: "organization.moved us/two", two: "organization.arrived us/one"} {
		if last := slices.Collect(c.view().RegionAudit())[0]; last.Event+" "+last.Detail != want {
			t.Errorf("the audit log says %+v, want %s", last, want)
		}
	}
	refused(t, "has moved to")(one.Propose(t.Context(), operator, &command.CreateOrganization{}))
	two.log.Must(acme, &command.DeleteKey{ID: "key"})
	two.moveTo(one)
	if want := strings.Replace(everything, "true true;", "false true;", 1); one.has() != want {
		t.Errorf("back, without its key: %s", one.has())
	}
}

func TestMove_toAnotherRegion(t *testing.T) {
	us, eu := newHome(t, 0), newCluster(t, "eu", "two")
	tasks := us.moveTo(eu).Tasks
	if hook, _ := eu.view().Webhook(acme, "hook"); !hook.Paused || eu.has() != strings.ReplaceAll(everything, "true", "false") {
		t.Errorf("arrived: %s; %+v", eu.has(), hook)
	}
	if mails := slices.Collect(eu.view().Messages()); len(mails) != 2 || mails[0].Kind != directory.MessageSetup || mails[1].Detail != directory.DetailArrived {
		t.Errorf("the root user is locked out, or the owners are not told: %+v", mails)
	}
	for _, want := range []string{"https://eu.example.com/scim/v2/acme", "https://eu.example.com/signin-oidc/entra", "real token", "real client", "real key", "App"} {
		if !slices.ContainsFunc(tasks, func(task api.MoveTask) bool { return task.Value == want }) {
			t.Errorf("no task about %s in %+v", want, tasks)
		}
	}
	after := must(eu.get(t.Context(), owner, none)).Tasks
	if tasks = append(tasks, after...); !tasks[0].Before || !strings.Contains(fmt.Sprint(after), "Replace SCIM tokens") {
		t.Errorf("the tasks before and after: %+v", tasks)
	}
	for _, language := range ui.New().Languages()[1:] {
		for _, task := range tasks {
			if !language.Has(task.What) {
				t.Errorf("translations/%s has no %q", language.Code, task.What)
			}
		}
	}
	var left bytes.Buffer
	if must(0, us.view().Snapshot(&left)); strings.Contains(left.String(), "@acme.example") {
		t.Error("the old region still has somebody's address")
	}
	us.log.Advance(401 * 24 * time.Hour)
	us.log.Must(acme, &command.DropParts{})
	if v := us.view(); state.Moves.Count(v)+state.Keys.Count(v)+state.Webhooks.Count(v) != 0 {
		t.Error("the forwarding address stays for ever")
	}
}

func TestMove_events(t *testing.T) {
	for more, want := range map[int]string{
		0:      "organization.created connection.created user.created group.created team.created group.member.added role.changed team.member.added",
		10_000: "read a snapshot",
	} {
		one, two := newHome(t, more), newCluster(t, "us", "two")
		read := func(c *cluster, at api.At, after string) (types, next string) {
			page, err := events.New(c.log).List(t.Context(), at, api.EventQuery{After: after})
			if err != nil {
				return err.Error(), ""
			}
			return strings.Join(collections.Map(page.Events, func(e api.Event) string { return e.Type + e.MovedTo }), " "), page.Next
		}
		_, before := read(one, owner, "latest")
		one.moveTo(two)
		region, _ := read(one, api.At{}, before)
		own, next := read(one, owner, before)
		if then, _ := read(one, owner, next); region != "organization.movedhttps://us.example.com" || own != region || !strings.Contains(then, "has moved") {
			t.Errorf("the old cluster tells %q, to the organization %q, and then %q", region, own, then)
		}
		if got, _ := read(two, api.At{}, ""); !strings.Contains(got, want) {
			t.Errorf("the new cluster tells %q, want %q", got, want)
		}
		_, end := read(two, api.At{}, "latest")
		two.log.Must(acme, person("new"))
		if got, _ := read(two, api.At{}, end); got != "user.created role.changed" {
			t.Errorf("the feed goes on with %q", got)
		}
	}
}

func TestMove_needsConsent(t *testing.T) {
	ctx, us, eu := t.Context(), newHome(t, 0), newCluster(t, "eu", "two")
	refused(t, "is this cluster")(us.request(ctx, operator, destinationOf(us.here())))
	script := destinationOf(eu.here())
	script.LoginURL = "javascript://x/%0aalert(1)"
	refused(t, "not a destination")(us.request(ctx, operator, script))
	must(us.request(ctx, operator, destinationOf(eu.here())))
	refused(t, "consented")(us.archive(ctx, operator, api.ArchiveOrder{}))
	refused(t, "consented")(us.freeze(ctx, operator, none))
	refused(t, "consented")(us.unfreeze(ctx, operator, none))
	refused(t, "not the operator")(us.consent(ctx, operator, api.MoveConsent{Region: "eu"}))
	refused(t, "no move to")(us.consent(ctx, owner, api.MoveConsent{Region: "ch"}))
	us.agree(eu)
	refused(t, "cancel it first")(us.request(ctx, operator, destinationOf(newCluster(t, "ch", "three").here())))
	must(us.cancel(ctx, owner, none))
	refused(t, "consented")(us.archive(ctx, operator, api.ArchiveOrder{}))
	us.final(eu)
	refused(t, "frozen")(us.cancel(ctx, owner, none))
	refused(t, "no move to")(us.consent(ctx, owner, api.MoveConsent{Region: "eu"}))
}

// No write is lost: there is none after the final archive, or its receipt is worthless.
func TestMove_frozen(t *testing.T) {
	ctx, one, two := t.Context(), newHome(t, 0), newCluster(t, "us", "two")
	archive := one.final(two)
	refused(t, "is being moved")(one.Propose(ctx, operator, person("late")))
	var imports sync.WaitGroup
	for range 4 {
		imports.Go(func() { _, _ = two.take(archive) })
	}
	imports.Wait()
	receipt := *must(two.take(archive)).Receipt
	must(one.unfreeze(ctx, operator, none))
	one.log.Must(acme, person("late"))
	refused(t, "was unfrozen")(one.finish(ctx, operator, receipt))
	must(one.freeze(ctx, operator, none))
	refused(t, "was unfrozen")(one.finish(ctx, operator, receipt))
	refused(t, "exists")(two.take(envelopes(one.write(api.ArchiveOrder{}))))
	two.log.Must(acme, &command.DeleteOrganization{})
	refused(t, "was deleted here")(two.take(envelopes(one.write(api.ArchiveOrder{}))))
	must(one.unfreeze(ctx, operator, none))
	must(one.freeze(ctx, operator, none))
	must(two.deleteParts(ctx, operator, none))
	refused(t, "discarded")(two.take(envelopes(one.write(api.ArchiveOrder{}))))
	must(one.unfreeze(ctx, operator, none))
	must(one.freeze(ctx, operator, none))
	again := must(two.take(envelopes(one.write(api.ArchiveOrder{}))))
	for range 2 {
		if move := must(one.finish(ctx, operator, *again.Receipt)); move.State != "left" || again.Users != 2 {
			t.Errorf("%+v after %+v", move, again)
		}
	}
}

// A cluster that never got its receipt cannot send its old data after the organization.
func TestMove_onward(t *testing.T) {
	one, two, three := newHome(t, 0), newCluster(t, "us", "two"), newCluster(t, "us", "three")
	must(two.take(one.final(two)))
	two.moveTo(three)
	refused(t, "has left this cluster")(two.take(envelopes(one.write(api.ArchiveOrder{}))))
	three.agree(one)
	if three.log.Must(acme, &command.DeleteOrganization{}); three.view().Tombstone(acme).Arrived == 0 {
		t.Error("a backup from before the arrival could be restored")
	}
}

// drill sees a ledger as that of a restored region.
type drill struct{ *fsmtest.Ledger }

func (d drill) View(context.Context, state.Freshness) (*state.View, error) {
	return d.FSM.View().WithQuiet(1), nil
}

func TestMove_notInADrill(t *testing.T) {
	one, two := newHome(t, 0), newCluster(t, "us", "two")
	archive := one.final(two)
	one.Viewer, two.Viewer = drill{one.log}, drill{two.log}
	refused(t, "quiet mode")(one.archive(t.Context(), operator, api.ArchiveOrder{}))
	refused(t, "quiet mode")(two.take(archive))
}

func TestArchive_sendsWhatChanged(t *testing.T) {
	one, two := newHome(t, 10_000), newCluster(t, "us", "two")
	one.agree(two)
	first := envelopes(one.write(api.ArchiveOrder{}))
	if arrival := must(two.take(first)); arrival.Outcome != "checked" || two.has() != "nothing" {
		t.Errorf("an archive that is not final: %+v", arrival)
	}
	one.log.Must(acme, &command.DeleteUser{ID: "5000"})
	have := must(two.listParts(t.Context(), operator, none)).Parts
	must(two.deleteParts(t.Context(), operator, none))
	must(one.freeze(t.Context(), operator, none))
	rest := envelopes(one.write(api.ArchiveOrder{Have: have}))
	if len(rest) > len(first)/2 {
		t.Errorf("%d of %d parts are sent again", len(rest), len(first))
	}
	refused(t, "import the earlier archive")(two.take(rest))
	must(two.take(first))
	if arrival := must(two.take(rest)); arrival.Users != 10_000 || two.view().WaitingBytes() != 0 {
		t.Errorf("%+v, and %d bytes still wait", arrival, two.view().WaitingBytes())
	}
}

func TestArchive_refused(t *testing.T) {
	other := func(c *cluster, fields command.OrganizationFields) {
		c.log.Must("other", &command.CreateOrganization{OrganizationFields: fields})
	}
	for words, change := range map[string]func(*cluster, *api.Envelope){
		"damaged":              func(_ *cluster, e *api.Envelope) { e.Data = e.Data[:len(e.Data)-8] },
		"was changed":          func(_ *cluster, e *api.Envelope) { e.Organization = "other" },
		"newer release":        func(_ *cluster, e *api.Envelope) { e.Format++ },
		"not the part":         func(_ *cluster, e *api.Envelope) { e.Format = 0 },
		"made for us/two":      func(c *cluster, _ *api.Envelope) { c.Identity.Cluster = "three" },
		"not in the key ring":  func(c *cluster, _ *api.Envelope) { c.Keyring = seal.GenerateKeyring() },
		"more than a week":     func(c *cluster, _ *api.Envelope) { c.log.Advance(8 * 24 * time.Hour) },
		`slug "acme" is taken`: func(c *cluster, _ *api.Envelope) { other(c, command.OrganizationFields{Slug: acme}) },
		`domain "acme.example"`: func(c *cluster, _ *api.Envelope) {
			other(c, command.OrganizationFields{Domains: []string{"acme.example"}})
		},
		`the role "billing"`: func(c *cluster, _ *api.Envelope) { c.log.Must("", &command.DeleteRole{ID: "billing"}) },
		"the same client": func(c *cluster, _ *api.Envelope) {
			other(c, command.OrganizationFields{})
			c.log.Must("other", &command.PutConnection{ID: "theirs", Issuer: "https://real.example", ClientID: "client"})
		},
		"the same credential": func(c *cluster, _ *api.Envelope) {
			c.log.Must("", &command.CreateKey{ID: "theirs", Hash: directory.Hash{3}, KeyFields: directory.KeyFields{Name: "x", Rights: []string{"events:read"}, Expires: directory.Time(c.Now().Add(time.Hour).UnixMicro())}})
		},
	} {
		one, two := newHome(t, 0), newCluster(t, "us", "two")
		for _, c := range []*cluster{one, two} {
			c.log.Must("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
		}
		one.log.Must(acme, &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: "billing"}}})
		archive := one.final(two)
		change(two, &archive[0])
		if refused(t, words)(two.take(archive)); two.has() != "nothing" {
			t.Errorf("%s: it arrived", words)
		}
	}
}

func TestCopy_hasNothingReal(t *testing.T) {
	live, test := newHome(t, 3), newCluster(t, "test", "two")
	for _, filter := range []string{"*@acme.example", "devs@acme.example"} {
		o, _ := live.view().Organization(acme)
		rules := *o.Rules().Settings()
		rules.Auto.Filter = []string{filter}
		live.log.Must(acme, &command.PutAccess{ExpectVersion: rules.Version, Settings: rules})
	}
	arrival := must(test.take(envelopes(live.write(api.ArchiveOrder{CopyFor: new(destinationOf(test.here()))}))))
	if want := "user-1@acme.invalid in Group 3; credentials false false false false"; test.has() != want || arrival.Users != 4 || live.has() != everything {
		t.Errorf("%+v: %s; the original: %s", arrival, test.has(), live.has())
	}
	var all bytes.Buffer
	if must(0, test.view().Snapshot(&all)); strings.Contains(all.String(), "real") || strings.Contains(all.String(), "acme.example") {
		t.Errorf("the copy has something real: %q", all.String())
	}
}

var update = flag.Bool("update", false, "write the golden archive of the newest format and level, unless it is there")

// Archives of every release arrive, also after a rotation of the key ring. That in testdata is made up for them.
func TestArchive_golden(t *testing.T) {
	const ring = "testdata/keyring.json"
	made := time.Date(2026, 12, 25, 0, 0, 0, 0, time.UTC)
	destination := func() *cluster {
		c := newCluster(t, "us", "two")
		c.Keyring, c.Now = must(seal.ParseKeyring(must(os.ReadFile(ring)))), func() time.Time { return made }
		return c
	}
	newest := fmt.Sprintf("testdata/format-%d-level-%d.archive", format, command.MaxLevel)
	if _, err := os.Stat(newest); err != nil && *update {
		one := newHome(t, 0)
		one.final(destination())
		must(0, os.WriteFile(newest, one.write(api.ArchiveOrder{}), 0o644))
	}
	files := must(filepath.Glob("testdata/*.archive"))
	if !slices.Contains(files, newest) {
		t.Errorf("there is no %s: run with -update", newest)
	}
	for _, file := range files {
		two := destination()
		two.Keyring = two.Keyring.Rotate()
		if _, err := two.take(envelopes(must(os.ReadFile(file)))); err != nil || two.has() != everything {
			t.Errorf("%s: %v; %s", file, err, two.has())
		}
	}
}

// Only a cluster's own, unchanged envelope opens.
func FuzzEnvelope(f *testing.F) {
	s := &Service{Keyring: must(seal.ParseKeyring(must(os.ReadFile("testdata/keyring.json")))), Identity: seal.Identity{Region: "us", Cluster: "two"}, Region: directory.Region{ID: "us"}}
	good := must(s.sender(acme, s.here().Key, new(s.here()))).seal(api.EnvelopePart, "id", []byte("content"))
	f.Add(must(json.Marshal(good)))
	f.Fuzz(func(t *testing.T, line []byte) {
		var e api.Envelope
		_ = json.Unmarshal(line, &e) // what was read until then counts
		if content, err := s.open(&e, e.Kind); err == nil && (string(content) != "content" || !bytes.Equal(label(&e), label(good))) {
			t.Errorf("%+v opens", e)
		}
	})
}
