package connection

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/net/publicsuffix"

	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/conflict"
)

// addSubdomains gives the organization subdomains of one of its domains, all or none. It returns the named domains.
func (s *Service) addSubdomains(ctx context.Context, call api.Call, in api.NewSubdomains) (api.Domains, error) {
	if _, err := s.findDomainClaim(ctx, call); err != nil {
		return api.Domains{}, err
	}
	names := collections.Distinct(collections.Map(in.Names, input.FoldDomain))
	if len(names) == 0 {
		return api.Domains{}, directory.Errorf(directory.KindInvalid, "names", "enter at least one subdomain")
	}
	for _, name := range names {
		if err := checkSubdomain(name, call.ID); err != nil {
			return api.Domains{}, err
		}
	}
	add := &command.AddSubdomains{Parent: call.ID, Names: names}
	if err := s.assignSubdomains(ctx, call, add, directory.ConnectionID(in.Connection)); err != nil {
		return api.Domains{}, err
	}
	if _, err := s.Propose(ctx, call, add); err != nil {
		return api.Domains{}, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Domains{}, err
	}
	return api.Domains{Domains: collections.Map(names, func(name string) api.Domain {
		claim := newDomainClaim(o, name)
		return claim.toAPI()
	})}, nil
}

// assignSubdomains adds new subdomains to the chosen connection's list, if it has one. This comes
// first, so that no other connection is trusted for them even briefly. It needs no review, because
// the connection is already trusted for the domain above them.
func (s *Service) assignSubdomains(ctx context.Context, call api.Call, add *command.AddSubdomains, chosen directory.ConnectionID) error {
	return s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
		names := slices.DeleteFunc(slices.Clone(add.Names), func(name string) bool { return slices.Contains(o.Record().Domains, name) })
		if chosen == "" {
			return checkNeedsNoConnection(o, names)
		}
		connection, ok := o.Connection(chosen)
		if !ok {
			return directory.Errorf(directory.KindInvalid, "connection_id", "connection %q not found", chosen)
		}
		next := *connection
		for _, name := range names {
			switch {
			case slices.Contains(connection.Domains, name), servesUnlistedDomains(o, connection):
			case listsDomainAbove(connection, name):
				next.Domains = append(slices.Clip(next.Domains), name)
			default:
				return directory.Errorf(directory.KindConflict, "connection_id", "this connection lists no domain above %q", name)
			}
		}
		if len(next.Domains) == len(connection.Domains) {
			return nil
		}
		if err := s.previewSubdomains(view, call, add); err != nil {
			return err
		}
		return s.writeConnection(ctx, call, &next)
	})
}

// previewSubdomains returns the error that the command would get, so that a refused request leaves
// the connection as it is.
func (s *Service) previewSubdomains(view *state.View, call api.Call, add *command.AddSubdomains) error {
	_, err := s.Preview(view, call, add)
	if refusal, ok := errors.AsType[*directory.Error](err); ok && refusal.Kind == directory.KindConflict {
		c := command.Command{Organization: directory.OrganizationID(call.Organization), Payload: add}
		return refusal.Because(conflict.Explain(view, c, refusal))
	}
	return err
}

// checkNeedsNoConnection refuses to guess who serves a subdomain of a listed domain. Unless it is
// listed too, it would fall to a connection that is not trusted for the domain above it.
func checkNeedsNoConnection(o *state.Organization, names []string) error {
	connections := slices.Collect(o.Connections())
	if len(connections) < 2 {
		return nil
	}
	for _, name := range names {
		_, isListed := o.ConnectionByListedDomain(name)
		if !isListed && slices.ContainsFunc(connections, func(c *directory.Connection) bool { return listsDomainAbove(c, name) }) {
			return directory.Errorf(directory.KindConflict, "connection_id",
				"one of your connections lists a domain above %q; choose the connection through which its users sign in", name)
		}
	}
	return nil
}

// servesUnlistedDomains reports whether a connection is the oldest enabled one without a list of domains.
func servesUnlistedDomains(o *state.Organization, connection *directory.Connection) bool {
	takesAll := func(c *directory.Connection) bool { return c.Enabled && len(c.Domains) == 0 }
	return takesAll(connection) && !slices.ContainsFunc(slices.Collect(o.Connections()), func(c *directory.Connection) bool {
		return takesAll(c) && c.Created < connection.Created
	})
}

func listsDomainAbove(connection *directory.Connection, name string) bool {
	return slices.ContainsFunc(connection.Domains, func(domain string) bool { return directory.IsSubdomain(name, domain) })
}

// checkSubdomain applies the list of public suffixes, which the ledger cannot use because it changes between releases. Whoever has
// amazonaws.com does not speak for the customers below s3.amazonaws.com.
func checkSubdomain(name, parent string) error {
	if err := checkDomainClaimable("names", name); err != nil {
		return err
	}
	registrable, _ := publicsuffix.EffectiveTLDPlusOne(name)
	if directory.IsSubdomain(name, parent) && directory.IsSubdomain(registrable, parent) {
		return directory.Errorf(directory.KindInvalid, "names", "%q is below a public suffix, so it needs its own DNS record", name)
	}
	return nil
}
