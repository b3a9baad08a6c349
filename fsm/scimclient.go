package fsm

import (
	"cmp"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func createSCIMClient(tx *txn, o *state.Organization, s *command.CreateSCIMClient) (command.Result, *directory.Error) {
	if refusal := checkNoGoogleSync(o); refusal != nil {
		return command.Result{}, refusal
	}
	if _, taken := tx.state.SCIMClient(s.ID); taken {
		return command.Result{}, directory.Errorf(directory.KindConflict, "id", "OAuth client %s already exists", s.ID)
	}
	if state.SCIMClients.Count(o) >= directory.MaxSCIMClients {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d OAuth clients; delete one first", directory.MaxSCIMClients)
	}
	if len(s.RedirectURIs) > directory.MaxRedirectURIs {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "redirect_uris",
			"at most %d redirect URIs are allowed", directory.MaxRedirectURIs)
	}
	client := &directory.SCIMClient{
		ID: s.ID, Organization: tx.organizationID, Name: s.Name, SecretHash: s.SecretHash, RedirectURIs: s.RedirectURIs,
		SecretExpires: s.SecretExpires, Previous: s.Previous, Created: tx.now, Version: tx.seq,
		Author: cmp.Or(s.Author, tx.author(levels.V0_43)),
	}
	for _, secret := range client.Secrets() {
		o.ForgetRetiredCredential(secret.Hash)
	}
	tx.noteNewCredential(o)
	state.SCIMClients.Put(o, client)
	tx.auditSCIMClient("client.created", client)
	return tx.resultForChange(tx.now), nil
}

// auditSCIMClient records the client's name, because the audit log outlives the client.
func (tx *txn) auditSCIMClient(event string, client *directory.SCIMClient) {
	name := ""
	if tx.state.Level() >= levels.V0_42 {
		name = client.Name
	}
	tx.audit(event, string(client.ID), name)
}

func findSCIMClient(o *state.Organization, id directory.SCIMClientID) (*directory.SCIMClient, *directory.Error) {
	client, ok := o.SCIMClient(id)
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "OAuth client %q not found", id)
	}
	return client, nil
}

func deleteSCIMClient(tx *txn, o *state.Organization, s *command.DeleteSCIMClient) (command.Result, *directory.Error) {
	client, refusal := findSCIMClient(o, s.ID)
	if refusal != nil {
		return command.Result{}, refusal
	}
	tx.state.RetireSCIMClient(o, client)
	tx.state.EnforceAgentRulesIfSyncEnded(o)
	tx.auditSCIMClient("client.deleted", client)
	return tx.resultForChange(client.Created), nil
}

func rotateSCIMSecret(tx *txn, o *state.Organization, s *command.RotateSCIMSecret) (command.Result, *directory.Error) {
	client, refusal := findSCIMClient(o, s.ID)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if client.Secret().IsValid(tx.now) && client.Previous.IsValid(tx.now) && !s.ReplaceNewest {
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"a secret rotation is already in progress; finish it, or set replace_newest if the new secret is lost")
	}
	next := client.WithSecret(s.Secret, tx.now)
	next.Version, next.Author = tx.seq, tx.author(levels.V0_43)
	for _, secret := range client.Secrets() {
		switch {
		case !secret.IsValid(tx.now):
			tx.state.RetireSCIMSecret(o, client, secret.Hash, directory.CredentialExpired)
		case secret != next.Previous:
			tx.state.RetireSCIMSecret(o, client, secret.Hash, directory.CredentialReplaced)
		}
	}
	tx.noteNewCredential(o)
	state.SCIMClients.Put(o, next)
	tx.auditSCIMClient("client.secret_created", client)
	return tx.resultForChange(client.Created), nil
}

func finishSCIMRotation(tx *txn, o *state.Organization, s *command.FinishSCIMRotation) (command.Result, *directory.Error) {
	client, refusal := findSCIMClient(o, s.ID)
	if refusal != nil || len(client.Secrets()) == 1 {
		return command.Result{}, refusal
	}
	if !client.Secret().IsValid(tx.now) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "the new secret has expired; rotate the secret again")
	}
	tx.state.RetireSCIMSecret(o, client, client.Previous.Hash, directory.CredentialReplaced)
	next := *client
	next.Previous, next.Version = directory.SCIMSecret{}, tx.seq
	state.SCIMClients.Put(o, &next)
	tx.auditSCIMClient("client.secret_revoked", client)
	return tx.resultForChange(client.Created), nil
}

func queueSCIMSecretReminder(tx *txn, o *state.Organization, s *command.RemindSCIMSecret) (command.Result, *directory.Error) {
	client, refusal := findSCIMClient(o, s.ID)
	if refusal != nil || !client.IsReminderDue(tx.now) {
		return command.Result{}, refusal
	}
	next := *client
	next.Reminded = tx.now
	state.SCIMClients.Put(o, &next)
	kind, expires := directory.MessageSCIMSecret, client.NextExpiry(tx.now)
	if client.Secret().IsValid(expires) {
		kind = directory.MessageSCIMRotation
	}
	tx.enqueueMessage(directory.Message{Kind: kind, Subject: client.Name, Detail: expires.UTC().Format(time.RFC3339)})
	return command.Result{Changed: true}, nil
}
