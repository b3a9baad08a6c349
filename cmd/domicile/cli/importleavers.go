package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"domicile/admin/importer/importfile"
	"domicile/internal/api"
)

// leaverRows holds the rows that mark existing users as inactive or deleted, by organization ID and user ID.
type leaverRows map[string]map[string][]*importfile.Person

// findLeavers runs before anything is imported, because two files may name one organization differently. It fails if a leaver's
// organization is ambiguous, because no later import can take back what this one grants.
func (r *importRun) findLeavers(plan *importfile.Plan) error {
	if !slices.ContainsFunc(plan.Organizations, func(o *importfile.Organization) bool { return len(o.Grantees()) > 0 }) {
		return nil
	}
	resolver := plan.NewResolver(r.lookUpOrganization)
	for i, o := range plan.Leavers {
		r.printProgress("looked up inactive users in %d of %d organizations", i, len(plan.Leavers))
		match, err := resolver.Resolve(o.ImportOrganization)
		if match.IsAmbiguous {
			return fmt.Errorf("nothing was imported: %s marks a user as inactive or deleted, but %q may mean several organizations; "+
				"give the row the slug or the reference ID of one of them", o.People[0].Location, cmp.Or(o.KnownAs, o.ReferenceID))
		}
		if err == nil && match.ID != "" {
			err = r.findLeaversIn(match.ID, o.People)
		}
		if err != nil && errorStatus(err) != http.StatusBadRequest { // The import itself reports invalid rows.
			return err
		}
	}
	return nil
}

func (r *importRun) lookUpOrganization(named api.ImportOrganization) (importfile.OrganizationMatch, error) {
	out, err := r.sendPart(api.ImportPart{Organization: named, DryRun: true})
	return importfile.OrganizationMatch{
		ID:          out.Organization.ID,
		IsExact:     out.Organization.Match != nil && out.Organization.Match.By != "name",
		IsAmbiguous: slices.ContainsFunc(out.Organization.Notes, func(note string) bool { return strings.HasSuffix(note, api.ImportAmbiguous) }),
	}, err
}

func (r *importRun) findLeaversIn(organization string, people []*importfile.Person) error {
	if r.leavers[organization] == nil {
		r.leavers[organization] = make(map[string][]*importfile.Person)
	}
	o := &importfile.Organization{ImportOrganization: api.ImportOrganization{KnownAs: organization}}
	return r.lookUpUsers(o, people, func(user string, person *importfile.Person) {
		r.leavers[organization][user] = append(r.leavers[organization][user], person)
	})
}

// dropAccessOfLeavers keeps the rows of an organization from granting access to its leavers.
func (r *importRun) dropAccessOfLeavers(o *importfile.Organization, id string) error {
	if len(r.leavers[id]) == 0 {
		return nil
	}
	return r.lookUpUsers(o, o.Grantees(), func(user string, person *importfile.Person) {
		rows := r.leavers[id][user]
		if i := slices.IndexFunc(rows, func(leaver *importfile.Person) bool { return leaver.Overrules(person) }); i >= 0 {
			person.DropAccess()
			r.addFinding(importfile.Finding{
				Source: person.Source,
				Reason: "skipped the teams, roles and linked accounts because " + rows[i].Location + " marks the user as inactive or deleted",
			})
		}
	})
}

// lookUpUsers calls found for each of the people who is an existing user.
func (r *importRun) lookUpUsers(o *importfile.Organization, people []*importfile.Person, found func(string, *importfile.Person)) error {
	for part := range o.SplitIntoLookups(people) {
		out, err := r.sendPart(part.ImportPart)
		if err != nil {
			return err
		}
		for i, outcome := range out.People {
			if outcome.ID != "" && outcome.Outcome != api.ImportCreated {
				found(outcome.ID, part.SourcePeople[i])
			}
		}
	}
	return nil
}
