package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"domicile/fsm/command"
	"domicile/test/region"
)

// measureMove moves the large organization to a second cluster on the same machine. The organization's identity
// provider keeps writing during the move.
func measureMove(ctx context.Context, w io.Writer, p *benchmarkTarget, dir string) error {
	if p.AwaitReady(ctx) != nil || p.AwaitLevel(ctx, command.MaxLevel) != nil {
		_, err := fmt.Fprintln(w, "move: skipped because the region is not ready or has not reached the latest level")
		return err
	}
	r, err := region.Start(ctx, region.Options{Binary: p.Binary, Dir: dir})
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	destClients, err := (&benchmarkTarget{Region: r}).newBystanders(ctx)
	if err = errors.Join(err, p.PrepareMove(ctx, p.org, r)); err != nil {
		return err
	}
	provider := bystanders{func() error { return p.createUserInEitherCluster(ctx, r) }}
	began, movedWait := time.Now(), waitResult{}
	destWait := destClients.measureWaitDuring(func() {
		movedWait = provider.measureWaitDuring(func() { err = p.MoveOrganization(ctx, p.org, r, 0) })
	})
	if err := errors.Join(err, movedWait.err, destWait.err); err != nil {
		return fmt.Errorf("%s: %w", largeMove, err)
	}
	_, err = fmt.Fprintf(w,
		"moved to another cluster in %.0f s: its writes waited %.1f s; at the destination, other requests waited %.1f s and a node has %d MiB resident\n",
		time.Since(began).Seconds(), movedWait.worst.Seconds(), destWait.worst.Seconds(), residentBytes(r.Nodes[0].PID())>>20)
	return err
}

// createUserInEitherCluster creates a user in whichever cluster currently accepts the organization's writes.
func (p *benchmarkTarget) createUserInEitherCluster(ctx context.Context, other *region.Region) (err error) {
	user := map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": fmt.Sprint("moving-", p.unique.Add(1)),
	}
	for began := time.Now(); time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		for _, node := range []*region.Node{p.Nodes[0], other.Nodes[0]} {
			if err = p.org.SCIMClient(node).Do(ctx, http.MethodPost, "/Users", user, nil); err == nil {
				return nil
			}
		}
	}
	return err
}
