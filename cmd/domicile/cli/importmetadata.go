package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"domicile/internal/api"
)

// newEntityIDFinder returns an importfile.Options.FindEntityID that asks once, however many rows repeat the metadata.
func newEntityIDFinder(ctx context.Context, c *client) func(api.ImportOrganization, api.SAMLRegistration) (string, error) {
	type key struct {
		organization api.ImportOrganization
		metadata     api.SAMLRegistration
	}
	results := make(map[key]func() (string, error))
	return func(o api.ImportOrganization, metadata api.SAMLRegistration) (string, error) {
		k := key{o, metadata}
		if results[k] == nil {
			results[k] = sync.OnceValues(func() (string, error) { return fetchEntityID(ctx, c, o, metadata) })
		}
		id, err := results[k]()
		if err != nil {
			return "", fmt.Errorf("cannot take idp_entity_id from the metadata: %w", err)
		}
		return id, nil
	}
}

// fetchEntityID has the region read the metadata in a dry run. A customer chose the URL, so it is not fetched from the operator's network.
func fetchEntityID(ctx context.Context, c *client, o api.ImportOrganization, metadata api.SAMLRegistration) (string, error) {
	part := map[string]any{
		"dry_run": true, "trust_names": true, "organization": o, "connections": []any{map[string]any{"saml": metadata, "enabled": false}},
	}
	var out api.ImportOutcomes
	if err := c.call(ctx, api.Do.ImportPart.Spec.Method, api.Do.ImportPart.Spec.Path, part, &out); err != nil {
		return "", err
	}
	outcome := out.Organization
	if len(out.Connections) > 0 {
		outcome = out.Connections[0]
	}
	if outcome.Connection == nil {
		return "", errors.New(strings.Join(outcome.Notes, "; "))
	}
	return outcome.Connection.SAML.EntityID, nil
}
