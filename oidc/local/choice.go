package local

import (
	"context"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// ChoiceCookie is the name of the cookie in SignInResult.Choice, without the __Host- prefix. The cookie can open a session, so
// the caller must delete it whenever the browser signs in or out.
const ChoiceCookie = "domicile_choice"

const (
	// choiceGrace is how long users can choose an organization after their code has expired, so that a code that is entered
	// at the last moment is still useful. It must be less than clockSkewMargin, because the ledger must remember a used
	// challenge for as long as any cookie with its ID is valid.
	choiceGrace = 2 * time.Minute
	// maxChoices is the maximum length of the list. Users reach their other organizations by naming them.
	maxChoices = 50
)

// OrganizationChoices lists the organizations of a user who has verified their email address.
type OrganizationChoices struct {
	Email         string
	Organizations []OrganizationChoice
	Truncated     bool // the user has more organizations than are listed
}

// OrganizationChoice is an organization that has invited the user.
type OrganizationChoice struct {
	ID          directory.OrganizationID
	Name        string
	Slug        string
	Pending     bool // the user has not accepted the invitation yet
	Suspended   bool // the user cannot sign in, because the organization is suspended
	RequiresSSO bool // the user must sign in through the organization's identity provider
	Excluded    bool // the application that requested the sign-in is limited to other organizations
}

// offerChoice continues a sign-in whose code is valid for all of the user's organizations. It returns a cookie that proves
// the email address. If only one organization is left, it opens the session instead.
//
// The cookie keeps the challenge's ID, so one code opens at most one session, however often it is entered.
func (s *Service) offerChoice(ctx context.Context, view *state.View, c *challenge, browser *Browser) (*SignInResult, *Refusal) {
	switch memberships := withoutExpired(findMemberships(view, c.Email, s.now())); len(memberships) {
	case 0:
		return nil, newRefusal(ReasonNotAllowed, nil)
	case 1:
		c.Organization = memberships[0].organization.ID
		return s.openSessionWithCode(ctx, view, c, browser)
	}
	if view.IsTransactionUsed(c.hash()) {
		return nil, newRefusal(ReasonReplayed, nil)
	}
	cookie, refusal := s.sealChallenge(purposeChoice, &challenge{
		Format: challengeFormat, ID: c.ID, Expires: c.Expires + int64(choiceGrace.Seconds()), Era: c.Era, Email: c.Email,
	})
	if refusal != nil {
		return nil, refusal
	}
	cookie.MaxAge += choiceGrace
	return &SignInResult{Choice: &cookie}, nil
}

// ListOrganizations returns the organizations to choose from. The browser must have the cookie in SignInResult.Choice. The
// ID is that of the application that requested the sign-in, if any. Any error is a *Refusal.
func (s *Service) ListOrganizations(
	ctx context.Context, browser Browser, id directory.ApplicationID,
) (OrganizationChoices, error) {
	c, view, refusal := s.openChoice(ctx, &browser)
	if refusal != nil {
		return OrganizationChoices{}, s.logRefusal(ctx, "organization", refusal)
	}
	memberships := withoutExpired(findMemberships(view, c.Email, s.now()))
	application, requested := view.Application(id)
	choices := OrganizationChoices{Email: c.Email, Truncated: len(memberships) > maxChoices}
	for _, m := range memberships[:min(len(memberships), maxChoices)] {
		choices.Organizations = append(choices.Organizations, OrganizationChoice{
			ID: m.organization.ID, Name: m.organization.Name, Slug: m.organization.Slug,
			Pending: m.invitation != nil, Suspended: m.lockedOut, RequiresSSO: m.requiresSSO(),
			Excluded: requested && !application.AllowsOrganization(m.organization.ID),
		})
	}
	return choices, nil
}

// ChooseOrganization opens a session in the chosen organization, under the same rules as a code for that organization. The
// browser must have the cookie in SignInResult.Choice. After a refusal, the user can choose again. Any error is a *Refusal.
func (s *Service) ChooseOrganization(ctx context.Context, browser Browser, id directory.OrganizationID) (SignInResult, error) {
	result, refusal := s.chooseOrganization(ctx, &browser, id)
	if err := s.recordStep(ctx, "organization", outcomeOK, refusal); err != nil {
		return SignInResult{}, err
	}
	return *result, nil
}

func (s *Service) chooseOrganization(
	ctx context.Context, browser *Browser, id directory.OrganizationID,
) (*SignInResult, *Refusal) {
	c, view, refusal := s.openChoice(ctx, browser)
	if refusal != nil {
		return nil, refusal
	}
	c.Organization = id
	result, refusal := s.openSessionWithCode(ctx, view, c, browser)
	if refusal != nil {
		s.recordFailure(ctx, id, c.Email, refusal, browser)
	}
	return result, refusal
}

// openChoice returns the challenge that proves the browser's email address, unless it has already opened a session.
func (s *Service) openChoice(ctx context.Context, browser *Browser) (*challenge, *state.View, *Refusal) {
	c, refusal := s.openChallenge(purposeChoice, browser)
	if refusal != nil {
		return nil, nil, refusal
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return nil, nil, refusal
	}
	if view.IsTransactionUsed(c.hash()) {
		return nil, nil, newRefusal(ReasonReplayed, nil)
	}
	return c, view, nil
}
