package admin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"

	"golang.org/x/net/publicsuffix"

	"domicile/admin/connection"
	"domicile/admin/importer"
	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// importBatch imports one batch of an organization's data from another service. Rows that cannot be imported are
// reported in the response.
func (s *Service) importBatch(ctx context.Context, call api.Call, in api.ImportPart) (out api.ImportOutcomes, err error) {
	if err := s.CheckRoom(); err != nil && !in.DryRun {
		return out, err
	}
	err = ledger.RetryIfStale(func() error {
		view, err := s.Viewer.View(ctx, state.Confirmed())
		if err != nil {
			return err
		}
		draft := importer.NewDraft(view, s.deps.TryStep)
		if out, err = s.withDraft(draft).importIntoDraft(ctx, call, draft, &in); err != nil || in.DryRun {
			return err
		}
		return draft.Commit(ctx, s.Ledger, call.Actor)
	})
	return out, err
}

// withDraft returns a Service that applies its commands to a temporary copy of the ledger (a draft).
func (s *Service) withDraft(draft *importer.Draft) *Service {
	deps := s.deps
	deps.Proposer, deps.Viewer = draft, draft
	scoped := &Service{Ledger: ledger.Ledger{Proposer: draft, Viewer: draft, Try: deps.Try}, deps: deps}
	scoped.connections = scoped.newConnectionService()
	return scoped
}

func (s *Service) importIntoDraft(
	ctx context.Context, call api.Call, draft *importer.Draft, in *api.ImportPart,
) (out api.ImportOutcomes, err error) {
	out.Organization, err = draft.ApplyRow(func(row *api.ImportOutcome) error {
		return s.importOrganization(ctx, call, &in.Organization, in.TrustNames, row)
	})
	if call.Organization = out.Organization.ID; err != nil || call.Organization == "" {
		return out, err
	}
	out.Connections = make([]api.ImportOutcome, len(in.Connections))
	for i := range in.Connections {
		out.Connections[i], err = draft.ApplyRow(func(row *api.ImportOutcome) error {
			return s.importConnection(ctx, call, in.Connections[i], row)
		})
		if err != nil {
			return out, err
		}
	}
	part := importer.Part{
		Draft:        draft,
		Organization: directory.OrganizationID(call.Organization),
		Resources:    s.deps.Resources,
		NewID:        s.deps.NewID,
	}
	if err := part.Import(ctx, in, &out); err != nil || in.SCIM == nil {
		return out, err
	}
	endpoint, err := draft.ApplyRow(func(row *api.ImportOutcome) error { return s.importSCIMEndpoint(ctx, call, in.SCIM, row) })
	out.SCIM = &endpoint
	return out, err
}

// importOrganization finds or creates the organization that the import specifies.
func (s *Service) importOrganization(
	ctx context.Context, call api.Call, in *api.ImportOrganization, trustNames bool, row *api.ImportOutcome,
) error {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	if err := directory.ValidateReferenceID(in.ReferenceID); err != nil {
		return err
	}
	switch found, by, err := importer.FindOrganization(view, in); {
	case err != nil:
		return err
	case found != nil:
		row.ID, call.Organization, row.Match = string(found.ID), string(found.ID), &api.ImportMatch{Slug: found.Slug, By: by}
		if moving := view.LatestMove(found.ID).CheckWritable(); moving != nil {
			return moving
		}
		if err := importer.CheckMatch(found, in, by, trustNames); err != nil {
			return err
		}
		if in.ReferenceID == "" || found.ReferenceID != "" {
			return nil
		}
		next := *found
		next.ReferenceID = in.ReferenceID
		return s.putOrganization(ctx, call, &next)
	case in.New == nil:
		return directory.Errorf(directory.KindNotFound, "", "organization not found")
	}
	created, err := s.createOrganization(ctx, call, api.NewOrganization{
		Slug: in.New.Slug,
		OrganizationFields: api.OrganizationFields{
			Name:        in.New.Name,
			Domains:     dropPublicEmailDomains(in.New.Domains, row),
			Suspended:   in.New.Suspended,
			ReferenceID: in.ReferenceID,
		},
	})
	row.Outcome, row.ID = api.ImportCreated, created.ID
	return err
}

// dropPublicEmailDomains filters out the domains of public email services, because imported domains are treated as
// verified. For each dropped domain, it adds a note to the import outcome.
func dropPublicEmailDomains(domains []string, row *api.ImportOutcome) []string {
	return slices.DeleteFunc(slices.Clone(domains), func(domain string) bool {
		own, _ := publicsuffix.EffectiveTLDPlusOne(input.FoldDomain(domain))
		public := connection.IsPublicEmailDomain(own)
		if public {
			row.Notes = append(row.Notes, api.ImportSkippedDomain+domain+": it belongs to a public email service")
		}
		return public
	})
}

func (s *Service) putOrganization(ctx context.Context, call api.Call, next *directory.Organization) error {
	_, err := s.Propose(ctx, call, &command.UpdateOrganization{
		ExpectVersion: next.Version, OrganizationFields: command.OrganizationFields(next.OrganizationFields),
	})
	return err
}

// never is a time in the distant future, used for records that do not expire.
const never directory.Time = 1 << 62

// importSCIMEndpoint imports a SCIM endpoint. The endpoint is activated even if single sign-on is not set up yet,
// because the IdP is already using it. The token is imported last, because the endpoint starts accepting requests as
// soon as it has a token.
func (s *Service) importSCIMEndpoint(ctx context.Context, call api.Call, in *api.ImportSCIM, row *api.ImportOutcome) error {
	o, err := s.findOrganizationWithSCIM(ctx, call)
	if err != nil {
		return err
	}
	if next := *o.Record(); next.SCIM != directory.SCIMActive {
		next.SCIM = directory.SCIMActive
		if err := s.putOrganization(ctx, call, &next); err != nil {
			return err
		}
	}
	if in.Path != "" && in.Path != o.SCIMPath() {
		if _, err := s.Propose(ctx, call, &command.PutSCIMPath{Path: in.Path}); err != nil {
			return err
		}
	}
	if in.TokenSHA256 == "" {
		return nil
	}
	hash, err := hex.DecodeString(in.TokenSHA256)
	if err != nil || len(hash) != len(directory.Hash{}) {
		return directory.Errorf(directory.KindInvalid, "token_sha256", "token_sha256 must be 64 hex digits")
	}
	for token := range o.TokensOf(directory.TokenBearer, "") {
		if token.Hash == directory.Hash(hash) {
			row.ID = string(token.ID)
			return nil
		}
	}
	if err := s.checkKnowsRevokedTokens(ctx, o.Record().ID); err != nil {
		return err
	}
	row.Outcome, row.ID = api.ImportCreated, s.deps.NewID()
	_, err = s.Propose(ctx, call, &command.CreateToken{
		Tokens: []command.NewToken{{ID: directory.TokenID(row.ID), Hash: directory.Hash(hash), Name: importer.TokenName}},
		// An organization can import a token only once, so that a later import cannot bring back a revoked token.
		Consume: sha256.Sum256(append([]byte("imported token\x00"+call.Organization), hash...)), ConsumeExpiry: never,
		Era: state.LookupEra(ctx, s.Viewer),
	})
	switch directory.KindOf(err) {
	case directory.KindReplayed:
		return directory.Errorf(directory.KindConflict, "token_sha256",
			"this token was imported earlier and has since been revoked. Retry the import without the token, then run 'domicile token create' and give the new token to the identity provider")
	case directory.KindConflict:
		if conflict, _ := errors.AsType[*directory.Error](err); conflict.Field == "token" {
			return directory.Errorf(directory.KindConflict, "token_sha256",
				"another organization already uses this token; each organization needs its own token")
		}
	}
	return err
}

// checkKnowsRevokedTokens rejects an organization that has moved here, because only its earlier cluster remembers which tokens
// it has imported.
func (s *Service) checkKnowsRevokedTokens(ctx context.Context, id directory.OrganizationID) error {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	// The tombstone expires, and a canceled move deletes the record of the previous one.
	if view.Tombstone(id).Arrived != 0 || view.LatestMove(id).State == directory.MoveArrived {
		return directory.Errorf(directory.KindConflict, "token_sha256",
			"the organization has moved to this cluster, which cannot tell whether this token was revoked before. Retry the import without the token, then run 'domicile token create' and give the new token to the identity provider")
	}
	return nil
}
