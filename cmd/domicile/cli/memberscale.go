package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/pause"
)

// Limits on the number of replicas. The Helm chart uses the first three nodes to bootstrap the region, and a region has
// at most seven voters.
const (
	minReplicas = 3
	maxReplicas = 7
)

func newMemberScaleCommand(t *target) *cobra.Command {
	var account, serverName string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "scale STATEFULSET REPLICAS",
		Short: "Prepare a region on Kubernetes for a change in the number of pods",
		Args:  ValidateArgs(cobra.ExactArgs(2)),
		Long:  "The Helm chart runs this command in a pod before it scales the StatefulSet. When scaling down, the command removes\nthe nodes whose pods will be deleted. When scaling up, it deletes the old volumes of previously removed nodes and\nallows those nodes to rejoin. Scaling to 0 removes no nodes or volumes.\nIf the command is interrupted, run it again.",
		RunE: func(cmd *cobra.Command, args []string) error {
			replicas, err := strconv.Atoi(args[1])
			if err != nil || replicas != 0 && (replicas < minReplicas || replicas > maxReplicas) {
				return UsageErrorf("REPLICAS must be 0, or between %d and %d", minReplicas, maxReplicas)
			}
			s := scaler{to: replicas, log: cmd.ErrOrStderr()}
			if s.region, err = t.client(); err != nil {
				return err
			}
			// Disable keep-alives, because a reused connection could go to a node that has just been removed.
			s.region.http.Transport = &http.Transport{
				DisableKeepAlives: true, TLSClientConfig: &tls.Config{ServerName: serverName},
			}
			if s.set, err = openStatefulSet(args[0], account); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			if err := s.runWithRetry(ctx); err != nil {
				return err
			}
			return t.PrintResult(cmd.OutOrStdout(), "StatefulSet %s can now be scaled to %d replicas.", args[0], replicas)
		},
	}
	addServiceAccountFlag(cmd, &account)
	cmd.Flags().StringVar(&serverName, "server-name", "", "host name in the region's certificate (default: the host of --url)")
	cmd.Flags().DurationVar(&timeout, "timeout", 3*time.Minute, "how long to keep retrying")
	return cmd
}

// scaler prepares a region for scaling its StatefulSet, by adjusting the region's membership to the new size.
type scaler struct {
	region *client
	set    *statefulSet
	to     int
	log    io.Writer
}

var errResizeWhileStopped = errors.New("cannot resize a stopped region")

// runWithRetry retries until scaling succeeds or ctx is done. Retries are needed because elections, permission changes and
// volume deletions all take time.
func (s *scaler) runWithRetry(ctx context.Context) error {
	var lastErr error
	for {
		err := s.runOnce(ctx)
		if err == nil || errors.Is(err, errResizeWhileStopped) {
			return err
		}
		if lastErr == nil || ctx.Err() == nil && err.Error() != lastErr.Error() {
			lastErr = err
			fmt.Fprintln(s.log, "waiting:", err)
		}
		if pause.For(ctx, time.Second) != nil {
			return fmt.Errorf("gave up: %w", lastErr)
		}
	}
}

func (s *scaler) runOnce(ctx context.Context) error {
	from, err := s.set.fetchReplicaCount(ctx)
	switch {
	case err != nil:
		return err
	case from == s.to: // Nothing to scale. Do not contact the region, which may be down until this upgrade repairs it.
		return nil
	case s.to == 0:
		return s.set.saveNodeCount(ctx, from)
	case from == 0:
		size, err := s.set.loadNodeCount(ctx)
		if size != 0 && size != s.to {
			return fmt.Errorf("%w; start the region with %d replicas first", errResizeWhileStopped, size)
		}
		return err
	}
	var region api.Members
	if err := s.region.call(ctx, http.MethodGet, membersPath, nil, &region); err != nil {
		return err
	}
	if err := s.transferLeadership(ctx, region.Members); err != nil {
		return err
	}
	if err := errors.Join(s.removeNodes(ctx, region.Members), s.allowRejoin(ctx, from, region.Removed)); err != nil {
		return err
	}
	return s.set.saveNodeCount(ctx, s.to)
}

const membersPath = api.Base + "/members"

// transferLeadership moves leadership to a node that will remain, if the leader is about to be removed. Otherwise
// another node that is due for removal might win the election. That would force a second election, during which
// requests to the former leader would fail.
func (s *scaler) transferLeadership(ctx context.Context, members []api.Member) error {
	leader := slices.IndexFunc(members, func(m api.Member) bool { return m.Leader })
	if leader < 0 {
		return errors.New("the region has no leader")
	}
	if !slices.Contains(s.nodesToRemove(), members[leader].Node) {
		return nil
	}
	err := errors.New("none of the remaining voters is reachable")
	for _, m := range members {
		if err != nil && m.Voter && m.State == "up" && !slices.Contains(s.nodesToRemove(), m.Node) {
			err = s.region.call(ctx, http.MethodPost, api.Do.TransferLeader.Spec.Path+"?to="+m.Node, nil, nil)
		}
	}
	return err
}

// nodesToRemove returns the names of the nodes that will have no pod after scaling, highest ordinal first.
func (s *scaler) nodesToRemove() (nodes []string) {
	for ordinal := maxReplicas - 1; ordinal >= s.to; ordinal-- {
		nodes = append(nodes, s.set.nodeName(ordinal))
	}
	return nodes
}

// removeNodes removes the nodes that will have no pod after scaling. It selects nodes by pod ordinal, whether or not
// they are reachable. If one removal is rejected, it continues with the other nodes: once a dead node is removed, a
// retry may succeed.
func (s *scaler) removeNodes(ctx context.Context, members []api.Member) (errs error) {
	for _, node := range s.nodesToRemove() {
		if !slices.ContainsFunc(members, func(m api.Member) bool { return m.Node == node }) {
			continue
		}
		if err := s.region.call(ctx, http.MethodDelete, membersPath+"/"+node, nil, nil); err != nil {
			errs = errors.Join(errs, fmt.Errorf("remove %s: %w", node, err))
			continue
		}
		fmt.Fprintln(s.log, "removed", node)
	}
	return errs
}

// allowRejoin lets removed nodes rejoin if scaling will recreate their pods. It deletes each node's old volume first,
// because the list of removed nodes is the only record that the volume is stale.
func (s *scaler) allowRejoin(ctx context.Context, from int, removed []api.RemovedMember) error {
	for ordinal := from; ordinal < s.to; ordinal++ {
		node := s.set.nodeName(ordinal)
		if !slices.ContainsFunc(removed, func(m api.RemovedMember) bool { return m.Node == node }) {
			continue
		}
		if err := s.set.deleteVolumeClaim(ctx, ordinal); err != nil {
			return err
		}
		if err := s.region.call(ctx, http.MethodPost, membersPath+"/"+node+"/allow", nil, nil); err != nil {
			return fmt.Errorf("allow %s: %w", node, err)
		}
		fmt.Fprintln(s.log, "allowed", node, "to rejoin with a new volume")
	}
	return nil
}
