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
	signedIn = "signed_in"
	refused  = "refused"
)

// listSignIns returns a page of an organization's log of sign-ins, newest first. Refusals come some seconds late, and after what was
// written meanwhile. Rows that are pushed out between two pages are missing. Errors: KindInvalid, KindNotFound.
func (s *Service) listSignIns(ctx context.Context, at api.At, in api.SignInQuery) (api.SignInLog, error) {
	size, older, err := paging.ParseNewestFirst(in.Paging)
	if err != nil {
		return api.SignInLog{}, err
	}
	o, all, err := s.signIns(ctx, at, &in)
	if err != nil {
		return api.SignInLog{}, err
	}
	rest := collections.Filter(all, func(row *directory.SignIn) bool { return older(row.Seq, row.Ordinal) })
	rows, next := paging.Take(rest, size, func(row *directory.SignIn) string { return directory.Pair(row.Seq, row.Ordinal) })
	return api.SignInLog{
		NextPage: next, Oldest: firstOf(o.SignInsFrom(0), func(row *directory.SignIn) directory.Time { return row.At }),
		Rows: collections.Map(rows, func(row *directory.SignIn) api.SignInRow { return showSignIn(o, row) }),
	}, nil
}

// saveSignIns returns all rows that a query is about. Errors: KindInvalid, KindNotFound.
func (s *Service) saveSignIns(ctx context.Context, at api.At, in api.SignInQuery) (api.Download, error) {
	o, rows, err := s.signIns(ctx, at, &in)
	return sheetOf("sign-ins.csv", collections.MapSeq(rows, func(row *directory.SignIn) api.SignInRow { return showSignIn(o, row) })), err
}

// signIns returns the rows that a query is about, newest first.
func (s *Service) signIns(ctx context.Context, at api.At, q *api.SignInQuery) (*state.Organization, iter.Seq[*directory.SignIn], error) {
	then, err := within(q.Period)
	if err != nil {
		return nil, nil, err
	}
	o, err := s.Organization(ctx, at)
	if err != nil {
		return nil, nil, err
	}
	wants := signInsWanted(q, o)
	return o, collections.Filter(signInsOf(o, q.Outcome), func(row *directory.SignIn) bool { return then(row.At) && wants(row) }), nil
}

// firstOf is when the first of some rows was; nil: there is none.
func firstOf[T any](rows iter.Seq[T], at func(T) directory.Time) *time.Time {
	for row := range rows {
		return at(row).UTCOrNil()
	}
	return nil
}

func showSignIn(o *state.Organization, row *directory.SignIn) api.SignInRow {
	shown := api.SignInRow{
		ID: directory.Pair(row.Seq, row.Ordinal), At: row.At.UTC(), Way: row.Way.String(), Outcome: signedIn, Reason: row.CommonReason(), Exact: row.Reason, Reference: row.Reference,
		More: row.More, Connection: string(row.Connection), User: string(row.User), Email: row.Email, Session: string(row.Session),
		Linked: row.Linked, Agent: row.Agent, Address: row.Address, Measures: row.Measures,
	}
	if row.Refused() {
		shown.Outcome = refused
	}
	if user := userOf(o, row.User); user != nil {
		shown.UserName = user.UserName
	}
	return shown
}

func signInsOf(o *state.Organization, outcome string) iter.Seq[*directory.SignIn] {
	switch outcome {
	case signedIn:
		return o.SignIns()
	case refused:
		return o.Refusals()
	default:
		return o.SignInsAndRefusals()
	}
}

// signInsWanted reports which rows a query is about.
func signInsWanted(q *api.SignInQuery, o *state.Organization) func(*directory.SignIn) bool {
	about := func(*directory.SignIn) bool { return true }
	if q.User != "" {
		about = rowsAbout(o, q.User, o.SignInsAndRefusals(), func(row *directory.SignIn) (directory.ResourceID, []string) {
			return row.User, []string{row.Email}
		})
	}
	reference := strings.ToUpper(strings.TrimSpace(q.Reference))
	return func(row *directory.SignIn) bool { return about(row) && (reference == "" || row.Reference == reference) }
}
