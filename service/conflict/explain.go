package conflict

import (
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Explain returns the cause of a conflict for which the ledger rejected a command, or the zero value if the cause has no
// code. The view must be at least as new as the refusal. If the existing resource has been deleted since, only the code
// is set.
func Explain(view *state.View, c command.Command, refusal *directory.Error) directory.Conflict {
	field := refusal.Field
	if p, ok := c.Payload.(*command.CreateOrganization); ok {
		return explainOrganization(view, c.Organization, &p.OrganizationFields, field)
	}
	o, ok := view.Organization(c.Organization)
	if !ok {
		return directory.Conflict{}
	}
	switch p := c.Payload.(type) {
	case *command.UpdateOrganization:
		return explainOrganization(view, c.Organization, &p.OrganizationFields, field)
	case *command.PutDomain:
		return DomainTaken.withOrganization(view.OrganizationByDomain(p.Name))
	case *command.CheckDomain:
		return DomainTaken.withOrganization(view.OrganizationByDomain(p.Name))
	case *command.AddSubdomains:
		if field == "names" {
			return explainSubdomains(view, c.Organization, p)
		}
	case *command.CreateUser:
		return explainUser(o, p, field)
	case *command.PutTeam:
		return explainTeam(o, p, field)
	case *command.PutConnection:
		return explainConnection(view, o, &directory.Connection{
			ID: p.ID, Issuer: p.Issuer, ClientID: p.ClientID, ConnectionSettings: p.ConnectionSettings, Domains: p.Domains,
		}, field)
	case *command.PutConnectionRequest:
		return explainRequest(view, o, p, field)
	case *command.StepConnectionRequest:
		if request, ok := o.ConnectionRequest(p.ID); ok {
			return explainConnection(view, o, request.ToConnection(), field)
		}
	case *command.PutLegacy:
		if old, ok := o.Connection(p.Connection); ok {
			return explainLegacy(view, *old, p.Legacy)
		}
	}
	return directory.Conflict{}
}

func explainOrganization(
	view *state.View, id directory.OrganizationID, f *command.OrganizationFields, field string,
) directory.Conflict {
	switch field {
	case "slug":
		return SlugTaken.withOrganization(view.OrganizationBySlug(f.Slug))
	case "reference_id":
		return OrganizationReferenceIDTaken.withOrganization(view.OrganizationByReferenceID(f.ReferenceID))
	case "domains":
		for _, domain := range f.Domains {
			if holder, ok := view.OrganizationByDomain(domain); ok && holder.Record().ID != id {
				return DomainTaken.withOrganization(holder, true)
			}
		}
		return DomainTaken.Alone()
	}
	return directory.Conflict{}
}

// explainSubdomains finds the organization that has one of the names, or a domain between a name
// and the parent.
func explainSubdomains(view *state.View, id directory.OrganizationID, p *command.AddSubdomains) directory.Conflict {
	for _, name := range p.Names {
		for domain := name; directory.IsSubdomain(domain, p.Parent); _, domain, _ = strings.Cut(domain, ".") {
			if holder, ok := view.OrganizationByDomain(domain); ok && holder.Record().ID != id {
				return DomainTaken.withOrganization(holder, true)
			}
		}
	}
	return DomainTaken.Alone()
}

func explainUser(o *state.Organization, p *command.CreateUser, field string) directory.Conflict {
	var (
		code  Code
		user  *directory.User
		found bool
	)
	switch field {
	case "email":
		code = EmailReserved
		user, found = o.RootUser()
	case "userName":
		code = EmailTaken
		user, found = o.UserByName(p.UserNameKey)
	case "reference_id":
		code = UserReferenceIDTaken
		id, _ := o.ResolveReferenceID(directory.ReferenceUser, p.ReferenceID)
		user = o.UserIncludingDeleted(directory.ResourceID(id))
		found = user != nil
	case "confirm":
		code = UserDeprovisioned
		user, found = findLeaver(o, p.UserNameKey)
	}
	if !found {
		return code.Alone()
	}
	return code.With(o.Record().ID, string(user.ID))
}

// findLeaver returns a user with the given name or address whom the identity provider has deactivated or deleted.
func findLeaver(o *state.Organization, address string) (*directory.User, bool) {
	users := slices.Collect(o.UsersByEmail(address))
	if user, ok := o.UserByName(address); ok {
		users = slices.Insert(users, 0, user)
	}
	for _, user := range users {
		if user.Source == directory.SourceSCIM && !user.IsActiveAtSource() {
			return user, true
		}
	}
	for deleted := range o.DeletedUsersByName(address) {
		user := deleted.User
		hasAddress := user.UserNameKey == address || slices.Contains(user.Emails, address)
		if user.Source == directory.SourceSCIM && hasAddress {
			return user, true
		}
	}
	return nil, false
}

func explainTeam(o *state.Organization, p *command.PutTeam, field string) directory.Conflict {
	if field != "name" {
		return directory.Conflict{}
	}
	for team := range o.StoredTeamsByName(p.NameKey) {
		// A group's team has the group's current name, whatever its record says.
		if team.ID != p.ID && directory.Fold(o.TeamName(team.ID)) == p.NameKey {
			return TeamNameTaken.With(o.Record().ID, string(team.ID))
		}
	}
	for group := range o.GroupsByName(p.NameKey) {
		if id, ok := o.Rules().AutoTeamOf(group); ok && id != p.ID {
			return TeamNameTaken.With(o.Record().ID, string(id))
		}
	}
	return TeamNameTaken.Alone()
}

func explainConnection(view *state.View, o *state.Organization, next *directory.Connection, field string) directory.Conflict {
	switch field {
	case "id":
		return ConnectionIDTaken.withConnection(view.Connection(next.ID))
	case "identity_assertions":
		return AssertionIssuerTaken.withConnection(view.ConnectionByAssertionIssuer(next.EffectiveAssertionIssuer()))
	case "client_id":
		return ClientTaken.withConnection(view.ConnectionByClient(next.Issuer, next.ClientID))
	case "name":
		for other := range o.Connections() {
			if other.Name == next.Name && other.ID != next.ID {
				return ConnectionNameTaken.withConnection(other, true)
			}
		}
		return ConnectionNameTaken.Alone()
	case "domains":
		for _, domain := range next.Domains {
			if other, ok := o.ConnectionByListedDomain(domain); ok && other.ID != next.ID {
				return ConnectionDomainTaken.withConnection(other, true)
			}
		}
		return ConnectionDomainTaken.Alone()
	}
	return directory.Conflict{}
}

func explainRequest(view *state.View, o *state.Organization, p *command.PutConnectionRequest, field string) directory.Conflict {
	switch field {
	case "id":
		return ConnectionIDTaken.withConnection(view.Connection(p.Connection))
	case "connection": // Two errors have this field. The ledger checks for them in this order.
		connection, _ := view.Connection(p.Connection)
		if p.ExpectProvider != "" && p.ExpectProvider != connection.ProviderFingerprint() {
			return ConnectionChanged.Alone()
		}
		for other := range o.ConnectionRequests() {
			if other.ID != p.ID && other.Connection == p.Connection && other.State.IsEditable() {
				return RequestInProgress.With(o.Record().ID, string(other.ID))
			}
		}
		return RequestInProgress.Alone()
	}
	return directory.Conflict{}
}

func explainLegacy(view *state.View, next directory.Connection, values directory.Legacy) directory.Conflict {
	next.Legacy = values
	if next.IsSAML() {
		return LegacyEntityIDTaken.withConnection(view.LegacyClaimHolder(&next))
	}
	return LegacyRedirectURITaken.withConnection(view.LegacyClaimHolder(&next))
}

func (c Code) withOrganization(o *state.Organization, found bool) directory.Conflict {
	if !found {
		return c.Alone()
	}
	return c.With(o.Record().ID, string(o.Record().ID))
}

func (c Code) withConnection(other *directory.Connection, found bool) directory.Conflict {
	if !found {
		return c.Alone()
	}
	return c.With(other.Organization, string(other.ID))
}
