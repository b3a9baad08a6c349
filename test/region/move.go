package region

import (
	"context"
	"net/http"

	"domicile/internal/api"
)

// PrepareMove submits a request to move an organization. It then consents to the move, using an API key created by an
// owner.
func (r *Region) PrepareMove(ctx context.Context, o Organization, to *Region) error {
	var destination api.Destination
	if err := to.AdminAPI(to.Nodes[0]).Do(ctx, http.MethodGet, "/destination", nil, &destination); err != nil {
		return err
	}
	client, path := r.AdminAPI(r.Nodes[0]), "/organizations/"+o.ID
	if err := client.Do(ctx, http.MethodPut, path+"/move", destination, nil); err != nil {
		return err
	}
	return r.withOwnersKey(ctx, o, "organizations:write", func(key string) error {
		client.Token = key
		return client.Do(ctx, http.MethodPost, path+"/move/consent", api.MoveConsent{Region: to.ID}, nil)
	})
}

// MoveOrganization runs `domicile org move` once, using node n in each of the two clusters.
func (r *Region) MoveOrganization(ctx context.Context, o Organization, to *Region, n int) error {
	return RunBinary(ctx, r.Binary, "org", "move", o.ID, "--url", r.Nodes[n].URL, "--token-file", r.OperatorTokenFile(),
		"--to-url", to.Nodes[n].URL, "--to-token-file", to.OperatorTokenFile())
}
