package fsm

import (
	"slices"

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
	next, contact := *old, o.SyncContact()
	next.LastRejected, contact.LastRejected = at, max(at, contact.LastRejected)
	isEmailDue := old.LastRejected == 0 && !old.IsMarked
	if old.Created != 0 {
		isEmailDue = !old.IsEmailed && o.IsReported(&next)
		next.IsEmailed = old.IsEmailed || isEmailDue
	}
	if isEmailDue {
		tx.enqueueMessage(directory.Message{
			Kind: directory.MessageRetiredCredential, Organization: old.Organization, Subject: directory.LabelToken(old.Name, old.Hint),
			Detail: old.Kind.String(),
		})
	}
	state.RetiredCredentials.Put(o, &next)
	tx.state.PutSyncContact(o, contact)
}

func markCredentialRetired(tx *txn, o *state.Organization, cmd *command.MarkCredentialRetired) (command.Result, *directory.Error) {
	records := slices.DeleteFunc(slices.Collect(o.RetiredCredentials()), func(c *directory.RetiredCredential) bool {
		return c.ID != cmd.ID && c.OwnerID() != cmd.ID
	})
	if len(records) == 0 {
		if o.CredentialName(cmd.ID) != "" {
			return command.Result{}, directory.Errorf(directory.KindConflict, "",
				"the credential still works; revoke or delete it before you mark it as retired")
		}
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "SCIM credential %q not found", cmd.ID)
	}
	var result command.Result
	for _, old := range records {
		if !old.IsMarked {
			next := *old
			next.IsMarked = true
			state.RetiredCredentials.Put(o, &next)
			result = tx.resultForChange(old.Created)
		}
	}
	if c := records[0]; c.Kind == directory.CredentialBearerToken {
		tx.audit("token.retired", c.ID, c.Name)
	} else {
		tx.audit("client.retired", c.OwnerID(), c.Name)
	}
	return result, nil
}
