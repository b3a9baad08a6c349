package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func createSCIMClient(tx *txn, o *state.Organization, p *command.CreateSCIMClient) (command.Result, *directory.Error) {
	if _, taken := tx.state.SCIMClient(p.ID); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "OAuth client %s already exists", p.ID)
	}
	if state.SCIMClients.Count(o) >= directory.MaxSCIMClients {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d OAuth clients; delete one first", directory.MaxSCIMClients)
	}
	if len(p.RedirectURIs) > directory.MaxRedirectURIs {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "redirect_uris",
			"at most %d redirect URIs are allowed", directory.MaxRedirectURIs)
	}
	state.SCIMClients.Put(o, &directory.SCIMClient{
		ID: p.ID, Organization: tx.organizationID, Name: p.Name, SecretHash: p.SecretHash, RedirectURIs: p.RedirectURIs,
		Created: tx.now, Version: tx.seq,
	})
	tx.audit("client.created", string(p.ID), "")
	return tx.changedResult(tx.now), nil
}

func deleteSCIMClient(tx *txn, o *state.Organization, p *command.DeleteSCIMClient) (command.Result, *directory.Error) {
	client, ok := o.SCIMClient(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "OAuth client %q not found", p.ID)
	}
	tx.state.DeleteSCIMClient(o, client)
	tx.audit("client.deleted", string(p.ID), "")
	return tx.changedResult(client.Created), nil
}
