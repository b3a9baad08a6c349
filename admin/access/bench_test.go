package access_test

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"domicile/admin/access"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// These constants define the size of the benchmark organization. Each user is in ten groups. In manual mode, 500 groups
// are mapped to teams.
const (
	benchUsers    = 100_000
	benchGroups   = 5000
	benchMappings = 500
	groupsPerUser = 10
)

func benchUserID(i int) directory.ResourceID {
	return directory.ResourceID(fmt.Sprintf("2819c223-7f76-453a-919d-%012d", i))
}

func groupID(i int) directory.ResourceID {
	return directory.ResourceID(fmt.Sprintf("a81ec223-7f76-453a-919d-%012d", i))
}

func teamID(i int) directory.TeamID { return directory.TeamID(fmt.Sprintf("%032x", i)) }

// newBenchLedger returns a ledger with the benchmark organization in auto mode.
func newBenchLedger(b *testing.B) *fsmtest.Ledger {
	l := fsmtest.New(b, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
	l.MustApply(acme, &command.CreateOrganization{})
	for i := range benchUsers {
		name := fmt.Sprintf("firstname.lastname.%d@customer.example", i)
		l.MustApply(acme, &command.CreateUser{ID: benchUserID(i), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: name, Emails: []string{name}, Attributes: "{}",
		}})
	}
	for i := range benchGroups {
		members := make([]directory.ResourceID, 0, benchUsers*groupsPerUser/benchGroups)
		for j := range cap(members) {
			members = append(members, benchUserID((i*7919+j*499)%benchUsers))
		}
		name := fmt.Sprintf("group %d of the customer", i)
		l.MustApply(acme, &command.CreateGroup{
			ID: groupID(i), Source: directory.SourceSCIM, Members: members,
			GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name, ExternalID: name},
		})
	}
	for i := range benchMappings {
		name := fmt.Sprintf("team %d", i)
		l.MustApply(acme, &command.PutTeam{ID: teamID(i), TeamFields: directory.TeamFields{Name: name}, NameKey: name})
	}
	l.Advance(time.Minute)
	for range directory.MaxSyncRows / directory.MaxSyncBatch { // fill the sync log with later changes
		l.MustApply(acme, &command.AppendSyncLog{Rows: make([]directory.SyncRow, directory.MaxSyncBatch)})
	}
	return l
}

// newManualMappingSettings returns manual mappings that assign a tenth of the groups to teams, and a tenth to a role.
func newManualMappingSettings() directory.AccessSettings {
	s := directory.AccessSettings{Mode: directory.AccessManual}
	for i := range benchMappings {
		s.Manual.Teams = append(s.Manual.Teams, directory.GroupTeam{
			Group: groupID(i * 10), Team: teamID(i), Role: directory.RoleMember,
		})
		s.Manual.Roles = append(s.Manual.Roles, directory.GroupRole{Group: groupID(i), Role: directory.RoleAdministrator})
	}
	return s
}

// cpuTime returns the CPU time of the process in nanoseconds. Unlike wall time, it is barely affected by other load on
// the machine.
func cpuTime(b *testing.B) int64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return usage.Utime.Nano() + usage.Stime.Nano()
}

// BenchmarkAccess measures the operations whose cost grows with the size of the organization, in both mapping modes.
func BenchmarkAccess(b *testing.B) {
	l := newBenchLedger(b)
	run := func(name string, mode directory.AccessMode, measure func(b *testing.B)) {
		b.Run(name+"/"+mode.String(), func(b *testing.B) {
			before := cpuTime(b)
			measure(b)
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N)/1000, "cpu-µs/op")
		})
	}
	organization := func() *state.Organization {
		o, _ := l.FSM.View().Organization(acme)
		return o
	}
	for _, settings := range []directory.AccessSettings{{}, newManualMappingSettings()} {
		now := directory.Time(l.Now().UnixMicro())
		save := func() {
			l.MustApply(acme, &command.PutAccess{ExpectVersion: organization().Rules().Settings().Version, Settings: settings})
		}
		save()
		run("save settings", settings.Mode, func(b *testing.B) {
			for b.Loop() {
				save()
			}
		})
		o := organization()
		run("person", settings.Mode, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				user, _ := o.User(benchUserID(i * 7919 % benchUsers))
				o.DeriveAccess(user, now)
			}
		})
		run("page of 100 members", settings.Mode, func(b *testing.B) {
			service := access.New(ledger.Ledger{Proposer: l, Viewer: l, Try: fsm.DryRun}, nil, l.Now)
			teams := slices.DeleteFunc(slices.Collect(access.IterateTeams(o, "")), func(t access.Team) bool {
				return settings.Mode == directory.AccessAuto && t.Group == nil // teams without a group are empty in auto mode
			})
			for i := 0; b.Loop(); i++ {
				call := api.Call{
					Organization: string(acme), ID: string(teams[i*7919%len(teams)].ID),
					Caller: api.Caller{Authority: api.Operator},
				}
				query := api.UserSearch{Paging: api.Paging{PageSize: 100}}
				if page, err := service.ListTeamMembers(b.Context(), call, query); err != nil ||
					len(page.Members) != 100 {
					b.Fatal(len(page.Members), err)
				}
			}
		})
		run("preview of the other mode", settings.Mode, func(b *testing.B) {
			other := newManualMappingSettings()
			if settings.Mode == directory.AccessManual {
				other = directory.AccessSettings{}
			}
			b.ReportAllocs()
			for b.Loop() {
				changed := dryRunAll(l.FSM.View(), &command.PutAccess{
					ExpectVersion: o.Rules().Settings().Version, Settings: other,
				})
				access.Compare(o, changed, access.CompareOptions{Size: 100, Now: now})
			}
		})
	}
}
