package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"domicile/internal/api"
)

// protocolUsers is the number of users who take turns to sign in.
const protocolUsers = 500

// maxSignInClients limits concurrent sign-ins, because a node refuses more if 64 are waiting for one identity provider.
const maxSignInClients = 64

// protocolRow is the benchmark of one kind of sign-in.
type protocolRow struct {
	name, slug string
	connect    func(context.Context, *benchmarkTarget) (*signInBench, error)
}

// protocolRows lists the benchmarks of a whole sign-in. Only their CPU times can be compared: the identity providers share the
// cores with the nodes, and signing a SAML response takes much longer than signing an ID token.
var protocolRows = []protocolRow{
	{oidcSignIn, "oidc", newSignInBench},
	{samlSignIn, "saml", samlSetup{}.connect},
	{samlSignIn + ", signed twice", "saml-twice", samlSetup{signsResponse: true}.connect},
	{samlSignIn + ", encrypted", "saml-encrypted", samlSetup{signsResponse: true, usesOurKey: true}.connect},
	{samlSignIn + ", 150 groups", "saml-groups", samlSetup{groups: 150}.connect},
}

func isProtocolRow(name string) bool {
	return slices.ContainsFunc(protocolRows, func(row protocolRow) bool { return row.name == name })
}

// cpuCostRow returns the name under which the CPU time of a sign-in is compared with the release beside.
func cpuCostRow(key resultKey) string {
	return fmt.Sprintf("%s, %d clients, CPU time", key.name, key.clients)
}

// newProtocolCases returns a case for each of the protocolRows.
func (p *benchmarkTarget) newProtocolCases(ctx context.Context) (cases []benchCase) {
	for _, row := range protocolRows {
		setUp := sync.OnceValues(func() (client, error) { return p.newSignInClient(ctx, row.slug, row.connect) })
		cases = append(cases, benchCase{row.name, p, func(count int, d time.Duration) sample {
			signIn, err := setUp()
			if err != nil {
				return sample{err: err}
			}
			return runClients(slices.Repeat([]client{signIn}, count), d, newCPUTimer(p.pids))
		}})
	}
	return cases
}

// newSignInClient creates an organization with a connection, and returns a client that signs in its next user. The client is
// safe for concurrent use. Every user has signed in once, so that linking accounts is not measured.
func (p *benchmarkTarget) newSignInClient(
	ctx context.Context, slug string, connect func(context.Context, *benchmarkTarget) (*signInBench, error),
) (client, error) {
	domain := slug + ".example"
	org, err := p.NewOrganization(ctx, p.Nodes[0], slug, "", domain)
	if err != nil {
		return nil, err
	}
	target := &benchmarkTarget{Region: p.Region, org: org}
	b, err := connect(ctx, target)
	if err != nil {
		return nil, err
	}
	if !b.sendsGroups { // Groups from sign-ins apply only to users that SCIM does not manage.
		if err := target.bulkCreateUsers(&conn{address: p.nodeAddress(0)}, make([]string, protocolUsers), func(n int) []byte {
			return bytes.ReplaceAll(userDocument(fmt.Sprint("u", n)), []byte("bench.example"), []byte(domain))
		}); err != nil {
			return nil, err
		}
	}
	var next atomic.Int64
	signIn := func() error {
		n := int(next.Add(1))
		br, err := b.newBrowser(n)
		if err == nil {
			_, err = br.signIn(ctx, fmt.Sprintf("u%d@%s", n%protocolUsers, domain))
		}
		return err
	}
	for range protocolUsers {
		if err := signIn(); err != nil {
			return nil, err
		}
	}
	if b.sendsGroups {
		return signIn, b.checkGroups(ctx)
	}
	return signIn, nil
}

// checkGroups fails unless the region has read all groups that the identity provider sent.
func (b *signInBench) checkGroups(ctx context.Context) error {
	var page api.Groups
	err := b.CallAdmin(ctx, b.Nodes[0], http.MethodGet, "/organizations/"+b.org.ID+"/groups", nil, &page)
	if err == nil && page.Total != samlGroups {
		return fmt.Errorf("the sign-ins created %d groups, want %d", page.Total, samlGroups)
	}
	return err
}
