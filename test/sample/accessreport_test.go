package sample

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/admin/access"
	"domicile/admin/accessreport"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

type fixedViewer struct{ view *state.View }

func (v fixedViewer) View(context.Context, state.Freshness) (*state.View, error) { return v.view, nil }

func TestAccessReport_agreesWithExplainForEveryUser(t *testing.T) {
	for _, company := range []*Company{SoftwareCompany, ResearchInstitute} {
		data, o := build(t, company, wednesday)
		service := access.New(ledger.Ledger{Viewer: fixedViewer{data.View}}, nil, func() time.Time { return wednesday })
		rowsByUser, reasons := make(map[string][]accessreport.Row), make(map[string]bool)
		for row := range access.ReportRows(data.View, o, data.View.Timestamp()) {
			if row.Kind != accessreport.KindAgent {
				rowsByUser[row.UserName], reasons[row.Reason] = append(rowsByUser[row.UserName], row), true
			}
		}
		if !reasons["default"] || !reasons["group"] {
			t.Errorf("the report has only the reasons %v", reasons)
		}
		for user := range o.AllUsers() {
			call := api.Call{Organization: string(data.Organization), ID: string(user.ID)}
			explained, err := service.GetUserAccess(t.Context(), call, api.None{})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, row := range rowsByUser[user.UserName] {
				if row.Reason == "default" || row.Reason == "root" {
					row.Since = "" // An explanation has no time for these.
				}
				got = append(got, fmt.Sprint([]string{row.TeamID, row.Team, row.EffectiveRole, row.Role, row.Reason, row.Group, row.Since, row.Until}))
				if want := describeLastSignIn(o, user); row.LastSignIn != want {
					t.Errorf("%s last signed in at %s, but the log says %s", user.UserName, row.LastSignIn, want)
				}
				if target := cmp.Or(row.TeamID, row.Role); target != "" {
					if e, err := service.Explain(t.Context(), call, api.ExplanationQuery{Target: target}); err != nil || e.Outcome != "has" {
						t.Errorf("%s has %s in the report, but the explanation is %q: %v", user.UserName, target, e.Outcome, err)
					}
				}
			}
			if want := describeAccess(&explained); !slices.Equal(got, want) {
				t.Errorf("%s has the rows\n%q, want\n%q", user.UserName, got, want)
			}
		}
	}
}

// describeAccess returns a line for each reason, or one without values if there is none.
func describeAccess(explained *api.UserAccess) (lines []string) {
	format := func(times ...*time.Time) string {
		if at := cmp.Or(times...); at != nil {
			return accessreport.FormatTime(*at)
		}
		return ""
	}
	for _, team := range append([]api.UserInTeam{{Role: explained.Role, Reasons: explained.Reasons}}, explained.Teams...) {
		for _, r := range team.Reasons {
			effective, group := team.Role, cmp.Or(r.Group, new(api.UserGroup)).DisplayName
			if slices.Contains(explained.Roles, r.Role) {
				effective = r.Role
			}
			lines = append(lines, fmt.Sprint([]string{team.ID, team.Name, effective, r.Role, r.Kind, group, format(r.Mapped, r.Since), format(r.Expires)}))
		}
	}
	if lines == nil {
		return []string{fmt.Sprint(make([]string, 8))}
	}
	return lines
}

func describeLastSignIn(o *state.Organization, user *directory.User) string {
	for row := range o.SignInsOf(user) {
		if !row.IsRefusal() && row.Method != directory.SignInBreakGlass {
			return accessreport.FormatTime(row.At.UTC())
		}
	}
	return accessreport.Never
}
