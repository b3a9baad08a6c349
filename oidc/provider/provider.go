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
	metadataTTL    = 24 * time.Hour // unless the provider says otherwise, as of keys
	metadataMaxAge = 7 * 24 * time.Hour
	keysTTL        = 20 * time.Minute // more than between two runs of the leader's job, so that no other node asks
	keysMaxAge     = 72 * time.Hour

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
	Algorithms            directory.StringList
	SendsIssuer           bool // RFC 9207
}

// decodeMetadata parses a discovery document. A member of the wrong type counts as absent.
func decodeMetadata(text []byte) (*Metadata, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return nil, errors.New("not a discovery document")
	}
	meta := new(Metadata)
	for name, dst := range map[string]any{
		"issuer": &meta.Issuer, "authorization_endpoint": &meta.AuthorizationEndpoint, "token_endpoint": &meta.TokenEndpoint,
		"userinfo_endpoint": &meta.UserinfoEndpoint, "end_session_endpoint": &meta.EndSessionEndpoint, "jwks_uri": &meta.KeysURL,
		"id_token_signing_alg_values_supported":          &meta.Algorithms,
		"authorization_response_iss_parameter_supported": &meta.SendsIssuer,
	} {
		_ = json.Unmarshal(members[name], dst)
	}
	return meta, nil
}

// Provider is one issuer with what is known about it.
type Provider struct {
	meta     *document[*Metadata]
	keys     *document[[]verificationKey]
	slots    chan struct{}
	skew     atomic.Int64 // seconds by which its clock is ahead of ours, as its last answer says
	lastUsed time.Time    // guarded by Client.mu
}

// TryAcquire takes one of the provider's slots; false when too many sign-ins wait for it already.
func (p *Provider) TryAcquire() (release func(), ok bool) {
	select {
	case p.slots <- struct{}{}:
		return func() { <-p.slots }, true
	default:
		return nil, false
	}
}

// maxSkew is the largest difference for which a provider's clock is taken into account.
const maxSkew = 5 * time.Minute

// updateSkew reads the provider's clock from a response, which may have come from a cache.
func (p *Provider) updateSkew(resp *response, now time.Time) {
	date, err := http.ParseTime(resp.header.Get("Date"))
	if skew := date.Sub(now); err == nil && resp.header.Get("Age") == "" && skew.Abs() <= maxSkew {
		p.skew.Store(int64(skew / time.Second))
	}
}

// Clock returns the estimated time at the provider, which checks our signed assertions against its own clock.
func (p *Provider) Clock(now time.Time) time.Time {
	return now.Add(time.Duration(p.skew.Load()) * time.Second)
}

// NewerMetadata returns a newer discovery document than the one that a caller rejected, if there is one. The provider is asked at most
// every 30 seconds.
func (p *Provider) NewerMetadata(ctx context.Context) (*Metadata, error) { return p.meta.getNewer(ctx) }

// KeySet verifies one token, by what its header says of the key.
func (p *Provider) KeySet(alg, id string) *KeySet { return &KeySet{keys: p.keys, alg: alg, id: id} }

// parseMetadata reads and checks a discovery document: its issuer must be exactly ours, and its endpoints https.
func (f *fetcher) parseMetadata(issuer string, text []byte) (*Metadata, error) {
	meta, err := decodeMetadata(text)
	if err != nil {
		return nil, fmt.Errorf("discover: %w", err)
	}
	if meta.Issuer != issuer {
		return nil, &gooidc.IssuerMismatchError{Provided: issuer, Discovered: meta.Issuer}
	}
	for _, endpoint := range []string{meta.AuthorizationEndpoint, meta.TokenEndpoint, meta.KeysURL} {
		if err := f.validateEndpoint(endpoint); err != nil {
			return nil, fmt.Errorf("discover: %w", err)
		}
	}
	meta.Algorithms = supportedAlgorithms(meta.Algorithms)
	return meta, nil
}

// supportedAlgorithms keeps the algorithms that we verify. A provider that names none signs with RS256 (Discovery §3).
func supportedAlgorithms(advertised []string) []string {
	var algorithms []string
	for _, algorithm := range advertised {
		if _, ok := LookupAlgorithm(algorithm); ok && !slices.Contains(algorithms, algorithm) {
			algorithms = append(algorithms, algorithm)
		}
	}
	if len(advertised) == 0 {
		algorithms = []string{gooidc.RS256}
	}
	return algorithms
}
