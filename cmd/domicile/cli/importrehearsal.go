package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"domicile/admin/importer/importfile"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// rehearsal remembers what a dry run would have created, because the region forgets each of its requests. An organization's earlier
// connections are sent again, so the region finds the conflicts among them. What is unique in the whole region is compared here.
type rehearsal struct {
	current     string                            // the slug of the organization that is being imported
	connections map[string][]api.ImportConnection // by slug
	holders     map[uniqueValue]valueHolder
}

type uniqueValue struct{ kind, value string }

type valueHolder struct {
	where    string
	mayShare bool
}

func newRehearsal() rehearsal {
	return rehearsal{connections: make(map[string][]api.ImportConnection), holders: make(map[uniqueValue]valueHolder)}
}

func (r *rehearsal) unsaved() []api.ImportConnection { return r.connections[r.current] }

// enter starts on an organization, which the files may have named in another way before. It returns the outcome of a real run.
func (r *rehearsal) enter(o *importfile.Organization, outcome api.ImportOutcome) api.ImportOutcome {
	if outcome.Outcome != api.ImportCreated {
		r.current = cmp.Or(outcome.Match, &api.ImportMatch{Slug: outcome.ID}).Slug
		return outcome
	}
	r.current = o.New.Slug
	domains := slices.DeleteFunc(slices.Clone(o.New.Domains), func(domain string) bool {
		return slices.ContainsFunc(outcome.Notes, func(note string) bool { return strings.HasPrefix(note, api.ImportSkippedDomain+domain+":") })
	})
	for _, domain := range domains {
		if holder, isTaken := r.holders[uniqueValue{"domain", domain}]; isTaken {
			return rejectedOutcome(fmt.Sprintf("domain %q belongs to another organization (%s)", domain, holder.where))
		}
	}
	for _, domain := range domains {
		r.holders[uniqueValue{"domain", domain}] = valueHolder{where: o.Location}
	}
	return outcome
}

// addConnection remembers a connection that the region has accepted. It returns the outcome of a real run.
func (r *rehearsal) addConnection(c *importfile.Connection, outcome api.ImportOutcome) api.ImportOutcome {
	stored := outcome.Connection // The region has normalized its values.
	in, legacy := stored.Registration, cmp.Or(stored.Legacy, new(api.Legacy)).LegacyValues
	record := directory.Connection{
		Issuer: cmp.Or(in.SAML, new(api.SAMLRegistration)).EntityID,
		Legacy: directory.Legacy{EntityID: legacy.EntityID, RedirectURI: legacy.RedirectURI},
	}
	client, claim := uniqueValue{"client", in.Issuer + " " + in.ClientID}, uniqueValue{"legacy", record.LegacyClaim()}
	if holder, isTaken := r.holders[client]; isTaken && in.SAML == nil {
		return rejectedOutcome("another connection in this region already uses this issuer and client ID (" + holder.where +
			"); each organization needs its own client")
	}
	mayShare := claim.value == "" || in.SharedRedirect
	if holder, isTaken := r.holders[claim]; isTaken && !(holder.mayShare && mayShare) {
		return rejectedOutcome(directory.LegacyConflict(in.SAML != nil).Detail + " (" + holder.where + ")")
	}
	r.holders[client], r.holders[claim] = valueHolder{where: c.Location}, valueHolder{c.Location, mayShare}
	r.connections[r.current] = append(r.unsaved(), c.ImportConnection)
	return outcome
}
