package console

import (
	"slices"

	"domicile/internal/api"
	"domicile/internal/collections"
)

// evidenceTexts says in English why an account was linked, by the name of the evidence in the API.
var evidenceTexts = map[string]string{
	"external_id":   "Matched by the external ID from directory sync",
	"previous_link": "Matched by the ID from an earlier sign-in",
	"user_name":     "Matched by user name",
	"email":         "Matched by primary email address",
	"alias":         "Matched by an email alias",
	"just_in_time":  "The user was created for this account",
	"import":        "Linked by an import",
}

// userLinks is the data for the section of a user's page that shows the linked accounts.
type userLinks struct {
	Rows       []linkRow
	HasRetired bool // an earlier account still counts, so it can keep a new one from being linked
	CanUnlink  bool
}

type linkRow struct {
	api.Link
	EvidenceText string // empty if the evidence was not recorded
}

func loadUserLinks(req *Request) (*userLinks, error) {
	links, err := runOp(req, api.Do.ListUserLinks, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	retired, err := runOp(req, api.Do.ListRetiredLinks, api.None{}, req.ID)
	return &userLinks{
		Rows:       collections.Map(links.Links, func(l api.Link) linkRow { return linkRow{l, evidenceTexts[l.Evidence]} }),
		HasRetired: slices.ContainsFunc(retired.Links, func(l api.RetiredLink) bool { return l.Recognized }),
		CanUnlink:  api.Do.DeleteLinks.Allows(req.Caller),
	}, err
}

var unlinkUser = withUserConfirmation(confirmPrompt{
	Title: "Unlink the accounts of %s?", Button: "Unlink accounts",
	Text: "Their sessions through the identity provider end. The next account that signs in with their name or email address can be linked to this user.",
}, newButtonAction(api.Do.DeleteLinks, Result{Text: "The accounts were unlinked."}))

// canResetLinks reports whether the caller may unlink all accounts of a connection.
func canResetLinks(caller api.Caller) bool {
	return api.Do.ResetLinks.Allows(caller) && caller.CanChangeOwners()
}

// resetLinks unlinks all accounts of a connection, after a confirmation that says how many users this affects.
func resetLinks(req *Request) (Result, error) {
	id, confirmed := req.Form.Get("connection"), req.Form.Has("sure")
	connection, err := runOp(req, api.Do.GetConnection, api.None{}, id)
	if err != nil {
		return Result{}, err
	}
	reset, err := runOp(req, api.Do.ResetLinks, api.LinkReset{DryRun: !confirmed}, id)
	if confirmed {
		return Result{Text: "The accounts of %d users were unlinked.", Args: []any{reset.Users}}, err
	}
	return Result{File: "question", Data: confirmPrompt{
		Title: "Unlink all accounts of %s?", TitleArg: connection.Name,
		Text:   "Do this if your identity provider has given everyone a new ID. Users are signed out, and are matched again at their next sign-in. Whoever has a user’s name or email address then gets that user, even an owner.",
		Impact: new(impact).add(req, "This affects %d users.", reset.Users),
		Action: "reset-links", Hidden: []Value{{"connection", id}}, Button: "Unlink all accounts",
	}}, err
}
