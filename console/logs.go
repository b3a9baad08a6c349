package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"domicile/admin"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/service/disclosure"
)

var logPages = []Page{
	{
		Path:     "/sync-log",
		Guide:    "docs/customers/logs.md",
		Title:    "Sync log",
		Section:  sectionLogs,
		File:     "sync-log",
		Requires: api.Do.ListSyncLog.Spec,
		Show:     showSyncLog,
		Download: newLogDownloader(api.Do.SaveSyncLog),
		Tasks: []Task{
			{anyCaller{}, "Find out why a user was not synced: SCIM errors, provisioning failed, missing"},
			{anyCaller{}, "See who was added to a group: members, removed"},
		},
	},
	{
		Path: "/sync-log/:id", Title: "SCIM request", Parent: "/sync-log", File: "sync-row", Requires: api.Do.GetSyncRow.Spec,
		Guide: "docs/customers/logs.md#fix-a-failed-sync-request",
		Show:  showSyncRow, Actions: map[string]Button{
			"replay": {withReceivedValues{api.Do.ReplaySyncRow.Spec}, replaySyncRow},
		},
		Name: nameFrom(api.Do.GetSyncRow, func(req *Request, row api.SyncRow) string { return req.newSyncLogRow(row).Sentence.String() }),
	},
	{
		Path:     "/sign-ins",
		Guide:    "docs/customers/refusals.md",
		Title:    "Sign-ins",
		Section:  sectionLogs,
		File:     "sign-ins",
		Requires: api.Do.ListSignIns.Spec,
		Show:     showSignIns,
		Download: newLogDownloader(api.Do.SaveSignIns),
		Tasks:    []Task{{anyCaller{}, "Find out why a user cannot sign in: login, refused, rejected, locked out, reference, error"}},
	},
	{
		Path: "/sign-ins/:id", Title: "Sign-in attempt", Parent: "/sign-ins", File: "sign-in-entry", Requires: api.Do.GetSignIn.Spec,
		Guide: "docs/customers/refusals.md",
		Show:  showSignInEntry,
		Name:  nameFrom(api.Do.GetSignIn, func(req *Request, e api.SignInEntry) string { return req.newSignInRow(e.SignInRow).Sentence.String() }),
	},
	{
		Path:     "/audit",
		Guide:    "docs/customers/logs.md",
		Title:    "Audit log",
		Section:  sectionLogs,
		File:     "audit",
		Requires: api.Do.ListAudit.Spec,
		Show:     showAuditLog,
		Download: newLogDownloader(api.Do.SaveAudit),
		Tasks:    []Task{{anyCaller{}, "See who changed what: audit trail, auditor, history, compliance"}},
	},
}

var regionLogPages = []Page{
	{
		Path:     "/audit",
		Guide:    "docs/operate/audit.md#audit-logs",
		Title:    "Audit log",
		Section:  sectionLogs,
		File:     "audit",
		Requires: api.Do.ListRegionAudit.Spec,
		Show:     showAuditLog,
		Download: newLogDownloader(api.Do.SaveRegionAudit),
		Tasks:    []Task{{anyCaller{}, "See who changed what: audit trail, auditor, history, compliance"}},
	},
}

// newLogDownloader returns a function that downloads all log entries that match the page's filters.
func newLogDownloader[In any](o api.Operation[In, api.Download]) func(*Request) (api.Download, error) {
	return func(req *Request) (api.Download, error) { return runOpWithForm(req, o, req.Query) }
}

// logPage is the data for one page of a log.
type logPage[T any] struct {
	Rows         []T
	Next         string
	IsFirstPage  bool // true on the first page, which refreshes automatically
	Filters      map[string]string
	Since, Until periodField
	Counts       api.SyncCounts // set only for the sync log
	Oldest       *time.Time     // time of the oldest entry; nil if the log is empty or the time is unknown
	DownloadURL  string         // URL for downloading all matching entries as CSV
}

// HasFilters reports whether any query parameter is set, in which case some entries may be filtered out.
func (l logPage[T]) HasFilters() bool {
	for _, value := range l.Filters {
		if value != "" {
			return true
		}
	}
	return false
}

func newLogPage[T any](req *Request, path string, rows []T, next api.NextPage) logPage[T] {
	params, filters := map[string]string{}, url.Values{}
	for name := range req.Query {
		if params[name] = req.Query.Get(name); params[name] != "" && name != "page_token" {
			filters.Set(name, params[name])
		}
	}
	return logPage[T]{
		Rows:        rows,
		Next:        req.nextPageURL(path, next),
		IsFirstPage: !req.Query.Has("page_token"),
		Filters:     params,
		Since:       newPeriodField("since", params["since"]),
		Until:       newPeriodField("until", params["until"]),
		DownloadURL: strings.TrimSuffix(req.URL(path)+".csv?"+filters.Encode(), "?"),
	}
}

// syncLogRow is a sync log entry, prepared for display.
type syncLogRow struct {
	api.SyncRow
	Sentence sentence
	URL      string // URL of the entry's page
}

// newSyncLogRow prepares an entry for a list. The whole sentence links to the entry, so it contains no other links.
func (req *Request) newSyncLogRow(row api.SyncRow) syncLogRow {
	actor := req.newNamedActorView(row.Actor, nameSender(&row))
	actor.URL = ""
	if row.Transition != "" && slices.Equal(row.Changes, []string{"active"}) { // the sentence says so
		row.Changes = nil
	}
	if row.Added != nil || row.Removed != nil { // the sentence names them
		row.Changes = slices.DeleteFunc(slices.Clone(row.Changes), func(name string) bool { return name == "members" })
	}
	return syncLogRow{row, req.describeSyncRow(&row, actor, ""), req.URL("/sync-log/" + row.ID)}
}

func showSyncLog(req *Request) (any, error) {
	log, err := runOpWithForm(req, api.Do.ListSyncLog, req.Query)
	page := newLogPage(req, "/sync-log", collections.Map(log.Rows, req.newSyncLogRow), log.NextPage)
	page.Counts = log.Counts
	return page, err
}

// Guide returns the section about the entry's error, or "" if the request succeeded.
func (r syncLogRow) Guide() ui.Guide {
	if r.Status == 0 {
		return ""
	}
	return findSyncErrorGuide(&r.SyncRow)
}

// syncRowData is the data for the page of a single sync log entry.
type syncRowData struct {
	syncLogRow
	Members        []memberList
	Document       string             // indented JSON
	Curl           string             // curl command that repeats the request; empty if the request body is unknown
	DryRun         *api.ScimRehearsal // result of replaying the request as a dry run; nil unless requested
	DryRunResponse string             // response body of the dry run, as indented JSON
	UserToConvert  string             // see findUserToConvert
	HidesValues    bool
}

// CanReplay reports whether the entry still has enough of a SCIM request for api.Do.ReplaySyncRow.
func (d syncRowData) CanReplay() bool {
	if d.Status == http.StatusPreconditionFailed { // If-Match is not logged
		return false
	}
	switch ops := d.Operations; d.Method {
	case http.MethodGet:
		return ops != "" || d.ResourceID != ""
	case http.MethodPost, http.MethodPut:
		return d.Document != ""
	case http.MethodPatch:
		isComplete := strings.HasPrefix(ops, "[") && strings.HasSuffix(ops, "]") && !strings.Contains(ops, "…")
		return isComplete || d.Outcome == "failed" && d.Document != ""
	}
	return d.Method == http.MethodDelete
}

func showSyncRow(req *Request) (any, error) {
	row, err := runOp(req, api.Do.GetSyncRow, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	actor := req.newNamedActorView(row.Actor, nameSender(&row))
	return syncRowData{
		syncLogRow:    syncLogRow{SyncRow: row, Sentence: req.describeSyncRow(&row, actor, req.syncResourceURL(&row))},
		Document:      indentJSON(row.Document),
		Curl:          buildCurlCommand(row, organization.SCIMBase),
		UserToConvert: req.findUserToConvert(&row),
		Members:       req.listMembers(&row),
		HidesValues:   disclosure.HidesReceivedValues(req.Caller),
	}, err
}

// syncResourceURL returns the URL of the page for the user or group that a request affected. It returns "" if that
// resource no longer exists.
func (req *Request) syncResourceURL(row *api.SyncRow) string {
	if row.Resource != "Group" {
		return req.lookupActor("user:"+row.ResourceID, make(map[string]actorView)).URL
	}
	if _, err := runOp(req, api.Do.GetGroup, api.None{}, row.ResourceID); err != nil {
		return ""
	}
	return req.URL("/groups/" + url.PathEscape(row.ResourceID))
}

func replaySyncRow(req *Request) (Result, error) {
	dryRun, err := runOp(req, api.Do.ReplaySyncRow, api.None{}, req.ID)
	if err != nil {
		return Result{}, err
	}
	data, err := showSyncRow(req)
	if err != nil {
		return Result{}, err
	}
	row := data.(syncRowData)
	row.DryRun, row.DryRunResponse = &dryRun, indentJSON(dryRun.Body)
	return Result{File: "sync-row", Data: row}, nil
}

func indentJSON(document json.RawMessage) string {
	var text bytes.Buffer
	if json.Indent(&text, document, "", "  ") != nil {
		return ""
	}
	return text.String()
}

// buildCurlCommand returns a curl command that repeats a logged request. It returns "" if the log entry lacks the necessary
// data. For example, the entry for a successful PATCH does not include the request body, only the updated resource.
func buildCurlCommand(row api.SyncRow, base string) string {
	hasBody := row.Method == http.MethodPost || row.Method == http.MethodPut ||
		row.Method == http.MethodPatch && row.Outcome == "failed"
	if base == "" || row.Resource == "" || hasBody && row.Document == nil || !hasBody && row.Method != http.MethodDelete {
		return ""
	}
	shellQuote := func(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
	address := base + "/" + row.Resource + "s"
	if row.ResourceID != "" && row.Method != http.MethodPost {
		address += "/" + row.ResourceID
	}
	command := "curl -X " + row.Method + " " + shellQuote(address) + ` -H "Authorization: Bearer $TOKEN"`
	if hasBody {
		command += " -H 'Content-Type: application/scim+json' -d " + shellQuote(string(row.Document))
	}
	return command
}

// signInRow is a sign-in log entry, prepared for display.
type signInRow struct {
	api.SignInRow
	Sentence      sentence
	URL           string         // URL of the entry's page
	ReasonText    string         // English explanation of a refusal
	MissingDomain *missingDomain // if set, it explains the refusal better than ReasonText
	Questions     []holdView     // for a held sign-in, the open questions about its account or its user
}

// IsHeld reports whether the sign-in raised a question for the owners.
func (r signInRow) IsHeld() bool { return r.Reason == "held" }

// HasOnlyLeaversName reports whether the account may be somebody else's than that of the leaver whom the entry names.
func (r signInRow) HasOnlyLeaversName() bool { return r.Rule == "leaver" && len(r.Candidates) > 0 }

// hasRaised reports whether an open question is about the entry's account or user, and is not a later one.
func (r signInRow) hasRaised(hold holdView) bool {
	isRecent := r.At.After(hold.First.Add(-time.Minute)) // The entry has the time of the node, and the question that of the ledger.
	return isRecent && (hold.ID == r.Hold || hold.IsAboutUser())
}

// addQuestions adds the open questions to the held sign-ins, whose sentences then name the account and not a user.
func (req *Request) addQuestions(rows []signInRow, holds []holdView) {
	for i := range rows {
		row := &rows[i]
		if !row.IsHeld() {
			continue
		}
		open := slices.DeleteFunc(slices.Clone(holds), holdView.IsFromGoogleSync)
		if own, err := runOp(req, api.Do.GetHold, api.None{}, row.User); err == nil { // Only an unconfirmed user has a question.
			open = append(open, req.newHoldView(own))
		}
		row.Questions = newestQuestions(slices.DeleteFunc(open, func(hold holdView) bool { return !row.hasRaised(hold) }))
		if len(row.Questions) == 1 {
			account := sentencePart{Name: row.Questions[0].Label()}
			row.Sentence = req.buildSentence("The sign-in of the account {subject} was held", sentencePart{}, account)
		}
		if len(row.Questions) == 0 && api.Do.ListHolds.Allows(req.Caller) {
			row.ReasonText = closedQuestion
		}
	}
}

// Guide returns the section about the entry's reason, or "" if the sign-in succeeded.
func (r signInRow) Guide() ui.Guide { return findRefusalGuide(r.Reason) }

// IsTokenReuse reports whether the entry is about an agent's refresh token, and not about an attempt to sign in.
func (r signInRow) IsTokenReuse() bool { return r.Reason == string(oidc.ReasonRefreshReused) }

// EvidenceText says in English why the sign-in linked the account, or returns "" if it did not.
func (r signInRow) EvidenceText() string { return evidenceTexts[r.Evidence] }

// signInSentences holds the sentence for a successful sign-in with each method.
var signInSentences = map[string]string{
	"provider":    "{subject} signed in through the identity provider",
	"local":       "{subject} signed in with a passkey or code",
	"product":     "{subject} signed in at the product’s login page",
	"break_glass": "{subject} signed in with a break-glass account",
}

// newSignInRow prepares an entry. In a list, the whole sentence links to the entry, so it contains no other links.
func (req *Request) newSignInRow(row api.SignInRow) signInRow {
	subject := sentencePart{Name: row.Email}
	if row.UserName != "" && row.Method != "break_glass" { // a break-glass sign-in is recorded for the root user
		subject = sentencePart{Name: req.Language.FormatUserName(cmp.Or(row.DisplayName, row.UserName))}
	} else if row.Email == "" {
		subject = sentencePart{Text: req.Language.Text("An unknown user")}
	}
	view, format := signInRow{SignInRow: row, URL: req.URL("/sign-ins/" + row.ID)}, "{subject} could not sign in"
	switch {
	case row.Outcome != "refused":
		format = signInSentences[row.Method]
	case view.IsTokenReuse():
		format = "An agent of {subject} presented an outdated refresh token"
	case row.Unverified:
		format, subject = "Someone who entered {subject} could not sign in", sentencePart{Name: row.TypedEmail}
	case view.IsHeld() && row.UserName != "":
		format = "A sign-in that may belong to {subject} was held"
	case view.HasOnlyLeaversName():
		format = "An account with the name or address of {subject} could not sign in"
	case len(row.Candidates) > 0:
		format = "A sign-in that may belong to {subject} was refused"
	}
	switch {
	case oidc.IsKeptOut(row.Measures):
		view.ReasonText = keptOutAccount
	case row.Resolved:
		view.ReasonText = resolvedRefusals[row.Reason]
	case view.HasOnlyLeaversName():
		view.ReasonText = leaversName
	case row.Outcome == "refused":
		view.ReasonText = explainRefusal(row.Reason)
	}
	view.Sentence = req.buildSentence(format, sentencePart{}, subject)
	return view
}

func showSignIns(req *Request) (any, error) {
	search := *req
	search.Query = req.moveReferenceToItsFilter()
	log, err := runOpWithForm(req, api.Do.ListSignIns, search.Query)
	if err != nil {
		return nil, err
	}
	page := newLogPage(&search, "/sign-ins", collections.Map(log.Rows, req.newSignInRow), log.NextPage)
	page.Oldest = log.Oldest
	return page, req.explainSignIns(page.Rows)
}

// moveReferenceToItsFilter returns the query of the sign-in log. People paste a reference into either field, also with its label. A name
// of eight letters looks like a reference, so a text counts as one only if an entry has it.
func (req *Request) moveReferenceToItsFilter() url.Values {
	field := "reference"
	if req.Query.Get(field) == "" {
		field = "user"
	}
	reference := admin.ParseExactQuery(req.Query.Get(field)).Reference
	if reference == "" {
		return req.Query
	}
	log, _ := runOp(req, api.Do.ListSignIns, api.SignInQuery{Reference: reference, Paging: api.Paging{PageSize: 1}})
	if len(log.Rows) == 0 && field == "user" {
		return req.Query
	}
	query := maps.Clone(req.Query)
	query.Del(field)
	query.Set("reference", reference)
	return query
}

// explainSignIns adds the open questions and the missing domains to the refusals that they explain.
func (req *Request) explainSignIns(rows []signInRow) error {
	if slices.ContainsFunc(rows, signInRow.IsHeld) {
		req = req.withSharedView()
		holds, err := findHoldsOf(req, rows)
		if err != nil {
			return err
		}
		req.addQuestions(rows, holds)
	}
	return addMissingDomains(req, rows)
}
