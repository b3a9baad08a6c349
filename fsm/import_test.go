package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func createInvitedUserCommand(i int) *command.CreateUser {
	return &command.CreateUser{ID: userID(i), Source: directory.SourceInvited, UserFields: testUserFields(i, true)}
}

func TestImport(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.withAcme(1)
	messages := l.fsm.View().MessageCount()
	result := l.mustApply("acme", &command.Import{Steps: []command.Payload{
		&command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Team"}, NameKey: "team"},
		createInvitedUserCommand(1),
		&command.ChangeGrants{Put: []command.Grant{{User: userID(1), Team: "team", Role: directory.RoleMember}}},
		&command.CreateGroup{
			ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "G", DisplayNameKey: "g"},
		},
		createUserCommand(2),
		&command.UpdateGroup{ID: "group", Mode: command.MembersDelta, Add: []directory.ResourceID{userID(2)}},
		createInvitedUserCommand(3),
		&command.ReplaceUser{ID: userID(3), UserFields: testUserFields(3, true), Adopt: true},
		&command.UpdateGroup{ID: "group", Mode: command.MembersDelta, Add: []directory.ResourceID{userID(3)}},
		&command.PutSCIMID{ID: "group", SCIMID: "1"},
		&command.PutSCIMID{ID: userID(2), SCIMID: "1"},
		&command.PutSCIMID{ID: userID(3), SCIMID: "1"}, // rejected: another user already has this SCIM ID
		createInvitedUserCommand(4),
	}})
	o := l.organization("acme")
	if _, created := o.User(userID(4)); result.Version != 11 || created {
		t.Errorf("%+v: the import did not stop at the rejected step", result)
	}
	if _, open := o.Invitation(userID(1)); open || l.fsm.View().MessageCount() != messages {
		t.Error("the import opened an invitation or queued an email")
	}
	reader := newMirror()
	reader.catchUp(t, l.fsm.View())
	if len(reader.users) != 4 || len(reader.teams) != 2 || len(reader.members) != 2 || len(reader.teamRoles) != 3 {
		t.Errorf("state built from the feed: %+v", reader)
	}

	l.mustReject("acme", &command.Import{Steps: []command.Payload{&command.DeleteUser{ID: userID(1)}}}, directory.KindInvalid)
	l.mustReject("acme", &command.CreateUser{ID: "twin", Source: directory.SourceSCIM, UserFields: command.UserFields{
		UserName: "other", UserNameKey: "other", Emails: testUserFields(1, true).Emails, Attributes: "{}",
	}}, directory.KindConflict)
	l.mustApply("beta", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "beta", Name: "Beta"}})
	l.mustReject("beta", &command.Import{Steps: []command.Payload{createInvitedUserCommand(1)}}, directory.KindConflict)

	l.mustApply("acme", &command.DeleteUser{ID: userID(2), Erase: true})
	l.mustApply("acme", &command.DeleteGroup{ID: "group"})
	l.mustApply("acme", &command.PutSCIMID{ID: userID(3), SCIMID: "1"})
	l.mustApply("acme", &command.DeleteOrganization{})
	l.mustApply("beta", &command.Import{Steps: []command.Payload{createInvitedUserCommand(1)}})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestImport_takesNoIDOfAnotherOrganizationForAUserWhoWasTakenBack(t *testing.T) {
	l := newLedgerAtLevel(t, levels.Max, 1)
	l.mustApply("beta", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "beta", Name: "Beta"}})
	l.mustApply("beta", &command.Import{Steps: []command.Payload{createInvitedUserCommand(0)}})
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{userID(0)}, To: directory.SourceInvited})
	l.checkAndReloadFromSnapshot()
	l.mustReject("acme", &command.PutSCIMID{ID: userID(0), SCIMID: "1"}, directory.KindConflict)
}
