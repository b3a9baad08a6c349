package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestSCIMClientCommands_enforceConstraints(t *testing.T) {
	l := newSCIMClientLedger(t)
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	for name, c := range map[string]struct {
		org  directory.OrganizationID
		p    command.Payload
		want directory.Kind
	}{
		"taken":           {"acme", &command.CreateSCIMClient{ID: "client"}, directory.KindConflict},
		"taken elsewhere": {"other", &command.CreateSCIMClient{ID: "client"}, directory.KindConflict},
		"no organization": {"nowhere", &command.CreateSCIMClient{ID: "new"}, directory.KindNotFound},
		"too many redirect URIs": {
			"acme", &command.CreateSCIMClient{ID: "new", RedirectURIs: make([]string, 11)}, directory.KindTooLarge,
		},
		"another's": {"other", &command.DeleteSCIMClient{ID: "client"}, directory.KindNotFound},
		"unknown":   {"acme", &command.DeleteSCIMClient{ID: "new"}, directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			l.mustReject(c.org, c.p, c.want)
		})
	}
	l.TB = t
	client, ok := l.fsm.View().SCIMClient("client")
	if !ok || client.Organization != "acme" || client.Name != "Okta" || client.SecretHash != testHash(9) ||
		client.Version == 0 {
		t.Errorf("client %+v", client)
	}
	l.mustApply("acme", &command.CreateSCIMClient{ID: "stays"})
	for n := range directory.MaxSCIMClients - 2 {
		l.mustApply("acme", &command.CreateSCIMClient{ID: directory.SCIMClientID(fmt.Sprint("client-", n))})
	}
	l.mustReject("acme", &command.CreateSCIMClient{ID: "one-more"}, directory.KindTooLarge)
	l.assertConsistent()
}

func TestDeleteSCIMClient_revokesItsTokens(t *testing.T) {
	l := newSCIMClientLedger(t)
	l.mustApply("acme", &command.CreateSCIMClient{ID: "stays"})
	l.mustApply("acme", tokenPairCommand(1))
	l.mustApply("acme", tokenPairCommand(2))
	l.mustApply("acme", bearerTokenCommand("bearer", 100))
	others := tokenPairCommand(3)
	others.Tokens[0].Client, others.Tokens[1].Client = "stays", "stays"
	l.mustApply("acme", others)
	l.mustApply("acme", &command.DeleteSCIMClient{ID: "client"})
	l.mustReject("acme", tokenPairCommand(4), directory.KindNotFound)
	left := 0
	for range l.organization("acme").Tokens() {
		left++
	}
	if _, ok := l.fsm.View().TokenByHash(testHash(2)); ok || left != 3 {
		t.Errorf("%d tokens are left, want those of the other client and the bearer token", left)
	}
	if _, ok := l.fsm.View().SCIMClient("client"); ok {
		t.Error("the client still exists")
	}
	l.mustApply("acme", &command.DeleteOrganization{})
	if _, ok := l.fsm.View().SCIMClient("stays"); ok {
		t.Error("a client survived its organization")
	}
	l.assertConsistent()
}
