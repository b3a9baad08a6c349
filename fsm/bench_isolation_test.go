//go:build unix

package fsm

import (
	"context"
	"fmt"
	"runtime"
	"runtime/pprof"
	"slices"
	"syscall"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const (
	benchOrganization = "organization-00000000-0000-0000-0000"
	benchProvider     = "token:2819c223-7f76-453a-919d-413861904646"
	benchUsers        = 100_000
)

func processCPUTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// benchApply reports the median CPU time for which a command holds the apply loop. The other writes are applied between the
// command's preparation and the command. In a profile, the measured part has the label "apply".
func benchApply(b *testing.B, l *ledger, name string, p command.Payload, writes ...command.Payload) {
	b.Run(name, func(b *testing.B) {
		before := l.fsm.View()
		var times []time.Duration
		for b.Loop() {
			c := l.newCommand(benchOrganization, p)
			if p.Kind() == command.KindDeleteGroup {
				c.Actor = benchProvider
			}
			l.fsm.Prepare(&c)
			l.applyEntries(l.encodeBenchEntries(len(writes), 1, func(i int) command.Payload { return writes[i] }))
			runtime.GC()
			began := processCPUTime()
			pprof.Do(b.Context(), pprof.Labels("apply", name), func(context.Context) {
				if r := apply(b, l.fsm, l.index, l.encodeEntry(c))[0]; !r.Changed {
					b.Fatalf("result %+v", r)
				}
			})
			times = append(times, processCPUTime()-began)
			l.fsm.state.RollBack(before)
			apply(b, l.fsm, l.index, l.encodeEntry(l.newCommand("", &command.AckMessages{}))) // publishes the view
		}
		slices.Sort(times)
		b.ReportMetric(times[len(times)/2].Seconds()*1000, "cpu-ms/apply")
	})
}

// stageBenchGroup stages one in every step users, and returns the command that creates their group.
func (l *ledger) stageBenchGroup(first, step int) *command.CreateGroup {
	var members []directory.ResourceID
	for i := first; i < benchUsers; i += step {
		members = append(members, benchUserCommand(i).ID)
	}
	change, name := directory.ChangeID{byte(first), byte(step)}, fmt.Sprint("group-", first, "-", step)
	for part := range slices.Chunk(members, directory.MaxStagedIDs) {
		l.applyBenchCommand(&command.StageMembers{Change: change, Add: part})
	}
	return &command.CreateGroup{
		ID: directory.ResourceID(name), Source: directory.SourceSCIM, Staged: change,
		GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
	}
}

func (l *ledger) applyBenchCommand(p command.Payload) {
	l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload { return p }))
}

func BenchmarkIsolation_directory(b *testing.B) {
	l := newBenchLedger(b, benchUsers)
	empty := l.fsm.View()
	everybody := l.stageBenchGroup(0, 1)
	benchApply(b, l, "first-group", everybody)
	l.applyBenchCommand(everybody)
	var sync []command.Payload
	for i := range 100 {
		joiner, leaver := benchUserCommand(benchUsers+i), benchUserCommand(i*997)
		leaver.Active = false
		sync = append(sync, joiner, &command.ReplaceUser{ID: leaver.ID, UserFields: leaver.UserFields},
			&command.UpdateGroup{ID: everybody.ID, Mode: command.MembersDelta, Add: []directory.ResourceID{joiner.ID}})
	}
	off := &command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual}}
	benchApply(b, l, "mappings-idle", off)
	benchApply(b, l, "mappings-sync", off, sync...)
	renamed := command.OrganizationFields(l.organization(benchOrganization).Record().OrganizationFields)
	renamed.Name = "Renamed"
	benchApply(b, l, "mappings-edits", off, &command.UpdateOrganization{OrganizationFields: renamed},
		&command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Team"}, NameKey: "team"},
		&command.UpdateGroup{ID: everybody.ID, Fields: &command.GroupFields{DisplayName: "all", DisplayNameKey: "all"}})

	withGroup := l.fsm.View()
	converting := *off
	for i := range directory.MaxConvert {
		converting.Convert = append(converting.Convert, benchUserCommand(i*31).ID)
	}
	l.applyBenchCommand(&command.ConvertUsers{IDs: converting.Convert, To: directory.SourceInvited})
	benchApply(b, l, "mappings-convert", &converting)

	l.fsm.state.RollBack(withGroup)
	l.applyBenchCommand(off)
	loss := l.fsm.View().Seq()
	l.applyEntries(l.encodeBenchEntries(benchUsers/directory.MaxLossBatch, 1, func(n int) command.Payload {
		restore := &command.RestoreLoss{Loss: loss}
		for i := range directory.MaxLossBatch {
			restore.Users = append(restore.Users, benchUserCommand(n*directory.MaxLossBatch+i).ID)
		}
		return restore
	}))
	benchApply(b, l, "mappings-restored-grants", &command.PutAccess{ExpectVersion: loss}, sync...)

	l.fsm.state.RollBack(withGroup)
	for range directory.MaxLossFacts/benchUsers + 2 {
		l.applyBenchCommand(&command.PutAccess{ExpectVersion: l.organization(benchOrganization).Rules().Settings().Version, Settings: off.Settings})
		l.applyBenchCommand(&command.PutAccess{ExpectVersion: l.fsm.View().Seq()})
	}
	benchApply(b, l, "mappings-full-history", &command.PutAccess{ExpectVersion: l.fsm.View().Seq(), Settings: off.Settings})

	l.fsm.state.RollBack(empty)
	for i := range 25 {
		l.applyBenchCommand(l.stageBenchGroup(i, 25))
	}
	benchApply(b, l, "second-group", l.stageBenchGroup(0, 1))
	l.applyBenchCommand(everybody)
	benchApply(b, l, "mappings-two-teams", off, sync...)
}

func BenchmarkIsolation_sessions(b *testing.B) {
	for _, size := range []int{10_000, 100_000} {
		l := newBenchSessionLedger(b, size)
		l.applyBenchCommand(&command.RaiseLevel{Level: levels.Max})
		benchApply(b, l, fmt.Sprint("end-", size), &command.EndSessions{All: true})

		state.Applications.Put(l.fsm.state, &directory.Application{ID: "app", ApplicationFields: directory.ApplicationFields{
			BackChannelURI: "https://app.example/logout",
		}})
		o, _ := l.fsm.state.WritableOrganization(benchOrganization)
		for _, session := range slices.Collect(o.Sessions()) {
			joined := *session
			joined.Applications = []directory.ApplicationID{"app"}
			state.Sessions.Put(o, &joined)
		}
		l.applyBenchCommand(&command.AckMessages{}) // publishes the view
		benchApply(b, l, fmt.Sprint("logout-", size), &command.EndSessions{All: true})
	}
}

// BenchmarkIsolation_erasure erases users with a million sign-ins around theirs. No two of a user's entries share a segment.
func BenchmarkIsolation_erasure(b *testing.B) {
	const users, rows, frequentInterval = 10_000, 1_000_000, 200
	l := newBenchLedger(b, users)
	l.applyBenchCommand(&command.RaiseLevel{Level: levels.Max})
	o, _ := l.fsm.state.WritableOrganization(benchOrganization)
	for i := range rows {
		user := i % users
		if i%frequentInterval == 0 {
			user = 0
		}
		l.fsm.state.AppendSignIn(o, &directory.SignIn{
			Seq: l.fsm.state.NextSeq(), At: l.fsm.View().Timestamp(), Method: directory.SignInProvider, Connection: "connection",
			User: benchUserCommand(user).ID, Session: directory.SessionID(fmt.Sprintf("%08x-0000-4000-8000-000000000000", i)),
			Agent: "Firefox on Linux", Address: fmt.Sprintf("10.0.%d.%d", user>>8, user&255),
		})
	}
	l.applyBenchCommand(&command.DeleteUser{ID: benchUserCommand(2).ID, Erase: true}) // The first erasure builds an index of the events.
	benchApply(b, l, fmt.Sprint(rows/users, "-entries"), &command.DeleteUser{ID: benchUserCommand(1).ID, Erase: true})
	benchApply(b, l, fmt.Sprint(rows/frequentInterval, "-entries"), &command.DeleteUser{ID: benchUserCommand(0).ID, Erase: true})
}

// BenchmarkIsolation_transfers measures the last steps of an import, a deletion, and a restore or a move.
func BenchmarkIsolation_transfers(b *testing.B) {
	l := newBenchLedger(b, 0)
	l.applyBenchCommand(&command.RaiseLevel{Level: levels.Max})
	l.applyBenchCommand(&command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Team"}, NameKey: "team"})
	const usersPerBatch = 80
	batch := func(n int) command.Payload {
		c := new(command.Import)
		for i := n * usersPerBatch; i < (n+1)*usersPerBatch; i++ {
			user := benchUserCommand(i)
			c.Steps = append(c.Steps, user,
				&command.PutReferences{References: []directory.Reference{{Kind: directory.ReferenceUser, ID: string(user.ID), Value: fmt.Sprint(i)}}},
				&command.ChangeGrants{Put: []command.Grant{{User: user.ID, Team: "team", Role: directory.RoleMember}}})
		}
		return c
	}
	l.applyEntries(l.encodeBenchEntries(benchUsers/usersPerBatch, 1, batch))
	benchApply(b, l, "import-batch", batch(benchUsers/usersPerBatch))
	benchApply(b, l, "delete", &command.DeleteOrganization{})

	o, _ := l.fsm.View().Organization(benchOrganization)
	arrive := &command.Arrive{Reason: directory.ArrivalRestored}
	archive := encodeArchive(b, l.fsm.View(), o)
	l.applyBenchCommand(&command.DeleteOrganization{})
	for part := range slices.Chunk(archive, 64<<10) {
		arrive.Parts = append(arrive.Parts, directory.PartIDOf(part))
		l.applyBenchCommand(&command.StagePart{ID: directory.PartIDOf(part), Content: string(part)})
	}
	benchApply(b, l, "arrive", arrive)
}
