package cli

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/doctor"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/pause"
	"domicile/oidc/apps"
)

// fetchDoctorReport fetches everything that the rules need. It makes only GET requests.
func fetchDoctorReport(ctx context.Context, c *client, recovery *bundle.Recovery) *doctor.Report {
	r := &doctor.Report{Address: c.base, Members: fetchSettledMembers(ctx, c)}
	if recovery != nil {
		r.Recovery = describeRecovery(recovery)
	}
	if f := r.Members.Failure; f.Problem != "" && f.Status != http.StatusForbidden { // Further requests would fail alike.
		r.Diagnostics.Failure, r.LastBackup.Failure, r.Quiet.Failure = f, f, f
		return r
	}
	var requests sync.WaitGroup
	defer requests.Wait()
	requests.Go(func() { r.LastBackup = fetchReport(ctx, c, api.Do.GetLastBackup) })
	requests.Go(func() { r.Quiet = fetchReport(ctx, c, api.Do.GetQuiet) })
	if recovery != nil {
		requests.Go(func() { r.Recovery.Keyring = fetchReport(ctx, c, api.Do.GetKeyring) })
	}
	fetchSettledDiagnostics(ctx, c, r)
	if recovery != nil && r.IsForRegion() {
		withFileToken := *c
		withFileToken.token = recovery.OperatorToken
		requests.Go(func() { r.Recovery.Token = fetchReport(ctx, &withFileToken, api.Do.ListMembers).Failure })
	}
	for range 10 { // A new region creates its signing keys a moment after it is ready.
		r.Direct = c.visit(ctx, c.base)
		if len(r.Direct.KeyIDs) > 0 || r.Direct.Problem != "" || pause.For(ctx, 500*time.Millisecond) != nil {
			break
		}
	}
	addresses := publicAddresses(r.Diagnostics.Value.Nodes)
	r.Public = make([]doctor.Visit, len(addresses))
	for i, address := range addresses {
		requests.Go(func() { r.Public[i] = c.visit(ctx, address) })
	}
	return r
}

func describeRecovery(file *bundle.Recovery) *doctor.Recovery {
	r := &doctor.Recovery{
		Region: file.Region, Cluster: file.Cluster, Keys: file.Keyring.IDs(), Revocations: file.Authorities.Revocations(),
	}
	for id := range file.Authorities.Expiries() {
		r.Authorities = append(r.Authorities, id)
	}
	for _, node := range file.Nodes {
		r.Nodes = append(r.Nodes, node.Name)
	}
	if founded := file.Founding.Founded; founded != 0 {
		r.Founded = directory.Time(founded).UTC()
	}
	if err := file.CheckCAKey(); err != nil {
		r.CAKeyProblem = err.Error()
	}
	return r
}

// fetchSettledDiagnostics asks up to three times, because a node can miss a backup that is being added or pruned.
func fetchSettledDiagnostics(ctx context.Context, c *client, r *doctor.Report) {
	for attempt := 1; ; attempt++ {
		r.Asked = time.Now()
		r.Diagnostics = fetchReport(ctx, c, api.Do.GetDiagnostics)
		r.Answered = time.Now()
		if len(r.NodesWithoutLastBackup()) == 0 || attempt == 3 || pause.For(ctx, 500*time.Millisecond) != nil {
			return
		}
	}
}

func fetchReport[Out any](ctx context.Context, c *client, o api.Operation[api.None, Out]) doctor.Fetched[Out] {
	var out Out
	if err := c.call(ctx, o.Spec.Method, o.Spec.Path, nil, &out); err != nil {
		return doctor.Fetched[Out]{Failure: toFailure(err)}
	}
	return doctor.Fetched[Out]{Value: out}
}

// fetchSettledMembers asks up to three times, because a busy node can miss the half second that the list waits for it,
// and an election takes a moment.
func fetchSettledMembers(ctx context.Context, c *client) doctor.Fetched[api.Members] {
	for attempt := 1; ; attempt++ {
		list := fetchReport(ctx, c, api.Do.ListMembers)
		members := list.Value.Members
		settled := slices.ContainsFunc(members, func(m api.Member) bool { return m.Leader }) &&
			!slices.ContainsFunc(members, func(m api.Member) bool { return m.State == directory.MemberDown || m.Issuer == "" })
		if settled || len(members) == 0 || attempt == 3 || pause.For(ctx, 500*time.Millisecond) != nil {
			return list
		}
	}
}

func toFailure(err error) doctor.Failure {
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err // The findings name the URL themselves.
	}
	if rejected, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return doctor.Failure{Problem: rejected.Err.Error(), Untrusted: true}
	}
	if apiErr, ok := errors.AsType[*apiError](err); ok && apiErr.Status == http.StatusServiceUnavailable {
		apiErr.RequestID = "" // Without it, the requests that failed for the same reason make one finding.
	}
	return doctor.Failure{Problem: err.Error(), Status: errorStatus(err)}
}

// publicAddresses returns the region's URL, and the origin of its sign-in page if that is another one.
func publicAddresses(nodes []api.NodeDiagnostics) (addresses []string) {
	for _, n := range nodes {
		addresses = append(addresses, strings.TrimRight(n.URL, "/"))
		if login := directory.Origin(n.LoginURL); login != directory.Origin(n.URL) {
			addresses = append(addresses, login)
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

const (
	visitTimeout  = 10 * time.Second
	maxKeySetSize = 1 << 20
)

// visit requests the signing keys at an address. It sends no token, because the address may lead anywhere.
func (c *client) visit(ctx context.Context, address string) doctor.Visit {
	ctx, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address+apps.PathKeys, nil)
	if err != nil {
		return doctor.Visit{URL: address, Failure: toFailure(err)}
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return doctor.Visit{URL: address, Failure: toFailure(err)}
	}
	defer resp.Body.Close()
	v := doctor.Visit{URL: address}
	if resp.TLS != nil {
		v.NotBefore, v.NotAfter = resp.TLS.PeerCertificates[0].NotBefore, resp.TLS.PeerCertificates[0].NotAfter
	}
	var set struct {
		Keys []struct {
			ID string `json:"kid"`
		} `json:"keys"`
	}
	if resp.StatusCode != http.StatusOK {
		v.Failure = doctor.Failure{Problem: "responds with " + resp.Status, Status: resp.StatusCode}
	} else if json.NewDecoder(io.LimitReader(resp.Body, maxKeySetSize)).Decode(&set) != nil || set.Keys == nil {
		v.Failure = doctor.Failure{Problem: "responds with other content", Status: resp.StatusCode}
	}
	for _, key := range set.Keys {
		v.KeyIDs = append(v.KeyIDs, key.ID)
	}
	return v
}
