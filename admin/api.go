package admin

import (
	"cmp"
	"context"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/service/ledger"
)

// describeAPI converts an API to the form in which it is returned, which omits the secret.
func (s *Service) describeAPI(a *directory.API) api.API {
	return api.API{
		ID:         string(a.ID),
		Identifier: a.Identifier,
		APIFields: api.APIFields{
			Name:          a.Name,
			Scopes:        a.Scopes,
			Applications:  convertIDs[string](a.Applications),
			DefaultFor:    convertIDs[string](a.DefaultFor),
			MachineScopes: a.MachineScopes,
			Lifetime:      int64(time.Duration(a.TokenLifetime()) * time.Microsecond / time.Second),
			Algorithm:     a.SigningKeyUse().Algorithm(),

			DefaultScopes:     a.DefaultScopes,
			AssertionLifetime: int64(time.Duration(a.AssertionLifetime) * time.Microsecond / time.Second),
		},
		Rotating:    a.IsRotating(),
		CreatorLeft: a.Authors.IsRevoked(),
		Issuer:      s.deps.Region.Issuer(),
		Created:     a.Created.UTC(),
		Modified:    a.Modified.UTC(),
	}
}

// toStoredAPIFields converts requested fields to those that the ledger stores and validates.
func toStoredAPIFields(in *api.APIFields) (directory.APIFields, error) {
	return directory.APIFields{
		Name:          in.Name,
		Scopes:        in.Scopes,
		Applications:  convertIDs[directory.ApplicationID](in.Applications),
		DefaultFor:    convertIDs[directory.ApplicationID](in.DefaultFor),
		MachineScopes: in.MachineScopes,
		Lifetime:      directory.Time((time.Duration(in.Lifetime) * time.Second).Microseconds()),
		Algorithm:     toStoredAlgorithm(in.Algorithm),

		DefaultScopes:     in.DefaultScopes,
		AssertionLifetime: directory.Time((time.Duration(in.AssertionLifetime) * time.Second).Microseconds()),
	}, directory.ValidateText("name", in.Name)
}

// createAPI registers one of the operator's APIs in the region. The secret is returned only once. The error is
// KindConflict if the identifier is in use, and KindTooLarge if the region has too many APIs.
func (s *Service) createAPI(ctx context.Context, call api.Call, in api.NewAPI) (api.CreatedAPI, error) {
	fields, err := toStoredAPIFields(&in.APIFields)
	if err != nil {
		return api.CreatedAPI{}, err
	}
	secret, hash := s.mintAPISecret()
	created, err := s.putAPI(ctx, call, directory.API{
		ID: directory.APIID(s.deps.NewID()), Identifier: in.Identifier, APIFields: fields, SecretHash: hash,
	})
	return api.CreatedAPI{API: created, Secret: api.Secret(secret.Reveal())}, err
}

func (s *Service) getAPI(ctx context.Context, call api.Call, _ api.None) (api.API, error) {
	a, err := s.findAPI(ctx, call)
	if err != nil {
		return api.API{}, err
	}
	return s.describeAPI(a), nil
}

func (s *Service) findAPI(ctx context.Context, call api.Call) (*directory.API, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	a, ok := view.API(directory.APIID(call.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "API %q not found", call.ID)
	}
	return a, nil
}

// listAPIs returns the region's APIs, oldest first.
func (s *Service) listAPIs(ctx context.Context, _ api.Call, _ api.None) (api.APIs, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.APIs{}, err
	}
	return api.APIs{APIs: collections.Map(sortAPIs(view), s.describeAPI)}, nil
}

func sortAPIs(view *state.View) []*directory.API {
	return slices.SortedStableFunc(view.APIs(), func(a, b *directory.API) int { return cmp.Compare(a.Created, b.Created) })
}

func (s *Service) updateAPI(ctx context.Context, call api.Call, in api.Patch[api.APIFields]) (api.API, error) {
	return s.modifyAPI(ctx, call, func(a *directory.API) error {
		fields, err := ledger.ApplyPatch(in, s.describeAPI(a).APIFields)
		if err == nil {
			a.APIFields, err = toStoredAPIFields(&fields)
		}
		return err
	})
}

// rotateAPISecret generates a new secret for an API. The previous secret stays valid until finishAPIRotation is called.
func (s *Service) rotateAPISecret(ctx context.Context, call api.Call, _ api.None) (api.CreatedAPI, error) {
	secret, hash := s.mintAPISecret()
	rotated, err := s.modifyAPI(ctx, call, func(a *directory.API) error {
		if a.IsRotating() {
			return rotationInProgressError()
		}
		a.SecretHash, a.PreviousHash = hash, a.SecretHash
		return nil
	})
	return api.CreatedAPI{API: rotated, Secret: api.Secret(secret.Reveal())}, err
}

func (s *Service) finishAPIRotation(ctx context.Context, call api.Call, _ api.None) (api.API, error) {
	return s.modifyAPI(ctx, call, func(a *directory.API) error {
		a.PreviousHash = directory.Hash{}
		return nil
	})
}

func (s *Service) deleteAPI(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteAPI{ID: directory.APIID(call.ID)})
	return api.None{}, err
}

// modifyAPI applies a change to a copy of the API and stores the result. It retries on a version conflict.
func (s *Service) modifyAPI(ctx context.Context, call api.Call, change func(*directory.API) error) (out api.API, err error) {
	err = ledger.RetryIfStale(func() error {
		current, err := s.findAPI(ctx, call)
		if err != nil {
			return err
		}
		next := *current
		if err := change(&next); err != nil {
			return err
		}
		if next.HasSameSettings(current) { // A new version would end the opaque tokens of identity assertions.
			out = s.describeAPI(current)
			return state.AwaitAllNodes(ctx, s.deps.Viewer) // This may be a retry.
		}
		out, err = s.putAPI(ctx, call, next)
		return err
	})
	return out, err
}

// putAPI stores an API if a.Version is still current.
func (s *Service) putAPI(ctx context.Context, call api.Call, a directory.API) (api.API, error) {
	result, err := s.Propose(ctx, call, &command.PutAPI{
		ID: a.ID, ExpectVersion: a.Version, Identifier: a.Identifier, APIFields: a.APIFields,
		SecretHash: a.SecretHash, PreviousHash: a.PreviousHash,
	})
	a.Created, a.Modified = result.Created, result.Modified
	return s.describeAPI(&a), err
}

func (s *Service) mintAPISecret() (seal.Secret, directory.Hash) {
	return seal.MintToken("dom_" + s.deps.Region.ID + "_api_")
}
