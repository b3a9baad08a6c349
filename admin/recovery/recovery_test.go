package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/backup"
	"domicile/admin/ledger"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const acme = directory.OrganizationID("acme")

// world is a region with an organization that has one of everything, and backups.
type world struct {
	t *testing.T
	*fsmtest.Ledger
	*Service
	place backup.Directory
	taken int
}

func newWorld(t *testing.T) *world { return newWorldAt(t, command.MaxLevel) }

func newWorldAt(t *testing.T, level uint64) *world {
	home := state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}
	w := &world{t: t, Ledger: fsmtest.New(t, home, level), place: backup.Directory{Path: t.TempDir(), AnyDisk: true}}
	view, err := w.Ledger.View(t.Context(), state.Confirmed())
	if err != nil {
		t.Fatal(err)
	}
	store := &backup.Store{Place: w.place, Identity: seal.Identity{Region: view.Identity().Region, Cluster: view.Identity().Cluster}, Open: func(r io.Reader) (io.Reader, error) { return r, nil }}
	w.Service = &Service{Ledger: ledger.Ledger{Proposer: w.Ledger, Viewer: w.Ledger, Try: fsm.DryRun}, Backups: store, Now: w.Clock.Now}
	w.Logger = slog.New(slog.DiscardHandler)
	w.Stop(time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC))
	w.Write = func(to io.Writer, view *state.View) error { return view.Snapshot(to) }
	w.Take = func(_ context.Context, to io.WriteCloser) error {
		return errors.Join(w.view().Snapshot(to), to.Close())
	}
	for _, p := range []command.Payload{
		&command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, SCIM: directory.SCIMActive}},
		person("ann", directory.SourceInvited), person("bob", directory.SourceSCIM), person("cat", directory.SourceInvited),
		&command.PutBrand{BrandFields: directory.BrandFields{Name: "Harbour", Logo: "<svg/>"}},
		&command.PutSchema{URN: "urn:acme:badge", Resource: "User", Document: `{"id":"urn:acme:badge"}`},
		&command.CreateGroup{ID: "devs", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "Devs", DisplayNameKey: "devs", Attributes: "{}"}, Members: []directory.ResourceID{"bob"}},
		&command.PutTeam{ID: "support", TeamFields: directory.TeamFields{Name: "Support"}, NameKey: "support"},
		&command.ChangeGrants{Put: []command.Grant{{User: "ann", Team: "support", Role: directory.RoleAdministrator}, {User: "cat", Role: directory.RoleOwner}}},
		&command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual, Manual: directory.AccessRules{
			Teams: []directory.GroupTeam{{Group: "devs", Team: "support", Role: directory.RoleMember}},
		}}},
		&command.PutDomain{Name: "acme.test", Challenge: "domicile=1"},
		&command.PutConnection{ID: "entra", Issuer: "https://login.example/1", ClientID: "client", ClientSecret: seal.Sealed("sealed"), Enabled: true},
		&command.PutWebhook{ID: "hook", WebhookFields: directory.WebhookFields{Name: "App", URL: "https://app.example/hook"}, Secret: []byte("sealed")},
		&command.CreateToken{Tokens: []command.NewToken{{ID: "token", Hash: directory.Hash{1}, Name: "Entra"}}},
		&command.CreateSCIMClient{ID: "client", Name: "Okta", SecretHash: directory.Hash{2}},
	} {
		w.Must(acme, p)
	}
	return w
}

func person(id directory.ResourceID, source directory.Source) *command.CreateUser {
	name := string(id) + "@acme.example"
	return &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, Emails: []string{name}, Attributes: fmt.Sprintf(`{"userName":%q,"active":true}`, name),
	}}
}

// backup takes a backup and returns its name.
func (w *world) backup() string {
	w.t.Helper()
	w.taken++
	name := fmt.Sprintf("%s-20261223T%02d0000Z.backup", w.view().Identity().Region, w.taken)
	f, err := w.place.Create(w.t.Context(), name)
	if err == nil {
		err = w.view().Snapshot(f)
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return name
}

func (w *world) view() *state.View {
	view, err := w.Ledger.View(context.Background(), state.Confirmed())
	if err != nil {
		w.t.Fatal(err)
	}
	return view
}

// has lists what the organization has, but for versions and times.
func (w *world) has() (all []string) {
	view := w.view()
	o, _ := view.Organization(acme)
	add := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	add("organization %+v", o.Record().OrganizationFields)
	for g := range o.AllGroups() {
		for member := range o.MembersOf(g.Number) {
			id, _, _ := o.IDsByNumber(member)
			add("%s is in group %s %s", id, g.ID, g.DisplayName)
		}
	}
	for u := range o.AllUsers() {
		add("user %s %t %s %s", u.ID, u.Active, u.UserName, u.Attributes.Text())
		access := o.Access(u, view.At())
		add("access of %s: %s", u.ID, access.Role)
		for _, team := range access.Teams {
			add("%s is %s of %s", u.ID, team.Role, team.Name)
		}
	}
	add("brand %v", o.Brand().BrandFields)
	for s := range o.Schemas() {
		add("schema %s %s", s.URN, s.Document)
	}
	for d := range o.Domains() {
		add("domain %s %s", d.Name, d.Challenge)
	}
	for c := range o.Connections() {
		add("connection %s %s %s %s %t %+v", c.ID, c.Issuer, c.ClientID, c.ClientSecret, c.Enabled, c.ConnectionSettings)
	}
	for t := range o.Tokens() {
		add("token %s %x %s", t.ID, t.Hash, t.Name)
	}
	for c := range o.SCIMClients() {
		add("client %s %x %s", c.ID, c.SecretHash, c.Name)
	}
	for h := range view.WebhooksOf(acme) {
		add("webhook %s %+v %s", h.ID, h.WebhookFields, h.Secret)
	}
	slices.Sort(all)
	return all
}

func (w *world) run(do func(context.Context, api.At, api.Recovery) (api.Recovered, error), in api.Recovery) api.Recovered {
	w.t.Helper()
	done, err := do(w.t.Context(), api.At{Organization: string(acme), Caller: api.Caller{Actor: "operator"}}, in)
	if err != nil {
		w.t.Fatal(err)
	}
	return done
}

func (w *world) same(want []string) {
	w.t.Helper()
	if err := w.view().Check(); err != nil {
		w.t.Error(err)
	}
	if got := w.has(); !slices.Equal(got, want) {
		w.t.Errorf("the organization has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// ruin deletes and changes all that somebody can by hand.
func (w *world) ruin() {
	for _, p := range []command.Payload{
		&command.PutAccess{ExpectVersion: w.rules(), Settings: directory.AccessSettings{}},
		&command.ChangeGrants{Drop: []command.Grant{{User: "cat", Role: directory.RoleOwner}}},
		&command.DeleteTeam{ID: "support"}, &command.DeleteUser{ID: "ann"}, &command.DeleteSchema{URN: "urn:acme:badge"},
		&command.DeleteDomain{Name: "acme.test"}, &command.DeleteConnection{ID: "entra"}, &command.DeleteWebhook{ID: "hook"},
		&command.PutBrand{ExpectVersion: w.organization().Brand().Version},
		&command.RevokeToken{ID: "token"}, &command.DeleteSCIMClient{ID: "client"},
		&command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: "Emca", Domains: []string{"acme.example"}, SCIM: directory.SCIMActive}},
	} {
		w.Must(acme, p)
	}
}

func (w *world) rules() uint64 { return w.organization().Rules().Settings().Version }

// Manual deletions and changes are undone; revoked credentials are restored only if they are chosen.
func TestRecover(t *testing.T) {
	w := newWorld(t)
	before, name := w.has(), w.backup()
	w.ruin()
	ruined := w.has()
	preview := w.run(w.preview, api.Recovery{Backup: name})
	w.same(ruined)
	done := w.run(w.recover, api.Recovery{Backup: name, Also: []string{"token", "client"}})
	w.same(before)
	if preview.Done != done.Done-2 || preview.Gain != done.Gain || done.Gain != 3 || done.Left != 0 {
		t.Errorf("the preview was %+v, and then came %+v", preview, done)
	}
	if again := w.run(w.recover, api.Recovery{Backup: name}); again.Done != 0 || len(again.Steps) != 0 {
		t.Errorf("a second time did %+v", again)
	}
}

// A recovery is undone by the backup that was taken before it.
func TestRecover_undone(t *testing.T) {
	w := newWorld(t)
	first := w.backup()
	w.ruin()
	ruined := w.has()
	done := w.run(w.recover, api.Recovery{Backup: first})
	restored := w.has()
	undone := w.run(w.recover, api.Recovery{Backup: done.Undo, Exactly: true})
	w.same(ruined)
	w.run(w.recover, api.Recovery{Backup: undone.Undo, Exactly: true})
	w.same(restored)
}

func TestRecover_needsItsUndo(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.ruin()
	ruined := w.has()
	w.Take = func(context.Context, io.WriteCloser) error { return errors.New("no space left") }
	if _, err := w.recover(t.Context(), api.At{Organization: string(acme)}, api.Recovery{Backup: name}); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("without room for a backup: %v", err)
	}
	w.same(ruined)
	if done := w.run(w.recover, api.Recovery{Backup: name, WithoutUndo: true}); done.Done == 0 || done.Undo != "" {
		t.Errorf("without undo: %+v", done)
	}
}

// Credentials revoked between the backup and the deletion of the organization are restored only if they are chosen.
func TestRecover_deletedOrganizationKeepsRevocations(t *testing.T) {
	w := newWorld(t)
	before, name := w.has(), w.backup()
	ann, _ := w.organization().User("ann")
	for _, p := range []command.Payload{
		&command.ReplaceUser{ID: "ann", UserFields: command.FieldsOf(ann).WithActive(false)}, &command.DeleteUser{ID: "bob"},
		&command.RevokeToken{ID: "token"}, &command.DeleteSCIMClient{ID: "client"},
	} {
		w.Must(acme, p)
	}
	w.Must(acme, &command.DeleteUser{ID: "cat"}) // Without a copy, nobody knows that this was done manually.
	revoked := w.has()
	w.Must(acme, &command.DeleteOrganization{})
	w.run(w.recover, api.Recovery{Backup: name})
	w.same(revoked)
	w.run(w.recover, api.Recovery{Backup: name, Also: []string{"ann", "bob", "cat", "token", "client"}})
	w.same(before)
}

func TestRecover_deletedOrganizationKeepsOutFormerKeyHolders(t *testing.T) {
	w := newWorld(t)
	fields := command.OrganizationFields(w.organization().Record().OrganizationFields)
	fields.RootEmail, fields.BreakGlass = "old@acme.example", []string{"fired@acme.example", "stays@acme.example"}
	w.Must(acme, &command.UpdateOrganization{OrganizationFields: fields})
	w.Must(acme, &command.PutRecovery{Email: fields.RootEmail, Handle: "old", Hashes: []directory.Hash{{9}}})
	name := w.backup()
	fields.RootEmail, fields.BreakGlass, fields.Suspended = "new@acme.example", fields.BreakGlass[1:], true
	w.Must(acme, &command.UpdateOrganization{OrganizationFields: fields})
	w.Must(acme, person("late", directory.SourceSCIM))
	late, _ := w.organization().User("late")
	w.Must(acme, &command.DeleteOrganization{})
	said := fmt.Sprint(w.run(w.recover, api.Recovery{Backup: name}).Doubts)
	if org := w.organization().Record(); org.RootEmail != "" || !slices.Equal(org.BreakGlass, fields.BreakGlass) || !org.Suspended {
		t.Errorf("it came back as %+v", org)
	}
	if !strings.Contains(said, "root user was replaced") || !strings.Contains(said, "added after the backup are missing: 1") {
		t.Errorf("it says %s", said)
	}
	w.Must(acme, person("next", directory.SourceSCIM))
	if next, _ := w.organization().User("next"); next.Number <= late.Number {
		t.Error("a number was given out twice")
	}
}

// A large organization takes several requests, and is not there before the last one.
func TestRecover_deletedOrganizationInParts(t *testing.T) {
	w := newWorld(t)
	for i := range 3000 {
		w.Must(acme, person(directory.ResourceID(fmt.Sprint("user-", i)), directory.SourceSCIM))
	}
	before, name, now := w.has(), w.backup(), w.Clock.Now()
	w.Must(acme, &command.DeleteOrganization{})
	w.Service.Now = func() time.Time { now = now.Add(requestTimeout / 3); return now }
	requests := 1
	for ; w.run(w.recover, api.Recovery{Backup: name}).Left > 0; requests++ {
		if w.organization() != nil || requests > 50 {
			t.Fatalf("after %d requests it is there in part, or gets no further", requests)
		}
	}
	if w.same(before); requests == 1 {
		t.Error("one request was enough")
	}
}

// Changes of the identity provider stay, and so does anything that somebody else has taken since.
func TestRecover_leavesOthers(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.DeleteUser{ID: "bob"})
	w.Must(acme, &command.DeleteUser{ID: "cat", Erase: true})
	w.Must(acme, &command.DeleteConnection{ID: "entra"})
	w.Must("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other", Name: "Other"}})
	w.Must("other", &command.PutConnection{ID: "theirs", Issuer: "https://login.example/1", ClientID: "client", Enabled: true})
	done := w.run(w.recover, api.Recovery{Backup: name})
	outcomes := map[string]string{}
	for _, step := range done.Steps {
		outcomes[step.ID] = step.Outcome
	}
	if done.Done != 0 || len(outcomes) != 2 || outcomes["bob"] != "chosen" || outcomes["entra"] != "refused" {
		t.Errorf("it did %+v", done)
	}
	if done := w.run(w.recover, api.Recovery{Backup: name, Also: []string{"bob", "cat"}}); done.Done != 1 {
		t.Errorf("with two ids it did %+v", done)
	}
}

// An organization that was deleted comes back with its ids and credentials, and without those who were erased before.
func TestRecover_deletedOrganization(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	w.Must(acme, &command.DeleteUser{ID: "cat", Erase: true})
	before := w.has()
	w.Must(acme, &command.DeleteOrganization{})
	w.Must("thief", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "thief", Name: "Thief", Domains: []string{"acme.example"}}})
	in := api.Recovery{Backup: name}
	at := api.At{Organization: "acme", Caller: api.Caller{Actor: "operator"}}
	preview, err := w.preview(t.Context(), at, in)
	if _, there := w.view().Organization(acme); err != nil || there {
		t.Fatalf("the preview made it, or says %v", err)
	}
	done, err := w.recover(t.Context(), at, in)
	if err != nil || done.Done != preview.Done || done.Done == 0 {
		t.Fatalf("%+v and %v, after a preview of %+v", done, err, preview)
	}
	for i, line := range before { // the domain is somebody else's now
		before[i] = strings.Replace(line, "Domains:[acme.example]", "Domains:[]", 1)
	}
	w.same(before)
}

// Once an organization is back, what is taken from it stays away, like from any other.
func TestRecover_deletedOrganizationOnce(t *testing.T) {
	w := newWorld(t)
	w.Must(acme, &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	w.Must(acme, &command.CreateUser{ID: "guest", Source: directory.SourceInvited, UserFields: person("guest", directory.SourceInvited).UserFields,
		Invitation: command.Invitation{Expires: directory.Time(w.Clock.Now().Add(time.Hour).UnixMicro())}})
	settings := *w.organization().Rules().Settings()
	settings.Manual.Roles = []directory.GroupRole{{Group: "devs", Role: "billing"}}
	w.Must(acme, &command.PutAccess{ExpectVersion: w.rules(), Settings: settings})
	invitation, _ := w.organization().Invitation("guest")
	name := w.backup()
	w.Must(acme, &command.DeleteOrganization{})
	w.Must("", &command.DeleteRole{ID: "billing"})
	w.run(w.recover, api.Recovery{Backup: name})
	if again, open := w.organization().Invitation("guest"); !open || again.Expires != invitation.Expires {
		t.Errorf("the invitation is %+v", again)
	}
	if rules := w.organization().Rules().Settings(); rules.Mode != directory.AccessManual || len(rules.Manual.Teams) != 1 || len(rules.Manual.Roles) != 0 {
		t.Errorf("the rules are %+v", rules)
	}
	w.Must(acme, &command.RevokeToken{ID: "token"})
	w.Must(acme, &command.DeleteUser{ID: "bob"})
	w.run(w.recover, api.Recovery{Backup: name})
	if _, back := w.organization().Token("token"); back {
		t.Error("a revoked token came back")
	}
	if _, back := w.organization().User("bob"); back {
		t.Error("whom the identity provider deleted came back")
	}
}

func (w *world) organization() *state.Organization {
	o, _ := w.view().Organization(acme)
	return o
}

func TestRecover_refuses(t *testing.T) {
	w := newWorld(t)
	name := w.backup()
	at := api.At{Organization: string(acme)}
	w.Must("new", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "new", Name: "New"}})
	for what, test := range map[string]struct {
		at     api.At
		backup string
		want   directory.Kind
	}{
		"no such backup":         {at, "us-20200101T000000Z.backup", directory.KindNotFound},
		"another file":           {at, "../domicile-backups.json", directory.KindNotFound},
		"a time before all":      {at, "2020-01-01T00:00:00Z", directory.KindNotFound},
		"no such organization":   {api.At{Organization: "nobody"}, name, directory.KindNotFound},
		"an organization since":  {api.At{Organization: "new"}, name, directory.KindNotFound},
		"the last before a time": {at, "2026-12-24T00:00:00Z", 0},
	} {
		if _, err := w.recover(t.Context(), test.at, api.Recovery{Backup: test.backup}); directory.KindOf(err) != test.want && (err != nil || test.want != 0) {
			t.Errorf("%s: %v", what, err)
		}
	}
	none := new(Service)
	if _, err := none.list(t.Context(), at, api.None{}); directory.KindOf(err) != directory.KindConflict {
		t.Errorf("a region without backups: %v", err)
	}
}
