package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"domicile/admin/disclosure"
	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/seal"
)

// toAPIApplication returns everything but the secret.
func (s *Service) toAPIApplication(a *directory.Application) api.Application {
	fields := api.ApplicationFields(a.ApplicationFields)
	fields.Algorithm = a.KeyUse().Algorithm()
	return api.Application{
		ID: string(a.ID), ApplicationFields: fields, Public: a.IsPublic(), Rotating: a.IsRotating(), Issuer: s.deps.Region.URL + directory.PathIssuer,
		Created: a.Created.UTC(), Modified: a.Modified.UTC(),
	}
}

// setApplicationFields gives an application the chosen fields, if it can have them.
func setApplicationFields(call api.Call, a *directory.Application, in *api.ApplicationFields) error {
	if err := disclosure.CheckList(call, in.Attributes, a.Attributes); err != nil {
		return err
	}
	a.ApplicationFields = directory.ApplicationFields(*in)
	a.Name, a.Description = strings.TrimSpace(a.Name), strings.TrimSpace(a.Description)
	if a.Algorithm == directory.AlgorithmEC {
		a.Algorithm = "" // as older releases write it
	}
	return cmp.Or(directory.ValidateText("name", a.Name), directory.ValidateText("description", a.Description), a.Validate())
}

// createApplication registers one of the SaaS company's own applications in the region. Its secret is given here and never
// again; a public one has none. Errors: KindInvalid with the field; KindTooLarge when there are too many.
func (s *Service) createApplication(ctx context.Context, call api.Call, in api.NewApplication) (api.CreatedApplication, error) {
	a := &directory.Application{ID: directory.ApplicationID(s.deps.NewID())}
	var secret seal.Secret
	if !in.Public {
		secret, a.SecretHash = s.mintApplicationSecret()
	}
	if err := setApplicationFields(call, a, &in.ApplicationFields); err != nil {
		return api.CreatedApplication{}, err
	}
	if err := s.putApplication(ctx, call, a); err != nil {
		return api.CreatedApplication{}, err
	}
	return api.CreatedApplication{Application: s.toAPIApplication(a), Secret: api.Secret(secret.Reveal())}, nil
}

// getApplication finds an application. Errors: KindNotFound.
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
		return nil, directory.Errorf(directory.KindNotFound, "", "there is no application %q", call.ID)
	}
	return a, nil
}

// listApplications returns the region's applications, oldest first.
func (s *Service) listApplications(ctx context.Context, _ api.Call, _ api.None) (api.Applications, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Applications{}, err
	}
	all := slices.SortedStableFunc(view.Applications(), func(a, b *directory.Application) int { return cmp.Compare(a.Created, b.Created) })
	return api.Applications{Applications: collections.Map(all, s.toAPIApplication)}, nil
}

// updateApplication changes the named fields of an application; its secret stays. Errors: KindInvalid with the field,
// KindNotFound.
func (s *Service) updateApplication(ctx context.Context, call api.Call, in api.Patch[api.ApplicationFields]) (api.Application, error) {
	return s.changeApplication(ctx, call, func(a *directory.Application) error {
		fields, err := ledger.ApplyPatch(in, api.ApplicationFields(a.ApplicationFields))
		if err != nil {
			return err
		}
		return setApplicationFields(call, a, &fields)
	})
}

// rotateApplicationSecret gives an application a new secret, this once. The one before stays good until finishApplicationRotation.
// Errors: KindNotFound; KindConflict for a public application, and while a rotation is under way.
func (s *Service) rotateApplicationSecret(ctx context.Context, call api.Call, _ api.None) (api.CreatedApplication, error) {
	secret, hash := s.mintApplicationSecret()
	a, err := s.changeApplication(ctx, call, func(a *directory.Application) error {
		switch {
		case a.IsPublic():
			return directory.Errorf(directory.KindConflict, "", "a public application has no secret")
		case a.IsRotating():
			return directory.Errorf(directory.KindConflict, "", "the last rotation of this secret is not finished")
		}
		a.SecretHash, a.PreviousHash = hash, a.SecretHash
		return nil
	})
	return api.CreatedApplication{Application: a, Secret: api.Secret(secret.Reveal())}, err
}

// finishApplicationRotation ends the overlap: the secret before is refused as soon as this applies. Where no rotation is under way
// it changes nothing. Errors: KindNotFound.
func (s *Service) finishApplicationRotation(ctx context.Context, call api.Call, _ api.None) (api.Application, error) {
	return s.changeApplication(ctx, call, func(a *directory.Application) error {
		a.PreviousHash = directory.Hash{}
		return nil
	})
}

// deleteApplication removes an application: nobody signs in to it any more, and its tokens are refused. Errors: KindNotFound.
func (s *Service) deleteApplication(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.DeleteApplication{ID: directory.ApplicationID(call.ID)})
	return api.None{}, err
}

// changeApplication changes a copy of the present record, again while others are faster.
func (s *Service) changeApplication(ctx context.Context, call api.Call, change func(*directory.Application) error) (api.Application, error) {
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

// putApplication writes an application over the version that it has.
func (s *Service) putApplication(ctx context.Context, call api.Call, a *directory.Application) error {
	result, err := s.Propose(ctx, call, &command.PutApplication{
		ID: a.ID, ExpectVersion: a.Version, SecretHash: a.SecretHash, PreviousHash: a.PreviousHash, ApplicationFields: a.ApplicationFields,
	})
	a.Created, a.Modified, a.Version = result.Created, result.Modified, result.Version
	return err
}

func (s *Service) mintApplicationSecret() (seal.Secret, directory.Hash) {
	return seal.MintToken("dom_" + s.deps.Region.ID + "_app_")
}
