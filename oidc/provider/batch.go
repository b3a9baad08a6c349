package provider

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file has the commands that cover many issuers at once.

const (
	// touchInterval is how long the fetch times of unchanged documents are collected.
	touchInterval = 10 * time.Second
	// maxUnusedProviders is the number of stored issuers without a connection at which they are dropped.
	maxUnusedProviders = directory.MaxProviders / 2
)

// batchSize returns how many issuers of at most the given length go into one command.
func batchSize(longestIssuer int) int {
	return min(command.MaxProvidersPerCommand, command.MaxCommandBytes/2/max(longestIssuer, 1))
}

// touchUnchanged writes the fetch times of the queued documents that equal the ledger's copies. From these times, every
// node knows that a copy is fresh, and how long it stays usable in an outage.
func (s *ledgerStore) touchUnchanged(ctx context.Context) {
	queued := s.unchanged.take()
	if len(queued) == 0 {
		return
	}
	view, err := s.viewer.View(ctx, state.Local())
	if err != nil {
		return
	}
	var documents []command.UnchangedDocument
	longest := 0
	for key, doc := range queued {
		stored := findStoredDocument(view, key)
		switch {
		case !needsWrite(view, key, doc):
		case doc.text != stored.Text: // another node has replaced the copy with one that is older than ours
			s.changed.add(key, doc)
		default:
			longest = max(longest, len(key.issuer))
			documents = append(documents, command.UnchangedDocument{
				Issuer: key.issuer, Document: key.document, Seen: stored.Fetched, Fetched: doc.ledgerTime(), TTL: doc.ledgerTTL(),
			})
		}
	}
	for batch := range slices.Chunk(documents, batchSize(longest)) {
		if err := s.propose(ctx, &command.TouchProviders{Documents: batch}); err != nil && ctx.Err() == nil {
			s.logger.WarnContext(ctx, "failed to store the fetch times of documents from identity providers",
				slog.Int("documents", len(batch)), slog.Any("error", err))
		}
	}
}

// dropUnused deletes the documents of the issuers that no connection uses, if there are many of them.
func (s *ledgerStore) dropUnused(ctx context.Context, view *state.View) error {
	var unused []string
	longest := 0
	for p := range view.Providers() {
		if !view.IsProviderInUse(p.Issuer) {
			unused, longest = append(unused, p.Issuer), max(longest, len(p.Issuer))
		}
	}
	if len(unused) < maxUnusedProviders {
		return nil
	}
	for batch := range slices.Chunk(unused, batchSize(longest)) {
		if err := s.propose(ctx, &command.DropProviders{Issuers: batch}); err != nil {
			return err
		}
	}
	return nil
}
