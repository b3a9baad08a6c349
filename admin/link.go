package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"domicile/admin/paging"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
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
	}
	if user, ok := o.User(l.User); ok {
		out.UserName = user.UserName
	}
	return out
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
	return api.None{}, s.unlinkIdentity(ctx, call, links[i])
}

// deleteAllLinkedAccounts is like deleteLinkedAccount, but unlinks all of a user's identities. Afterward, a new
// identity with the same name or email address can be linked to the user.
func (s *Service) deleteAllLinkedAccounts(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, links, err := s.findUserLinkedAccounts(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	for _, link := range links {
		if err := s.unlinkIdentity(ctx, call, link); err != nil && directory.KindOf(err) != directory.KindNotFound {
			// Fail on any error except KindNotFound, which means that the link was deleted concurrently.
			return api.None{}, err
		}
	}
	return api.None{}, nil
}

func (s *Service) unlinkIdentity(ctx context.Context, call api.Call, link *directory.Link) error {
	_, err := s.Propose(ctx, call, &command.DeleteLink{Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject})
	return err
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
