package admin

import (
	"cmp"
	"context"
	"strings"
	"time"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/conflict"
)

// inviteUser creates a manually managed user. The user can sign in but is not visible to the organization's IdP. The
// error is KindConflict if the email address is already another user's userName.
func (s *Service) inviteUser(ctx context.Context, call api.Call, in api.NewUser) (api.User, error) {
	in.Email, in.DisplayName = strings.TrimSpace(in.Email), strings.TrimSpace(in.DisplayName)
	if err := validateInvitedUser(&in); err != nil {
		return api.User{}, err
	}
	fields := newInvitedUserFields(&in)
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.User{}, err
	}
	invitation, err := access.NewInvitation(o, call, &in)
	if err != nil {
		return api.User{}, err
	}
	if err := checkAddressNotBlocked(o, call, in.Email); err != nil {
		return api.User{}, err
	}
	if err := checkReferenceIDNotRemoved(view, o, &in); err != nil {
		return api.User{}, err
	}
	if err := s.checkInvitationReturnURL(ctx, in.ReturnURL); err != nil {
		return api.User{}, err
	}
	if err := s.CheckRoom(); err != nil {
		return api.User{}, err
	}
	id := directory.ResourceID(s.deps.NewID())
	result, err := s.ProposeWithSyncNote(ctx, call, directory.SyncPost, &command.CreateUser{
		ID: id, Source: directory.SourceInvited, UserFields: fields, Invitation: invitation,
	})
	if err != nil {
		return api.User{}, err
	}
	user := &directory.User{
		ID:          id,
		Source:      directory.SourceInvited,
		Active:      fields.Active,
		UserName:    fields.UserName,
		DisplayName: fields.DisplayName,
		Emails:      fields.Emails,
		Created:     result.Created,
		Modified:    result.Modified,
	}
	if after, err := s.Organization(ctx, call); err == nil { // The invitation has succeeded even if this read fails.
		if stored, ok := after.User(id); ok { // The ledger may have blocked the user, or left them unconfirmed.
			user.Active, user.Restrictions = stored.Active, stored.Restrictions
		}
	}
	out := s.toAPIUser(call, o, user)
	out.ReferenceID = in.ReferenceID
	out.Invitation = s.toAPIInvitation(o, fields.UserNameKey, &directory.Invitation{
		Sent: result.Created, Expires: invitation.Expires, ReturnURL: in.ReturnURL, NoEmail: in.NoEmail,
	})
	return out, nil
}

// checkReferenceIDNotRemoved keeps a product from undoing a removal by inviting everybody for whom
// it finds no user. The ledger decides about an ID that an existing user has.
func checkReferenceIDNotRemoved(view *state.View, o *state.Organization, in *api.NewUser) error {
	if in.ReferenceID == "" || in.Confirm {
		return nil
	}
	holder, isHeld := o.ResolveReferenceID(directory.ReferenceUser, in.ReferenceID)
	refusal := directory.Errorf(directory.KindConflict, "confirm",
		"the user with this reference ID was removed; confirm the invitation only if the person should have access again")
	switch {
	case isHeld && !o.HasUserOrTeam(directory.ReferenceUser, holder):
		return refusal.Because(conflict.UserRemoved.With(o.Record().ID, holder))
	case !isHeld && view.IsErasedIdentity(o.Record().ID, in.ReferenceID, ""):
		return refusal.Because(conflict.UserRemoved.Alone())
	}
	return nil
}

// checkInvitationReturnURL rejects a URL that does not belong to a registered application. Any administrator can invite
// users, and must not be able to make the sign-in page redirect to a site of their choice.
func (s *Service) checkInvitationReturnURL(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	if s.deps.IsAllowedReturnURL != nil {
		if ok, err := s.deps.IsAllowedReturnURL(ctx, address); ok || err != nil {
			return err
		}
	}
	return directory.Errorf(directory.KindInvalid, "return_url",
		"return_url must be a URL of a registered application, and must not contain a fragment")
}

func (s *Service) toAPIInvitation(o *state.Organization, email string, i *directory.Invitation) *api.Invitation {
	out := &api.Invitation{Sent: i.Sent.UTC(), Expires: i.Expires.UTCOrNil(), ReturnURL: i.ReturnURL, NoEmail: i.NoEmail}
	if s.deps.InvitationURL != nil {
		out.URL = s.deps.InvitationURL(o, email, i)
	}
	return out
}

// sendInvitation resends the email for a pending invitation. The error is KindInvalid if the new expiry is in the past,
// and KindForbidden if the invitation is for an owner. It is KindConflict if the invitation was already accepted or was
// sent very recently.
func (s *Service) sendInvitation(
	ctx context.Context, call api.Call, in api.InvitationAgain,
) (out api.UserWithGroups, err error) {
	id := directory.ResourceID(call.ID)
	err = s.ReadModifyWrite(ctx, call, func(_ *state.View, o *state.Organization) error {
		resend := &command.SendInvitation{ID: id}
		if in.Expires != nil {
			resend.Expires = directory.Time(in.Expires.UnixMicro())
		}
		invitation, open := o.Invitation(id)
		if open {
			resend.ExpectSent = invitation.Sent
		}
		if open && !invitation.NoEmail &&
			s.deps.Now().Before(time.UnixMicro(int64(resend.ExpectSent+directory.InvitationResendInterval))) {
			return directory.Errorf(directory.KindConflict, "",
				"the invitation was sent less than a minute ago; try again later")
		}
		_, err = s.Propose(ctx, call, resend)
		return err
	})
	if err != nil {
		return out, err
	}
	return s.getUser(ctx, call, api.None{})
}

func validateInvitedUser(in *api.NewUser) error {
	if err := validateEmail(in.Email); err != nil {
		return err
	}
	if len(in.DisplayName) > maxDisplayName {
		return directory.Errorf(directory.KindInvalid, "display_name", "%s must be at most %d characters",
			"display_name", maxDisplayName)
	}
	return directory.ValidateText("display_name", in.DisplayName)
}

func validateEmail(address string) error {
	if directory.EmailDomain(address) == "" || len(address) > maxEmailLength {
		return directory.Errorf(directory.KindInvalid, "email", "%q is not a valid email address",
			directory.Truncate(address, maxEmailLength))
	}
	return nil
}

const maxDisplayName = 200

// newInvitedUserFields returns an invited user's fields in SCIM format, so that the IdP can manage the user later.
func newInvitedUserFields(in *api.NewUser) command.UserFields {
	person := directory.Person{UserName: in.Email, DisplayName: in.DisplayName, Email: in.Email}
	key := directory.Fold(in.Email)
	return command.UserFields{
		Active: true, UserName: in.Email, UserNameKey: key, DisplayName: cmp.Or(in.DisplayName, in.Email),
		Emails: []string{key}, Attributes: person.Document(),
	}
}
