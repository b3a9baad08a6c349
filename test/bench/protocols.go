package main

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/command"
)

// protocolUsers is the number of users who take turns to sign in.
const protocolUsers = 500

// maxSignInClients limits concurrent sign-ins, because a node refuses more if 64 are waiting for one identity provider.
const maxSignInClients = 64

// protocolRows lists the benchmarks of a whole sign-in. Only their CPU times can be compared: the identity providers share the
// cores with the nodes, and signing a SAML response takes much longer than signing an ID token.
var protocolRows = []struct {
	name, slug string
	level      uint64 // of the first release that has the protocol
	connect    func(context.Context, *benchmarkTarget) (*signInBench, error)
}{
	{oidcSignIn, "oidc", 0, newSignInBench},
	{samlSignIn, "saml", command.Level13, newSAMLSignInBench},
}

// newProtocolCases returns a case for each of the protocolRows that the target's release supports.
func (p *benchmarkTarget) newProtocolCases(ctx context.Context) (cases []benchCase, err error) {
	status, err := p.Nodes[0].FetchStatus(ctx)
	if err != nil {
		return nil, err
	}
	for _, row := range protocolRows {
		if status.Level < row.level {
			continue
		}
		setUp := sync.OnceValues(func() (client, error) { return p.newSignInClient(ctx, row.slug, row.connect) })
		cases = append(cases, benchCase{row.name, p, func(count int, d time.Duration) sample {
			signIn, err := setUp()
			if err != nil {
				return sample{err: err}
			}
			return runClients(slices.Repeat([]client{signIn}, count), d, newCPUTimer(p.pids))
		}})
	}
	return cases, nil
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
	if err := target.bulkCreateUsers(&conn{address: p.nodeAddress(0)}, make([]string, protocolUsers), func(n int) []byte {
		return bytes.ReplaceAll(userDocument(fmt.Sprint("u", n)), []byte("bench.example"), []byte(domain))
	}); err != nil {
		return nil, err
	}
	b, err := connect(ctx, target)
	if err != nil {
		return nil, err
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
	return signIn, nil
}
