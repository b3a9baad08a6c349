package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

var testIdentity = state.Identity{Region: "eu", Cluster: "cluster-1"}

const testEpoch = directory.Time(1_700_000_000_000_000)

// newFSM returns an FSM that fails the test if it halts.
func newFSM(t testing.TB) *FSM {
	return New(testIdentity, func(err error) { t.Errorf("halted: %v", err) })
}

// generator produces random commands. It draws from a small set of names, so that conflicts, no-ops, stale versions,
// retries and expired deadlines occur frequently. The same seed always produces the same commands.
type generator struct {
	*rand.Rand
	view *state.View // current state, used to pick existing records
	now  directory.Time
	past []command.Command

	level            uint64                // target level of the ledger
	favorConnections bool                  // whether about half of the commands come from randomConnectionCommand
	without          map[command.Kind]bool // kinds that are never generated
}

func newGenerator(seed uint64) *generator {
	return &generator{Rand: rand.New(rand.NewPCG(seed, 1)), now: testEpoch}
}

// nextEntry returns an encoded log entry with one to eight commands, along with the commands themselves.
func (gen *generator) nextEntry(view *state.View) ([]byte, []command.Command) {
	gen.view = view
	gen.now += directory.Time(gen.IntN(4_000_000))
	entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: gen.now}
	if gen.IntN(10) == 0 {
		entry.At -= 5_000_000 // simulate a new leader with a slow clock
	}
	commands := make([]command.Command, 1+gen.IntN(8))
	for i := range commands {
		commands[i] = gen.nextCommand()
		entry.Commands = append(entry.Commands, commands[i].Encode())
	}
	return entry.Encode(), commands
}

func (gen *generator) nextCommand() command.Command {
	if len(gen.past) > 0 && gen.IntN(12) == 0 {
		return gen.past[max(0, len(gen.past)-1-gen.IntN(40))]
	}
	c := command.Command{
		Deadline:     gen.now + directory.Time(gen.IntN(30_000_000)),
		Organization: directory.OrganizationID(gen.randomName("org", 3)),
		Actor:        gen.randomName("token:", 4),
	}
	for i := range c.RequestID {
		c.RequestID[i] = byte(gen.Uint32())
	}
	switch gen.IntN(30) {
	case 0:
		c.Deadline = gen.now - directory.Time(gen.IntN(10_000_000))
	case 1:
		c.Deadline = gen.now + 100_000_000
	}
	for c.Payload = gen.randomPayload(c.Organization); gen.without[c.Payload.Kind()]; {
		c.Payload = gen.randomPayload(c.Organization)
	}
	c.Note = gen.randomSyncNote()
	gen.past = append(gen.past, c)
	return c
}

func (gen *generator) randomName(prefix string, n int) string {
	return fmt.Sprintf("%s%d", prefix, gen.IntN(n))
}
func (gen *generator) randomHash(n int) directory.Hash {
	return directory.Hash{0: byte(gen.IntN(n)), 31: 1}
}

// randomSubject returns one of the user's two possible OIDC subjects. Sometimes it returns another user's subject
// instead.
func (gen *generator) randomSubject(user directory.ResourceID) string {
	if gen.IntN(10) == 0 {
		user = gen.randomResourceID()
	}
	return gen.randomName(string(user)+"-subject", 2)
}

// randomResourceID usually returns a user ID, and sometimes a group ID.
func (gen *generator) randomResourceID() directory.ResourceID {
	if gen.IntN(6) == 0 {
		return gen.randomGroupID()
	}
	return directory.ResourceID(gen.randomName("user", 12))
}

// randomGroupID usually returns a group ID, and sometimes a user ID.
func (gen *generator) randomGroupID() directory.ResourceID {
	if gen.IntN(20) == 0 {
		return directory.ResourceID(gen.randomName("user", 12))
	}
	return directory.ResourceID(gen.randomName("group", 6))
}

// randomResourceIDs returns a few IDs. Most of them belong to existing users and groups.
func (gen *generator) randomResourceIDs(org directory.OrganizationID) []directory.ResourceID {
	o, ok := gen.view.Organization(org)
	allowUnknown := !ok || gen.IntN(4) == 0
	var ids []directory.ResourceID
	for range gen.IntN(4) {
		id := gen.randomResourceID()
		for range 9 {
			if allowUnknown || o.IsIDInUse(id) {
				break
			}
			id = gen.randomResourceID()
		}
		ids = append(ids, id)
	}
	return ids
}

// randomExpectedVersion returns a random value for ExpectVersion. The value is usually 0 (any version) or the current
// version, but sometimes it does not match.
func (gen *generator) randomExpectedVersion(current uint64) uint64 {
	switch gen.IntN(6) {
	case 0:
		return 3
	case 1, 2:
		return current
	default:
		return 0
	}
}

// currentVersions returns the current versions of a user, a group, a connection and the organization. The version is 0 if the
// record does not exist.
func (gen *generator) currentVersions(
	org directory.OrganizationID, id directory.ResourceID, connection directory.ConnectionID,
) (u, g, c, o uint64) {
	d, ok := gen.view.Organization(org)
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

// pickUserAndGroup usually returns the IDs of an existing user and an existing group. Otherwise it returns the given IDs.
func (gen *generator) pickUserAndGroup(
	org directory.OrganizationID, user, group directory.ResourceID,
) (u, g directory.ResourceID) {
	o, ok := gen.view.Organization(org)
	if !ok || gen.IntN(3) == 0 {
		return user, group
	}
	for found := range o.UsersBySource(directory.SourceSCIM, gen.IntN(o.UserCount(directory.SourceSCIM)+1)) {
		user = found.ID
		break
	}
	for found := range o.GroupsBySource(directory.SourceSCIM, gen.IntN(o.GroupCount(directory.SourceSCIM)+1)) {
		group = found.ID
		break
	}
	return user, group
}

// randomUserSessionHash returns the hash of one of the user's sessions, or a random hash if the user has none.
func (gen *generator) randomUserSessionHash(org directory.OrganizationID, user directory.ResourceID) directory.Hash {
	if o, ok := gen.view.Organization(org); ok {
		if u, ok := o.User(user); ok {
			for s := range o.SessionsOf(u.Number) {
				return s.Hash
			}
		}
	}
	return gen.randomHash(60)
}

// randomPreviousSession returns the cookie that a browser has when the user signs in: none, the user's, or an arbitrary one.
func (gen *generator) randomPreviousSession(org directory.OrganizationID, user directory.ResourceID) directory.Hash {
	if gen.view.Level() < levels.V0_19 || gen.IntN(3) == 0 {
		return directory.Hash{}
	}
	return gen.randomUserSessionHash(org, user)
}

// nextSessionID returns a new session ID. As in production, IDs are never reused.
func (gen *generator) nextSessionID() directory.SessionID {
	return directory.SessionID(fmt.Sprint("session", len(gen.past)))
}

func (gen *generator) randomPayload(org directory.OrganizationID) command.Payload {
	if _, ok := gen.view.Organization(org); !ok && gen.IntN(2) == 0 {
		return &command.CreateOrganization{OrganizationFields: gen.randomOrganizationFields()}
	}
	if gen.view.Level() < gen.level {
		return &command.RaiseLevel{Level: gen.level}
	}
	if gen.view.Level() >= levels.V0_11 && gen.IntN(8) == 0 {
		return gen.randomPutReferencesCommand(org)
	}
	if gen.view.Level() >= levels.V0_5 && gen.IntN(4) == 0 {
		return gen.randomAccessCommand(org)
	}
	connection := directory.ConnectionID(gen.randomName(string(org)+"-connection", 2))
	if gen.IntN(12) == 0 {
		connection = "org0-connection0"
	}
	if gen.favorConnections && gen.IntN(2) == 0 {
		return gen.randomConnectionCommand(org)
	}
	if gen.IntN(6) == 0 {
		return gen.randomProvisioningCommand(org)
	}
	if gen.IntN(6) == 0 {
		return gen.randomLifecycleCommand(org)
	}
	if gen.IntN(4) == 0 {
		return gen.randomSessionCommand(org)
	}
	if gen.IntN(5) == 0 {
		return gen.randomConnectionCommand(org)
	}
	user, group := gen.pickUserAndGroup(org, gen.randomResourceID(), gen.randomGroupID())
	_, groupVersion, _, _ := gen.currentVersions(org, group, connection)
	userVersion, _, connectionVersion, orgVersion := gen.currentVersions(org, user, connection)
	switch n := gen.IntN(100); {
	case n < 1:
		return &command.RaiseLevel{Level: uint64(gen.IntN(3))}
	case n < 5:
		return &command.CreateOrganization{OrganizationFields: gen.randomOrganizationFields()}
	case n < 7:
		return &command.UpdateOrganization{
			ExpectVersion: gen.randomExpectedVersion(orgVersion), OrganizationFields: gen.randomOrganizationFields(),
		}
	case n < 8 && gen.IntN(8) == 0:
		return &command.DeleteOrganization{}
	case n < 12:
		return gen.randomCreateTokenCommand(org)
	case n < 15:
		return &command.RevokeToken{ID: gen.randomTokenID()}
	case n < 19:
		return gen.randomPutConnectionCommand(org, connection, gen.randomExpectedVersion(connectionVersion))
	case n < 20:
		return &command.DeleteConnection{ID: connection}
	case n < 36:
		return &command.CreateUser{
			ID: gen.randomResourceID(), Source: directory.Source(1 + gen.IntN(26)/8), UserFields: gen.randomUserFields(),
		}
	case n < 47:
		return &command.ReplaceUser{
			ID: user, ExpectVersion: gen.randomExpectedVersion(userVersion), UserFields: gen.randomUserFields(),
		}
	case n < 51:
		return &command.DeleteUser{ID: user, ExpectVersion: gen.randomExpectedVersion(userVersion), Erase: gen.IntN(2) == 0}
	case n < 58:
		return &command.CreateGroup{
			ID: gen.randomGroupID(), Source: directory.SourceSCIM, GroupFields: gen.randomGroupFields(),
			Members: gen.randomResourceIDs(org),
			Staged:  gen.randomStagedChangeID(org),
		}
	case n < 73:
		return gen.randomUpdateGroupCommand(org, group, groupVersion)
	case n < 76:
		return &command.DeleteGroup{ID: group, ExpectVersion: gen.randomExpectedVersion(groupVersion)}
	case n < 95:
		return &command.OpenSession{
			ID: gen.nextSessionID(), Hash: gen.randomHash(120), User: user, Connection: connection,
			ConnectionVersion: connectionVersion, Transaction: gen.randomHash(250), Lifetime: int64(gen.IntN(60_000_000)),
			TransactionExpiry: gen.now + directory.Time(gen.IntN(20_000_000)) - 1_000_000,
			Issuer:            "https://idp0", Subject: gen.randomSubject(user), SessionDetails: gen.randomSessionDetails(),
			ProviderSID: gen.randomName("sid", 9),
			Algorithm:   gen.randomAlgorithm(),
			Previous:    gen.randomPreviousSession(org, user),
		}
	default:
		return &command.CloseSession{Hash: gen.randomUserSessionHash(org, user)}
	}
}

// randomPutConnectionCommand returns a command that usually keeps the connection's issuer and client ID. This exercises
// updates that must not end sessions.
func (gen *generator) randomPutConnectionCommand(
	org directory.OrganizationID, id directory.ConnectionID, expect uint64,
) *command.PutConnection {
	p := &command.PutConnection{
		ID: id, ExpectVersion: expect, Issuer: gen.randomName("https://idp", 2), ClientID: gen.randomName("client", 4),
		ClientSecret: seal.Sealed(gen.randomName("sealed", 9)), ConnectionSettings: gen.randomConnectionSettings(),
		Enabled:       gen.IntN(5) > 0,
		SecretExpires: gen.randomSecretExpiry(), PreviousSecret: gen.randomSecret(), Domains: gen.randomDomains(),
	}
	if o, ok := gen.view.Organization(org); ok && gen.IntN(3) > 0 {
		if stored, ok := o.Connection(id); ok {
			p.Issuer, p.ClientID = stored.Issuer, stored.ClientID
		}
	}
	return p
}

func (gen *generator) randomUpdateGroupCommand(
	org directory.OrganizationID, id directory.ResourceID, version uint64,
) *command.UpdateGroup {
	update := &command.UpdateGroup{
		ID: id, ExpectVersion: gen.randomExpectedVersion(version), Mode: command.MembersMode(gen.IntN(3)),
		Add: gen.randomResourceIDs(org), Remove: gen.randomResourceIDs(org), Staged: gen.randomStagedChangeID(org),
	}
	if gen.IntN(40) == 0 {
		update.Mode = 3
	}
	if gen.IntN(3) == 0 {
		fields := gen.randomGroupFields()
		update.Fields = &fields
	}
	return update
}

func (gen *generator) randomOrganizationFields() command.OrganizationFields {
	f := command.OrganizationFields{
		Slug: gen.randomName("slug", 4), Name: gen.randomName("Name ", 2), Profile: directory.ProfileStrict,
	}
	f.SCIM, f.DeletePolicy = directory.ProvisioningState(gen.IntN(25)/6), directory.DeletePolicy(gen.IntN(20)/9)
	f.SCIMPaused, f.SingleToken, f.Plan, f.Principal = gen.IntN(5) == 0, gen.IntN(4) == 0, gen.randomName("plan",
		3), gen.randomName("idp", 2)
	if gen.IntN(4) > 0 {
		f.RootEmail = gen.randomName("mail", 3) + "@d0.example"
	}
	f.BreakGlass = gen.randomBreakGlassAddresses("d0.example", "d1.example", "d2.example")
	f.Phone.MayChange, f.SignIn.RequireSSO = gen.IntN(2) == 0, gen.IntN(4) == 0
	f.SignIn.SessionIdle = directory.Time(gen.IntN(5)) * 60_000_000
	for i := range 3 {
		if gen.IntN(3) > 0 {
			f.Domains = append(f.Domains, fmt.Sprintf("d%d.example", i))
		}
	}
	if gen.view.Level() >= levels.V0_11 && gen.IntN(2) == 0 {
		f.ReferenceID = gen.randomName("customer", 4)
	}
	return f
}

func (gen *generator) randomUserFields() command.UserFields {
	name := gen.randomName("User", 14)
	if gen.IntN(4) == 0 {
		name = gen.randomName("mail", 6) + "@d0.example" // local sign-in uses an email address as the user name
	}
	f := command.UserFields{
		Active: gen.IntN(4) > 0, UserName: name, UserNameKey: directory.Fold(name), DisplayName: gen.randomName("Display ", 2),
		Attributes: gen.randomName(`{"n":`, 3) + gen.randomExtensionAttributes() + "}",
	}
	if gen.IntN(2) == 0 {
		f.ExternalID = gen.randomName("ext", 5)
	}
	for range gen.IntN(3) {
		f.Emails = append(f.Emails, gen.randomName("mail", 6)+"@d0.example")
	}
	return f
}

func (gen *generator) randomGroupFields() command.GroupFields {
	name := gen.randomName("Group", 8)
	f := command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name),
		Attributes: gen.randomName(`{"n":`, 2) + gen.randomExtensionAttributes() + "}",
	}
	if gen.IntN(2) == 0 {
		f.ExternalID = gen.randomName("ext", 3)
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
	applied := f.Apply(toRaftLogs(index, data)[0]).(ApplyResult)
	if applied.Err != nil {
		t.Fatalf("entry %d: %v", index, applied.Err)
	}
	return applied.Results
}
