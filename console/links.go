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
	"owner":         "Linked by an owner",
}

// userLinks is the data for the section of a user's page that shows the linked accounts.
type userLinks struct {
	Rows       []linkRow
	HasRetired bool // an earlier account still counts, so it can keep a new one from being linked
	CanUnlink  bool
	// Connections are those at which the caller can link an account to the user.
	Connections []selectOption
}

type linkRow struct {
	api.Link
	EvidenceText string // empty if the evidence was not recorded
}

func loadUserLinks(req *Request, user *api.User) (*userLinks, error) {
	links, err := runOp(req, api.Do.ListUserLinks, api.None{}, user.ID)
	if err != nil {
		return nil, err
	}
	retired, err := runOp(req, api.Do.ListRetiredLinks, api.None{}, user.ID)
	data := &userLinks{
		Rows:       collections.Map(links.Links, func(l api.Link) linkRow { return linkRow{l, evidenceTexts[l.Evidence]} }),
		HasRetired: slices.ContainsFunc(retired.Links, func(l api.RetiredLink) bool { return l.Recognized }),
		CanUnlink:  api.Do.DeleteLinks.Allows(req.Caller),
	}
	canLink := user.Source != "root" && api.Do.CreateLink.Allows(req.Caller) && api.Do.ListConnections.Allows(req.Caller)
	if err != nil || !canLink {
		return data, err
	}
	found, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	data.Connections = collections.Map(found.Connections, func(c api.Connection) selectOption { return selectOption{Value: c.ID, Name: c.Name} })
	return data, err
}

// linkAccount links an account ahead of time or moves it from a duplicate, once the user has confirmed what the dry run says.
func linkAccount(req *Request) (Result, error) {
	out, err := runOpWithForm(req, api.Do.CreateLink, req.withDryRunUntilConfirmed(req.Form), req.ID)
	if err != nil || !out.DryRun {
		return Result{Text: "The account was linked."}, err
	}
	return req.askToConfirm(confirmPrompt{
		Title: "Link this account to %s?", TitleArg: out.UserName, Button: "Link the account", Text: accountGetsUser,
		Effects: req.describeEffects(holdView{}, &out),
	}), nil
}

const accountGetsUser = "Whoever has this account gets the user’s roles and teams, and their data in your applications."

// markReassignableNames finds the SAML connections at which nothing tells a leaver from the next holder of their address. Only the
// links show whether an identity provider sends a persistent NameID, so a connection without links is marked too.
func markReassignableNames(req *Request, connections []connectionDetails) error {
	lacksIDAttribute := func(c connectionDetails) bool { return c.SAML != nil && c.SAML.Attributes.ID == "" }
	if !slices.ContainsFunc(connections, lacksIDAttribute) || !api.Do.ListLinks.Allows(req.Caller) {
		return nil
	}
	if isSynced, err := req.hasUsersFrom("scim"); err != nil || isSynced {
		return err
	}
	sample, err := runOp(req, api.Do.ListLinks, api.Paging{PageSize: 200})
	for i, c := range connections {
		own := slices.DeleteFunc(slices.Clone(sample.Links), func(l api.Link) bool { return l.Connection != c.ID })
		hasIDs := len(own) > 0 && !slices.ContainsFunc(own, func(l api.Link) bool { return l.IDSource == "" })
		connections[i].ReliesOnNames = lacksIDAttribute(c) && !hasIDs
	}
	return err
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
