package admin

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// maxCheckedLinks limits the work for one page of suspect links. Few links are suspect, so a page could otherwise take a scan of
// the whole region.
const maxCheckedLinks = 100_000

// listSuspectLinks returns a page of an organization's links that look wrong.
func (s *Service) listSuspectLinks(ctx context.Context, call api.Call, in api.Paging) (api.SuspectLinks, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.SuspectLinks{}, err
	}
	return findSuspectLinks(view, slices.Values([]*state.Organization{o}), in)
}

// listAllSuspectLinks is like listSuspectLinks, but for all organizations.
func (s *Service) listAllSuspectLinks(ctx context.Context, _ api.Call, in api.Paging) (api.SuspectLinks, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.SuspectLinks{}, err
	}
	return findSuspectLinks(view, view.Organizations(), in)
}

// findSuspectLinks checks links until the page is full or maxCheckedLinks is reached. The organizations must be sorted by ID.
func findSuspectLinks(
	view *state.View, organizations iter.Seq[*state.Organization], in api.Paging,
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
	for o := range organizations {
		id := string(o.Record().ID)
		if id < last[0] {
			continue
		}
		checker := match.NewLinkChecker(view, o)
		for link := range o.Links() {
			if id == last[0] && slices.Compare(linkIDParts(link), last[1:]) <= 0 {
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
}

func toAPISuspectLink(o *state.Organization, link *directory.Link, finding match.Finding) api.SuspectLink {
	org := o.Record()
	out := api.SuspectLink{
		Link: toAPILinkedAccount(o, link), Organization: string(org.ID), Slug: org.Slug,
		Reason: string(finding.Suspicion), Detail: suspicionTexts[finding.Suspicion],
	}
	out.Repair = fmt.Sprintf("domicile link delete %s %s %s", org.Slug, link.User, out.ID)
	user, _ := o.User(link.User)
	if finding.Suspicion == match.CreatedForOther && user.Source == directory.SourceJIT {
		// The account was matched by the user's address, and would be again.
		out.Repair = fmt.Sprintf("domicile user update %s %s --email CURRENT-ADDRESS && %s", org.Slug, link.User, out.Repair)
	}
	if other := finding.Other; other != nil {
		out.OtherUser, out.OtherUserName = string(other.ID), other.UserName
		if _, exists := o.User(other.ID); finding.Suspicion == match.OtherUsersID && user.Source == directory.SourceJIT &&
			!(exists && other.Active) {
			// The user was created for a leaver, whose account would be matched with it again.
			out.Repair = fmt.Sprintf("domicile user update %s %s --active false", org.Slug, link.User)
		}
	}
	return out
}
