package fsm

import (
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putProvider(tx *txn, p *command.PutProvider) (command.Result, *directory.Error) {
	if refusal := validateProviderDocument(p); refusal != nil {
		return command.Result{}, refusal
	}
	next := directory.Provider{Issuer: p.Issuer}
	old, exists := tx.state.Provider(p.Issuer)
	if exists {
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
	if refusal := ensureProviderCacheSpace(tx, exists); refusal != nil {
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

// ensureProviderCacheSpace ensures that a new issuer fits in the cache. If the cache is full, it evicts unused issuers. It
// returns an error if the cache is still full.
func ensureProviderCacheSpace(tx *txn, exists bool) *directory.Error {
	if exists || state.Providers.Count(tx.state) < directory.MaxProviders {
		return nil
	}
	tx.state.DropUnusedProviders()
	if state.Providers.Count(tx.state) >= directory.MaxProviders {
		return directory.Errorf(directory.KindTooLarge, "", "at most %d identity providers can be cached",
			directory.MaxProviders)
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
