package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/ui"
)

const holdsPath = "/held-sign-ins"

var holdPages = []Page{
	{
		Path: holdsPath, Title: "Held sign-ins", Section: sectionUsers, File: "held-sign-ins", Requires: api.Do.ListHolds.Spec, Show: showHolds,
		Guide: "docs/customers/held-sign-ins.md",
		Actions: map[string]Button{
			"answer-all": {api.Do.ResolveHolds.Spec, answerAllHolds},
			"allow":      {api.Do.AllowAccount.Spec, allowAccount},
		},
		Tasks: []Task{{api.Do.ResolveHold.Spec, "Say whose account it is: rehire, duplicate, link, waiting"}},
	},
	{
		Path: holdsPath + "/:id", Title: "Held sign-in", Parent: holdsPath, File: "held-sign-in", Requires: api.Do.GetHold.Spec, Show: showHold,
		Guide: "docs/customers/held-sign-ins.md",
		Actions: map[string]Button{
			"same-person":      {api.Do.ResolveHold.Spec, answerSamePerson},
			"different-person": {api.Do.ResolveHold.Spec, answerDifferentPerson},
			"refuse":           {api.Do.ResolveHold.Spec, refuseAccount},
		},
		Name: nameHold,
	},
}

// nameHold accepts only an ID. GetHold also accepts a reference, for which the search has a result with the lasting URL.
func nameHold(req *Request) (string, error) {
	hold, err := runOp(req, api.Do.GetHold, api.None{}, req.ID)
	if err == nil && hold.ID != req.ID {
		err = &directory.Error{Kind: directory.KindNotFound}
	}
	return req.newHoldView(hold).Label(), err
}

// holdCause explains in English why the rules cannot say whose account it is.
type holdCause struct{ Title, Text string }

// holdCauses is keyed by the name of the cause in the API.
var holdCauses = map[string]holdCause{
	"new_account": {
		"Another account with the same name",
		"The user has or had another account at this identity provider. Either it was created again, or someone else now has the name.",
	},
	"other_connection": {
		"Account at another connection",
		"The user already signs in through another connection, and no ID shows that both accounts belong to the same person.",
	},
	"changed_names": {
		"Changed name or address",
		"The account has no permanent ID, and its names or the user’s have changed. Either the person was renamed, or someone else now has the name.",
	},
	"conflicting_names": {"Conflicting names", "The account’s user name, email address and ID do not point to exactly one user."},
	"leaver": {
		"Name or ID of someone who has left",
		"The account has the ID or a name of a user who was deactivated or deleted. Either that person is back, or someone else now has the name.",
	},
	"outside_domains": {
		"Address outside your domains",
		"Only an address outside your verified domains points to the user, and your identity provider cannot vouch for such an address.",
	},
	"duplicate": {
		"Possible duplicate",
		"Directory sync wants to give a user the name of another user, who was created at their first sign-in. They may be the same person.",
	},
	"changed_external_id": {
		"Reactivated with another external ID",
		"The user was deactivated, and now has another external ID. Either the same person is back, or your identity provider has reused the record for someone new. The user stays inactive until you answer.",
	},
	"google_account": {
		"Google account that may belong to a user",
		"The sync with Google Workspace has found an account with a user’s address or ID, but nothing proves that it is theirs. Until you answer, the account gets no user and no groups, and its suspension deactivates nobody.",
	},
	"blocked_person": {
		"New user who may be blocked",
		"A new user has the account or the primary address of someone whom an owner has blocked. Either that person is back, or someone else now has the address. The user stays inactive until you answer.",
	},
	"erased_account": {
		"Account of an erased user",
		"The account belonged to a user who was deleted and then erased, and who may have been blocked. Let it in only if the person works for you now.",
	},
	"twin": {
		"One person with two users",
		"The user has an address or the account ID of a user from directory sync. If your identity provider removes that user, or you block them, this one becomes inactive until you answer.",
	},
	"twin_of_leaver": {
		"Second user of someone who has left",
		"The user has an address or the account ID of a user from directory sync who was deactivated, deleted or blocked. The user stays inactive until you answer.",
	},
}

// holdView is a held sign-in, prepared for display.
type holdView struct {
	api.Hold
	URL string
}

func (req *Request) newHoldView(hold api.Hold) holdView {
	return holdView{hold, req.URL(holdsPath + "/" + url.PathEscape(hold.ID))}
}

// Why explains the cause.
func (h holdView) Why() holdCause { return holdCauses[h.Cause] }

// IsAboutUser reports whether the question is about a user, and not about an account that signed in.
func (h holdView) IsAboutUser() bool { return isAboutUser(h.Cause) }

func isAboutUser(cause string) bool {
	causes := []directory.HoldCause{directory.HoldChangedExternalID, directory.HoldBlockedPerson, directory.HoldTwin, directory.HoldTwinOfLeaver}
	return slices.ContainsFunc(causes, func(c directory.HoldCause) bool { return c.String() == cause })
}

// IsAboutBlock reports whether the question is about a new user who matches a blocked person.
func (h holdView) IsAboutBlock() bool { return h.Cause == directory.HoldBlockedPerson.String() }

// IsOnlyAboutErased reports whether the account matches nobody but an erased user, so that there is no person to differ from.
func (h holdView) IsOnlyAboutErased() bool {
	return h.Cause == directory.HoldErasedAccount.String() && len(h.Candidates) == 0
}

// IsAboutDuplicate reports whether the account signs in as the second candidate, who may be a duplicate of the first.
func (h holdView) IsAboutDuplicate() bool { return h.Cause == directory.HoldDuplicate.String() }

// IsFromGoogleSync reports whether a run asks the question, so that nobody may have tried to sign in.
func (h holdView) IsFromGoogleSync() bool { return h.Cause == directory.HoldGoogleAccount.String() }

// Guide returns the guide that says how to answer the question.
func (h holdView) Guide() ui.Guide {
	switch {
	case h.IsAboutTwin():
		return twinsGuide
	case h.IsAboutBlock():
		return "docs/customers/held-sign-ins.md#a-new-user-who-may-be-blocked"
	case h.Cause == directory.HoldErasedAccount.String():
		return "docs/customers/held-sign-ins.md#the-account-of-an-erased-user"
	case h.IsAboutUser():
		return "docs/customers/held-sign-ins.md#a-user-who-was-reactivated-with-another-external-id"
	case h.IsFromGoogleSync():
		return "docs/customers/google-findings.md#questions"
	}
	return "docs/customers/held-sign-ins.md"
}

// Label returns the value by which an owner most easily recognizes the account.
func (h holdView) Label() string {
	return cmp.Or(slices.Concat([]string{h.Account.Email}, h.Account.UserNames, []string{h.Account.Subject, h.Reference, h.ID})...)
}

// Values returns what the identity provider has sent, without repetitions.
func (h holdView) Values() (values []string) {
	a := &h.Account
	id := cmp.Or(a.Subject, a.ExternalID)
	if _, nameID, _ := strings.Cut(id, ":"); slices.Contains(a.UserNames, nameID) { // A SAML subject is the NameID with a prefix.
		id = nameID
	}
	for _, value := range slices.Concat([]string{a.Name, a.Email}, a.UserNames, []string{id}) {
		if value != "" && !slices.Contains(values, value) {
			values = append(values, value)
		}
	}
	return values
}

// findCandidate returns the candidate with the given ID, or nil.
func (h holdView) findCandidate(user string) *api.HoldCandidate {
	return findFirstMatch(h.Candidates, func(c api.HoldCandidate) bool { return c.User == user })
}

// holdList is the data for the list of held sign-ins.
type holdList struct {
	Groups      []holdGroup
	IsFiltered  bool
	Full        bool
	MayAnswer   bool
	Refused     []refusedAccount
	NextRefused string
}

// holdGroup is one page of the held sign-ins with one cause.
type holdGroup struct {
	api.HoldsByCause
	Why  holdCause
	Rows []holdView
	Next string
}

type refusedAccount struct {
	api.RefusedAccount
	By     actorView
	Barred []actorView // the users whose account it is not
}

const (
	holdsPerPage = 25
	// paramRefusedPage pages through the refused accounts, which share their page with another list.
	paramRefusedPage = "refused_page_token"
)

func showHolds(req *Request) (any, error) {
	req = req.withSharedView()
	selected := req.Query.Get("cause")
	query := url.Values{"cause": {selected}, "page_size": {strconv.Itoa(holdsPerPage)}}
	if selected != "" {
		query.Set("page_token", req.Query.Get("page_token"))
	}
	summary, err := runOpWithForm(req, api.Do.ListHolds, query)
	if err != nil {
		return nil, err
	}
	data := &holdList{IsFiltered: selected != "", Full: summary.Full, MayAnswer: api.Do.ResolveHolds.Allows(req.Caller)}
	for _, count := range summary.Count {
		if data.IsFiltered && count.Cause != selected {
			continue
		}
		page := summary // Each list runs the rules for all holds, so the first is reused if it has only this cause.
		if !data.IsFiltered && len(summary.Count) > 1 {
			if page, err = runOp(req, api.Do.ListHolds, api.HoldQuery{Cause: count.Cause, Paging: api.Paging{PageSize: holdsPerPage}}); err != nil {
				return nil, err
			}
		}
		group := holdGroup{HoldsByCause: count, Why: holdCauses[count.Cause], Rows: collections.Map(page.Holds, req.newHoldView)}
		if page.NextPageToken != "" {
			group.Next = req.URL(holdsPath) + "?" + url.Values{"cause": {count.Cause}, "page_token": {page.NextPageToken}}.Encode()
		}
		data.Groups = append(data.Groups, group)
	}
	if data.IsFiltered {
		return data, nil
	}
	return data, data.loadRefusedAccounts(req)
}

func (l *holdList) loadRefusedAccounts(req *Request) error {
	page, err := runOp(req, api.Do.ListRefusedAccounts, api.Paging{PageToken: req.Query.Get(paramRefusedPage)})
	actors := make(map[string]actorView)
	for _, account := range page.Accounts {
		barred := collections.Map(account.Users, func(id string) actorView { return req.lookupActor("user:"+id, actors) })
		l.Refused = append(l.Refused, refusedAccount{account, req.lookupActor(account.Actor, actors), barred})
	}
	if page.NextPageToken != "" {
		l.NextRefused = req.URL(holdsPath) + "?" + url.Values{paramRefusedPage: {page.NextPageToken}}.Encode() + "#refused"
	}
	return err
}

// findHoldsOf returns the open questions about the accounts of some sign-ins, or none if the caller may not see them.
func findHoldsOf(req *Request, rows []signInRow) (open []holdView, err error) {
	for _, id := range collections.Distinct(collections.Map(rows, func(row signInRow) string { return row.Hold })) {
		if id == "" || !api.Do.GetHold.Allows(req.Caller) {
			continue
		}
		switch hold, err := runOp(req, api.Do.GetHold, api.None{}, id); {
		case err == nil:
			open = append(open, req.newHoldView(hold))
		case directory.KindOf(err) != directory.KindNotFound:
			return nil, err
		}
	}
	return open, nil
}

// listHeldAccounts returns the questions about accounts that have a user as a candidate, or none if the caller may not see them.
func listHeldAccounts(req *Request, user string) (all []holdView, err error) {
	if !api.Do.ListHolds.Allows(req.Caller) {
		return nil, nil
	}
	summary, err := runOp(req, api.Do.ListHolds, api.HoldQuery{Candidate: user, Paging: api.Paging{PageSize: 1}})
	for _, count := range summary.Count {
		query := api.HoldQuery{Cause: count.Cause, Candidate: user, Paging: api.Paging{PageSize: 200}}
		for hasMore := !isAboutUser(count.Cause); hasMore; hasMore = query.PageToken != "" {
			page, err := runOp(req, api.Do.ListHolds, query)
			if err != nil {
				return nil, err
			}
			all, query.PageToken = append(all, collections.Map(page.Holds, req.newHoldView)...), page.NextPageToken
		}
	}
	return all, err
}

// maxShownQuestions limits the questions in a user's page and in a log entry, because any number of accounts can wait for one user.
const maxShownQuestions = 3

func newestQuestions(holds []holdView) []holdView {
	slices.SortStableFunc(holds, func(a, b holdView) int { return b.Last.Compare(a.Last) })
	return holds[:min(len(holds), maxShownQuestions)]
}

// bulkAnswerPreview is the data for the confirmation of an answer to all held sign-ins with one cause.
type bulkAnswerPreview struct {
	api.HoldsAnswered
	Cause    string
	Included []holdView
	LeftOpen []skippedHold
}

type skippedHold struct {
	holdView
	Reason string // in English
}

// skipReasons is keyed by the name of the reason in the API.
var skipReasons = map[string]string{
	"privileged":        "The user is an owner or an administrator.",
	"not_one_candidate": "The account does not point to exactly one active user.",
	"contested":         "Another account waits for the same user.",
	"changed":           "The account or the user has changed.",
	"rejected":          "The account cannot be linked to this user.",
}

// answerAllHolds applies only what the preview has shown, because the confirmation carries the preview's version.
func answerAllHolds(req *Request) (Result, error) {
	out, err := runOpWithForm(req, api.Do.ResolveHolds, req.withDryRunUntilConfirmed(req.Form))
	if err != nil || !out.DryRun {
		return Result{Text: "%d held sign-ins were answered.", Args: []any{out.Count}}, err
	}
	return Result{File: "held-sign-ins-answer", Data: bulkAnswerPreview{
		HoldsAnswered: out, Cause: req.Form.Get("cause"), Included: collections.Map(out.Answered, req.newHoldView),
		LeftOpen: collections.Map(out.Skipped, func(s api.SkippedHold) skippedHold {
			return skippedHold{req.newHoldView(s.Hold), skipReasons[s.Reason]}
		}),
	}}, nil
}

var allowAccount = withConfirmation(confirmPrompt{
	Title: "Stop refusing this account?", Button: "Allow",
	Text: "The rules decide the account’s next sign-in, which may be held again.",
}, newButtonAction(api.Do.AllowAccount, Result{Text: "The account is no longer refused."}, "account"))

// checkHolds adds the questions that wait for an owner.
func (l *attentionList) checkHolds() error {
	holds, err := runOp(l.req, api.Do.ListHolds, api.HoldQuery{Paging: api.Paging{PageSize: 1}})
	listURL := l.req.URL(holdsPath)
	if holds.Full {
		l.add(urgent, "docs/customers/held-sign-ins.md#answer-many-at-once",
			"The limit of held sign-ins is reached. Further doubtful sign-ins are refused, and you are not asked about them.").
			link("Review the sign-ins", listURL)
	}
	if holds.Total == 0 {
		return err
	}
	text, reviewAll, reviewOne := "%d held sign-ins wait for your answer.", "Review the sign-ins", "Review the sign-in"
	first := l.req.newHoldView(holds.Holds[0])
	if len(holds.Count) == 1 && first.IsFromGoogleSync() {
		text, reviewAll, reviewOne = "%d Google accounts wait for your answer.", "Compare and answer", "Compare and answer"
	}
	guide := ui.Guide("docs/customers/held-sign-ins.md")
	if len(holds.Count) == 1 { // All questions have the same cause.
		guide = first.Guide()
	}
	item := l.add(warning, guide, text, holds.Total).link(reviewAll, listURL)
	if holds.Total == 1 {
		item.link(reviewOne, first.URL).Detail = first.Label() + " · " + l.req.Language.Text(first.Why().Title)
	}
	return nil
}
