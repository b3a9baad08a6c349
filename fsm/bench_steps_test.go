//go:build unix

package fsm

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// benchUpdate returns a command that changes the record of the benchmark's organization.
func (l *ledger) benchUpdate(change func(*command.OrganizationFields)) *command.UpdateOrganization {
	fields := command.OrganizationFields(l.organization(benchOrganization).Record().OrganizationFields)
	change(&fields)
	return &command.UpdateOrganization{OrganizationFields: fields}
}

// BenchmarkIsolation_everybody measures the commands that have an event for each user. Every user has a derived address.
func BenchmarkIsolation_everybody(b *testing.B) {
	l := newBenchLedger(b, 0)
	l.applyEntries(l.encodeBenchEntries(benchUsers, 64, func(i int) command.Payload {
		user := benchUserCommand(i)
		home := "home." + user.UserName
		user.Emails = []string{home, user.UserName}
		user.Attributes = strings.NewReplacer(`"emails":[`, `"emails":[{"value":"`+home+`"},`, `,"primary":true`, "").Replace(user.Attributes)
		return user
	}))
	everybody := l.stageBenchGroup(0, 1)
	l.applyBenchCommand(everybody)
	var sync []command.Payload
	for i := range 100 {
		leaver := benchUserCommand(i * 997)
		leaver.Active = false
		sync = append(sync, benchUserCommand(benchUsers+i), &command.ReplaceUser{ID: leaver.ID, UserFields: leaver.UserFields})
	}
	benchApply(b, l, "delete-group", &command.DeleteGroup{ID: everybody.ID}, sync...)
	withhold := l.benchUpdate(func(f *command.OrganizationFields) { f.Withheld = []string{"title"} })
	benchApply(b, l, "withhold", withhold, sync...)
	benchApply(b, l, "derived-address", l.benchUpdate(func(f *command.OrganizationFields) { f.DeriveEmails = true }), sync...)
	l.applyBenchCommand(withhold)
	benchApply(b, l, "disclose-with-full-feed", l.benchUpdate(func(f *command.OrganizationFields) { f.Withheld = nil }), sync...)

	l.applyBenchCommand(&command.DeleteGroup{ID: everybody.ID})
	loss := l.fsm.View().Seq()
	l.applyEntries(l.encodeBenchEntries(benchUsers/directory.MaxLossBatch, 1, func(n int) command.Payload {
		restore := &command.RestoreLoss{Loss: loss}
		for i := range directory.MaxLossBatch {
			restore.Users = append(restore.Users, benchUserCommand(n*directory.MaxLossBatch+i).ID)
		}
		return restore
	}))
	l.mustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{EventDays: directory.MaxEventDays}}) // Only access expires.
	l.now += directory.RestoredLifetime - directory.RestoredNotice
	benchApply(b, l, "remind-of-restored-access", &command.RemindRestored{})
	l.now += directory.RestoredNotice
	benchApply(b, l, "expire-restored-access", benchUserCommand(benchUsers)) // Every entry begins with a sweep.
}

// BenchmarkIsolation_signedIn measures commands in an organization whose users all have a link and a session.
func BenchmarkIsolation_signedIn(b *testing.B) {
	l := newBenchSessionLedger(b, benchUsers)
	l.applyBenchCommand(&command.RaiseLevel{Level: levels.Max})
	benchApply(b, l, "require-sso", l.benchUpdate(func(f *command.OrganizationFields) { f.SignIn.RequireSSO = true }))
	batch := new(command.LinkBatch)
	for i := range 400 {
		link, _ := l.organization(benchOrganization).LinkOf(benchUserCommand(i).ID, "connection")
		batch.Users = append(batch.Users, command.LinkedUser{ID: link.User, LinkCreated: link.Created})
	}
	benchApply(b, l, "link-reset-batch", &command.DeleteLink{All: true, Connection: "connection", Issuer: "https://idp.example", Batch: batch})
	benchApply(b, l, "delete-connection", &command.DeleteConnection{ID: "connection"})
}
