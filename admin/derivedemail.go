package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// maxDerivedEmailsListed limits the users that a preview lists. Its count includes all of them.
const maxDerivedEmailsListed = 1000

// previewDerivedEmails reverses the setting on a copy of the ledger, and compares the users' profiles.
func (s *Service) previewDerivedEmails(ctx context.Context, call api.Call, _ api.None) (api.DerivedEmailsPreview, error) {
	view, before, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.DerivedEmailsPreview{}, err
	}
	fields := command.OrganizationFields(before.Record().OrganizationFields)
	fields.DeriveEmails = !fields.DeriveEmails
	changed, err := s.Preview(view, call, &command.UpdateOrganization{OrganizationFields: fields})
	if err != nil {
		return api.DerivedEmailsPreview{}, err
	}
	after, _ := changed.Organization(before.Record().ID)
	out := api.DerivedEmailsPreview{DeriveEmails: fields.DeriveEmails, Changes: []api.DerivedEmailChange{}}
	for user := range before.UsersBySource(directory.SourceSCIM, 0) {
		from, to := toAPIDerivedEmail(before.ProfileOf(user)), toAPIDerivedEmail(after.ProfileOf(user))
		if from == to {
			continue
		}
		if out.Count++; out.Count <= maxDerivedEmailsListed {
			out.Changes = append(out.Changes, api.DerivedEmailChange{ID: string(user.ID), UserName: user.UserName, From: from, To: to})
		}
	}
	return out, nil
}

// CanDeriveEmails reports whether the setting is worth offering; see state.Organization.CanDeriveEmails. It may visit every user, so it
// is no part of the health report, which programs poll.
func (s *Service) CanDeriveEmails(ctx context.Context, call api.Call) (bool, error) {
	if _, err := s.Authorize(api.Do.PreviewDerivedEmails.Spec, call); err != nil {
		return false, err
	}
	o, err := s.Organization(ctx, call)
	return err == nil && o.CanDeriveEmails(), err
}

func toAPIDerivedEmail(profile state.Profile) api.DerivedEmail {
	return api.DerivedEmail{Email: profile.Email, Verified: profile.EmailVerified}
}
