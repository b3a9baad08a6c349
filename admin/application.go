package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
	"domicile/service/disclosure"
	"domicile/service/ledger"
)

// toAPIApplication converts an application to its API form, which omits the secret.
func (s *Service) toAPIApplication(a *directory.Application) api.Application {
	fields := api.ApplicationFields(a.ApplicationFields)
	fields.Algorithm = a.SigningKeyUse().Algorithm()
	return api.Application{
		ID:                string(a.ID),
		ApplicationFields: fields,
		Public:            a.IsPublic(),
		Rotating:          a.IsRotating(),
		CreatorLeft:       a.Authors.IsRevoked(),
		Issuer:            s.deps.Region.Issuer(),
		Created:           a.Created.UTC(),
		Modified:          a.Modified.UTC(),
	}
}

// setApplicationFields copies the requested fields to an application and validates them.
func (s *Service) setApplicationFields(
	ctx context.Context, call api.Call, a *directory.Application, in *api.ApplicationFields,
) error {
	attributesErr := disclosure.ValidateAttributeListChange(call, in.Attributes, a.Attributes)
	organizations, organizationsErr := s.resolveApplicationOrganizations(ctx, in.Organizations, a.Organizations)
	a.ApplicationFields = directory.ApplicationFields(*in)
	a.Organizations = organizations
	a.Name, a.Description = strings.TrimSpace(a.Name), strings.TrimSpace(a.Description)
	a.Algorithm = toStoredAlgorithm(a.Algorithm)
	return directory.JoinErrors(attributesErr, organizationsErr,
		directory.ValidateText("name", a.Name), directory.ValidateText("description", a.Description), a.Validate())
}

// toStoredAlgorithm returns a signing algorithm as the ledger stores it. The EC algorithm is an empty string.
func toStoredAlgorithm(algorithm string) string {
	if algorithm == directory.AlgorithmEC {
		return ""
	}
	return algorithm
}

// resolveApplicationOrganizations converts IDs and slugs to a list of unique IDs. It keeps an ID that is already in the
// current list even if that organization has been deleted or moved, because the organization may return.
func (s *Service) resolveApplicationOrganizations(ctx context.Context, names, current []string) (ids []string, err error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		id := directory.OrganizationID(name)
		if !slices.Contains(current, name) {
			if id, err = resolveOrganizationID(view, name); err != nil {
				return nil, err
			}
		}
		if !slices.Contains(ids, string(id)) {
			ids = append(ids, string(id))
		}
	}
	return ids, nil
}

// createApplication registers one of the operator's applications in the region. The client secret is returned only
// once. Public applications have no secret. The error is KindTooLarge if the region has too many applications.
func (s *Service) createApplication(ctx context.Context, call api.Call, in api.NewApplication) (api.CreatedApplication, error) {
	a := &directory.Application{ID: directory.ApplicationID(s.deps.NewID())}
	var secret seal.Secret
	if !in.Public {
		secret, a.SecretHash = s.mintApplicationSecret()
	}
	if err := s.setApplicationFields(ctx, call, a, &in.ApplicationFields); err != nil {
		return api.CreatedApplication{}, err
	}
	if err := s.putApplication(ctx, call, a); err != nil {
		return api.CreatedApplication{}, err
	}
	return api.CreatedApplication{Application: s.toAPIApplication(a), Secret: api.Secret(secret.Reveal())}, nil
}

func (s *Service) getApplication(ctx context.Context, call api.Call, _ api.None) (api.Application, error) {
	a, err := s.findApplication(ctx, call)
	if err != nil {
		return api.Application{}, err
	}
	return s.toAPIApplication(a), nil
}

func (s *Service) findApplication(ctx context.Context, call api.Call) (*directory.Application, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	a, ok := view.Application(directory.ApplicationID(call.ID))
	if !ok {
		return nil, directory.Errorf(directory.KindNotFound, "", "application %q not found", call.ID)
	}
	return a, nil
}

// listApplications returns the region's applications, oldest first.
func (s *Service) listApplications(ctx context.Context, _ api.Call, _ api.None) (api.Applications, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Applications{}, err
	}
	all := slices.SortedStableFunc(view.Applications(), func(a, b *directory.Application) int {
		return cmp.Compare(a.Created, b.Created)
	})
	return api.Applications{Applications: collections.Map(all, s.toAPIApplication)}, nil
}

// updateApplication applies a patch to an application. It does not change the secret.
func (s *Service) updateApplication(
	ctx context.Context, call api.Call, in api.Patch[api.ApplicationFields],
) (api.Application, error) {
	return s.modifyApplicationWithRetry(ctx, call, func(a *directory.Application) error {
		fields, err := ledger.ApplyPatch(in, api.ApplicationFields(a.ApplicationFields))
		if err != nil {
			return err
		}
		return s.setApplicationFields(ctx, call, a, &fields)
	})
}

// rotateApplicationSecret generates a new secret for an application. The secret is returned only once. The previous
// secret stays valid until finishApplicationRotation is called. The error is KindConflict if the application is public
// or a rotation is already in progress.
func (s *Service) rotateApplicationSecret(ctx context.Context, call api.Call, _ api.None) (api.CreatedApplication, error) {
	secret, hash := s.mintApplicationSecret()
	a, err := s.modifyApplicationWithRetry(ctx, call, func(a *directory.Application) error {
		switch {
		case a.IsPublic():
			return directory.Errorf(directory.KindConflict, "", "a public application has no secret")
		case a.IsRotating():
			return rotationInProgressError()
		}
		a.SecretHash, a.PreviousHash = hash, a.SecretHash
		return nil
	})
	return api.CreatedApplication{Application: a, Secret: api.Secret(secret.Reveal())}, err
}

// finishApplicationRotation invalidates the previous secret. It has no effect if no rotation is in progress.
func (s *Service) finishApplicationRotation(ctx context.Context, call api.Call, _ api.None) (api.Application, error) {
	return s.modifyApplicationWithRetry(ctx, call, func(a *directory.Application) error {
		a.PreviousHash = directory.Hash{}
		return nil
	})
}

// deleteApplication deletes an application. Users can no longer sign in to it, and its tokens are rejected.
func (s *Service) deleteApplication(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteApplication{ID: directory.ApplicationID(call.ID)})
	return api.None{}, err
}

// modifyApplicationWithRetry applies a change to a copy of the application and stores the result. It retries on a version
// conflict.
func (s *Service) modifyApplicationWithRetry(
	ctx context.Context, call api.Call, change func(*directory.Application) error,
) (api.Application, error) {
	var next directory.Application
	err := ledger.RetryIfStale(func() error {
		current, err := s.findApplication(ctx, call)
		if err != nil {
			return err
		}
		next = *current
		if err := change(&next); err != nil {
			return err
		}
		return s.putApplication(ctx, call, &next)
	})
	if err != nil {
		return api.Application{}, err
	}
	return s.toAPIApplication(&next), nil
}

// putApplication stores an application if a.Version is still current. It then updates the application's version and
// timestamps in place.
func (s *Service) putApplication(ctx context.Context, call api.Call, a *directory.Application) error {
	result, err := s.Propose(ctx, call, &command.PutApplication{
		ID:                a.ID,
		ExpectVersion:     a.Version,
		SecretHash:        a.SecretHash,
		PreviousHash:      a.PreviousHash,
		ApplicationFields: a.ApplicationFields,
	})
	a.Created = result.Created
	a.Modified = result.Modified
	a.Version = result.Version
	return err
}

func (s *Service) mintApplicationSecret() (seal.Secret, directory.Hash) {
	return seal.MintToken("dom_" + s.deps.Region.ID + "_app_")
}

func rotationInProgressError() error {
	return directory.Errorf(directory.KindConflict, "",
		"a secret rotation is already in progress; finish the current rotation first")
}
