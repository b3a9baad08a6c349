package fsm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// benchGroupDocument stands in for the SCIM document of a group.
var benchGroupDocument = strings.Repeat("x", 850)

// benchUserDocument returns a user document of about 1 KB, in the form that the SCIM service stores.
func benchUserDocument(name, external string) string {
	return fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],`+
		`"externalId":"%[2]s","userName":"%[1]s","name":{"formatted":"Given Family","familyName":"Family","givenName":"Given"},`+
		`"displayName":"Firstname Lastname","nickName":"Nick","title":"Principal Engineer of Things","userType":"Employee","preferredLanguage":"en-US",`+
		`"locale":"en-US","timezone":"America/Los_Angeles","active":true,"emails":[{"value":"%[1]s","type":"work","primary":true}],`+
		`"phoneNumbers":[{"value":"+1 555 010 0199","type":"work"}],"addresses":[{"streetAddress":"100 Universal City Plaza","locality":"Hollywood",`+
		`"region":"CA","postalCode":"91608","country":"US","type":"work"}],"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{`+
		`"employeeNumber":"701984","costCenter":"4130","organization":"Universal","division":"Theme Park","department":"Tour Operations"}}`, name, external)
}

func benchUserCommand(i int) *command.CreateUser {
	id := fmt.Sprintf("2819c223-7f76-453a-919d-%012d", i)
	name := fmt.Sprintf("firstname.lastname.%d@customer.example", i)
	return &command.CreateUser{ID: directory.ResourceID(id), Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: name, ExternalID: "00u" + id[24:], DisplayName: "Firstname Lastname",
		Emails: []string{name}, Attributes: benchUserDocument(name, "00u"+id[24:]),
	}}
}

// encodeBenchEntries encodes n commands into entries of the given size. The entries are 100 µs apart.
func (l *ledger) encodeBenchEntries(n, size int, payload func(i int) command.Payload) [][]byte {
	var entries [][]byte
	for i := 0; i < n; i += size {
		var commands []command.Command
		l.now += 100
		for j := i; j < min(n, i+size); j++ {
			c := l.newCommand("organization-00000000-0000-0000-0000", payload(j))
			c.Actor = "token:2819c223-7f76-453a-919d-413861904646"
			commands = append(commands, c)
		}
		entries = append(entries, l.encodeEntry(commands...))
	}
	return entries
}

func newBenchLedger(b *testing.B, users int) *ledger {
	l := newLedger(b)
	l.now = testEpoch
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	l.mustApply("organization-00000000-0000-0000-0000", &command.CreateOrganization{})
	l.applyEntries(l.encodeBenchEntries(users, 64, func(i int) command.Payload { return benchUserCommand(i) }))
	return l
}

func (l *ledger) applyEntries(entries [][]byte) {
	for _, data := range entries {
		apply(l, l.fsm, l.index, data)
	}
}

func BenchmarkApplyBatch(b *testing.B) {
	replace := func(i int) command.Payload {
		u := benchUserCommand(i % 10_000)
		u.Active = i/10_000%2 == 1
		return &command.ReplaceUser{ID: u.ID, UserFields: u.UserFields}
	}
	for name, c := range map[string]struct {
		users, size int
		payload     func(i int) command.Payload
	}{
		"create/1":   {0, 1, func(i int) command.Payload { return benchUserCommand(i) }},
		"create/64":  {0, 64, func(i int) command.Payload { return benchUserCommand(i) }},
		"replace/1":  {10_000, 1, replace},
		"replace/64": {10_000, 64, replace},
	} {
		b.Run(name, func(b *testing.B) {
			l := newBenchLedger(b, c.users)
			entries := l.encodeBenchEntries(b.N, c.size, c.payload)
			b.ReportAllocs()
			b.ResetTimer()
			l.applyEntries(entries)
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
		})
	}
}

func BenchmarkAddMember(b *testing.B) {
	for _, size := range []int{10, 10_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			l := newBenchLedger(b, size+1)
			members := make([]directory.ResourceID, size)
			for i := range members {
				members[i] = benchUserCommand(i).ID
			}
			group := &command.CreateGroup{
				ID: "group", Source: directory.SourceSCIM,
				GroupFields: command.GroupFields{Attributes: benchGroupDocument}, Members: members,
			}
			l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload { return group }))
			last := []directory.ResourceID{benchUserCommand(size).ID}
			entries := l.encodeBenchEntries(b.N, 1, func(i int) command.Payload {
				update := &command.UpdateGroup{ID: "group", Mode: command.MembersDelta, Add: last}
				if i%2 == 1 {
					update.Add, update.Remove = nil, last
				}
				return update
			})
			b.ReportAllocs()
			b.ResetTimer()
			l.applyEntries(entries)
		})
	}
}

// BenchmarkCreateGroup measures the creation of a group that contains all 100,000 users.
func BenchmarkCreateGroup(b *testing.B) {
	const people = 100_000
	l := newBenchLedger(b, people)
	members := make([]directory.ResourceID, people)
	for i := range members {
		members[i] = benchUserCommand(i).ID
	}
	one := func(p command.Payload) [][]byte {
		return l.encodeBenchEntries(1, 1, func(int) command.Payload { return p })
	}
	change := directory.ChangeID{1}
	create := &command.CreateGroup{
		ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{Attributes: benchGroupDocument},
		Staged: change,
	}
	b.ReportAllocs()
	for b.Loop() {
		b.StopTimer()
		for part := range slices.Chunk(members, directory.MaxStagedIDs) {
			l.applyEntries(one(&command.StageMembers{Change: change, Add: part}))
		}
		runtime.GC()
		b.StartTimer()
		l.applyEntries(one(create))
		b.StopTimer()
		l.applyEntries(one(&command.DeleteGroup{ID: "group"}))
		b.StartTimer()
	}
}

func BenchmarkDigest(b *testing.B) {
	l := newBenchLedger(b, 100_000)
	view := l.fsm.View()
	for b.Loop() {
		view.Digest()
	}
}

// BenchmarkRestore measures restoring a snapshot of 100,000 users, which is most of a node's startup time.
func BenchmarkRestore(b *testing.B) {
	l := newBenchLedger(b, 0)
	l.applyPerUser(func(i int) command.Payload { return benchUserCommand(i) })
	var snapshot bytes.Buffer
	if err := l.fsm.View().WriteSnapshot(&snapshot); err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := state.Restore(bytes.NewReader(snapshot.Bytes()), l.fsm.identity, levels.Max); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkHeap reports the memory used per user, including the user's 1 KB of strings. It measures three times: after
// creating the users, after replacing each user once, and after a restore.
func BenchmarkHeap(b *testing.B) {
	for name, prepare := range map[string]func(l *ledger) *FSM{
		"created": func(l *ledger) *FSM { return l.fsm },
		"replaced": func(l *ledger) *FSM {
			l.applyPerUser(func(i int) command.Payload {
				u := benchUserCommand(i)
				u.Active = false
				return &command.ReplaceUser{ID: u.ID, UserFields: u.UserFields}
			})
			return l.fsm
		},
		"restored": func(l *ledger) *FSM { return cloneViaSnapshot(b, l.fsm) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				before := liveHeapBytes()
				l := newBenchLedger(b, 0)
				l.applyPerUser(func(i int) command.Payload { return benchUserCommand(i) })
				f := prepare(l)
				l.fsm = nil
				b.ReportMetric(float64(liveHeapBytes()-before)/heapUsers, "B/user")
				runtime.KeepAlive(f)
			}
		})
	}
}

const heapUsers = 100_000

// applyPerUser applies one command per user, in chunks. It advances the clock between chunks so that the remembered
// results expire.
func (l *ledger) applyPerUser(payload func(i int) command.Payload) {
	for i := 0; i < heapUsers; i += 1000 {
		l.applyEntries(l.encodeBenchEntries(1000, 64, func(j int) command.Payload { return payload(i + j) }))
		l.now += 2 * maxDeadline
	}
}

func liveHeapBytes() uint64 {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

// newBenchSessionLedger returns a ledger at level 2 with one organization, in which n users have signed in through a single
// connection.
func newBenchSessionLedger(b *testing.B, n int) *ledger {
	const org = "organization-00000000-0000-0000-0000"
	l := newLedger(b)
	l.mustApply("", &command.RaiseLevel{Level: 2})
	l.mustApply(org, &command.CreateOrganization{})
	connection := l.mustApply(org, &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
	})
	l.applyEntries(l.encodeBenchEntries(n, 64, func(i int) command.Payload { return benchUserCommand(i) }))
	l.applyEntries(l.encodeBenchEntries(n, 64, func(i int) command.Payload {
		u := benchUserCommand(i)
		return &command.OpenSession{
			ID: directory.SessionID(fmt.Sprintf("61bbc4c8-7f76-453a-919d-%012d", i)), Hash: benchHash(i), User: u.ID,
			Connection:        "connection",
			ConnectionVersion: connection.Version, Transaction: benchHash(n + i), TransactionExpiry: l.now + 600_000_000,
			Lifetime: int64(directory.DefaultSessionLifetime), Issuer: "https://idp.example", Subject: u.ExternalID,
			SessionDetails: command.SessionDetails{
				Idle: 3600_000_000, Methods: []string{"pwd", "mfa"}, Agent: "Firefox on Linux", Address: "192.0.2.7",
			},
			ProviderSID: fmt.Sprintf("7f76-453a-%012d", i),
		}
	}))
	if got := l.fsm.View().SessionCount(); got != n {
		b.Fatalf("%d sessions, want %d", got, n)
	}
	return l
}

// benchHash returns a value for i that is distributed like a real hash.
func benchHash(i int) (hash directory.Hash) {
	binary.BigEndian.PutUint64(hash[:], uint64(i)*0x9e3779b97f4a7c15)
	binary.BigEndian.PutUint64(hash[8:], uint64(i))
	return hash
}

// BenchmarkEndSessions ends selected sessions in an organization that has 100,000. Each iteration applies one command to
// a copy of the ledger.
func BenchmarkEndSessions(b *testing.B) {
	const size = 100_000
	l := newBenchSessionLedger(b, size)
	subject := benchUserCommand(size / 2).ExternalID
	for name, end := range map[string]*command.EndSessions{
		"connection": {Connection: "connection"},
		"subject":    {Connection: "connection", Subject: subject},
		"sid":        {Connection: "connection", ProviderSID: fmt.Sprintf("7f76-453a-%012d", size/2)},
	} {
		b.Run(name, func(b *testing.B) {
			view := l.fsm.View()
			c := l.newCommand("organization-00000000-0000-0000-0000", end)
			b.ReportAllocs()
			for b.Loop() {
				if r, _ := DryRun(view, c); !r.Changed {
					b.Fatalf("result %+v", r)
				}
			}
		})
	}
}

// BenchmarkSession measures the session lookup and expiry check, which run for every request from a signed-in user.
func BenchmarkSession(b *testing.B) {
	for _, size := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			l := newBenchSessionLedger(b, size)
			view, now := l.fsm.View(), l.now
			hashes := make([]directory.Hash, size)
			for i := range hashes {
				hashes[i] = benchHash(i * 7919 % size)
			}
			b.ReportAllocs()
			i := 0
			for b.Loop() {
				if session, ok := view.Session(hashes[i%size]); !ok || session.Expired(now) {
					b.Fatal("no session")
				}
				i++
			}
		})
	}
}

// BenchmarkFeedHeap reports the feed's actual memory use per MiB of its size limit. The result includes the records
// that the events refer to, because nothing else keeps those records alive.
func BenchmarkFeedHeap(b *testing.B) {
	for b.Loop() {
		l := newBenchLedger(b, 500)
		heapWithLimit := func(megabytes int) uint64 {
			l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload {
				return &command.PutSettings{
					ExpectVersion:  l.fsm.View().Settings().Version,
					SettingsFields: command.SettingsFields{EventMegabytes: megabytes},
				}
			}))
			l.applyPerUser(func(i int) command.Payload {
				u := benchUserCommand(i % 500)
				u.Attributes = fmt.Sprint(l.now, i) + benchGroupDocument
				return &command.ReplaceUser{ID: u.ID, UserFields: u.UserFields}
			})
			return liveHeapBytes()
		}
		baseline := heapWithLimit(1)
		b.ReportMetric(float64(heapWithLimit(8)-baseline)/7/(1<<20), "MiB/MiB")
		runtime.KeepAlive(l)
	}
}

// BenchmarkPutAccess changes the group mappings of an organization with 100,000 users and 50 groups. Each user is in
// two groups. This single command produces events for every user.
func BenchmarkPutAccess(b *testing.B) {
	const people, groups = 100_000, 50
	l := newBenchLedger(b, people)
	for g := range groups {
		var members []directory.ResourceID
		for i := g; i < people; i += groups / 2 {
			members = append(members, benchUserCommand(i).ID)
		}
		l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload {
			name := fmt.Sprint("group-", g)
			return &command.CreateGroup{
				ID: directory.ResourceID(name), Source: directory.SourceSCIM, Members: members,
				GroupFields: command.GroupFields{
					DisplayName: name, DisplayNameKey: name, ExternalID: name, Attributes: benchGroupDocument,
				},
			}
		}))
	}
	b.ReportAllocs()
	for b.Loop() {
		o, _ := l.fsm.View().Organization("organization-00000000-0000-0000-0000")
		settings := directory.AccessSettings{Mode: directory.AccessAuto}
		if o.Rules().Settings().Mode == directory.AccessAuto {
			settings.Mode = directory.AccessManual
		}
		before := l.fsm.View().Seq()
		l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload {
			return &command.PutAccess{ExpectVersion: o.Rules().Settings().Version, Settings: settings}
		}))
		events, size := 0, 0
		for row := range l.fsm.View().Feed().After(directory.EventPosition{Seq: before, Ordinal: 1 << 31}) {
			events, size = events+row.EventCount(), size+row.Size()
		}
		b.ReportMetric(float64(events), "events/op")
		b.ReportMetric(float64(size)/float64(events), "B/event")
	}
}
