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

// listLinks returns a page of an organization's links, by connection and subject. Errors: KindInvalid, KindNotFound.
func (s *Service) listLinks(ctx context.Context, at api.At, in api.Paging) (api.Links, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.Links{}, err
	}
	last := strings.Split(after, "\x00")
	if after != "" && len(last) != 3 {
		return api.Links{}, paging.InvalidToken()
	}
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.Links{}, err
	}
	rest := collections.Filter(o.Links(), func(l *directory.Link) bool {
		return after == "" || slices.Compare(linkParts(l), last) > 0
	})
	links, next := paging.Take(rest, size, func(l *directory.Link) string { return strings.Join(linkParts(l), "\x00") })
	return api.Links{NextPage: next, Links: collections.Map(links, func(l *directory.Link) api.Link { return showLink(o, l) })}, nil
}

func showLink(o *state.Organization, l *directory.Link) api.Link {
	shown := api.Link{
		ID: linkID(l), User: string(l.User), Connection: string(l.Connection), Issuer: l.Issuer, Subject: l.Subject, Created: l.Created.UTC(),
	}
	if user, ok := o.User(l.User); ok {
		shown.UserName = user.UserName
	}
	return shown
}

// listUserLinks returns the links of one user, oldest first. Errors: KindNotFound.
func (s *Service) listUserLinks(ctx context.Context, at api.At, _ api.None) (api.Links, error) {
	o, links, err := s.linksOf(ctx, at)
	if err != nil {
		return api.Links{}, err
	}
	return api.Links{Links: collections.Map(links, func(l *directory.Link) api.Link { return showLink(o, l) })}, nil
}

func (s *Service) linksOf(ctx context.Context, at api.At) (*state.Organization, []*directory.Link, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return nil, nil, err
	}
	user := directory.ResourceID(at.ID)
	if _, ok := o.User(user); !ok {
		return nil, nil, noUser(user)
	}
	return o, slices.SortedStableFunc(o.LinksOf(user), func(a, b *directory.Link) int { return cmp.Compare(a.Created, b.Created) }), nil
}

// deleteLink unlinks an identity from a user and ends the user's sessions that came through its connection. At the next
// sign-in the identity is linked again, by the same rules as the first time. Errors: KindNotFound.
func (s *Service) deleteLink(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, links, err := s.linksOf(ctx, at)
	if err != nil {
		return api.None{}, err
	}
	i := slices.IndexFunc(links, func(l *directory.Link) bool { return linkID(l) == at.Below })
	if i < 0 {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "the user has no sign-in link %q", at.Below)
	}
	return api.None{}, s.untie(ctx, at, links[i])
}

// deleteLinks unties all identities from a user, as deleteLink does: then the person's next identity may take their place, where it
// has the user's name or address. Errors: KindNotFound.
func (s *Service) deleteLinks(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, links, err := s.linksOf(ctx, at)
	if err != nil {
		return api.None{}, err
	}
	for _, link := range links {
		if err := s.untie(ctx, at, link); err != nil && directory.KindOf(err) != directory.KindNotFound { // somebody was faster
			return api.None{}, err
		}
	}
	return api.None{}, nil
}

func (s *Service) untie(ctx context.Context, at api.At, link *directory.Link) error {
	_, err := s.Propose(ctx, at, &command.DeleteLink{Connection: link.Connection, Issuer: link.Issuer, Subject: link.Subject})
	return err
}

func linkParts(l *directory.Link) []string {
	return []string{string(l.Connection), l.Issuer, l.Subject}
}

// linkID names a link in an address, where what identifies it does not fit: a subject may be any text.
func linkID(l *directory.Link) string {
	sum := sha256.Sum256([]byte(strings.Join(linkParts(l), "\x00")))
	return hex.EncodeToString(sum[:16])
}
