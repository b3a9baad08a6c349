package admin

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	"domicile/admin/connection"
	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
)

// Values of the scim_token_mode field.
const (
	tokenModeMany   = "many"
	tokenModeSingle = "single"
)

// scimBaseURL returns an organization's SCIM base URL, or "" if SCIM is not active.
func (s *Service) scimBaseURL(org *directory.Organization) string {
	if org.SCIM != directory.SCIMActive {
		return ""
	}
	return s.deps.Region.SCIMBase(org.ID)
}

// toAPIOrganization converts an organization to its API form, including its sign-in and SCIM URLs.
func (s *Service) toAPIOrganization(org *directory.Organization) api.Organization {
	out := api.Organization{
		ID:                 string(org.ID),
		Slug:               org.Slug,
		OrganizationFields: toAPIOrganizationFields(org),
		SCIMBase:           s.scimBaseURL(org),
		SCIMNote:           org.SCIMNote,
		LoginURL:           s.deps.Region.LoginURL + "/" + org.Slug,
		Created:            org.Created.UTC(),
		Modified:           org.Modified.UTC(),
	}
	out.Principal, out.SignIn.SessionLifetime = org.PrincipalName(), toSeconds(org.SignIn.Lifetime())
	return out
}

func toAPIOrganizationFields(org *directory.Organization) api.OrganizationFields {
	fields := api.OrganizationFields{
		Profile:      string(org.Profile),
		SCIM:         org.SCIM.String(),
		TokenMode:    tokenModeMany,
		DeletePolicy: org.DeletePolicy.String(),
		Phone:        input.PhonePolicyToAPI(org.Phone),
		DeriveEmails: new(org.DeriveEmails),
		SignIn: api.SignInPolicy{
			SessionLifetime: toSeconds(org.SignIn.SessionLifetime),
			SessionIdle:     toSeconds(org.SignIn.SessionIdle),
			RequireSSO:      org.SignIn.RequireSSO,
		},
	}
	copyMatchingFields(&fields, &org.OrganizationFields)
	fields.AgentIdle, fields.AgentLifetime = toSeconds(org.AgentIdle), toSeconds(org.AgentLifetime)
	if org.SingleToken {
		fields.TokenMode = tokenModeSingle
	}
	if org.RootEmail != "" {
		fields.Root = &api.Root{Email: org.RootEmail}
	}
	return fields
}

// setOrganizationFields copies the requested fields to org. It replaces slices instead of modifying them, because they
// may be shared with a stored record.
func setOrganizationFields(org *directory.Organization, in *api.OrganizationFields) (err error) {
	copyMatchingFields(&org.OrganizationFields, in)
	org.Name, org.Domains = strings.TrimSpace(in.Name), collections.Map(in.Domains, input.FoldDomain)
	org.Profile = directory.SCIMProfile(cmp.Or(in.Profile, string(directory.ProfileInterop)))
	org.Principal = strings.TrimSpace(in.Principal)
	org.SingleToken = in.TokenMode == tokenModeSingle
	org.AgentIdle, org.AgentLifetime = fromSeconds(in.AgentIdle), fromSeconds(in.AgentLifetime)
	org.SignIn = directory.SignInPolicy{
		SessionLifetime: fromSeconds(in.SignIn.SessionLifetime),
		SessionIdle:     fromSeconds(in.SignIn.SessionIdle),
		RequireSSO:      in.SignIn.RequireSSO,
	}
	org.BreakGlass, org.Phone, org.RootEmail = collections.Map(in.BreakGlass,
		input.FoldEmail), input.PhonePolicyFromAPI(in.Phone), ""
	if in.Root != nil {
		org.RootEmail = input.FoldEmail(in.Root.Email)
	}
	if in.DeriveEmails != nil {
		org.DeriveEmails = *in.DeriveEmails
	}
	if in.SCIM != "" {
		if org.SCIM, err = directory.ParseProvisioningState(in.SCIM); err != nil {
			return err
		}
	}
	if in.DeletePolicy != "" {
		org.DeletePolicy, err = directory.ParseDeletePolicy(in.DeletePolicy)
	}
	return err
}

// copyMatchingFields copies the fields that have the same name and type in both structs. The caller must convert the
// other fields.
func copyMatchingFields[To, From any](to *To, from *From) {
	for field, value := range reflect.ValueOf(from).Elem().Fields() {
		if dst := reflect.ValueOf(to).Elem().FieldByName(field.Name); dst.CanSet() && dst.Type() == field.Type {
			dst.Set(value)
		}
	}
}

// toSeconds converts a ledger duration, in microseconds, to the seconds that the API uses. fromSeconds is its inverse.
func toSeconds(t directory.Time) int64 { return int64(t) / int64(time.Second/time.Microsecond) }

func fromSeconds(seconds int64) directory.Time {
	return directory.Time(seconds * int64(time.Second/time.Microsecond))
}

// createOrganization creates an organization, optionally with SCIM already active. The error is KindForbidden if the
// plan does not include a requested feature, and KindConflict if the slug or a domain belongs to another organization
// in the region.
func (s *Service) createOrganization(ctx context.Context, call api.Call, in api.NewOrganization) (api.Organization, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Organization{}, err
	}
	org := directory.Organization{ID: directory.OrganizationID(s.deps.NewID())}
	org.Slug = in.Slug
	org.DeriveEmails = true
	if err := setOrganizationFields(&org, &in.OrganizationFields); err != nil {
		return api.Organization{}, err
	}
	if err := checkAgentSettingsPermission(call, new(directory.Organization), &org); err != nil {
		return api.Organization{}, err
	}
	if err := initPlanAndSCIMState(view.Settings(), &org, in.SCIM != ""); err != nil {
		return api.Organization{}, err
	}
	if err := validateOrganization(&org); err != nil {
		return api.Organization{}, err
	}
	if err := validateForbiddenApplications(view, nil, org.ForbiddenApplications); err != nil {
		return api.Organization{}, err
	}
	if err := directory.ValidateBreakGlass(org.BreakGlass, org.Domains); err != nil {
		return api.Organization{}, err
	}
	call.Organization = string(org.ID)
	result, err := s.Propose(ctx, call, &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields(org.OrganizationFields),
	})
	if err != nil {
		return api.Organization{}, err
	}
	org.Created, org.Modified = result.Created, result.Modified
	return s.toAPIOrganization(&org), nil
}

func (s *Service) getOrganization(ctx context.Context, call api.Call, _ api.None) (api.Organization, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Organization{}, err
	}
	out := s.toAPIOrganization(o.Record())
	out.SCIMPath = o.SCIMPath()
	return out, nil
}

// updateOrganization applies a patch to an organization. Owners can change only some of the fields.
//
// It returns the same errors as createOrganization. In addition, the error is KindConflict if the requested SCIM state
// transition is not allowed (see directory.ProvisioningState.May), or if single sign-on must be set up first.
func (s *Service) updateOrganization(
	ctx context.Context, call api.Call, in api.Patch[api.OrganizationChange],
) (api.Organization, error) {
	if err := checkOperatorOnlyFields(call.Authority, in.FieldNames()); err != nil {
		return api.Organization{}, err
	}
	var org directory.Organization
	err := s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
		org = *o.Record()
		wasRequired := org.SignIn.RequireSSO
		patched, err := ledger.ApplyPatch(in, api.OrganizationChange{OrganizationFields: toAPIOrganizationFields(&org)})
		if err != nil {
			return err
		}
		if err := setOrganizationFields(&org, &patched.OrganizationFields); err != nil {
			return err
		}
		if err := checkAgentSettingsPermission(call, o.Record(), &org); err != nil {
			return err
		}
		if err := validateProvisioningChange(view.Settings(), o, &org); err != nil {
			return err
		}
		if err := validateOrganization(&org); err != nil {
			return err
		}
		if err := cmp.Or(validateWithheldAttributes(o, org.Withheld),
			validateForbiddenApplications(view, o.Record().ForbiddenApplications, org.ForbiddenApplications)); err != nil {
			return err
		}
		if slices.Contains(in.FieldNames(), "break_glass") {
			// Validate the break-glass addresses only if the patch sets them. Existing addresses stay valid even after
			// their domain is removed.
			if err := directory.ValidateBreakGlass(org.BreakGlass, org.Domains); err != nil {
				return err
			}
		}
		startsRequiringSSO := org.SignIn.RequireSSO && !wasRequired
		if startsRequiringSSO && call.Authority != api.Operator && o.HasEnabledConnection() && connection.LastSignInTime(o) == 0 {
			return directory.Errorf(directory.KindConflict, "sign_in.require_sso",
				"to prevent a lockout, at least one user must sign in through the identity provider before you can require single sign-on")
		}
		result, err := s.Propose(ctx, call, &command.UpdateOrganization{
			ExpectVersion: org.Version, OrganizationFields: command.OrganizationFields(org.OrganizationFields),
		})
		if err != nil {
			return err
		}
		org.Modified = result.Modified
		return s.endSessionsForRemovedEmails(ctx, call, o, &org)
	})
	if err != nil {
		return api.Organization{}, err
	}
	return s.toAPIOrganization(&org), nil
}

// checkOperatorOnlyFields returns an error if a caller other than the operator tries to change an operator-only field.
func checkOperatorOnlyFields(authority api.Authority, names []string) error {
	fields := api.FieldsOf(reflect.TypeFor[api.OrganizationFields](), nil)
	for _, name := range names {
		forOwners := slices.ContainsFunc(fields, func(f api.Field) bool {
			return f.Path == name && f.Tag.Get("may") == "owner"
		})
		if authority != api.Operator && !forOwners {
			return directory.Errorf(directory.KindForbidden, name, "only the service operator can change %s", name)
		}
	}
	return nil
}

// endSessionsForRemovedEmails ends root and break-glass sessions whose email address is no longer configured. In the
// ledger, both kinds of session belong to the root user.
func (s *Service) endSessionsForRemovedEmails(
	ctx context.Context, call api.Call, o *state.Organization, next *directory.Organization,
) error {
	root, ok := o.RootUser()
	if !ok {
		return nil
	}
	for session := range o.SessionsOf(root.Number) {
		removed := session.Kind == directory.SessionBreakGlass &&
			next.AccountKind(session.Email) != directory.AccountBreakGlass ||
			session.Kind == directory.SessionLocal && root.Email() != next.RootEmail
		if !removed {
			continue
		}
		if _, err := s.Propose(ctx, call, &command.EndSessions{ID: session.ID, Cause: "address changed"}); err != nil {
			return err
		}
	}
	return nil
}

// deleteOrganization saves a copy of an organization, and then deletes the organization and all its data.
func (s *Service) deleteOrganization(ctx context.Context, call api.Call, in api.OrganizationDeletion) (api.None, error) {
	return api.None{}, s.recovery.Delete(ctx, call, in)
}

// maxPrincipalLength is the maximum length of an organization's SCIM principal name, in bytes.
const maxPrincipalLength = 100

// maxEmailLength is the maximum length of an email address, in bytes (RFC 5321 §4.5.3.1.3, without the angle brackets).
const maxEmailLength = 254

func validateOrganization(org *directory.Organization) error {
	if len(org.RootEmail) > maxEmailLength {
		return directory.Errorf(directory.KindInvalid, "root.email", "an email address must be at most %d characters",
			maxEmailLength)
	}
	if err := directory.ValidateText("name", org.Name); err != nil {
		return err
	}
	if err := directory.ValidateText("scim_principal", org.Principal); err != nil {
		return err
	}
	if len(org.Principal) > maxPrincipalLength {
		return directory.Errorf(directory.KindInvalid, "scim_principal", "%s must be at most %d characters",
			"scim_principal", maxPrincipalLength)
	}
	return org.Validate()
}

// validateForbiddenApplications accepts a new ID only if it belongs to an application for agents. An unknown ID would silently forbid
// nothing, and that of another application would keep all users out of it.
func validateForbiddenApplications(view *state.View, current, next []string) error {
	for _, id := range next {
		switch application, exists := view.Application(directory.ApplicationID(id)); {
		case slices.Contains(current, id):
		case !exists:
			return directory.Errorf(directory.KindInvalid, "forbidden_applications", "application %q not found", id)
		case !application.AgentGrants:
			return directory.Errorf(directory.KindInvalid, "forbidden_applications",
				"application %q is not for agents, so it cannot be forbidden", id)
		}
	}
	return nil
}

// disableSSORequirement turns off an organization's single sign-on requirement, so that invited users can sign in without
// the identity provider.
func (s *Service) disableSSORequirement(ctx context.Context, call api.Call, _ api.None) (api.Organization, error) {
	call.Authority = api.Owner // a break-glass account acts as an owner for this one change
	return s.patchOrganization(ctx, call, `{"sign_in":{"require_sso":false}}`)
}

func (s *Service) patchOrganization(ctx context.Context, call api.Call, document string) (api.Organization, error) {
	var patch api.Patch[api.OrganizationChange]
	if err := patch.UnmarshalJSON([]byte(document)); err != nil {
		return api.Organization{}, err
	}
	return s.updateOrganization(ctx, call, patch)
}

// patchOrganizationInLedger is like patchOrganization, but changes the given ledger, such as the temporary copy that a
// preview uses.
func (s *Service) patchOrganizationInLedger(
	ctx context.Context, l ledger.Ledger, call api.Call, document string,
) (api.Organization, error) {
	other, err := s.withLedger(l)
	if err != nil {
		return api.Organization{}, err
	}
	return other.patchOrganization(ctx, call, document)
}
