package cli

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/pause"
)

// volumeClaimGuard blocks a restore on Kubernetes while stopped nodes still have their volumes. The Helm chart has a similar
// check, but that check does not run on a rollback, because Helm recreates the Job without rendering the chart.
type volumeClaimGuard struct {
	claims  []string
	account string
	timeout time.Duration
}

func (g *volumeClaimGuard) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&g.claims, "unless-claims", nil,
		"fail if a volume claim with one of these `names` exists (works only in a Kubernetes pod)")
	cmd.Flags().DurationVar(&g.timeout, "claims-timeout", time.Minute,
		"how long to keep trying to reach Kubernetes for the --unless-claims check")
	addServiceAccountFlag(cmd, &g.account)
}

// check returns an error unless Kubernetes confirms that none of the volume claims exist.
func (g *volumeClaimGuard) check(ctx context.Context) error {
	if len(g.claims) == 0 {
		return nil
	}
	for _, name := range g.claims {
		if name == "" || url.PathEscape(name) != name {
			return UsageErrorf("%q is not a valid volume claim name", name)
		}
	}
	k, err := newKubernetesClient(g.account, "--unless-claims works only in a Kubernetes pod")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, g.timeout)
	defer cancel()
	var existing []string
	for _, name := range g.claims {
		found, err := volumeClaimExists(ctx, k, name)
		if err != nil {
			return fmt.Errorf("nothing was restored because volume claim %s could not be checked: %w", name, err)
		}
		if found {
			existing = append(existing, name)
		}
	}
	if len(existing) > 0 {
		return fmt.Errorf("nothing was restored because other nodes still have volume claims (%s) and could continue to run with their old data. If a rollback triggered this restore, keep the claims and restart the region", strings.Join(existing, ", "))
	}
	return nil
}

// volumeClaimExists reports whether a volume claim exists. It retries on errors until ctx is done, because the Job's
// permissions were just granted and may not have taken effect yet.
func volumeClaimExists(ctx context.Context, k *kubernetesClient, name string) (bool, error) {
	var lastErr error
	for {
		found, err := k.call(ctx, http.MethodGet, k.volumeClaimPath(name), nil, new(struct{}))
		if err == nil {
			return found, nil
		}
		if lastErr == nil || ctx.Err() == nil {
			lastErr = err
		}
		if pause.For(ctx, time.Second) != nil {
			return false, lastErr
		}
	}
}
