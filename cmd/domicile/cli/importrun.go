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
	Counts   map[string]map[string]int `json:"counts"` // by kind and outcome
	Findings []importfile.Finding      `json:"findings"`
}

// importRun sends a plan to a region.
type importRun struct {
	importReport
	cmd     *cobra.Command
	client  *client
	counted map[*importfile.Source]bool
	found   map[importfile.Finding]bool

	people, done int
	told         time.Time // of the progress
}

func runImport(cmd *cobra.Command, t *target, c *client, plan *importfile.Plan, dryRun bool) error {
	c.forMany()
	r := &importRun{cmd: cmd, client: c, counted: make(map[*importfile.Source]bool), found: make(map[importfile.Finding]bool), told: time.Now()}
	r.importReport = importReport{DryRun: dryRun, Counts: make(map[string]map[string]int), Findings: append([]importfile.Finding{}, plan.Findings...)}
	for _, o := range plan.Organizations {
		r.people += len(o.People)
	}
	var broken error
	for _, o := range plan.Organizations {
		if err := r.organization(o); err != nil {
			broken = fmt.Errorf("the import stopped at %s; run it again to go on: %w", o.What, err)
			break
		}
	}
	return errors.Join(r.print(t), cmp.Or(broken, r.incomplete()))
}

// send sends a part. If the API refuses the whole request, that counts as the refusal of the one row that it is about.
func (r *importRun) send(part api.ImportPart) (out api.ImportOutcomes, err error) {
	part.DryRun = r.DryRun
	if out, err = r.post(part); rejectsNewField(err) {
		out, err = r.postCompatible(part)
	}
	if statusOf(err) == http.StatusBadRequest && len(part.Teams)+len(part.People) == 0 {
		return api.ImportOutcomes{Organization: refusedOutcome(err.Error())}, nil
	}
	return out, err
}

func (r *importRun) post(part api.ImportPart) (out api.ImportOutcomes, err error) {
	err = r.client.call(r.cmd.Context(), api.Do.ImportPart.Method, api.Do.ImportPart.Path, part, &out)
	return out, err
}

func refusedOutcome(why string) api.ImportOutcome {
	return api.ImportOutcome{Outcome: api.ImportRefused, Notes: []string{why}}
}

// organization sends an organization's data. Its SCIM endpoint comes last, so that the identity provider never sees a partial import.
func (r *importRun) organization(o *importfile.Organization) error {
	alone := api.ImportPart{Organization: o.ImportOrganization}
	out, err := r.send(alone)
	if err != nil {
		return err
	}
	if r.count("organizations", &o.Source, out.Organization); out.Organization.Outcome == api.ImportRefused {
		why := refusedOutcome("its organization did not come")
		for _, person := range o.People {
			r.count("people", &person.Source, why)
		}
		r.progress(len(o.People))
		return nil
	}
	if match := out.Organization.Match; match != nil && (o.Where != "--organization" || match.By == "name" || o.IgnoreNames) {
		why := fmt.Sprintf("matches the existing organization %s by its %s", match.Slug, strings.ReplaceAll(match.By, "_", " "))
		r.find(importfile.Finding{Source: o.Source, Why: why})
	}
	for _, connection := range o.Connections {
		if err := r.connection(o, connection); err != nil {
			return err
		}
	}
	for part := range o.Parts() {
		if err := r.rows(part); err != nil {
			return err
		}
	}
	if o.SCIM == (api.ImportSCIM{}) {
		return nil
	}
	alone.SCIM = &o.SCIM
	if out, err = r.send(alone); err == nil {
		r.count("SCIM endpoints", &importfile.Source{Where: o.Where, What: "SCIM endpoint of " + o.What}, *cmp.Or(out.SCIM, &out.Organization))
	}
	return err
}

// connection sends a connection in its own request, because the region contacts its provider. If it is refused, its linked accounts are
// not imported either.
func (r *importRun) connection(o *importfile.Organization, c *importfile.Connection) error {
	out, err := r.send(api.ImportPart{Organization: o.ImportOrganization, Connections: []api.NewConnection{c.NewConnection}})
	if err != nil {
		return err
	}
	outcome := append(out.Connections, out.Organization)[0]
	if r.count("connections", &c.Source, outcome); outcome.Outcome != api.ImportRefused {
		return nil
	}
	for _, person := range o.People {
		kept := slices.DeleteFunc(person.Accounts, func(a api.ImportAccount) bool { return a.Issuer == c.Issuer && a.ClientID == c.ClientID })
		if len(kept) == len(person.Accounts) {
			continue
		}
		person.Accounts, person.ProviderPending = kept, person.ProviderOnly
		r.find(importfile.Finding{Source: person.Source, Why: "without the account at " + c.What + ", whose connection did not come"})
	}
	return nil
}

func (r *importRun) rows(part *importfile.Part) error {
	out, err := r.send(part.ImportPart)
	if err != nil {
		return err
	}
	if len(out.Teams) != len(part.Teams) || len(out.People) != len(part.People) {
		return errors.New(strings.Join(out.Organization.Notes, "; "))
	}
	for i, team := range part.OfTeams {
		r.count("teams", &team.Source, out.Teams[i])
	}
	for i, person := range part.OfPeople {
		r.count("people", &person.Source, out.People[i])
	}
	r.progress(len(part.People))
	return nil
}

// count records the outcome of a row. A row that is in several parts counts once.
func (r *importRun) count(kind string, row *importfile.Source, outcome api.ImportOutcome) {
	for _, note := range outcome.Notes {
		r.find(importfile.Finding{Source: *row, Refused: outcome.Outcome == api.ImportRefused, Why: note})
	}
	if r.counted[row] {
		return
	}
	if r.counted[row] = true; r.Counts[kind] == nil {
		r.Counts[kind] = make(map[string]int)
	}
	r.Counts[kind][outcome.Outcome]++
}

func (r *importRun) find(f importfile.Finding) {
	if !r.found[f] {
		r.found[f], r.Findings = true, append(r.Findings, f)
	}
}

func (r *importRun) progress(people int) {
	if r.done += people; time.Since(r.told) >= 2*time.Second {
		r.cmd.PrintErrf("%d of %d people\n", min(r.done, r.people), r.people)
		r.told = time.Now()
	}
}

func (r *importReport) refused() (n int) {
	for _, f := range r.Findings {
		if f.Refused {
			n++
		}
	}
	return n
}

func (r *importReport) incomplete() error {
	if n := r.refused(); n > 0 {
		return fmt.Errorf("rows that were refused: %d; see above", n)
	}
	return nil
}

func (r *importRun) print(t *target) error {
	w := r.cmd.OutOrStdout()
	if t.IsJSON() {
		return printJSON(w, r.importReport)
	}
	if len(r.Findings) > 0 {
		if err := t.print(w, nil, r.findingsTable()); err != nil {
			return err
		}
		fmt.Fprintln(w)
	}
	counts := table{headers: []string{"", "CREATED", "COMPLETED", "UNCHANGED"}, none: "Nothing came."}
	for _, kind := range []string{"organizations", "connections", "teams", "people", "SCIM endpoints"} {
		if n := r.Counts[kind]; n != nil {
			counts.rows = append(counts.rows, []string{kind, strconv.Itoa(n[api.ImportCreated]), strconv.Itoa(n[api.ImportCompleted]), strconv.Itoa(n[api.ImportUnchanged])})
		}
	}
	err := t.print(w, nil, counts)
	if r.DryRun {
		r.cmd.PrintErrln("This was a dry run: nothing has changed.")
	}
	return err
}

// findingsTable lists the refused rows first. If many rows have the same cause, it shows only the first.
func (r *importReport) findingsTable() table {
	shown := table{headers: []string{"WHERE", "WHAT", "OUTCOME", "WHY"}}
	for _, kind := range []struct {
		refused bool
		word    string
		most    int
	}{{true, "refused", 50}, {false, "note", 3}} {
		var causes []string
		rows := make(map[string]int)
		for _, f := range r.Findings {
			if f.Refused != kind.refused {
				continue
			}
			if rows[f.Why]++; rows[f.Why] <= kind.most {
				shown.rows = append(shown.rows, []string{f.Where, f.What, kind.word, f.Why})
			} else if rows[f.Why] == kind.most+1 {
				causes = append(causes, f.Why)
			}
		}
		for _, why := range causes {
			shown.rows = append(shown.rows, []string{fmt.Sprintf("%d more", rows[why]-kind.most), "see -o json", kind.word, why})
		}
	}
	return shown
}
