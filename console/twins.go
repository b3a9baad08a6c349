package console

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

const twinsGuide = "docs/customers/held-sign-ins.md#one-person-with-two-users"

// IsAboutTwin reports whether the question is about a user who may be the same person as a user of directory sync.
func (h holdView) IsAboutTwin() bool {
	return h.IsAboutLeaversTwin() || h.Cause == directory.HoldTwin.String()
}

// IsAboutLeaversTwin reports whether directory sync has removed that other user.
func (h holdView) IsAboutLeaversTwin() bool { return h.Cause == directory.HoldTwinOfLeaver.String() }

const sameAsLeaverText = "The user is deactivated, and stays so if the other user returns."

// SameAsLeaverText says in English what the answer "same person" does to a leaver's twin.
func (holdView) SameAsLeaverText() string { return sameAsLeaverText }

// maxNamedTwins limits the names in the overview, which links to the whole list.
const maxNamedTwins = 5

// checkTwins adds the twins who still have access. checkHolds has the others.
func (l *attentionList) checkTwins() error {
	cause := directory.HoldTwin.String()
	twins, err := runOp(l.req, api.Do.ListHolds, api.HoldQuery{Cause: cause, Paging: api.Paging{PageSize: maxNamedTwins}})
	if twins.Total == 0 {
		return err
	}
	names := collections.Map(twins.Holds, func(hold api.Hold) string { return l.req.newHoldView(hold).Label() })
	if twins.Total > len(names) {
		names = append(names, "…")
	}
	l.add(warning, twinsGuide, "%d users may be the same person as a user from directory sync.", twins.Total).
		link("Compare and answer", l.req.URL(holdsPath)+"?cause="+cause).Detail = strings.Join(names, ", ")
	return nil
}
