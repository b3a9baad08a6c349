package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

var testIdentity = state.Identity{Region: "eu", Cluster: "cluster-1"}

const testEpoch = directory.Time(1_700_000_000_000_000)

// newFSM returns an FSM that fails the test if it halts.
func newFSM(t testing.TB) *FSM {
	return New(testIdentity, func(err error) { t.Errorf("halted: %v", err) })
}

// generator produces random commands over a small set of names, so that conflicts, no-ops, stale versions, retries and
// expired deadlines are all frequent. The same seed produces the same commands.
type generator struct {
	*rand.Rand
	view *state.View // current state, used to pick existing records
	now  directory.Time
	past []command.Command

	level            uint64                // level to raise the ledger to
	favorConnections bool                  // take about half of the commands from connectionCommand
	without          map[command.Kind]bool // kinds that are never generated
}

func newGenerator(seed uint64) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(seed, 1)), now: testEpoch}
}

// entry returns an encoded log entry with one to eight commands, along with the commands themselves.
func (w *generator) entry(view *state.View) ([]byte, []command.Command) {
	w.view = view
	w.now += directory.Time(w.IntN(4_000_000))
	entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: w.now}
	if w.IntN(10) == 0 {
		entry.At -= 5_000_000 // a new leader whose clock is behind
	}
	commands := make([]command.Command, 1+w.IntN(8))
	for i := range commands {
		commands[i] = w.command()
		entry.Commands = append(entry.Commands, commands[i].Encode())
	}
	return entry.Encode(), commands
}

func (w *generator) command() command.Command {
	if len(w.past) > 0 && w.IntN(12) == 0 {
		return w.past[max(0, len(w.past)-1-w.IntN(40))]
	}
	c := command.Command{
		Deadline:     w.now + directory.Time(w.IntN(30_000_000)),
		Organization: directory.OrganizationID(w.name("org", 3)),
		Actor:        w.name("token:", 4),
	}
	for i := range c.RequestID {
		c.RequestID[i] = byte(w.Uint32())
	}
	switch w.IntN(30) {
	case 0:
		c.Deadline = w.now - directory.Time(w.IntN(10_000_000))
	case 1:
		c.Deadline = w.now + 100_000_000
	}
	for c.Payload = w.payload(c.Organization); w.without[c.Payload.Kind()]; {
		c.Payload = w.payload(c.Organization)
	}
	c.Note = w.note()
	w.past = append(w.past, c)
	return c
}

func (w *generator) name(prefix string, n int) string { return fmt.Sprintf("%s%d", prefix, w.IntN(n)) }
func (w *generator) hash(n int) directory.Hash        { return directory.Hash{0: byte(w.IntN(n)), 31: 1} }

// subject returns one of the user's two subjects at the identity provider, or sometimes another user's.
func (w *generator) subject(user directory.ResourceID) string {
	if w.IntN(10) == 0 {
		user = w.resource()
	}
	return w.name(string(user)+"-subject", 2)
}

// resource returns the ID of a user, or sometimes of a group.
func (w *generator) resource() directory.ResourceID {
	if w.IntN(6) == 0 {
		return w.group()
	}
	return directory.ResourceID(w.name("user", 12))
}

// group returns the ID of a group, or sometimes of a user.
func (w *generator) group() directory.ResourceID {
	if w.IntN(20) == 0 {
		return directory.ResourceID(w.name("user", 12))
	}
	return directory.ResourceID(w.name("group", 6))
}

// resources returns a few IDs, usually of existing users and groups.
func (w *generator) resources(org directory.OrganizationID) []directory.ResourceID {
	o, ok := w.view.Organization(org)
	allowUnknown := !ok || w.IntN(4) == 0
	var ids []directory.ResourceID
	for range w.IntN(4) {
		id := w.resource()
		for range 9 {
			if allowUnknown || o.IDInUse(id) {
				break
			}
			id = w.resource()
		}
		ids = append(ids, id)
	}
	return ids
}

// expectedVersion returns a value for ExpectVersion. It is usually 0 (any version) or the current version, and
// sometimes a wrong one.
func (w *generator) expectedVersion(current uint64) uint64 {
	switch w.IntN(6) {
	case 0:
		return 3
	case 1, 2:
		return current
	default:
		return 0
	}
}

// versions returns the current versions of a user, a group, a connection and the organization. The version is 0 if the
// record does not exist.
func (w *generator) versions(
	org directory.OrganizationID, id directory.ResourceID, connection directory.ConnectionID,
) (u, g, c, o uint64) {
	d, ok := w.view.Organization(org)
	if !ok {
		return
	}
	if user, ok := d.User(id); ok {
		u = user.Version
	}
	if group, ok := d.Group(id); ok {
		g = group.Version
	}
	if found, ok := d.Connection(connection); ok {
		c = found.Version
	}
	return u, g, c, d.Record().Version
}

// preferExisting usually returns the IDs of an existing user and group, and otherwise returns the given IDs.
func (w *generator) preferExisting(org directory.OrganizationID, user, group directory.ResourceID) (u, g directory.ResourceID) {
	o, ok := w.view.Organization(org)
	if !ok || w.IntN(3) == 0 {
		return user, group
	}
	for found := range o.Users(directory.SourceSCIM, w.IntN(o.UserCount(directory.SourceSCIM)+1)) {
		user = found.ID
		break
	}
	for found := range o.Groups(directory.SourceSCIM, w.IntN(o.GroupCount(directory.SourceSCIM)+1)) {
		group = found.ID
		break
	}
	return user, group
}

// session returns the hash of one of the user's sessions, or a random hash if the user has none.
func (w *generator) session(org directory.OrganizationID, user directory.ResourceID) directory.Hash {
	if o, ok := w.view.Organization(org); ok {
		if u, ok := o.User(user); ok {
			for s := range o.SessionsOf(u.Number) {
				return s.Hash
			}
		}
	}
	return w.hash(60)
}

// sessionID returns a new session ID. As in production, IDs are never reused.
func (w *generator) sessionID() directory.SessionID {
	return directory.SessionID(fmt.Sprint("session", len(w.past)))
}

func (w *generator) payload(org directory.OrganizationID) command.Payload {
	if _, ok := w.view.Organization(org); !ok && w.IntN(2) == 0 {
		return &command.CreateOrganization{OrganizationFields: w.organizationFields()}
	}
	if w.view.Level() < w.level {
		return &command.RaiseLevel{Level: w.level}
	}
	if w.view.Level() >= command.EighthLevel && w.IntN(8) == 0 {
		return w.putReferences(org)
	}
	if w.view.Level() >= command.FourthLevel && w.IntN(4) == 0 {
		return w.accessCommand(org)
	}
	connection := directory.ConnectionID(w.name(string(org)+"-connection", 2))
	if w.IntN(12) == 0 {
		connection = "org0-connection0"
	}
	if w.favorConnections && w.IntN(2) == 0 {
		return w.connectionCommand(org)
	}
	if w.IntN(6) == 0 {
		return w.provisioningCommand(org)
	}
	if w.IntN(6) == 0 {
		return w.lifecycleCommand(org)
	}
	if w.IntN(4) == 0 {
		return w.sessionCommand(org)
	}
	if w.IntN(5) == 0 {
		return w.connectionCommand(org)
	}
	user, group := w.preferExisting(org, w.resource(), w.group())
	_, groupVersion, _, _ := w.versions(org, group, connection)
	userVersion, _, connectionVersion, orgVersion := w.versions(org, user, connection)
	switch n := w.IntN(100); {
	case n < 1:
		return &command.RaiseLevel{Level: uint64(w.IntN(3))}
	case n < 5:
		return &command.CreateOrganization{OrganizationFields: w.organizationFields()}
	case n < 7:
		return &command.UpdateOrganization{
			ExpectVersion: w.expectedVersion(orgVersion), OrganizationFields: w.organizationFields(),
		}
	case n < 8 && w.IntN(8) == 0:
		return &command.DeleteOrganization{}
	case n < 12:
		return w.createToken(org)
	case n < 15:
		return &command.RevokeToken{ID: w.token()}
	case n < 19:
		return w.putConnection(org, connection, w.expectedVersion(connectionVersion))
	case n < 20:
		return &command.DeleteConnection{ID: connection}
	case n < 36:
		return &command.CreateUser{ID: w.resource(), Source: directory.Source(1 + w.IntN(26)/8), UserFields: w.userFields()}
	case n < 47:
		return &command.ReplaceUser{ID: user, ExpectVersion: w.expectedVersion(userVersion), UserFields: w.userFields()}
	case n < 51:
		return &command.DeleteUser{ID: user, ExpectVersion: w.expectedVersion(userVersion), Erase: w.IntN(2) == 0}
	case n < 58:
		return &command.CreateGroup{
			ID: w.group(), Source: directory.SourceSCIM, GroupFields: w.groupFields(), Members: w.resources(org),
			Staged: w.stagedChangeID(org),
		}
	case n < 73:
		return w.updateGroup(org, group, groupVersion)
	case n < 76:
		return &command.DeleteGroup{ID: group, ExpectVersion: w.expectedVersion(groupVersion)}
	case n < 95:
		return &command.OpenSession{
			ID: w.sessionID(), Hash: w.hash(120), User: user, Connection: connection,
			ConnectionVersion: connectionVersion, Transaction: w.hash(250), Lifetime: int64(w.IntN(60_000_000)),
			TransactionExpiry: w.now + directory.Time(w.IntN(20_000_000)) - 1_000_000,
			Issuer:            "https://idp0", Subject: w.subject(user), SessionDetails: w.sessionDetails(),
			ProviderSID: w.name("sid", 9),
			Algorithm:   w.algorithm(),
		}
	default:
		return &command.CloseSession{Hash: w.session(org, user)}
	}
}

// putConnection returns a command that usually keeps the connection's issuer and client ID, so that it exercises
// updates that must not end sessions.
func (w *generator) putConnection(
	org directory.OrganizationID, id directory.ConnectionID, expect uint64,
) *command.PutConnection {
	p := &command.PutConnection{
		ID: id, ExpectVersion: expect, Issuer: w.name("https://idp", 2), ClientID: w.name("client", 4),
		ClientSecret: seal.Sealed(w.name("sealed", 9)), ConnectionSettings: w.connectionSettings(), Enabled: w.IntN(5) > 0,
		SecretExpires: w.secretExpires(), PreviousSecret: w.secret(), Domains: w.domains(),
	}
	if o, ok := w.view.Organization(org); ok && w.IntN(3) > 0 {
		if stored, ok := o.Connection(id); ok {
			p.Issuer, p.ClientID = stored.Issuer, stored.ClientID
		}
	}
	return p
}

func (w *generator) updateGroup(org directory.OrganizationID, id directory.ResourceID, version uint64) *command.UpdateGroup {
	update := &command.UpdateGroup{
		ID: id, ExpectVersion: w.expectedVersion(version), Mode: command.MembersMode(w.IntN(3)),
		Add: w.resources(org), Remove: w.resources(org), Staged: w.stagedChangeID(org),
	}
	if w.IntN(40) == 0 {
		update.Mode = 3
	}
	if w.IntN(3) == 0 {
		fields := w.groupFields()
		update.Fields = &fields
	}
	return update
}

func (w *generator) organizationFields() command.OrganizationFields {
	f := command.OrganizationFields{Slug: w.name("slug", 4), Name: w.name("Name ", 2), Profile: directory.ProfileStrict}
	f.SCIM, f.DeletePolicy = directory.ProvisioningState(w.IntN(25)/6), directory.DeletePolicy(w.IntN(20)/9)
	f.SCIMPaused, f.SingleToken, f.Plan, f.Principal = w.IntN(5) == 0, w.IntN(4) == 0, w.name("plan", 3), w.name("idp", 2)
	if w.IntN(4) > 0 {
		f.RootEmail = w.name("mail", 3) + "@d0.example"
	}
	f.BreakGlass = w.breakGlass("d0.example", "d1.example", "d2.example")
	f.Phone.MayChange, f.SignIn.RequireSSO = w.IntN(2) == 0, w.IntN(4) == 0
	f.SignIn.SessionIdle = directory.Time(w.IntN(5)) * 60_000_000
	for i := range 3 {
		if w.IntN(3) > 0 {
			f.Domains = append(f.Domains, fmt.Sprintf("d%d.example", i))
		}
	}
	if w.view.Level() >= command.EighthLevel && w.IntN(2) == 0 {
		f.ReferenceID = w.name("customer", 4)
	}
	return f
}

func (w *generator) userFields() command.UserFields {
	name := w.name("User", 14)
	if w.IntN(4) == 0 {
		name = w.name("mail", 6) + "@d0.example" // like the names of users who sign in locally
	}
	f := command.UserFields{
		Active: w.IntN(4) > 0, UserName: name, UserNameKey: directory.Fold(name), DisplayName: w.name("Display ", 2),
		Attributes: w.name(`{"n":`, 3) + w.extensionAttributes() + "}",
	}
	if w.IntN(2) == 0 {
		f.ExternalID = w.name("ext", 5)
	}
	for range w.IntN(3) {
		f.Emails = append(f.Emails, w.name("mail", 6)+"@d0.example")
	}
	return f
}

func (w *generator) groupFields() command.GroupFields {
	name := w.name("Group", 8)
	f := command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name), Attributes: w.name(`{"n":`, 2) + w.extensionAttributes() + "}",
	}
	if w.IntN(2) == 0 {
		f.ExternalID = w.name("ext", 3)
	}
	return f
}

// toRaftLogs wraps encoded entries in Raft logs with consecutive indexes, starting at first.
func toRaftLogs(first uint64, entries ...[]byte) []*raft.Log {
	var list []*raft.Log
	for i, data := range entries {
		list = append(list, &raft.Log{Index: first + uint64(i), Type: raft.LogCommand, Data: data})
	}
	return list
}

// apply applies one entry and returns its results.
func apply(t testing.TB, f *FSM, index uint64, data []byte) []command.Result {
	t.Helper()
	applied := f.Apply(toRaftLogs(index, data)[0]).(Applied)
	if applied.Err != nil {
		t.Fatalf("entry %d: %v", index, applied.Err)
	}
	return applied.Results
}
