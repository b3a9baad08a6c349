package region

import (
	"context"
	"net/http"

	"domicile/internal/api"
)

// AgreeOnMove requests the move of an organization, and consents to it with a key that an owner creates.
func (r *Region) AgreeOnMove(ctx context.Context, o Organization, to *Region) error {
	var destination api.Destination
	if err := to.At(to.Nodes[0]).Do(ctx, http.MethodGet, "/destination", nil, &destination); err != nil {
		return err
	}
	at, path := r.At(r.Nodes[0]), "/organizations/"+o.ID
	if err := at.Do(ctx, http.MethodPut, path+"/move", destination, nil); err != nil {
		return err
	}
	key, err := r.ownersKey(ctx, o, "organizations:write")
	if err != nil {
		return err
	}
	at.Token = key
	return at.Do(ctx, http.MethodPost, path+"/move/consent", api.MoveConsent{Region: to.ID}, nil)
}

// MoveOrganization runs the operator's command once, at the nth node of both clusters.
func (r *Region) MoveOrganization(ctx context.Context, o Organization, to *Region, n int) error {
	return Run(ctx, r.Binary, "org", "move", o.ID, "--url", r.Nodes[n].URL, "--token-file", r.OperatorTokenFile(),
		"--to-url", to.Nodes[n].URL, "--to-token-file", to.OperatorTokenFile())
}
