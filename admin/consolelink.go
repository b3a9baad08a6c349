package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

const (
	// consoleLinkLifetime is how long an unused console link stays valid.
	consoleLinkLifetime = 10 * time.Minute
	minLinkLifetime     = time.Minute

	defaultConsoleLinkName = "Console in a browser"
)

// createConsoleLink creates a single-use link that opens the operator's console. The error is KindForbidden if the link would have
// more than its creator.
func (s *Service) createConsoleLink(ctx context.Context, call api.Call, in api.NewConsoleLink) (api.ConsoleLink, error) {
	if err := validateConsoleLink(call, &in); err != nil {
		return api.ConsoleLink{}, err
	}
	key := &directory.Key{Kind: directory.KeyConsoleLink, KeyFields: directory.KeyFields{
		Name:          cmp.Or(in.Name, defaultConsoleLinkName),
		Rights:        api.ExpandSet(in.Set, in.Permissions),
		Organizations: convertIDs[directory.OrganizationID](in.Organizations),
	}}
	view, err := s.prepareKey(ctx, call, key, nil, linkSessionLifetime)
	if err != nil {
		return api.ConsoleLink{}, err
	}
	now := s.deps.Now()
	if in.Lifetime != 0 {
		key.Expires = directory.Time(now.Add(time.Duration(in.Lifetime) * time.Second).UnixMicro())
		if creator, byKey := view.KeyByActor("", call.Actor); byKey && key.Expires > creator.Expires {
			return api.ConsoleLink{}, directory.Errorf(directory.KindForbidden, "lifetime",
				"the link cannot last longer than the API key that creates it")
		}
	}
	out := api.ConsoleLink{Permissions: key.Rights, Organizations: convertIDs[string](key.Organizations)}
	if len(key.Rights) > 0 { // Only a named link has permissions.
		key.SessionEnds = key.Expires
		out.Name, out.Ends = key.Name, key.SessionEnds.UTCOrNil()
	}
	key.Expires = min(key.Expires, directory.Time(now.Add(consoleLinkLifetime).UnixMicro()))
	secret, err := s.storeKey(ctx, call, key)
	if err != nil {
		return api.ConsoleLink{}, err
	}
	out.ID, out.URL, out.Expires = string(key.ID), s.linkURL(secret), key.Expires.UTC()
	return out, nil
}

// validateConsoleLink checks what does not depend on the ledger.
func validateConsoleLink(call api.Call, in *api.NewConsoleLink) error {
	byKey := strings.HasPrefix(call.Actor, directory.ActorKeyPrefix)
	hasPermissions := len(api.ExpandSet(in.Set, in.Permissions)) > 0
	switch {
	case call.ViaConsoleLink:
		return namedLinkError()
	case byKey && in.Name == "":
		return directory.Errorf(directory.KindInvalid, "name", "an API key must give the link a name")
	case strings.Contains(in.Name, "@"):
		return directory.Errorf(directory.KindInvalid, "name",
			"use a handle instead of an email address, because the name stays in customers' audit logs")
	case in.Organizations != nil && len(in.Organizations) == 0:
		return directory.Errorf(directory.KindInvalid, "organizations", "list at least one organization, or omit the field")
	case in.Lifetime != 0 && in.Lifetime < int64(minLinkLifetime/time.Second):
		return directory.Errorf(directory.KindInvalid, "lifetime", "the lifetime must be from one minute to 12 hours")
	// Only the operator's own link, which has no fields, gets all permissions.
	case !hasPermissions && (in.Name != "" || in.Permissions != nil || in.Organizations != nil || in.Lifetime != 0):
		return directory.Errorf(directory.KindInvalid, "permissions", "give the link a set, or at least one permission")
	}
	for _, permission := range in.Permissions {
		if permission == api.PermissionConsoleLinks || !slices.Contains(api.Permissions, permission) {
			return directory.Errorf(directory.KindInvalid, "permissions", "%q is not a permission that a link can have", permission)
		}
	}
	return nil
}

// namedLinkError refuses a named link, whose holder could otherwise act under another name.
func namedLinkError() error {
	return directory.Errorf(directory.KindForbidden, "", "a named console link cannot manage console links")
}

// revokeConsoleLinks revokes the named links with a name, and the keys and setup links that were created in their sessions.
func (s *Service) revokeConsoleLinks(ctx context.Context, call api.Call, in api.ConsoleLinkName) (out api.RevokedConsoleLinks, err error) {
	if call.ViaConsoleLink {
		return out, namedLinkError()
	}
	cascade := in.Cascade == nil || *in.Cascade
	view, links, err := s.findActiveKeys(ctx, call, func(k *directory.Key) bool {
		mayRevoke := call.Actor == directory.ActorOperator || call.Actor == k.Actor
		return k.IsNamedLink() && mayRevoke && directory.Fold(k.Name) == directory.Fold(in.Name)
	})
	for _, link := range links {
		call.ID = string(link.ID)
		_, err := s.Propose(ctx, call, newDeleteKey(view, link.ID, !cascade))
		if holder := newKeyCaller(link); err == nil && cascade && holder.Can(api.Do.CreateOrganizationKey.Spec.Needs()) {
			err = s.revokeDescendants(ctx, call)
		}
		if err == nil {
			out.Revoked++
		} else if directory.KindOf(err) != directory.KindNotFound { // Another request may have been faster.
			return out, err
		}
	}
	return out, err
}
