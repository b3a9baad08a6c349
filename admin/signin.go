package admin

import (
	"context"
	"iter"
	"strings"
	"time"

	"domicile/admin/paging"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// The outcomes of a sign-in.
const (
	outcomeSignedIn = "signed_in"
	outcomeRefused  = "refused"
)

// listSignIns returns a page of an organization's sign-in log, newest first. Refusals are recorded a few seconds late,
// so they may appear slightly out of order. Rows that are evicted between two page requests are skipped.
func (s *Service) listSignIns(ctx context.Context, call api.Call, in api.SignInQuery) (api.SignInLog, error) {
	size, last, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.SignInLog{}, err
	}
	o, all, err := s.querySignIns(ctx, call, &in)
	if err != nil {
		return api.SignInLog{}, err
	}
	rest := collections.Filter(all, func(row *directory.SignIn) bool { return last.IsNewerThan(row.Seq, row.Ordinal) })
	rows, next := paging.TakePage(rest, size, func(row *directory.SignIn) string {
		return directory.FormatPair(row.Seq, row.Ordinal)
	})
	return api.SignInLog{
		NextPage: next, Oldest: firstRowTime(o.SignInsFrom(0), func(row *directory.SignIn) directory.Time { return row.At }),
		Rows: collections.Map(rows, func(row *directory.SignIn) api.SignInRow { return toAPISignIn(o, row) }),
	}, nil
}

// downloadSignInsCSV returns a CSV file of all sign-ins that match a query.
func (s *Service) downloadSignInsCSV(ctx context.Context, call api.Call, in api.SignInQuery) (api.Download, error) {
	o, rows, err := s.querySignIns(ctx, call, &in)
	return newCSVDownload("sign-ins.csv", collections.MapSeq(rows, func(row *directory.SignIn) api.SignInRow {
		return toAPISignIn(o, row)
	})), err
}

// querySignIns returns the sign-ins that match a query, newest first.
func (s *Service) querySignIns(
	ctx context.Context, call api.Call, q *api.SignInQuery,
) (*state.Organization, iter.Seq[*directory.SignIn], error) {
	inPeriod, err := newPeriodFilter(q.Period)
	if err != nil {
		return nil, nil, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return nil, nil, err
	}
	matches := newSignInFilter(q, o)
	return o, collections.Filter(filterSignInsByOutcome(o, q.Outcome), func(row *directory.SignIn) bool {
		return inPeriod(row.At) && matches(row)
	}), nil
}

// firstRowTime returns the time of the first row, or nil if there are no rows.
func firstRowTime[T any](rows iter.Seq[T], timeOf func(T) directory.Time) *time.Time {
	for row := range rows {
		return timeOf(row).UTCOrNil()
	}
	return nil
}

func toAPISignIn(o *state.Organization, row *directory.SignIn) api.SignInRow {
	out := api.SignInRow{
		ID:         directory.FormatPair(row.Seq, row.Ordinal),
		At:         row.At.UTC(),
		Method:     row.Method.String(),
		Outcome:    outcomeSignedIn,
		Reason:     row.GeneralReason(),
		Exact:      row.Reason,
		Reference:  row.Reference,
		More:       row.More,
		Connection: string(row.Connection),
		User:       string(row.User),
		Email:      row.Email,
		Session:    string(row.Session),
		Linked:     row.Linked,
		Evidence:   toAPIEvidence(row.Evidence),
		Agent:      row.Agent,
		Address:    row.Address,
		Measures:   row.Measures,
	}
	out.Expected, out.Received = row.Mismatch()
	if row.IsRefusal() {
		out.Outcome = outcomeRefused
	}
	if user := findUserIncludingDeleted(o, row.User); user != nil {
		out.UserName, out.DisplayName = user.UserName, user.DisplayName
	}
	return out
}

func filterSignInsByOutcome(o *state.Organization, outcome string) iter.Seq[*directory.SignIn] {
	switch outcome {
	case outcomeSignedIn:
		return o.SignIns()
	case outcomeRefused:
		return o.Refusals()
	default:
		return o.SignInsAndRefusals()
	}
}

// newSignInFilter returns a predicate that filters sign-ins by user and by the reference code that is shown when a
// sign-in is refused.
func newSignInFilter(q *api.SignInQuery, o *state.Organization) func(*directory.SignIn) bool {
	matchesUser := func(*directory.SignIn) bool { return true }
	if q.User != "" {
		matchesUser = newUserRowFilter(o, q.User, o.SignInsAndRefusals(),
			func(row *directory.SignIn) (directory.ResourceID, []string) {
				return row.User, []string{row.Email}
			})
	}
	reference := strings.ToUpper(strings.TrimSpace(q.Reference))
	return func(row *directory.SignIn) bool {
		return matchesUser(row) && (reference == "" || row.Reference == reference)
	}
}
