package importer_test

import (
	"fmt"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/admin/importer"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// emailParser reads a resource that consists of an email address.
type emailParser struct{ importer.Resources }

func (emailParser) ParseImportedUser(_ *state.Organization, resource []byte) (command.UserFields, []string, error) {
	return userFields(string(resource)), nil, nil
}

func userFields(email string) command.UserFields {
	return command.UserFields{Active: true, UserName: email, UserNameKey: email, Emails: []string{email}, Attributes: "{}"}
}

func TestImport_keepsOnlyUUIDsThatNoOtherOrganizationUses(t *testing.T) {
	l := admintest.NewLedger(t)
	for _, id := range []directory.OrganizationID{"acme", "other"} {
		l.MustApply(id, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: string(id)}})
	}
	free, taken, deleted := seal.NewID(), seal.NewID(), seal.NewID()
	for _, id := range []string{taken, deleted} {
		l.MustApply("other", &command.CreateUser{
			ID: directory.ResourceID(id), Source: directory.SourceSCIM, UserFields: userFields(id + "@other.example"),
		})
	}
	l.MustApply("other", &command.DeleteUser{ID: directory.ResourceID(deleted)})
	var in api.ImportPart
	for i, id := range []string{free, taken, deleted, "not-a-uuid"} {
		in.People = append(in.People, api.ImportPerson{ID: id, Resource: fmt.Appendf(nil, "user%d@acme.example", i)})
	}
	part := importer.Part{
		Draft: importer.NewDraft(l.FSM.View(), fsm.DryRunImportStep), Organization: "acme", Resources: emailParser{}, NewID: seal.NewID,
	}
	var out api.ImportOutcomes
	if err := part.Import(t.Context(), &in, &out); err != nil {
		t.Fatal(err)
	}
	for i, row := range out.People {
		if id := in.People[i].ID; row.Outcome != api.ImportCreated || (row.ID == id) != (id == free) {
			t.Errorf("row %d with the ID %s: %+v", i, id, row)
		}
	}
}

func TestImport_addsNoSCIMUserUntilTheProvidersCredentialIsRevoked(t *testing.T) {
	l := admintest.NewLedger(t)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme"}})
	l.MustApply("acme", &command.CreateSCIMClient{ID: "client", Name: "Entra", SecretHash: directory.Hash{1}})
	wantCreated := func(want bool) {
		t.Helper()
		part := importer.Part{
			Draft: importer.NewDraft(l.FSM.View(), fsm.DryRunImportStep), Organization: "acme", Resources: emailParser{}, NewID: seal.NewID,
		}
		var out api.ImportOutcomes
		id := seal.NewID()
		err := part.Import(t.Context(), &api.ImportPart{People: []api.ImportPerson{
			{SCIMID: "7", Resource: []byte("ann@acme.example")}, {ID: id, SCIMID: id, Resource: []byte("bob@acme.example")},
		}}, &out)
		if err != nil || (out.People[0].Outcome == api.ImportCreated) != want || out.People[1].Outcome != out.People[0].Outcome {
			t.Errorf("outcome %+v: %v; want created: %t", out.People, err, want)
		}
	}
	wantCreated(true)

	now := l.FSM.View().Timestamp()
	l.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{
		{ID: "token", Hash: directory.Hash{2}, Kind: directory.TokenAccess, Client: "client", Expires: now + directory.SyncSilence},
	}})
	l.MustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: "acme", ID: "token", At: now}}})
	l.MustApply("acme", &command.RevokeToken{ID: "token"}) // An expiry also removes the token.
	wantCreated(false)

	l.MustApply("acme", &command.DeleteSCIMClient{ID: "client"})
	wantCreated(true)

	l.Advance(time.Hour)
	l.MustApply("acme", &command.CreateSCIMClient{ID: "next", Name: "Entra", SecretHash: directory.Hash{5}})
	wantCreated(false)

	l.MustApply("acme", &command.DeleteSCIMClient{ID: "next"})
	wantCreated(true)

	l.Advance(time.Hour)
	l.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{
		{ID: "bearer", Name: "Okta", Hash: directory.Hash{3}, Kind: directory.TokenBearer, Expires: now + directory.SyncSilence},
	}})
	l.MustApply("", &command.TouchTokens{Uses: []command.TokenUse{{Organization: "acme", ID: "bearer", At: l.FSM.View().Timestamp()}}})
	l.Advance(20 * 24 * time.Hour)
	l.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{
		{ID: "unused", Name: "Okta", Hash: directory.Hash{4}, Kind: directory.TokenBearer},
	}})
	wantCreated(false)

	// A replacement that expires unused does not bring back the effect of the revocation.
	l.MustApply("acme", &command.RevokeToken{ID: "unused"})
	wantCreated(true)
	l.MustApply("acme", &command.CreateToken{Tokens: []command.NewToken{{
		ID: "brief", Name: "Okta", Hash: directory.Hash{6}, Kind: directory.TokenBearer,
		Expires: l.FSM.View().Timestamp() + directory.SyncSilence,
	}}})
	l.Advance(20 * 24 * time.Hour)
	l.MustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}}) // sweeps the token
	wantCreated(false)
}
