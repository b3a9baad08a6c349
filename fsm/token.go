package fsm

import (
	"cmp"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// maxIP is the maximum length of an IP address string, including its zone.
const maxIP = 64

func createToken(tx *txn, o *state.Organization, cmd *command.CreateToken) (command.Result, *directory.Error) {
	if refusal := cmp.Or(checkNoGoogleSync(o), tx.checkSetupLinkUnspent(o)); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := validateTokenSet(cmd.Tokens); refusal != nil {
		return command.Result{}, refusal
	}
	for i := range cmd.Tokens {
		if refusal := validateNewToken(tx, o, &cmd.Tokens[i], cmd.Tokens[:i]); refusal != nil {
			return command.Result{}, refusal
		}
	}
	if refusal := checkAuthorizationUnused(tx, cmd); refusal != nil {
		return command.Result{}, refusal
	}
	if cmd.Consume != (directory.Hash{}) {
		tx.state.MarkTransactionUsed(cmd.Consume, cmd.ConsumeExpiry)
	}
	for i := range cmd.Tokens {
		addToken(tx, o, &cmd.Tokens[i])
	}
	if first := &cmd.Tokens[0]; first.Kind == directory.TokenBearer { // OAuth tokens are issued hourly and are not audited
		tx.audit("token.created", string(first.ID), first.Name)
	}
	return tx.resultForChange(tx.now), nil
}

// validateTokenSet checks that tokens is either a single token, or an access token and a refresh token for the same
// client.
func validateTokenSet(tokens []command.NewToken) *directory.Error {
	for i := range tokens {
		if !tokens[i].Kind.Valid() {
			return directory.Errorf(directory.KindInvalid, "kind", "unknown token kind %d", tokens[i].Kind)
		}
	}
	if len(tokens) == 1 {
		return nil
	}
	if len(tokens) != 2 || tokens[0].Kind != directory.TokenAccess || tokens[1].Kind != directory.TokenRefresh ||
		tokens[0].Client != tokens[1].Client {
		return directory.Errorf(directory.KindInvalid, "token",
			"a request must create either a single token or a pair of access and refresh tokens")
	}
	return nil
}

// validateNewToken checks a new token against the ledger and against the earlier tokens of the same command.
func validateNewToken(tx *txn, o *state.Organization, t *command.NewToken, earlier []command.NewToken) *directory.Error {
	_, idTaken := o.Token(t.ID)
	_, hashTaken := tx.state.TokenByHash(t.Hash)
	isDuplicate := func(other command.NewToken) bool { return other.ID == t.ID || other.Hash == t.Hash }
	if idTaken || hashTaken || slices.ContainsFunc(earlier, isDuplicate) {
		return directory.Errorf(directory.KindConflict, "token", "the token already exists")
	}
	if t.Kind != directory.TokenBearer {
		if _, known := o.SCIMClient(t.Client); !known || t.Client == "" {
			return directory.Errorf(directory.KindNotFound, "", "OAuth client %q not found", t.Client)
		}
		return nil
	}
	if t.Client != "" {
		return directory.Errorf(directory.KindInvalid, "client", "a bearer token cannot belong to an OAuth client")
	}
	if !o.Record().SingleToken && o.BearerTokenCount() >= directory.MaxTokens {
		return directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d SCIM tokens; revoke one first", directory.MaxTokens)
	}
	return nil
}

// checkAuthorizationUnused checks that an OAuth authorization has not been used and has not expired. It is called when
// the authorization is exchanged for tokens.
func checkAuthorizationUnused(tx *txn, cmd *command.CreateToken) *directory.Error {
	switch {
	case cmd.Consume == directory.Hash{}:
		return nil
	case tx.state.IsTransactionUsed(cmd.Consume):
		return directory.Errorf(directory.KindReplayed, "", "the OAuth authorization has already been used")
	case tx.hasSingleUseExpired(cmd.ConsumeExpiry, cmd.Era):
		return directory.Errorf(directory.KindUnauthenticated, "", "the OAuth authorization has expired; start again")
	}
	return nil
}

// addToken adds a token. If there are too many tokens of that kind, it drops the oldest one.
func addToken(tx *txn, o *state.Organization, t *command.NewToken) {
	existing := slices.Collect(o.TokensOf(t.Kind, t.Client))
	limit := t.Kind.Limit()
	if t.Kind == directory.TokenBearer && o.Record().SingleToken {
		limit = 1
	}
	for i := 0; len(existing)-i >= limit; i++ {
		tx.state.RetireToken(o, existing[i], directory.CredentialReplaced)
	}
	o.ForgetRetiredCredential(t.Hash)
	var author directory.Author
	if t.Kind == directory.TokenBearer {
		tx.noteNewCredential(o)
		author = cmp.Or(t.Author, tx.author(levels.V0_43))
	}
	state.Tokens.Put(o, &directory.Token{
		ID: t.ID, Organization: tx.organizationID, Hash: t.Hash, Kind: t.Kind, Client: t.Client, Name: t.Name, Hint: t.Hint,
		Created: tx.now, Author: author, Expires: t.Expires,
	})
}

func revokeToken(tx *txn, o *state.Organization, r *command.RevokeToken) (command.Result, *directory.Error) {
	token, ok := o.Token(r.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "token %q not found", r.ID)
	}
	tx.state.RetireToken(o, token, directory.CredentialRevoked)
	tx.state.EnforceAgentRulesIfSyncEnded(o)
	name := ""
	if tx.state.Level() >= levels.V0_19 {
		name = token.Name
	}
	tx.audit("token.revoked", string(r.ID), name)
	return tx.resultForChange(token.Created), nil
}

func touchTokens(tx *txn, cmd *command.TouchTokens) (command.Result, *directory.Error) {
	if len(cmd.Uses) > command.MaxTokenUses {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d usage records can be written at once",
			command.MaxTokenUses)
	}
	for i := range cmd.Uses {
		if len(cmd.Uses[i].IP) > maxIP {
			return command.Result{}, directory.Errorf(directory.KindInvalid, "ip",
				"the value must be at most %d characters", maxIP)
		}
	}
	changed := false
	for i := range cmd.Uses {
		changed = touchToken(tx, &cmd.Uses[i]) || touchKey(tx, &cmd.Uses[i]) || changed
	}
	return command.Result{Changed: changed}, nil
}

// touchToken records that a token was used, and reports whether the token's last-used time changed. The timestamp is
// capped at the ledger's time, because the service's clock may be ahead.
func touchToken(tx *txn, use *command.TokenUse) bool {
	o, ok := tx.state.Organization(use.Organization)
	if !ok {
		return false
	}
	token, ok := o.Token(use.ID)
	at := min(use.At, tx.now)
	if !ok || at <= token.LastUsed {
		return false
	}
	if o, ok = tx.state.WritableOrganization(use.Organization); !ok {
		return false
	}
	next := *token
	next.LastUsed = at
	next.LastIP = strings.Clone(use.IP) // avoid keeping the whole batch's buffer alive
	contact := o.SyncContact().WithRequest(at)
	if tx.state.Level() >= levels.V0_42 {
		before := token.Contact()
		if client, ok := o.SCIMClient(token.Client); ok {
			before = client.Contact()
			touchSCIMClient(o, client, at)
		} else {
			next.Days = before.WithRequest(at).Days
		}
		if before.LastRequest == 0 {
			contact.NewestFirstUse = max(at, contact.NewestFirstUse)
		}
	}
	state.Tokens.Put(o, &next)
	tx.state.PutSyncContact(o, contact)
	return true
}

func touchSCIMClient(o *state.Organization, client *directory.SCIMClient, at directory.Time) {
	next, contact := *client, client.Contact().WithRequest(at)
	next.LastUsed, next.Days = contact.LastRequest, contact.Days
	state.SCIMClients.Put(o, &next)
}
