package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/admin/importer/importfile"
	"domicile/internal/api"
)

// importReport is the result of an import.
type importReport struct {
	DryRun   bool                      `json:"dry_run"`
	Counts   map[string]map[string]int `json:"counts"` // row counts by kind and outcome
	Findings []importfile.Finding      `json:"findings"`

	Connections []importfile.ConnectionReport `json:"connections,omitempty"`
	Refusals    []importfile.Refusal          `json:"refused_responses,omitempty"` // for the protocols of those connections
}

// importRun sends an import plan to a region and collects the results.
type importRun struct {
	importReport
	cmd      *cobra.Command
	client   *client
	counted  map[*importfile.Source]bool
	reported map[importfile.Finding]bool
	flags    *importFlags

	leavers       leaverRows
	activeLeavers []activeLeaver
	importedRows  map[string][]*importfile.Person // by user ID

	rehearsal rehearsal

	totalUsers, doneUsers int
	lastProgress          time.Time // when progress was last printed
}

func runImport(cmd *cobra.Command, t *target, c *client, plan *importfile.Plan, flags *importFlags) error {
	r := &importRun{
		cmd:          cmd,
		client:       c,
		flags:        flags,
		counted:      make(map[*importfile.Source]bool),
		reported:     make(map[importfile.Finding]bool),
		leavers:      make(leaverRows),
		importedRows: make(map[string][]*importfile.Person),
		rehearsal:    newRehearsal(),
		lastProgress: time.Now(),
	}
	if err := plan.ShareGroups(r.lookUpOrganization); err != nil {
		return err
	}
	r.importReport = importReport{
		DryRun: flags.dryRun, Counts: make(map[string]map[string]int), Findings: append([]importfile.Finding{}, plan.Findings...),
	}
	for _, o := range plan.Organizations {
		r.totalUsers += len(o.People)
	}
	if err := r.findLeavers(plan); err != nil {
		return err
	}
	var runErr error
	for _, o := range plan.Organizations {
		if err := r.importOrganization(o); err != nil {
			runErr = fmt.Errorf("the import stopped at %s: %w", o.Description, err)
			break
		}
	}
	r.reportActiveLeavers()
	return errors.Join(r.printReport(t), cmp.Or(runErr, r.rejectionError()))
}

// sendPart sends one part of the import. A part without teams or users represents a single row, so if the API finds such a
// part invalid, sendPart marks the row as rejected instead of returning an error.
func (r *importRun) sendPart(part api.ImportPart) (out api.ImportOutcomes, err error) {
	part.DryRun, part.TrustNames, part.Regrant = part.DryRun || r.DryRun, part.TrustNames || r.flags.trustNames, r.flags.regrant
	err = r.client.call(r.cmd.Context(), api.Do.ImportPart.Spec.Method, api.Do.ImportPart.Spec.Path, part, &out)
	if errorStatus(err) == http.StatusBadRequest && len(part.Teams)+len(part.People) == 0 {
		return api.ImportOutcomes{Organization: rejectedOutcome(err.Error())}, nil
	}
	return out, err
}

func rejectedOutcome(reason string) api.ImportOutcome {
	return api.ImportOutcome{Outcome: api.ImportRefused, Notes: []string{reason}}
}

// importOrganization imports an organization and its data. Its SCIM endpoint is imported last, so that the identity
// provider never sees a partial import.
func (r *importRun) importOrganization(o *importfile.Organization) error {
	orgPart := api.ImportPart{Organization: o.ImportOrganization}
	out, err := r.sendPart(orgPart)
	if err != nil {
		return err
	}
	if r.DryRun {
		out.Organization = r.rehearsal.enter(o, out.Organization)
	}
	if r.recordOutcome("organizations", &o.Source, out.Organization); out.Organization.Outcome == api.ImportRefused {
		outcome := rejectedOutcome("the user's organization was not imported")
		for _, person := range o.People {
			r.recordOutcome("people", &person.Source, outcome)
		}
		r.reportProgress(len(o.People))
		return nil
	}
	if match := out.Organization.Match; match != nil &&
		(o.Location != "--organization" || match.By == "name" || o.IgnoreNames) {
		note := fmt.Sprintf("matches the existing organization %s by its %s", match.Slug,
			strings.ReplaceAll(match.By, "_", " "))
		r.addFinding(importfile.Finding{Source: o.Source, Reason: note})
	}
	for _, connection := range o.Connections {
		if err := r.importConnection(o, connection); err != nil {
			return err
		}
	}
	if err := r.dropAccessOfLeavers(o, out.Organization.ID); err != nil {
		return err
	}
	for part := range o.SplitIntoParts() {
		if err := r.importRows(part); err != nil {
			return err
		}
	}
	if o.SCIM == (api.ImportSCIM{}) {
		return nil
	}
	orgPart.SCIM = &o.SCIM
	if out, err = r.sendPart(orgPart); err == nil {
		r.recordOutcome("SCIM endpoints", &importfile.Source{
			Location: o.Location, Description: "SCIM endpoint of " + o.Description,
		},
			*cmp.Or(out.SCIM, &out.Organization))
	}
	return err
}

func (r *importRun) importRows(part *importfile.Part) error {
	hasGroups := slices.ContainsFunc(part.Teams, func(t api.ImportTeam) bool { return t.SignInGroup != nil })
	if hasGroups || slices.ContainsFunc(part.People, func(p api.ImportPerson) bool { return len(p.Accounts) > 0 }) {
		part.Connections = r.rehearsal.unsaved()
	}
	out, err := r.sendPart(part.ImportPart)
	if err != nil {
		return err
	}
	if len(out.Teams) != len(part.Teams) || len(out.People) != len(part.People) {
		return errors.New(strings.Join(out.Organization.Notes, "; "))
	}
	for i, team := range part.SourceTeams {
		r.recordOutcome("teams", &team.Source, out.Teams[i])
	}
	for i, person := range part.SourcePeople {
		r.recordOutcome("people", &person.Source, out.People[i])
		r.importedRows[out.People[i].ID] = append(r.importedRows[out.People[i].ID], person)
	}
	r.reportProgress(len(part.People))
	return nil
}

// recordOutcome records the outcome of a row. A row that appears in several parts is counted once.
func (r *importRun) recordOutcome(kind string, row *importfile.Source, outcome api.ImportOutcome) {
	for _, note := range outcome.Notes {
		isRefused := outcome.Outcome == api.ImportRefused || strings.HasSuffix(note, api.ImportNeedsRegrant)
		r.addFinding(importfile.Finding{Source: *row, Refused: isRefused, InDoubt: outcome.InDoubt, Reason: note})
	}
	if r.counted[row] {
		return
	}
	if r.counted[row] = true; r.Counts[kind] == nil {
		r.Counts[kind] = make(map[string]int)
	}
	r.Counts[kind][outcome.Outcome]++
}

func (r *importRun) addFinding(f importfile.Finding) {
	if !r.reported[f] {
		r.reported[f], r.Findings = true, append(r.Findings, f)
	}
}

func (r *importRun) reportProgress(people int) {
	r.doneUsers += people
	r.printProgress("%d of %d users", min(r.doneUsers, r.totalUsers), r.totalUsers)
}

func (r *importRun) printProgress(format string, done, total int) {
	if time.Since(r.lastProgress) >= 2*time.Second {
		r.cmd.PrintErrf(format+"\n", done, total)
		r.lastProgress = time.Now()
	}
}

func (r *importReport) countRejected() (n int) {
	for _, f := range r.Findings {
		if f.Refused {
			n++
		}
	}
	return n
}

func (r *importReport) rejectionError() error {
	if n := r.countRejected(); n > 0 {
		return fmt.Errorf("%d of the rows could not be imported; see above for details", n)
	}
	return nil
}

func (r *importRun) printReport(t *target) error {
	w := r.cmd.OutOrStdout()
	if t.IsJSON() {
		return printJSON(w, r.importReport)
	}
	if err := r.printConnections(t); err != nil {
		return err
	}
	if len(r.Findings) > 0 {
		if err := t.print(w, nil, r.findingsTable()); err != nil {
			return err
		}
		fmt.Fprintln(w)
	}
	counts := table{headers: []string{"", "CREATED", "COMPLETED", "UNCHANGED"}, emptyText: "Nothing was imported."}
	for _, kind := range []string{"organizations", "connections", "teams", "people", "SCIM endpoints"} {
		if n := r.Counts[kind]; n != nil {
			counts.rows = append(counts.rows, []string{
				kind, strconv.Itoa(n[api.ImportCreated]), strconv.Itoa(n[api.ImportCompleted]),
				strconv.Itoa(n[api.ImportUnchanged]),
			})
		}
	}
	err := t.print(w, nil, counts)
	if r.DryRun {
		r.cmd.PrintErrln("This was a dry run; nothing was changed.")
	}
	return err
}

// findingsTable returns a table of what was not imported and why, with rejected rows first. If many rows have the same
// cause, it lists only the first few and counts the rest. Manual roles are always listed, because each needs a review.
func (r *importReport) findingsTable() table {
	tbl := table{headers: []string{"WHERE", "WHAT", "OUTCOME", "WHY"}}
	for _, kind := range []struct {
		refused, inDoubt bool
		label            string
		limit            int
	}{{true, false, "refused", 50}, {true, true, "in doubt", 50}, {false, false, "note", 3}} {
		var causes []string
		rows := make(map[string]int)
		for _, f := range r.Findings {
			if f.Refused != kind.refused || f.InDoubt != kind.inDoubt {
				continue
			}
			cause := f.Reason
			if f.InDoubt { // Each of these reasons names other users.
				cause = "answer in the column same_as"
			}
			if rows[cause]++; rows[cause] <= kind.limit || strings.HasSuffix(cause, importfile.ManualRole) {
				tbl.rows = append(tbl.rows, []string{f.Location, f.Description, kind.label, f.Reason})
			} else if rows[cause] == kind.limit+1 {
				causes = append(causes, cause)
			}
		}
		for _, cause := range causes {
			tbl.rows = append(tbl.rows, []string{
				fmt.Sprintf("%d more", rows[cause]-kind.limit), "see -o json", kind.label, cause,
			})
		}
	}
	return tbl
}
