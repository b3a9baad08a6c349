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
	metadataTTL    = 24 * time.Hour // default cache lifetime of a discovery document, if the identity provider specifies none
	metadataMaxAge = 7 * 24 * time.Hour
	// keysTTL is the default cache lifetime of a key set. The leader refreshes key sets before this lifetime ends, so
	// other nodes do not need to fetch them.
	keysTTL    = 20 * time.Minute
	keysMaxAge = 72 * time.Hour

	maxConcurrency = 64 // maximum number of sign-ins waiting for one identity provider
)

// Metadata holds the fields of a discovery document that we use (OpenID Connect Discovery §3).
type Metadata struct {
	Issuer                string
	AuthorizationEndpoint string
	TokenEndpoint         string
	UserinfoEndpoint      string
	EndSessionEndpoint    string
	KeysURL               string
	Algorithms            directory.StringList
	SendsIssuer           bool // whether authorization responses include iss (RFC 9207)
}

// decodeMetadata decodes a discovery document without validating it. A field with the wrong JSON type is treated as
// absent.
func decodeMetadata(text []byte) (*Metadata, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return nil, errors.New("the discovery document is not a JSON object")
	}
	meta := new(Metadata)
	for name, dst := range map[string]any{
		"issuer": &meta.Issuer, "authorization_endpoint": &meta.AuthorizationEndpoint, "token_endpoint": &meta.TokenEndpoint,
		"userinfo_endpoint": &meta.UserinfoEndpoint, "end_session_endpoint": &meta.EndSessionEndpoint,
		"jwks_uri":                                       &meta.KeysURL,
		"id_token_signing_alg_values_supported":          &meta.Algorithms,
		"authorization_response_iss_parameter_supported": &meta.SendsIssuer,
	} {
		_ = json.Unmarshal(members[name], dst)
	}
	return meta, nil
}

// Provider holds the cached documents and other state for one issuer.
type Provider struct {
	meta  *document[*Metadata]
	keys  *document[[]verificationKey]
	slots chan struct{}
	skew  atomic.Int64 // last measured offset of the issuer's clock, in seconds; positive if it is ahead of ours
}

// TryAcquire reserves one of the provider's concurrency slots and returns a function that releases it. It returns false
// if too many sign-ins are already waiting for the identity provider.
func (p *Provider) TryAcquire() (release func(), ok bool) {
	select {
	case p.slots <- struct{}{}:
		return func() { <-p.slots }, true
	default:
		return nil, false
	}
}

// maxSkew is the largest clock skew that the client corrects for.
const maxSkew = 5 * time.Minute

// updateSkew estimates the identity provider's clock skew from the Date header. It ignores responses that came from a
// cache.
func (p *Provider) updateSkew(resp *response, now time.Time) {
	date, err := http.ParseTime(resp.header.Get("Date"))
	if skew := date.Sub(now); err == nil && resp.header.Get("Age") == "" && skew.Abs() <= maxSkew {
		p.skew.Store(int64(skew / time.Second))
	}
}

// EstimatedTime returns the estimated time on the identity provider's clock. Client assertions use this time, because the
// identity provider validates them against its own clock.
func (p *Provider) EstimatedTime(now time.Time) time.Time {
	return now.Add(time.Duration(p.skew.Load()) * time.Second)
}

// FetchNewerMetadata tries to fetch a newer discovery document. Use it when the cached document appears to be out of
// date. It contacts the identity provider at most once every 30 seconds. Between fetches, it returns the cached
// document.
func (p *Provider) FetchNewerMetadata(ctx context.Context) (*Metadata, error) {
	return p.meta.tryFetchNewerCopy(ctx)
}

// KeySet returns a KeySet for verifying one token with the given alg and kid headers.
func (p *Provider) KeySet(alg, id string) *KeySet { return &KeySet{keys: p.keys, alg: alg, id: id} }

// parseMetadata parses and validates a discovery document. Its issuer must match exactly, and its required endpoints
// must use HTTPS.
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

// supportedAlgorithms returns the advertised algorithms that we can verify. If none are advertised, RS256 is assumed
// (OpenID Connect Discovery §3).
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
