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

// activeLeaver is a row that marks a user as inactive or deleted, although the user is active in the region.
type activeLeaver struct {
	user string
	row  *importfile.Person
}

// findLeavers runs before anything is imported, because two files may name one organization differently. It fails if a leaver's
// organization is ambiguous, because no later import can take back what this one grants.
func (r *importRun) findLeavers(plan *importfile.Plan) error {
	grantsAccess := slices.ContainsFunc(plan.Organizations, func(o *importfile.Organization) bool { return len(o.Grantees()) > 0 })
	resolver := plan.NewResolver(r.lookUpOrganization)
	for i, o := range plan.Leavers {
		r.printProgress("looked up inactive users in %d of %d organizations", i, len(plan.Leavers))
		match, err := resolver.Resolve(o.ImportOrganization)
		if match.IsAmbiguous && grantsAccess {
			return fmt.Errorf("nothing was imported: %s marks a user as inactive or deleted, but %q may mean several organizations; "+
				"give the row the slug or the reference ID of one of them", o.People[0].Location, cmp.Or(o.KnownAs, o.ReferenceID))
		}
		if err == nil && match.ID != "" && !match.IsAmbiguous {
			err = r.findLeaversIn(match.ID, o.People)
		}
		if err != nil && errorStatus(err) != http.StatusBadRequest { // The import itself reports invalid rows.
			return err
		}
	}
	return nil
}

func (r *importRun) lookUpOrganization(named api.ImportOrganization) (importfile.OrganizationMatch, error) {
	out, err := r.sendPart(api.ImportPart{Organization: named, DryRun: true, TrustNames: true})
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
	return r.lookUpUsers(o, people, func(person *importfile.Person, sent *api.ImportPerson, user api.ImportOutcome) {
		r.leavers[organization][user.ID] = append(r.leavers[organization][user.ID], person)
		// An address alone may now belong to someone else than the row's ID.
		if isWholeRow := sent.ReferenceID == person.ReferenceID && sent.SCIMID == person.SCIMID; isWholeRow && user.Active {
			r.activeLeavers = append(r.activeLeavers, activeLeaver{user.ID, person})
		}
	})
}

// reportActiveLeavers makes the import fail while a leaver has access. Only a person can tell whether the file or the region is out
// of date, so the import deactivates nobody.
func (r *importRun) reportActiveLeavers() {
	for _, leaver := range r.activeLeavers {
		if slices.ContainsFunc(r.importedRows[leaver.user], func(row *importfile.Person) bool { return !leaver.row.Overrules(row) }) {
			continue
		}
		r.addFinding(importfile.Finding{
			Source: leaver.row.LeaverSource(), Refused: true,
			Reason: "the row marks an active user as inactive or deleted, and an import deactivates nobody; " +
				"deactivate the user or, if SCIM manages them, run 'domicile user block'; if the user has not left, correct the file",
		})
	}
}

// dropAccessOfLeavers keeps the rows of an organization from granting access to its leavers.
func (r *importRun) dropAccessOfLeavers(o *importfile.Organization, id string) error {
	if len(r.leavers[id]) == 0 {
		return nil
	}
	return r.lookUpUsers(o, o.Grantees(), func(person *importfile.Person, _ *api.ImportPerson, user api.ImportOutcome) {
		rows := r.leavers[id][user.ID]
		if i := slices.IndexFunc(rows, func(leaver *importfile.Person) bool { return leaver.Overrules(person) }); i >= 0 {
			person.DropAccess()
			r.addFinding(importfile.Finding{
				Source: person.Source,
				Reason: "skipped the teams, roles and linked accounts because " + rows[i].Location + " marks the user as inactive or deleted",
			})
		}
	})
}

// lookUpUsers calls found for each of the people who is an existing user, with what was sent and its outcome.
func (r *importRun) lookUpUsers(
	o *importfile.Organization, people []*importfile.Person, found func(*importfile.Person, *api.ImportPerson, api.ImportOutcome),
) error {
	for part := range o.SplitIntoLookups(people) {
		out, err := r.sendPart(part.ImportPart)
		if err != nil {
			return err
		}
		for i, outcome := range out.People {
			if outcome.ID != "" && outcome.Outcome != api.ImportCreated {
				found(part.SourcePeople[i], &part.People[i], outcome)
			}
		}
	}
	return nil
}
