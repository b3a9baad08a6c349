package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/internal/api"
	"domicile/test/region"
)

// moveOrganization moves an organization to a second cluster in the region while the organization's identity provider
// keeps writing. The leaders of both clusters are killed while the move has frozen the organization's writes. Every
// write must still be applied exactly once, and other organizations must not be affected.
func moveOrganization(ctx context.Context, t *trial) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	second, err := t.startExtraCluster(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, second.close()) }()
	from, to := t.cluster.region, second.region
	o, err := createPopulatedOrg(ctx, from, from.Nodes[0], fmt.Sprintf("moving-%d", time.Now().UnixMicro()))
	if err == nil {
		err = from.PrepareMove(ctx, o, to)
	}
	if err != nil {
		return err
	}
	t.startMeasuring()
	created := 0
	g, groupCtx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		created, err = provisionDuringMove(groupCtx, o, from, to)
		return err
	})
	g.Go(func() error { return killLeadersDuringLastMoveStep(groupCtx, t, o, second) })
	g.Go(func() error {
		return retry(groupCtx, func(try int) error { return from.MoveOrganization(groupCtx, o, to, try%len(to.Nodes)) })
	})
	if err := g.Wait(); err != nil {
		return err
	}
	t.stopMeasuring()
	for _, node := range to.Nodes {
		if node.PID() == 0 {
			err = errors.Join(err, to.StartNodes(ctx, node))
		}
		var all api.Organizations
		if err = errors.Join(err, checkUserCount(ctx, o, node, testOrgSize+created),
			to.CallAdmin(ctx, node, http.MethodGet, "/organizations", nil, &all)); len(all.Organizations) != 1 {
			err = errors.Join(err, fmt.Errorf("the destination has %d organizations, want 1", len(all.Organizations)))
		}
	}
	return err
}

// killLeadersDuringLastMoveStep kills the leaders of both clusters in the last step of a move.
func killLeadersDuringLastMoveStep(ctx context.Context, t *trial, o region.Organization, second *testCluster) error {
	old, err := t.cluster.findLeader(ctx)
	if err != nil {
		return err
	}
	next, err := second.findLeader(ctx)
	if err != nil {
		return err
	}
	for move := (api.MoveStatus{State: "consented"}); move.State == "consented"; {
		if err := t.cluster.region.CallAdmin(ctx, old.node, http.MethodGet, "/organizations/"+o.ID+"/move", nil,
			&move); err != nil {
			return err
		}
	}
	_ = sleep(ctx, time.Duration(t.rng.IntN(100))*time.Millisecond) // vary which request of the move is interrupted
	t.beginFault(old, faultCrash)
	return errors.Join(old.node.Kill(), next.node.Kill(), t.awaitNewLeader(ctx, old))
}

// provisionDuringMove creates users on whichever node accepts them. It stops when the new cluster has accepted 10
// users, and returns the total number of users created.
func provisionDuringMove(ctx context.Context, o region.Organization, from, to *region.Region) (created int, err error) {
	nodes := slices.Concat(from.Nodes, to.Nodes)
	for atDestination := 0; atDestination < 10 && err == nil; created++ {
		user := map[string]any{
			"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": fmt.Sprint("meanwhile-", created),
		}
		err = retry(ctx, func(try int) error {
			node := nodes[try%len(nodes)]
			status, _, err := region.SendJSONRequest(ctx, from.Client, http.MethodPost, o.SCIMBaseURL(node)+"/Users", o.Token,
				"application/scim+json", user)
			if status != http.StatusCreated && status != http.StatusConflict {
				// Any other status is an error. A 409 is expected if a request is retried after a lost response.
				return errors.Join(fmt.Errorf("create a user: status %d", status), err)
			}
			if slices.Contains(to.Nodes, node) {
				atDestination++
			}
			return nil
		})
	}
	return created, err
}

// retry calls the given function until it succeeds or ctx is done, and returns the last error.
func retry(ctx context.Context, do func(try int) error) error {
	for try := 0; ; try++ {
		if err := do(try); err == nil || sleep(ctx, 20*time.Millisecond) != nil {
			return err
		}
	}
}
