package admin

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/oidc/match"
	"domicile/service/paging"
)

// maxCheckedLinks limits the work for one page of suspect links. Each check runs the rules of a sign-in, and few links are suspect.
const maxCheckedLinks = 500

// listSuspectLinks returns a page of an organization's links that look wrong.
func (s *Service) listSuspectLinks(ctx context.Context, call api.Call, in api.Paging) (api.SuspectLinks, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.SuspectLinks{}, err
	}
	return findSuspectLinks(view, in, func(from directory.OrganizationID) iter.Seq[*state.Organization] {
		return collections.Filter(slices.Values([]*state.Organization{o}), func(o *state.Organization) bool { return o.Record().ID >= from })
	})
}

// listAllSuspectLinks is like listSuspectLinks, but for all organizations.
func (s *Service) listAllSuspectLinks(ctx context.Context, _ api.Call, in api.Paging) (api.SuspectLinks, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.SuspectLinks{}, err
	}
	return findSuspectLinks(view, in, func(from directory.OrganizationID) iter.Seq[*state.Organization] {
		return view.SelectOrganizations(from, func(summary state.Summary) bool { return summary.Users > 0 })
	})
}

// findSuspectLinks checks links until the page is full or maxCheckedLinks is reached. The organizations must be sorted by ID, and start
// at the given one.
func findSuspectLinks(
	view *state.View, in api.Paging, organizationsFrom func(directory.OrganizationID) iter.Seq[*state.Organization],
) (page api.SuspectLinks, _ error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return page, err
	}
	last := strings.SplitN(after, "\x00", 4) // the organization, followed by linkIDParts
	if after != "" && len(last) != 4 {
		return page, paging.InvalidTokenError()
	}
	checked := 0
	for o := range organizationsFrom(directory.OrganizationID(last[0])) {
		id, links := string(o.Record().ID), o.Links()
		if id == last[0] {
			links = o.LinksFrom(directory.ConnectionID(last[1]), last[2], last[3])
		}
		checker := match.NewLinkChecker(view, o)
		for link := range links {
			if id == last[0] && slices.Equal(linkIDParts(link), last[1:]) {
				continue
			}
			if finding := checker.Check(link); finding.Suspicion != "" {
				page.Links = append(page.Links, toAPISuspectLink(o, link, finding))
			}
			if checked++; len(page.Links) == size || checked == maxCheckedLinks {
				page.NextPage = paging.NextPageAfter(id + "\x00" + strings.Join(linkIDParts(link), "\x00"))
				return page, nil
			}
		}
	}
	return page, nil
}

var suspicionTexts = map[match.Suspicion]string{
	match.OtherUsersID:      "The account's ID is another user's externalId.",
	match.OtherUsersName:    "The account's subject is, or was, another user's name or address.",
	match.OtherUsersAddress: "The account last signed in with an address that is, or was, another user's.",
	match.OtherConnection:   "The user's primary address belongs to another connection.",
	match.FormerName:        "The account's NameID is a name that the user no longer has.",
	match.UnknownAddress:    "The account last signed in with an address that SCIM has not sent for the user.",
	match.CreatedForOther:   "The user was created for, or is synced with, an account with another ID.",
	match.Duplicate:         "This just-in-time user has the address or the ID of a SCIM user, so removing that user does not end the access.",
	match.WouldBeHeld:       "The account's next sign-in is held if it sends the same values again.",
}

// nextSignInNames has no name for a new user, because a linked account never gets one without an owner.
var nextSignInNames = map[match.Outcome]string{
	0: "keeps_user", match.Held: "held", match.Refused: "refused", match.BecomesOtherUser: "other_user",
}

func toAPISuspectLink(o *state.Organization, link *directory.Link, finding match.Finding) api.SuspectLink {
	org := o.Record()
	out := api.SuspectLink{
		Link: toAPILinkedAccount(o, link), Organization: string(org.ID), Slug: org.Slug,
		Reason: string(finding.Suspicion), Detail: suspicionTexts[finding.Suspicion],
		NextSignIn: nextSignInNames[finding.Outcome],
	}
	out.Repair = suggestRepair(o, link, out.ID, finding)
	if other := finding.Other; other != nil {
		out.OtherUser, out.OtherUserName = string(other.ID), other.UserName
	}
	return out
}

// suggestRepair returns the command line that repairs a finding.
func suggestRepair(o *state.Organization, link *directory.Link, linkID string, finding match.Finding) string {
	slug := o.Record().Slug
	user, _ := o.User(link.User)
	isJustInTime, hasOtherLeft := user.Source == directory.SourceJIT, false
	if finding.Other != nil {
		other, exists := o.User(finding.Other.ID)
		hasOtherLeft = !exists || !other.IsActiveAtSource()
	}
	unlink := fmt.Sprintf("domicile link delete %s %s %s", slug, user.ID, linkID)
	switch reason := finding.Suspicion; {
	case reason == match.WouldBeHeld:
		return fmt.Sprintf("domicile hold list %s --cause %s", slug, finding.Cause)
	case isJustInTime && hasOtherLeft && (reason == match.Duplicate || reason == match.OtherUsersID):
		// The user was created for a leaver, whose account would be matched with it again.
		return fmt.Sprintf("domicile user update %s %s --active false", slug, user.ID)
	case reason == match.Duplicate:
		return fmt.Sprintf("domicile link create %s %s --from %s --connection %s --delete-duplicate",
			slug, finding.Other.ID, user.ID, link.Connection)
	case isJustInTime && reason == match.CreatedForOther:
		// The account was matched by the user's address, and would be again.
		return fmt.Sprintf("domicile user update %s %s --email CURRENT-ADDRESS && %s", slug, user.ID, unlink)
	}
	return unlink
}
