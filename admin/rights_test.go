package admin_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// rights are those that a key may be given, as the API says.
func rights(t *testing.T) []string {
	t.Helper()
	for _, field := range api.FieldsOf(reflect.TypeFor[api.NewKey](), nil) {
		if field.Path == "rights" {
			return strings.Split(field.Rules["enum"], "|")
		}
	}
	t.Fatal("a key has no rights")
	return nil
}

// Every right that an operation wants can be given, and every one that can be given opens something.
func TestRights(t *testing.T) {
	given := rights(t)
	opens := map[string]bool{"owners:write": true} // It widens what other rights open.
	for _, o := range wantingRights() {
		subject, does, _ := strings.Cut(o.Right, ":")
		if !slices.Contains([]string{"read", "set-up", "write"}, does) || !slices.Contains(given, subject+":"+strings.Replace(does, "set-up", "write", 1)) {
			t.Errorf("%s wants the right %q, which nobody can have", o.ID, o.Right)
		}
		for _, right := range given {
			opens[right] = opens[right] || o.May(api.Caller{Authority: api.Operator, Rights: []string{right}})
		}
	}
	for _, right := range given {
		if !opens[right] {
			t.Errorf("the right %s opens nothing", right)
		}
	}
}

// guestsMay says a second time what a guest may do who has every step, besides reading.
var guestsMay = []string{
	"createConnectionRequest", "editConnectionRequest", "submitConnectionRequest", "claimDomain", "verifyDomain", "requestDirectorySync", "createScimToken",
}

func TestRights_ofGuests(t *testing.T) {
	guest := api.Caller{Authority: api.Owner, Organization: "mine", Guest: true, Rights: []string{
		"sign-in:set-up", "domains:set-up", "directory-sync:set-up", "organizations:read",
	}}
	reads := []string{"sign-in:read", "domains:read", "directory-sync:read", "organizations:read"}
	for _, o := range wantingRights() {
		want := o.Least != api.Operator && (slices.Contains(guestsMay, o.ID) || slices.Contains(reads, o.Right))
		if got := o.May(guest); got != want {
			t.Errorf("a guest may run %s: %t", o.ID, got)
		}
	}
}

// A key can sign people out and nothing else; one that may change people still can.
func TestRights_sessions(t *testing.T) {
	narrow := api.Caller{Authority: api.Operator, Rights: []string{"sessions:write"}}
	wide := api.Caller{Authority: api.Operator, Rights: []string{"people:write"}}
	reader := api.Caller{Authority: api.Operator, Rights: []string{"people:read"}}
	for _, o := range wantingRights() {
		ends := slices.Contains([]string{"endSession", "endUserSessions", "endAllSessions"}, o.ID)
		if o.May(narrow) != ends || ends && (!o.May(wide) || o.May(reader)) {
			t.Errorf("%s: sessions:write %t, people:write %t, people:read %t", o.ID, o.May(narrow), o.May(wide), o.May(reader))
		}
	}
}

func TestRights_backupsAndNodesAreNarrowerThanRegion(t *testing.T) {
	const (
		readsBackups = "getBackup getLastBackup listBackups"
		writesNodes  = "allowMember keepMember listMembers removeMember transferLeader"
	)
	opened := func(right string) (ids []string) {
		for _, o := range wantingRights() {
			if o.May(api.Caller{Authority: api.Operator, Rights: []string{right}}) {
				ids = append(ids, o.ID)
			}
		}
		return slices.Sorted(slices.Values(ids))
	}
	for right, want := range map[string]string{
		"backups:read": readsBackups, "backups:write": "createBackup " + readsBackups, "nodes:read": "listMembers", "nodes:write": writesNodes,
	} {
		if got := strings.Join(opened(right), " "); got != want {
			t.Errorf("%s opens %s, want %s", right, got, want)
		}
	}
	for right, want := range map[string]string{
		"region:read": readsBackups + " listMembers", "region:write": "importPart recoverOrganization createBackup " + readsBackups + " " + writesNodes,
	} {
		for id := range strings.FieldsSeq(want) {
			if !slices.Contains(opened(right), id) {
				t.Errorf("%s no longer opens %s", right, id)
			}
		}
	}
	if reader := opened("region:read"); slices.Contains(reader, "createBackup") || slices.Contains(reader, "removeMember") {
		t.Errorf("region:read opens %v", reader)
	}
	if restorer := (api.Caller{Authority: api.Operator, Rights: []string{"region:write"}}); !restorer.MayChangeOwners() {
		t.Error("region:write cannot restore owners")
	}
	h := newHarness(t)
	for _, right := range []string{"backups:read", "nodes:write"} {
		apitest.WantRefusal(t, h, api.Do.CreateOrganizationKey, apitest.At(h.CreateOrganization(t, right[:5])), directory.KindInvalid, "rights", api.NewKey{Name: "x", Rights: []string{right}})
	}
}
