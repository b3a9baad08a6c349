package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// listLinkedAccounts returns a page of an organization's linked accounts, sorted by connection and subject.
func (s *Service) listLinkedAccounts(ctx context.Context, call api.Call, in api.Paging) (api.Links, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.Links{}, err
	}
	last := strings.Split(after, "\x00")
	if after != "" && len(last) != 3 {
		return api.Links{}, paging.InvalidTokenError()
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Links{}, err
	}
	rest := collections.Filter(o.Links(), func(l *directory.Link) bool {
		return after == "" || slices.Compare(linkIDParts(l), last) > 0
	})
	links, next := paging.TakePage(rest, size, func(l *directory.Link) string { return strings.Join(linkIDParts(l), "\x00") })
	return api.Links{
		NextPage: next, Links: collections.Map(links, func(l *directory.Link) api.Link { return toAPILinkedAccount(o, l) }),
	}, nil
}

func toAPILinkedAccount(o *state.Organization, l *directory.Link) api.Link {
	out := api.Link{
		ID:         linkID(l),
		User:       string(l.User),
		Connection: string(l.Connection),
		Issuer:     l.Issuer,
		Subject:    l.Subject,
		Created:    l.Created.UTC(),

		Evidence:     toAPIEvidence(l.Evidence),
		IDSource:     l.Account.Source,
		OtherID:      l.Account.Other.Subject,
		AccountEmail: l.Account.Email,
		AccountName:  l.Account.Name,
	}
	if user := o.UserIncludingDeleted(l.User); user != nil {
		out.UserName = user.UserName
	}
	return out
}

func toAPIEvidence(e directory.Evidence) string {
	if e == directory.EvidenceUnknown {
		return ""
	}
	return e.String()
}

// listUserLinkedAccounts returns a user's linked accounts, oldest first.
func (s *Service) listUserLinkedAccounts(ctx context.Context, call api.Call, _ api.None) (api.Links, error) {
	o, links, err := s.findUserLinkedAccounts(ctx, call)
	if err != nil {
		return api.Links{}, err
	}
	return api.Links{Links: collections.Map(links, func(l *directory.Link) api.Link { return toAPILinkedAccount(o, l) })}, nil
}

func (s *Service) findUserLinkedAccounts(ctx context.Context, call api.Call) (*state.Organization, []*directory.Link, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return nil, nil, err
	}
	user := directory.ResourceID(call.ID)
	if _, ok := o.User(user); !ok {
		return nil, nil, userNotFoundError(user)
	}
	return o, slices.SortedStableFunc(o.LinksOf(user), func(a, b *directory.Link) int {
		return cmp.Compare(a.Created, b.Created)
	}), nil
}

// deleteLinkedAccount unlinks an identity from a user. It also ends the user's sessions that were opened through that
// identity's connection. The next sign-in with this identity follows the same linking rules as a first sign-in.
func (s *Service) deleteLinkedAccount(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, links, err := s.findUserLinkedAccounts(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	i := slices.IndexFunc(links, func(l *directory.Link) bool { return linkID(l) == call.ChildID })
	if i < 0 {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "linked account %q not found for this user",
			call.ChildID)
	}
	_, err = s.Propose(ctx, call, &command.DeleteLink{Connection: links[i].Connection, Issuer: links[i].Issuer, Subject: links[i].Subject})
	return api.None{}, err
}

// deleteAllLinkedAccounts is like deleteLinkedAccount, but unlinks all of a user's identities, including those of retired
// links. Afterward, a new identity with the same name or email address can be linked to the user.
func (s *Service) deleteAllLinkedAccounts(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	user := directory.ResourceID(call.ID)
	if _, ok := o.User(user); !ok {
		return api.None{}, userNotFoundError(user)
	}
	_, err = s.Propose(ctx, call, &command.DeleteLink{All: true, User: user})
	return api.None{}, err
}

var retirementCauses = map[directory.RetirementCause]string{
	directory.RetiredWithConnection: "connection_changed", directory.RetiredWithUser: "user_deleted",
	directory.RetiredByMatch: "outdated", directory.RetiredByTakeover: "outdated", directory.RetiredByCaller: "unlinked",
}

// listRetiredLinks returns the retired links of an existing or deleted user, newest first.
func (s *Service) listRetiredLinks(ctx context.Context, call api.Call, _ api.None) (api.RetiredLinks, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.RetiredLinks{}, err
	}
	user := directory.ResourceID(call.ID)
	if o.UserIncludingDeleted(user) == nil {
		return api.RetiredLinks{}, userNotFoundError(user)
	}
	return api.RetiredLinks{Links: collections.Map(o.RetiredLinksOf(user), func(r *directory.RetiredLink) api.RetiredLink {
		return api.RetiredLink{Link: toAPILinkedAccount(o, &r.Link), Cause: retirementCauses[r.Cause], Recognized: !r.IsContradicted()}
	})}, nil
}

func linkIDParts(l *directory.Link) []string {
	return []string{string(l.Connection), l.Issuer, l.Subject}
}

// linkID returns the ID of a linked account for use in URLs. The ID is a hash, because the account's subject identifier
// can contain any characters.
func linkID(l *directory.Link) string {
	sum := sha256.Sum256([]byte(strings.Join(linkIDParts(l), "\x00")))
	return hex.EncodeToString(sum[:16])
}
