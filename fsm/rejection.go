package fsm

import (
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func recordRejections(tx *txn, cmd *command.RecordRejections) (command.Result, *directory.Error) {
	if len(cmd.Rejections) > command.MaxTokenUses {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d usage records can be written at once",
			command.MaxTokenUses)
	}
	for _, r := range cmd.Rejections {
		if o, ok := tx.state.WritableOrganization(r.Organization); ok {
			at := min(r.At, tx.now) // The service's clock may be ahead.
			tx.state.PutSyncContact(o, o.SyncContact().WithRejections(at, r.Count))
			recordRetiredCredentialUse(tx, o, r.Credential, at)
		}
	}
	return command.Result{}, nil
}

// recordRetiredCredentialUse does nothing if no valid request could resolve the report.
func recordRetiredCredentialUse(tx *txn, o *state.Organization, credential directory.Hash, at directory.Time) {
	if client, ok := o.ClientWithExpiredSecret(credential, tx.now); ok {
		tx.state.RetireSCIMSecret(o, client, credential, directory.CredentialExpired)
	}
	old, ok := o.RetiredCredential(credential)
	if !ok || at <= old.LastRejected || !tx.state.Settings().AcceptsSCIMTokens(o.Record()) {
		return
	}
	if old.LastRejected == 0 {
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageRetiredCredential, Organization: old.Organization, Subject: directory.LabelToken(old.Name, old.Hint),
			Detail: old.Kind.String(),
		})
	}
	next, contact := *old, o.SyncContact()
	next.LastRejected, contact.LastRejected = at, max(at, contact.LastRejected)
	state.RetiredCredentials.Put(o, &next)
	tx.state.PutSyncContact(o, contact)
}
