package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func namedUserFields(name string, active bool) command.UserFields {
	return command.UserFields{
		Active: true, UserName: name, UserNameKey: name, DisplayName: name, Emails: []string{name},
		Attributes: directory.Person{UserName: name, Email: name}.Document(),
	}.WithActive(active)
}

func TestMigration_trimsStoredUsers(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	create := func(id directory.ResourceID, source directory.Source, name string, active bool) {
		l.mustApply("acme", &command.CreateUser{ID: id, Source: source, UserFields: namedUserFields(name, active)})
	}
	create("ann", directory.SourceSCIM, "ann@acme.example ", true)
	create("ann again", directory.SourceJIT, "ann@acme.example", true)
	create("former bo", directory.SourceSCIM, " bo@acme.example", false)
	create("bo", directory.SourceSCIM, "bo@acme.example\u2028", true)
	create("deleted", directory.SourceSCIM, "cy@acme.example ", true)
	l.mustApply("acme", &command.DeleteUser{ID: "deleted"})
	create("renamed", directory.SourceSCIM, "di@acme.example ", true)
	l.mustApply("acme", &command.ReplaceUser{ID: "renamed", UserFields: namedUserFields("dee@acme.example", true)})
	create("blocked", directory.SourceSCIM, "ed@acme.example ", true)
	l.mustApply("acme", &command.BlockUser{ID: "blocked", Blocked: true})

	backup := Migrate(l.fsm.View(), levels.V0_44)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
	for _, view := range []*state.View{backup, cloneViaSnapshot(t, l.fsm).View()} {
		if err := view.Check(); err != nil {
			t.Error(err)
		}
		o, _ := view.Organization("acme")
		for id, key := range map[directory.ResourceID]string{
			"ann": "ann@acme.example ", "former bo": " bo@acme.example", "bo": "bo@acme.example", "deleted": "cy@acme.example",
		} {
			if user := o.UserIncludingDeleted(id); user.UserNameKey != key || user.Email() != directory.TrimSpace(key) {
				t.Errorf("%s has the key %q and the address %q", id, user.UserNameKey, user.Email())
			}
		}
		if twins := o.Twins(levels.Max); len(twins) != 1 || twins[0].ID != "ann again" || !twins[0].Active {
			t.Errorf("the twins are %+v", twins)
		}
		if !o.HadName("renamed", "di@acme.example") {
			t.Error("a former name is not recognized")
		}
		if got := o.BlockedPersonsLike(&directory.User{UserNameKey: "ed@acme.example"}); !slices.Contains(got, "blocked") {
			t.Error("a blocked person is not recognized")
		}
	}
}

func TestPaddedName_stillReachesTheTwinAndTheInvitation(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	padded := func(name string, active bool) command.UserFields {
		return command.UserFields{UserName: name + " ", UserNameKey: name + " ", Attributes: "{}"}.WithActive(active)
	}
	for name, source := range map[string]directory.Source{"ann@acme.example": directory.SourceJIT, "bo@acme.example": directory.SourceInvited} {
		l.mustApply("acme", &command.CreateUser{ID: directory.ResourceID(name), Source: source, UserFields: namedUserFields(name, true)})
		l.mustApply("acme", &command.CreateUser{ID: directory.ResourceID("scim " + name), Source: directory.SourceSCIM, UserFields: padded(name, true)})
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
	l.fsm = cloneViaSnapshot(t, l.fsm)
	if o := l.organization("acme"); len(o.Twins(levels.Max)) != 1 || len(o.PaddedUsers()) != 2 {
		t.Errorf("the twins are %+v, and the padded users %+v", o.Twins(levels.Max), o.PaddedUsers())
	}
	for _, name := range []string{"ann@acme.example", "bo@acme.example"} {
		l.mustApplyChangeAs("token:idp", "acme", &command.ReplaceUser{ID: directory.ResourceID("scim " + name), UserFields: padded(name, false)})
		if user, exists := l.organization("acme").User(directory.ResourceID(name)); exists && user.Active {
			t.Errorf("%s is still active", name)
		}
	}
}

func TestErasure_findsFailuresByAPaddedName(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	l.mustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: namedUserFields("marker", true)})
	for _, row := range []directory.SyncRow{
		{Resource: "User", Name: " marker"}, {Resource: "User", ID: userID(0), Detail: `userName "marker " is taken`},
	} {
		l.logFailures(row)
		for range 20 { // A full segment is searched only through its filter.
			l.logFailures(slices.Repeat([]directory.SyncRow{{Resource: "User", Name: "bo", Detail: "taken"}}, 100)...)
		}
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
	l.logFailures(directory.SyncRow{Resource: "User", ID: userID(0), Detail: `"marker " is no manager`, Document: `{"manager":"marker "}`})
	l.mustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	for row := range l.organization("acme").SyncFailures() {
		if marker.MatchString(row.Name + row.Detail + row.Document) {
			t.Errorf("the log has %+v", row)
		}
	}
}
