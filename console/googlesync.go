package console

import (
	"cmp"
	"path"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/google"
)

const (
	googleSyncPath   = "/google-sync"
	googleGroupsPath = googleSyncPath + "/groups"
)

// GoogleConsentOperation is the operation whose permissions a consent at Google needs.
var GoogleConsentOperation = api.Do.UpdateGoogleSync.Spec

// GoogleConnectedText follows a consent.
const GoogleConnectedText = "Google Workspace is connected."

// GoogleSyncPage shows the sync with Google Workspace.
var GoogleSyncPage = Page{
	Path: googleSyncPath, Title: "Google Workspace", Section: sectionSync, File: "google-sync", IsRelevant: hasToDoWithGoogle,
	Guide:    "docs/customers/google-sync.md",
	Requires: api.Do.GetGoogleSync.Spec, CallsExternalHost: true,
	Show:    func(req *Request) (any, error) { return loadGoogleFindings(req) },
	Actions: newGoogleSyncActions(),
}

func newGoogleSyncActions() map[string]Button {
	actions := newGoogleRepairs(googleSyncPath)
	actions["connect"] = Button{GoogleConsentOperation, connectGoogle}
	actions["disconnect"] = Button{api.Do.DeleteGoogleSync.Spec, disconnectGoogle}
	return actions
}

func disconnectGoogle(req *Request) (Result, error) {
	return withConfirmation(confirmPrompt{
		Title: "Disconnect Google Workspace?", Button: "Disconnect", Effects: describeAgentsWithoutSync(req),
		Text: "Users and groups stay as they are, so users who leave keep their access. To connect again, a Google administrator must consent again.",
	}, newButtonAction(api.Do.DeleteGoogleSync, Result{Text: "Google Workspace was disconnected."}))(req)
}

// GoogleConsentFailurePage says why a consent has failed. It has no route, because it is shown at the URL of the callback, where
// the forms of another page would not work.
var GoogleConsentFailurePage = Page{
	Title: "Consent", Parent: googleSyncPath, File: "google-consent", Requires: api.Do.GetGoogleSync.Spec,
	Guide: "docs/customers/google-sync.md#connect",
	Show:  func(*Request) (any, error) { return new(googleSyncData), nil },
}

// FindGoogleConsentStart returns the path of the page on which a consent began, given the path of the page that follows it.
func FindGoogleConsentStart(next string) string {
	switch next {
	case googleGroupsPath:
		return googleSyncPath
	case googleGroupsSetupPath:
		return setupPath + "/" + stepGoogle
	}
	return next
}

// findGoogleSync returns nil if the organization is not connected.
func findGoogleSync(req *Request) (*api.GoogleSync, error) {
	sync, err := runOp(req, api.Do.GetGoogleSync, api.None{})
	if directory.KindOf(err) == directory.KindNotFound {
		return nil, nil
	}
	return &sync, err
}

// googleSignIn says whether an organization has an OpenID Connect connection to Google.
type googleSignIn struct{ Exists, Enabled bool }

// findGoogleSignIn uses no operation, because a setup link for directory sync may not list connections, and must still be
// offered the right kind of sync.
func findGoogleSignIn(req *Request) (found googleSignIn, err error) {
	o, err := req.Console.Organization(req, req.NewCall())
	if err != nil {
		return found, err
	}
	for c := range o.Connections() {
		if !c.IsSAML() && c.Issuer == directory.GoogleIssuer {
			found = googleSignIn{Exists: true, Enabled: found.Enabled || c.Enabled}
		}
	}
	return found, nil
}

// hasToDoWithGoogle also counts a sync whose connection was deleted, because an owner must repair or disconnect it.
func hasToDoWithGoogle(req *Request) bool {
	if signIn, _ := findGoogleSignIn(req); signIn.Exists {
		return true
	}
	sync, err := findGoogleSync(req)
	return err == nil && sync != nil
}

// googleSyncData is the data for the page of the sync with Google Workspace, and for its steps in the guided setup.
type googleSyncData struct {
	Sync     *api.GoogleSync // nil if the organization is not connected
	Status   status
	Obstacle *attentionItem // why no administrator can consent now; nil if one can
	Halt     *attentionItem // why no run takes place; nil if runs do
	Problems []*attentionItem
	Failure  string       // why the last run was incomplete, in English
	Cause    *googleCause // what Google's error means; nil if there was none

	SignInURL string

	Waiting, Applied []googleChange
	PlanFindings     []googleFinding // those that an owner reviews before approving
	Findings         []googleFinding

	May struct{ SetUp, Approve, Readmit, Disconnect, Block, Deactivate bool }
}

// Scopes returns the short names of the scopes that a consent asks for.
func (*googleSyncData) Scopes() []string { return collections.Map(google.Scopes, path.Base) }

// HasConsent reports whether Google is connected, and has not denied access since.
func (d *googleSyncData) HasConsent() bool { return hasGoogleConsent(d.Sync) }

func hasGoogleConsent(sync *api.GoogleSync) bool {
	return sync != nil && !slices.Contains(sync.Problems, directory.GoogleConsentEnded.String())
}

// CanConnect reports whether the caller can start a consent. It is false if Google denies access for a cause that a consent does
// not repair.
func (d *googleSyncData) CanConnect() bool {
	isFutile := !d.HasConsent() && d.Cause != nil && !d.Cause.ConsentHelps
	return d.CanConsent() && !isFutile
}

// CanConsent also holds where a consent alone repairs nothing, because the owner may have added a connection with a new client.
func (d *googleSyncData) CanConsent() bool { return d.May.SetUp && d.Obstacle == nil }

// PossibleLeaver returns the administrator whose departure may have ended the consent, or nil if that person has no access.
func (d *googleSyncData) PossibleLeaver() *api.GoogleAdministrator {
	if d.Sync == nil || d.HasConsent() || (d.Sync.Error != nil && !google.Cause(d.Sync.Error.Cause).MayMeanDeparture()) {
		return nil
	}
	if administrator := d.Sync.Administrator; administrator != nil && administrator.Active {
		return administrator
	}
	return nil
}

// ShouldConnect reports whether a consent is the next step.
func (d *googleSyncData) ShouldConnect() bool {
	return d.CanConnect() && (!d.HasConsent() || d.Sync.ConsentExpires != nil)
}

// IsRunning is false for a requested run that cannot take place.
func (d *googleSyncData) IsRunning() bool { return d.Sync != nil && d.Sync.Running && d.Halt == nil }

// CanRun reports whether a request for a run makes sense.
func (d *googleSyncData) CanRun() bool { return d.Sync != nil && d.Halt == nil && !d.Sync.Running }

// CanApprove is false during a run, which may replace the plan.
func (d *googleSyncData) CanApprove() bool {
	return d.May.Approve && d.CanRun() && d.HasConsent() && d.Sync.Plan != ""
}

func loadGoogleSync(req *Request) (*googleSyncData, error) {
	source, err := loadDirectorySync(req)
	if err != nil {
		return nil, err
	}
	gaps, err := loadPlanGaps(req)
	if err != nil {
		return nil, err
	}
	data := &googleSyncData{Sync: source.Google, SignInURL: req.URL("/sign-in")}
	data.May.SetUp, data.May.Approve = GoogleConsentOperation.Allows(req.Caller), api.Do.ApproveGooglePlan.Allows(req.Caller)
	data.May.Readmit = api.Do.ReadmitGoogleUser.Allows(req.Caller) && req.Caller.CanChangeOwners()
	data.May.Disconnect = api.Do.DeleteGoogleSync.Allows(req.Caller)
	data.May.Block = api.Do.BlockUser.Allows(req.Caller)
	data.May.Deactivate = data.May.Block && api.Do.UpdateUser.Allows(req.Caller) // Only owners can deactivate.
	data.Obstacle, data.Halt = findGoogleObstacles(req, &source, gaps)
	sync := data.Sync
	if sync == nil {
		return data, nil
	}
	health := api.Health{GoogleProblems: sync.Problems}
	data.Status = refineGoogleStatus(findSyncStatus(&source.Organization, gaps, &health, sync.Started), sync)
	// An expiring consent has a banner of its own, with the date.
	health.GoogleProblems = mergeList(sync.Problems, []string{directory.GoogleConsentExpires.String()}, nil)
	data.Problems, data.Failure = findSyncStops(req, &health), googleFailureTexts[sync.Failure]
	if sync.Error != nil {
		data.Cause = googleCauses[sync.Error.Cause]
	}
	data.Waiting, data.Applied = describeGoogleChanges(sync.Waiting), describeGoogleChanges(sync.Applied)
	return data, nil
}

// findGoogleObstacles returns what prevents a consent, and what prevents runs.
func findGoogleObstacles(req *Request, source *directorySyncData, gaps planGaps) (consent, runs *attentionItem) {
	l, syncURL := &attentionList{req: req}, req.URL("/directory-sync")
	switch {
	case gaps.SCIM:
		runs = l.add(warning, "docs/customers/README.md#the-service-operator",
			"Your plan does not include directory sync, so users are not added or removed.")
		runs.Detail = req.Language.Text("Ask the service operator to change the plan.")
		return runs, runs
	case source.SCIM != "active":
		runs = l.add(warning, "docs/customers/directory-sync.md#enable-directory-sync", "Directory sync must be enabled first.").
			link("Open directory sync", syncURL)
		return runs, runs
	case source.SCIMPaused:
		runs = l.add(warning, "docs/customers/directory-sync.md#pause-directory-sync",
			"Directory sync is paused. Users will not be added or removed until you resume it.").
			link("Open directory sync", syncURL)
	}
	switch {
	case !source.GoogleSignIn.Enabled:
		consent = l.add(warning, "docs/customers/google-sync.md#connect",
			"Single sign-on with Google through OpenID Connect must be enabled first. The sync uses its OAuth client.").
			link("Single sign-on", req.URL("/sign-in"))
	case len(source.Tokens)+len(source.Clients) > 0:
		consent = l.add(warning, "docs/customers/google-sync.md#connect",
			"An organization has only one directory source. Revoke its SCIM tokens and delete its OAuth clients first.").
			link("Open directory sync", syncURL)
	}
	return consent, runs
}

// connectGoogle continues with the selection, unless the consent replaces an earlier one.
func connectGoogle(req *Request) (Result, error) {
	sync, err := findGoogleSync(req)
	if sync == nil {
		return Result{GoogleConsent: googleGroupsPath}, err
	}
	return Result{GoogleConsent: googleSyncPath}, err
}

// approveGooglePlan approves the plan that the form names. If that has changed, it fails before it asks, because the numbers in
// the question would be those of another plan.
func approveGooglePlan(req *Request) (Result, error) {
	sync, err := runOp(req, api.Do.GetGoogleSync, api.None{})
	if err != nil {
		return Result{}, err
	}
	if sync.Plan == "" || sync.Plan != req.Form.Get("plan") {
		return Result{}, directory.Errorf(directory.KindConflict, "plan", "the plan has changed; review it again")
	}
	prompt := confirmPrompt{
		Title: "Start the sync?", Button: "Approve", Impact: new(impact),
		Text: "We read Google’s directory again, and make the changes. After that, the sync runs every 30 minutes.",
	}
	if sync.Started {
		prompt.Title = "Approve the removals?"
		prompt.Text = "We read Google’s directory again, and apply those of these removals that it still calls for. The approval covers no others."
	}
	for _, finding := range sync.Findings {
		switch finding.Kind {
		case directory.FoundMatched.String():
			prompt.Effects = append(prompt.Effects, req.Language.Text("%d users will follow the Google account that has their address.", finding.Count))
		case directory.FoundUnknown.String():
			if !sync.Started {
				prompt.Effects = append(prompt.Effects, req.Language.Text("%d users whom Google does not know stay active.", finding.Count))
			}
		case directory.FoundLosingAccess.String():
			prompt.Impact.add(req, "%d users will be deactivated or lose a group.", finding.Count)
			if slices.ContainsFunc(finding.Items, func(item api.GoogleFindingItem) bool { return item.ID == req.Caller.User }) {
				prompt.Impact.Sentences = append(prompt.Impact.Sentences,
					req.Language.Text("You are one of them. If you are deactivated, you cannot undo this."))
			}
		}
	}
	for _, change := range sync.Waiting {
		if change.Kind == directory.GoogleSuspendUser.String() {
			prompt.Impact.add(req, "%d users will be deactivated, because Google has suspended them.", change.Count)
		}
	}
	if len(prompt.Impact.Sentences) == 0 { // “No one is affected” would not be true of the users who are created.
		prompt.Impact = nil
	}
	return withConfirmation(prompt, newFormAction(api.Do.ApproveGooglePlan, Result{Text: "The changes were approved."}))(req)
}

// googleChange counts the changes of one kind.
type googleChange struct {
	Label     string // in English
	IsRemoval bool
	Count     int
}

func describeGoogleChanges(changes []api.GoogleChange) (described []googleChange) {
	for _, change := range changes {
		row := googleChanges[change.Kind]
		row.Label, row.Count = cmp.Or(row.Label, change.Kind), change.Count
		described = append(described, row)
	}
	return described
}

// checkGoogleSync adds the states in which leavers may keep their access. None can be dismissed.
func (l *attentionList) checkGoogleSync(health *api.Health) {
	for _, problem := range health.GoogleProblems {
		text := googleProblemTexts[problem]
		level := urgent
		if problem == directory.GoogleConsentExpires.String() {
			level = warning
		}
		l.add(level, "docs/customers/google-sync.md#problems", text.Text).
			link(text.Action, l.req.URL(googleSyncPath)).Detail = l.req.Language.Text(text.Detail)
	}
}
