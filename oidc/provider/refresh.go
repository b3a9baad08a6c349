package provider

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/state"
)

const (
	refreshConcurrency = 4                // providers that are asked at a time
	metadataRefreshAge = time.Hour        // of a discovery document that is worth asking for again
	keysRefreshAge     = keysTTL / 2      // of a key set
	maxRefreshInterval = 17 * time.Minute // until the next run of the job, at the latest
)

// Refresh fetches the documents of every provider with an enabled connection, a few at a time, so that the ledger's copies are recent when a provider
// fails, and no other node has to fetch them. One node of the region calls it every 15 minutes. It skips documents with a longer cache lifetime, and
// writes nothing itself; Run does. The error says how many providers did not respond, or that ctx ended.
func (c *Client) Refresh(ctx context.Context) error {
	view, err := c.viewer.View(ctx, state.Local())
	if err != nil {
		return err
	}
	issuers := make(map[string]bool)
	for connection := range view.AllConnections() {
		if connection.Enabled {
			issuers[connection.Issuer] = true
		}
	}
	var wg sync.WaitGroup
	var failed atomic.Int32
	sem := make(chan struct{}, refreshConcurrency)
	for issuer := range issuers {
		select {
		case sem <- struct{}{}:
		case <-ctx.Done():
			wg.Wait()
			return ctx.Err()
		}
		wg.Go(func() {
			defer func() { <-sem }()
			if !c.refresh(ctx, issuer) {
				failed.Add(1)
			}
		})
	}
	wg.Wait()
	if n := failed.Load(); n > 0 {
		return fmt.Errorf("%d of %d identity providers did not answer", n, len(issuers))
	}
	return ctx.Err()
}

func (c *Client) refresh(ctx context.Context, issuer string) bool {
	p := c.Provider(issuer)
	err := p.meta.refresh(ctx, metadataRefreshAge, maxRefreshInterval)
	if keysErr := p.keys.refresh(ctx, keysRefreshAge, maxRefreshInterval); err == nil {
		err = keysErr
	}
	c.fetch.metrics.countRefresh(err == nil)
	return err == nil
}
