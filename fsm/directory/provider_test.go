package directory_test

import (
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestProviderDocument_ShouldUpdateFetchTime(t *testing.T) {
	const minute = directory.Time(60_000_000)
	for _, c := range []struct {
		document directory.ProviderDocument
		ttl      directory.Time
		interval directory.Time // minimum time between updates of the fetch time
	}{
		{directory.ProviderKeys, 0, 10 * minute},
		{directory.ProviderKeys, 5 * minute, 5 * minute / 2},
		{directory.ProviderKeys, 24 * 60 * minute, 10 * minute},
		{directory.ProviderMetadata, 0, 60 * minute},
		{directory.ProviderMetadata, 60 * minute, 30 * minute},
	} {
		cached := directory.ProviderCopy{Text: "{}", Fetched: 1000, TTL: c.ttl}
		if c.document.ShouldUpdateFetchTime(&cached, cached.Fetched+c.interval-1) ||
			!c.document.ShouldUpdateFetchTime(&cached, cached.Fetched+c.interval) {
			t.Errorf("document %d with TTL %d: want the first touch after %d", c.document, c.ttl, c.interval)
		}
	}
	if directory.ProviderKeys.ShouldUpdateFetchTime(new(directory.ProviderCopy), 1<<60) {
		t.Error("ShouldTouch is true for an empty copy")
	}
}

func TestProvider_cachesDocumentsAndValidatesEndpointMoves(t *testing.T) {
	p := &directory.Provider{Metadata: directory.ProviderCopy{Text: "m"}, Keys: directory.ProviderCopy{Text: "k"}}
	if p.CachedCopy(directory.ProviderMetadata).Text != "m" || p.CachedCopy(directory.ProviderKeys).Text != "k" ||
		p.CachedCopy(0) != nil || p.CachedCopy(3) != nil {
		t.Error("CachedCopy returned the wrong document")
	}
	if p.Metadata.Hash() == p.Keys.Hash() || p.Metadata.Hash() == (directory.Hash{}) ||
		new(directory.ProviderCopy).Hash() != (directory.Hash{}) {
		t.Error("Hash must differ between documents, and be zero only for an empty copy")
	}
	for name, m := range map[string]directory.EndpointMove{
		"no endpoint":   {From: "a", To: "b"},
		"long endpoint": {Endpoint: strings.Repeat("x", 65)},
		"long host":     {Endpoint: "jwks_uri", To: strings.Repeat("x", directory.MaxProviderHost+1)},
	} {
		if m.Valid() {
			t.Errorf("%s: Valid = true, want false", name)
		}
	}
	if m := (directory.EndpointMove{Endpoint: "jwks_uri", From: "idp.example"}); !m.Valid() {
		t.Error("a removed endpoint is not valid")
	}
}
