package fsm

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func putProvider(tx *txn, p *command.PutProvider) (command.Result, *directory.Error) {
	if refusal := validateProviderDocument(p); refusal != nil {
		return command.Result{}, refusal
	}
	next := directory.Provider{Issuer: strings.Clone(p.Issuer)} // the issuer outlives the document that it came with
	if old, exists := tx.state.Provider(p.Issuer); exists {
		next = *old
	}
	cached := next.CachedCopy(p.Document)
	if cached.Hash() != p.Seen {
		return command.Result{}, directory.Errorf(directory.KindStale, "",
			"the cached identity provider document was updated by another request")
	}
	at := min(p.Fetched, tx.now) // the service's clock may be ahead of the ledger's
	textChanged := p.Text != "" && p.Text != cached.Text
	if at <= cached.Fetched || !textChanged && !p.Document.ShouldUpdateFetchTime(cached, at) {
		return command.Result{Version: next.Version}, nil
	}
	if refusal := ensureProviderCacheSpace(tx, p.Issuer); refusal != nil {
		return command.Result{}, refusal
	}
	if textChanged {
		// Only one of the two documents is replaced, but both may point into the same command or snapshot buffer. Clone
		// their text so that the buffer can be freed.
		next.Metadata.Text, next.Keys.Text = strings.Clone(next.Metadata.Text), strings.Clone(next.Keys.Text)
		cached.Text = p.Text
		next.Moves = appendEndpointChanges(next.Moves, p.Moves, at)
	}
	cached.Fetched = at
	cached.TTL = p.TTL
	next.Version = tx.seq
	state.Providers.Put(tx.state, &next)
	return tx.resultForChange(0), nil
}

// validateProviderDocument checks that a document is within the limits. The ledger does not parse the document's
// content.
func validateProviderDocument(p *command.PutProvider) *directory.Error {
	switch {
	case p.Issuer == "" || len(p.Issuer) > directory.MaxIssuer:
		return directory.Errorf(directory.KindInvalid, "issuer", "the issuer must be 1 to %d characters", directory.MaxIssuer)
	case new(directory.Provider).CachedCopy(p.Document) == nil:
		return directory.Errorf(directory.KindInvalid, "document", "unknown kind of identity provider document")
	case len(p.Text) > directory.MaxProviderDocument:
		return directory.Errorf(directory.KindTooLarge, "", "an identity provider document must be at most %d bytes",
			directory.MaxProviderDocument)
	case p.TTL < 0 || p.TTL > directory.MaxProviderTTL:
		return directory.Errorf(directory.KindInvalid, "life",
			"an identity provider document can be cached for at most one day")
	case len(p.Moves) > directory.MaxProviderMoves:
		return directory.Errorf(directory.KindTooLarge, "moves", "at most %d endpoint changes can be recorded at once",
			directory.MaxProviderMoves)
	}
	for i := range p.Moves {
		if !p.Moves[i].Valid() {
			return directory.Errorf(directory.KindTooLarge, "moves", "the endpoint name or host name is too long")
		}
	}
	return nil
}

// ensureProviderCacheSpace returns an error if an issuer does not fit in the cache. Before v0.41, it first evicts the
// unused issuers from a full cache. From that level on, the leader finds them, because the search would delay all writes.
func ensureProviderCacheSpace(tx *txn, issuer string) *directory.Error {
	if tx.state.Level() < levels.V0_41 && !tx.state.HasRoomForProvider(issuer) {
		tx.state.DropUnusedProviders()
	}
	if !tx.state.HasRoomForProvider(issuer) {
		return directory.Errorf(directory.KindTooLarge, "", "at most %d identity providers can be cached",
			directory.MaxProviders)
	}
	return nil
}

func touchProviders(tx *txn, p *command.TouchProviders) (command.Result, *directory.Error) {
	if refusal := checkProviderBatch(len(p.Documents)); refusal != nil {
		return command.Result{}, refusal
	}
	for _, d := range p.Documents {
		if refusal := validateProviderDocument(&command.PutProvider{Issuer: d.Issuer, Document: d.Document, TTL: d.TTL}); refusal != nil {
			return command.Result{}, refusal
		}
	}
	changed := false
	for i := range p.Documents {
		changed = touchProvider(tx, &p.Documents[i]) || changed
	}
	return command.Result{Changed: changed}, nil
}

// touchProvider advances the fetch time of a stored document, and reports whether it did.
func touchProvider(tx *txn, d *command.UnchangedDocument) bool {
	old, exists := tx.state.Provider(d.Issuer)
	if !exists {
		return false
	}
	at := min(d.Fetched, tx.now) // the service's clock may be ahead of the ledger's
	if cached := old.CachedCopy(d.Document); cached.Text == "" || cached.Fetched != d.Seen || at <= cached.Fetched {
		return false
	}
	next := *old
	cached := next.CachedCopy(d.Document)
	cached.Fetched, cached.TTL, next.Version = at, d.TTL, tx.seq
	state.Providers.Put(tx.state, &next)
	return true
}

func dropProviders(tx *txn, p *command.DropProviders) (command.Result, *directory.Error) {
	if refusal := checkProviderBatch(len(p.Issuers)); refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, issuer := range p.Issuers {
		if !tx.state.IsProviderInUse(issuer) {
			_, had := state.Providers.Delete(tx.state, &directory.Provider{Issuer: issuer})
			changed = changed || had
		}
	}
	return command.Result{Changed: changed}, nil
}

func checkProviderBatch(size int) *directory.Error {
	if size > command.MaxProvidersPerCommand {
		return directory.Errorf(directory.KindTooLarge, "", "at most %d identity providers can be updated at once",
			command.MaxProvidersPerCommand)
	}
	return nil
}

// appendEndpointChanges appends endpoint changes to a list, and keeps only the most recent directory.MaxProviderMoves
// entries. It clones the strings of the new entries.
func appendEndpointChanges(moves, more []directory.EndpointMove, at directory.Time) []directory.EndpointMove {
	all := append([]directory.EndpointMove{}, moves...)
	for _, m := range more {
		all = append(all, directory.EndpointMove{
			Endpoint: strings.Clone(m.Endpoint), From: strings.Clone(m.From), To: strings.Clone(m.To), At: at,
		})
	}
	if len(all) == 0 {
		return nil
	}
	return all[max(0, len(all)-directory.MaxProviderMoves):]
}
