package provider

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	gooidc "github.com/coreos/go-oidc/v3/oidc"

	"domicile/fsm/directory"
)

const (
	metadataFresh = 24 * time.Hour // unless the provider says otherwise, as of keys
	metadataStale = 7 * 24 * time.Hour
	keysFresh     = 20 * time.Minute // more than between two runs of the leader's job, so that no other node asks
	keysStale     = 72 * time.Hour

	maxConcurrency = 64 // sign-ins that wait for one provider
)

// Metadata is what we read of a discovery document (OpenID Connect Discovery §3).
type Metadata struct {
	Issuer                string
	AuthorizationEndpoint string
	TokenEndpoint         string
	UserinfoEndpoint      string
	EndSessionEndpoint    string
	KeysURL               string
	Algorithms            directory.Texts
	SendsIssuer           bool // RFC 9207
}

// readMetadata parses a discovery document. A member of the wrong type counts as absent.
func readMetadata(text []byte) (*Metadata, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return nil, errors.New("not a discovery document")
	}
	meta := new(Metadata)
	for name, into := range map[string]any{
		"issuer": &meta.Issuer, "authorization_endpoint": &meta.AuthorizationEndpoint, "token_endpoint": &meta.TokenEndpoint,
		"userinfo_endpoint": &meta.UserinfoEndpoint, "end_session_endpoint": &meta.EndSessionEndpoint, "jwks_uri": &meta.KeysURL,
		"id_token_signing_alg_values_supported":          &meta.Algorithms,
		"authorization_response_iss_parameter_supported": &meta.SendsIssuer,
	} {
		_ = json.Unmarshal(members[name], into)
	}
	return meta, nil
}

// Provider is one issuer with what is known about it.
type Provider struct {
	meta  *document[*Metadata]
	keys  *document[[]verificationKey]
	slots chan struct{}
	drift atomic.Int64 // seconds by which its clock is ahead of ours, as its last answer says
	used  time.Time    // guarded by Client.mu
}

// Enter takes one of the provider's slots; false when too many sign-ins wait for it already.
func (p *Provider) Enter() (leave func(), ok bool) {
	select {
	case p.slots <- struct{}{}:
		return func() { <-p.slots }, true
	default:
		return nil, false
	}
}

// maxDrift is the largest difference for which a provider's clock is taken into account.
const maxDrift = 5 * time.Minute

// note reads the provider's clock from a response, which may have come from a cache.
func (p *Provider) note(a *answer, now time.Time) {
	date, err := http.ParseTime(a.header.Get("Date"))
	if drift := date.Sub(now); err == nil && a.header.Get("Age") == "" && drift.Abs() <= maxDrift {
		p.drift.Store(int64(drift / time.Second))
	}
}

// Clock returns the estimated time at the provider, which checks our signed assertions against its own clock.
func (p *Provider) Clock(now time.Time) time.Time {
	return now.Add(time.Duration(p.drift.Load()) * time.Second)
}

// NewerMetadata returns a newer discovery document than the one that a caller rejected, if there is one. The provider is asked at most
// every 30 seconds.
func (p *Provider) NewerMetadata(ctx context.Context) (*Metadata, error) { return p.meta.getNewer(ctx) }

// Keys verifies one token, by what its header says of the key.
func (p *Provider) Keys(alg, id string) *KeySet { return &KeySet{keys: p.keys, alg: alg, id: id} }

// parseMetadata reads and checks a discovery document: its issuer must be exactly ours, and its endpoints https.
func (f *fetcher) parseMetadata(issuer string, text []byte) (*Metadata, error) {
	meta, err := readMetadata(text)
	if err != nil {
		return nil, fmt.Errorf("discover: %w", err)
	}
	if meta.Issuer != issuer {
		return nil, &gooidc.IssuerMismatchError{Provided: issuer, Discovered: meta.Issuer}
	}
	for _, endpoint := range []string{meta.AuthorizationEndpoint, meta.TokenEndpoint, meta.KeysURL} {
		if err := f.endpointURL(endpoint); err != nil {
			return nil, fmt.Errorf("discover: %w", err)
		}
	}
	meta.Algorithms = acceptable(meta.Algorithms)
	return meta, nil
}

// acceptable keeps the algorithms that we verify. A provider that names none signs with RS256 (Discovery §3).
func acceptable(announced []string) []string {
	var algorithms []string
	for _, algorithm := range announced {
		if _, ok := AlgorithmOf(algorithm); ok && !slices.Contains(algorithms, algorithm) {
			algorithms = append(algorithms, algorithm)
		}
	}
	if len(announced) == 0 {
		algorithms = []string{gooidc.RS256}
	}
	return algorithms
}
