package recovery

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// side is an organization at one time, and the region around it.
type side struct {
	*state.Organization
	region *state.View
}

// step restores, reverts or removes one item.
type step struct {
	api.RecoveryStep
	waits   bool                           // to be chosen
	payload func(now side) command.Payload // nil: nothing is left to do
}

// part is a kind of resource of an organization. Its steps lead from the current state to the backup's.
type part struct {
	name  string
	steps func(then, now side) []step
}

// parts are in dependency order.
var parts = []part{
	{"settings", settings},
	{"brand", brand},
	{"credentials", credentials},
	{"schemas", schemas},
	{"people", people},
	{"teams", teams},
	{"rules", rules},
	{"roles", grants},
	{"domains", domains},
	{"sign-in", connections},
	{"webhooks", webhooks},
}

// plan returns all steps. Items created since the backup are removed only on request, in reverse order, because others may depend on
// them.
func plan(then, now side, exactly bool) (steps []step) {
	var gone []step
	for _, p := range parts {
		for _, s := range p.steps(then, now) {
			s.Part = p.name
			if s.Change == goes {
				gone = append(gone, s)
			} else {
				steps = append(steps, s)
			}
		}
	}
	if exactly {
		slices.Reverse(gone)
		steps = append(steps, gone...)
	}
	return steps
}

// The actions of a step.
const (
	returns = "returns"
	changes = "changes"
	goes    = "goes"
)

// keep marks a step that is taken only if it is chosen explicitly.
func (s step) keep(why string) step {
	s.Why, s.waits = why, true
	return s
}

func one[ID ~string](change string, id ID, name string, payload func(now side) command.Payload) step {
	return step{RecoveryStep: api.RecoveryStep{Change: change, ID: string(id), Name: name}, payload: payload}
}

// always is a payload that does not depend on the current state.
func always(p command.Payload) func(side) command.Payload {
	return func(side) command.Payload { return p }
}

// settings restores the organization's settings. The operator's decisions stay: slug, plan, suspension, SCIM, reference id. So do the
// root user's and the break-glass addresses, and the withheld attributes.
func settings(then, now side) []step {
	next := func(now side) directory.OrganizationFields {
		old, present := then.Record().OrganizationFields, now.Record().OrganizationFields
		old.Slug, old.Plan, old.Suspended, old.Profile = present.Slug, present.Plan, present.Suspended, present.Profile
		old.SCIM, old.SCIMPaused, old.ReferenceID, old.Withheld = present.SCIM, present.SCIMPaused, present.ReferenceID, present.Withheld
		old.Domains, old.RootEmail, old.BreakGlass = present.Domains, present.RootEmail, present.BreakGlass
		return old
	}
	if reflect.DeepEqual(next(now), now.Record().OrganizationFields) {
		return nil
	}
	return []step{one(changes, now.Record().ID, now.Record().Name, func(now side) command.Payload {
		return &command.UpdateOrganization{ExpectVersion: now.Record().Version, OrganizationFields: command.OrganizationFields(next(now))}
	})}
}

func brand(then, now side) []step {
	old, present := then.Brand(), now.Brand()
	change := changes
	switch {
	case old.BrandFields == present.BrandFields:
		return nil
	case present.Version == 0:
		change = returns
	case old.Version == 0:
		change = goes
	}
	name := cmp.Or(old.Name, present.Name, now.Record().Name)
	return []step{one(change, "brand", name, always(&command.PutBrand{ExpectVersion: present.Version, BrandFields: old.BrandFields}))}
}

func schemas(then, now side) (steps []step) {
	for old := range then.Schemas() {
		present, there := now.Schema(old.URN)
		change := changes
		switch {
		case !there:
			change, present = returns, new(directory.Schema)
		case present.Document == old.Document:
			continue
		}
		steps = append(steps, one(change, old.URN, old.URN, always(&command.PutSchema{
			URN: old.URN, ExpectVersion: present.Version, Resource: old.Resource, Document: old.Document,
		})))
	}
	for present := range now.Schemas() {
		if _, was := then.Schema(present.URN); !was {
			steps = append(steps, one(goes, present.URN, present.URN, always(&command.DeleteSchema{URN: present.URN})))
		}
	}
	return steps
}

// people restores manually deleted people, while the ledger still keeps them. After that they count as erased.
func people(then, now side) (steps []step) {
	for old := range then.AllUsers() {
		present, there := now.User(old.ID)
		switch {
		case !there:
			if _, kept := now.DeletedUser(old.ID); !kept {
				continue
			}
			back := one(returns, old.ID, old.UserName, always(&command.RestoreUser{ID: old.ID}))
			if old.Source == directory.SourceSCIM {
				back = back.keep("the identity provider deleted this user")
			}
			steps = append(steps, back)
		case old.Active && !present.Active:
			steps = append(steps, one(changes, old.ID, old.UserName, replace(old, true)).keep("this user was deactivated"))
		case present.Source != directory.SourceInvited:
		case old.UserNameKey != present.UserNameKey:
			steps = append(steps, one(changes, old.ID, old.UserName, always(&command.MoveUser{
				ID: old.ID, ExpectVersion: present.Version, UserFields: fieldsOf(old, present.Active),
			})).keep("this user has another address now"))
		case documentOf(old, present.Active) != present.Attributes.Text():
			steps = append(steps, one(changes, old.ID, old.UserName, replace(old, present.Active)))
		}
	}
	for present := range now.AllUsers() {
		if _, was := then.User(present.ID); was || present.Source == directory.SourceRoot {
			continue
		}
		gone := one(goes, present.ID, present.UserName, always(&command.DeleteUser{ID: present.ID}))
		if present.Source != directory.SourceInvited {
			gone = gone.keep("this user came from the identity provider")
		}
		steps = append(steps, gone)
	}
	return steps
}

// replace restores a user's data from the backup.
func replace(old *directory.User, active bool) func(side) command.Payload {
	return func(now side) command.Payload {
		present, there := now.User(old.ID)
		if !there {
			return nil
		}
		return &command.ReplaceUser{ID: old.ID, ExpectVersion: present.Version, UserFields: fieldsOf(old, active)}
	}
}

func fieldsOf(old *directory.User, active bool) command.UserFields {
	return command.UserFields{
		Active: active, UserName: old.UserName, UserNameKey: old.UserNameKey, ExternalID: old.ExternalID, DisplayName: old.DisplayName,
		Emails: old.Emails, Attributes: documentOf(old, active),
	}
}

// documentOf returns a user's document with its active attribute, which in the canonical order comes before all extensions.
func documentOf(user *directory.User, active bool) string {
	return strings.Replace(user.Attributes.Text(), fmt.Sprintf(`"active":%t`, user.Active), fmt.Sprintf(`"active":%t`, active), 1)
}

// teams restores manually created teams. The others follow their groups.
func teams(then, now side) (steps []step) {
	for old := range then.KeptTeamsFromName("") {
		present, there := now.KeptTeam(old.ID)
		change := changes
		switch {
		case madeByGroup(then, old.ID) || madeByGroup(now, old.ID):
			continue
		case !there:
			change, present = returns, new(directory.Team)
		case present.TeamFields == old.TeamFields:
			continue
		}
		steps = append(steps, one(change, old.ID, old.Name, always(&command.PutTeam{
			ID: old.ID, ExpectVersion: present.Version, TeamFields: old.TeamFields, NameKey: old.NameKey,
		})))
	}
	for present := range now.KeptTeamsFromName("") {
		if _, was := then.KeptTeam(present.ID); !was && !madeByGroup(now, present.ID) {
			steps = append(steps, one(goes, present.ID, present.Name, always(&command.DeleteTeam{ID: present.ID})))
		}
	}
	return steps
}

func madeByGroup(at side, team directory.TeamID) bool {
	group, ok := at.GroupOfTeam(team)
	return ok && at.Rules().Makes(group)
}

func rules(then, now side) []step {
	old := then.Rules().Settings()
	if old.Same(now.Rules().Settings()) {
		return nil
	}
	return []step{one(changes, "rules", "what groups lead to", func(now side) command.Payload {
		next := usable(old, now)
		if next.Same(now.Rules().Settings()) {
			return nil
		}
		return &command.PutAccess{ExpectVersion: now.Rules().Settings().Version, Settings: next}
	})}
}

// usable drops the rules that refer to a role or team that no longer exists, so that the rest can be applied.
func usable(old *directory.AccessSettings, now side) directory.AccessSettings {
	next := *old
	for _, in := range []*directory.AccessRules{&next.Auto, &next.Manual} {
		in.Roles = slices.DeleteFunc(slices.Clone(in.Roles), func(m directory.GroupRole) bool { return !now.region.HasRole(m.Role) })
	}
	next.Manual.Teams = slices.DeleteFunc(slices.Clone(next.Manual.Teams), func(m directory.GroupTeam) bool {
		_, there := now.KeptTeam(m.Team)
		return !there
	})
	return next
}

// grants restores manual team memberships and roles, in one step for each person. Expired ones are not restored.
func grants(then, now side) (steps []step) {
	for user := range then.AllUsers() {
		had := given(then, user)
		has := map[command.Grant]bool{}
		if present, there := now.User(user.ID); there {
			for _, grant := range given(now, present) {
				has[grant] = true
			}
		}
		lost := slices.DeleteFunc(slices.Clone(had), func(g command.Grant) bool { return has[g] })
		if len(lost) > 0 {
			steps = append(steps, one(returns, user.ID, fmt.Sprintf("%s: %s", user.UserName, inWords(then, lost)), func(now side) command.Payload {
				if _, there := now.User(user.ID); !there {
					return nil // a person who is not restored gets no grants
				}
				return &command.ChangeGrants{Put: lost}
			}))
		}
	}
	for user := range now.AllUsers() {
		has := given(now, user)
		if old, was := then.User(user.ID); was {
			had := given(then, old)
			has = slices.DeleteFunc(has, func(g command.Grant) bool {
				return slices.ContainsFunc(had, func(old command.Grant) bool { return about(old) == about(g) })
			})
		}
		if len(has) > 0 {
			steps = append(steps, one(goes, user.ID, fmt.Sprintf("%s: %s", user.UserName, inWords(now, has)), func(now side) command.Payload {
				if _, there := now.User(user.ID); !there {
					return nil
				}
				return &command.ChangeGrants{Drop: has}
			}))
		}
	}
	return steps
}

// given returns a user's current manual assignments.
func given(at side, user *directory.User) (grants []command.Grant) {
	for g := range at.GrantsOf(user.Number) {
		if !g.Converted && !g.Expired(at.region.At()) {
			grants = append(grants, command.Grant{User: user.ID, Team: g.Team, Override: g.Override, Role: g.Role, Expires: g.Expires})
		}
	}
	return grants
}

// about is the target of a grant. A grant replaces another with the same target.
func about(g command.Grant) command.Grant {
	if g.Team != "" || g.Role.Rank() > 0 {
		g.Role = ""
	}
	g.Expires = 0
	return g
}

func inWords(at side, grants []command.Grant) (words string) {
	for i, g := range grants {
		if i > 0 {
			words += ", "
		}
		words += string(g.Role)
		if g.Team != "" {
			words += " of " + at.TeamName(g.Team)
		}
	}
	return words
}

// domains restores domain claims with their DNS record, which is verified again.
func domains(then, now side) (steps []step) {
	for old := range then.Domains() {
		if _, there := now.Domain(old.Name); !there {
			steps = append(steps, one(returns, old.Name, old.Name, always(&command.PutDomain{Name: old.Name, Challenge: old.Challenge})))
		}
	}
	for present := range now.Domains() {
		if _, was := then.Domain(present.Name); !was {
			steps = append(steps, one(goes, present.Name, present.Name, always(&command.DeleteDomain{Name: present.Name})))
		}
	}
	return steps
}

// connections restores the connections to identity providers. A secret that was replaced since stays replaced.
func connections(then, now side) (steps []step) {
	for old := range then.Connections() {
		present, there := now.Connection(old.ID)
		if there && !old.SameClient(present) {
			steps = append(steps, one(changes, old.ID, connectionName(old), putConnection(old)).keep("this connection is that of another client by now"))
			continue
		}
		change := changes
		switch {
		case !there:
			change = returns
		case old.Enabled == present.Enabled && slices.Equal(old.Domains, present.Domains) && reflect.DeepEqual(old.ConnectionSettings, present.ConnectionSettings):
			continue
		}
		steps = append(steps, one(change, old.ID, connectionName(old), putConnection(old)))
	}
	for present := range now.Connections() {
		if _, was := then.Connection(present.ID); !was {
			steps = append(steps, one(goes, present.ID, connectionName(present), always(&command.DeleteConnection{ID: present.ID})))
		}
	}
	return steps
}

func connectionName(c *directory.Connection) string { return cmp.Or(c.Name, c.Issuer) }

func putConnection(old *directory.Connection) func(side) command.Payload {
	return func(now side) command.Payload {
		p := &command.PutConnection{
			ID: old.ID, Issuer: old.Issuer, ClientID: old.ClientID, ClientSecret: old.ClientSecret, ConnectionSettings: old.ConnectionSettings,
			Enabled: old.Enabled, SecretExpires: old.SecretExpires, PreviousSecret: old.PreviousSecret, Domains: old.Domains,
		}
		if present, there := now.Connection(old.ID); there {
			p.ExpectVersion = present.Version
			if old.SameProof(present) {
				p.ClientSecret, p.PreviousSecret, p.SecretExpires = present.ClientSecret, present.PreviousSecret, present.SecretExpires
			}
		}
		return p
	}
}

func webhooks(then, now side) (steps []step) {
	id := now.Record().ID
	for old := range then.region.WebhooksOf(id) {
		present, there := now.region.Webhook(id, old.ID)
		p := &command.PutWebhook{ID: old.ID, WebhookFields: old.WebhookFields, Secret: old.Secret, Previous: old.Previous}
		switch {
		case !there:
			steps = append(steps, one(returns, old.ID, old.Name, always(p)))
		case !reflect.DeepEqual(old.WebhookFields, present.WebhookFields):
			p.ExpectVersion, p.Secret, p.Previous = present.Version, present.Secret, present.Previous
			steps = append(steps, one(changes, old.ID, old.Name, always(p)))
		}
	}
	for present := range now.region.WebhooksOf(id) {
		if _, was := then.region.Webhook(id, present.ID); !was {
			steps = append(steps, one(goes, present.ID, present.Name, always(&command.DeleteWebhook{ID: present.ID})))
		}
	}
	return steps
}

// credentials are API keys, SCIM tokens and SCIM clients. They may have been revoked for a good reason.
func credentials(then, now side) (steps []step) {
	id := now.Record().ID
	back := func(id, name string, p command.Payload) {
		steps = append(steps, one(returns, id, name, always(p)).keep("this was revoked or replaced"))
	}
	for old := range then.SCIMClients() {
		if _, there := now.SCIMClient(old.ID); !there {
			back(string(old.ID), old.Name, &command.CreateSCIMClient{ID: old.ID, Name: old.Name, SecretHash: old.SecretHash, RedirectURIs: old.RedirectURIs})
		}
	}
	for present := range now.SCIMClients() {
		if _, was := then.SCIMClient(present.ID); !was {
			steps = append(steps, one(goes, present.ID, present.Name, always(&command.DeleteSCIMClient{ID: present.ID})))
		}
	}
	for old := range then.TokensOf(directory.TokenBearer, "") {
		if _, there := now.Token(old.ID); !there && !old.Expired(now.region.At()) {
			back(string(old.ID), old.Name, &command.CreateToken{Tokens: []command.NewToken{{
				ID: old.ID, Hash: old.Hash, Name: old.Name, Hint: old.Hint, Expires: old.Expires, Kind: old.Kind,
			}}})
		}
	}
	for present := range now.TokensOf(directory.TokenBearer, "") {
		if _, was := then.Token(present.ID); !was {
			steps = append(steps, one(goes, present.ID, present.Name, always(&command.RevokeToken{ID: present.ID})))
		}
	}
	for old := range then.region.KeysOf(id) {
		if _, there := now.region.Key(id, old.ID); !there && old.Kind == directory.KeyOfProgram && !old.Expired(now.region.At()) {
			back(string(old.ID), old.Name, &command.CreateKey{ID: old.ID, Hash: old.Hash, KeyFields: old.KeyFields})
		}
	}
	for present := range now.region.KeysOf(id) {
		if _, was := then.region.Key(id, present.ID); !was && present.Kind == directory.KeyOfProgram {
			steps = append(steps, one(goes, present.ID, present.Name, always(&command.DeleteKey{ID: present.ID})))
		}
	}
	return steps
}
