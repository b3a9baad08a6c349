package cli

import (
	"net/http"
	"slices"
	"strings"

	"domicile/admin/importer/importfile"
	"domicile/internal/api"
)

// leaverRows holds the rows that mark existing users as inactive or deleted, by organization ID and user ID.
type leaverRows map[string]map[string][]*importfile.Person

// findLeavers runs before anything is imported, because two files may name one organization differently.
func (r *importRun) findLeavers(plan *importfile.Plan) error {
	for _, o := range plan.Leavers {
		err := r.lookUpUsers(o, o.People, func(organization, user string, person *importfile.Person) {
			if r.leavers[organization] == nil {
				r.leavers[organization] = make(map[string][]*importfile.Person)
			}
			r.leavers[organization][user] = append(r.leavers[organization][user], person)
		})
		if err != nil && errorStatus(err) != http.StatusBadRequest { // The import itself reports invalid rows.
			return err
		}
	}
	return nil
}

// dropAccessOfLeavers keeps the rows of an organization from granting access to its leavers.
func (r *importRun) dropAccessOfLeavers(o *importfile.Organization, id string) error {
	if len(r.leavers[id]) == 0 {
		return nil
	}
	return r.lookUpUsers(o, o.Grantees(), func(_, user string, person *importfile.Person) {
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
func (r *importRun) lookUpUsers(
	o *importfile.Organization, people []*importfile.Person, found func(organization, user string, person *importfile.Person),
) error {
	for part := range o.SplitIntoLookups(people) {
		out, err := r.sendPart(part.ImportPart)
		if err != nil {
			return err
		}
		if out.Organization.Outcome == api.ImportRefused {
			r.reportFailedLookup(o.Source, out.Organization.Notes)
			return nil
		}
		for i, outcome := range out.People {
			if outcome.ID != "" && outcome.Outcome != api.ImportCreated {
				found(out.Organization.ID, outcome.ID, part.SourcePeople[i])
			}
		}
	}
	return nil
}

// reportFailedLookup reports rows whose organization is ambiguous. An organization that does not exist has no users to look up.
func (r *importRun) reportFailedLookup(source importfile.Source, reasons []string) {
	if source.Location != "" && !slices.Contains(reasons, api.ImportNoOrganization) {
		r.addFinding(importfile.Finding{Source: source, Reason: "could not look up the users of these rows: " + strings.Join(reasons, "; ")})
	}
}
