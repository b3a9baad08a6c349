package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
)

// The replacement of an identity provider is a guided task like the setup, and shares many of its steps. The ledger stores the
// task once the new credentials are saved. Until then, the query parameters "connection" and "provider" hold the choices.
const replacePath = "/replace"

// The steps that only the replacement has.
const (
	stepRevoke    = "revoke"
	stepLeftovers = "leftovers"
)

var replacePages = buildGuidedPages(Page{
	Path: replacePath, Title: "Replace the identity provider", Parent: "/sign-in", File: "replace",
	Guide:    "docs/customers/replace-provider.md",
	Requires: api.Do.StartReplacement.Spec, APICall: api.Do.GetReplacement.Spec,
	Tasks: []Task{{anyCaller{}, "Replace the identity provider: move, migrate, migration, switch, change, Okta, Entra ID, leftovers"}},
	Actions: map[string]Button{
		"cancel": {api.Do.EndReplacement.Spec, cancelReplacement},
		"finish": {api.Do.EndReplacement.Spec, finishReplacement},
	},
}, replaceSteps, loadReplaceFlow)

// replaceSteps lists the steps of the replacement, in order.
var replaceSteps = []setupStepDefinition{
	borrowStep("provider", func(d *setupStepDefinition) { d.Title = "Choose the new identity provider" }),
	borrowStep("urls", useReplacementForm),
	borrowStep("credentials", useReplacementForm),
	borrowStep("saml-urls", useReplacementForm),
	borrowStep("saml-metadata", useReplacementForm),
	borrowStep("domain", func(d *setupStepDefinition) {
		d.Applies = func(s *setupState) bool { return len(s.UnverifiedDomains()) > 0 }
	}),
	borrowStep("test", func(d *setupStepDefinition) {
		d.Text = "Sign in with your own account at the new identity provider. The test shows whether everyone keeps their user."
	}),
	borrowStep("enable", func(d *setupStepDefinition) {
		d.Title, d.Text = "Review and switch", "Your users sign in through the old identity provider until you enable the change."
		d.Guide = "docs/customers/replace-provider.md#switch-sign-in"
	}),
	{
		ID: stepRevoke, Title: "Stop the old directory sync", File: "replace-revoke",
		Text:     "Two identity providers would overwrite each other’s changes. Your users and groups stay as they are.",
		Guide:    "docs/customers/replace-provider.md#hand-over-directory-sync",
		Requires: api.Do.StartHandover.Spec, APICall: api.Do.ListScimTokens.Spec,
		Applies: (*setupState).handsOverDirectory, Done: (*setupState).HasHandoverStarted, Load: loadOldCredentials,
		Actions: map[string]setupButton{"revoke": {api.Do.StartHandover.Spec, stopOldSync}},
	},
	borrowStep("token", func(d *setupStepDefinition) {
		d.Title, d.Text = "Create the new SCIM token", "With this token, the new identity provider takes over your users and groups."
		d.Requires, d.Applies, d.Done = api.Do.StartHandover.Spec, (*setupState).handsOverToSCIM, (*setupState).hasNewCredential
		d.Actions = map[string]setupButton{
			"request":      {api.Do.RequestDirectorySync.Spec, inSetup(requestDirectorySync)},
			"activate":     {api.Do.ActivateDirectorySync.Spec, inSetup(activateDirectorySync)},
			"create-token": {api.Do.CreateScimToken.Spec, createReplacementToken},
		}
	}),
	{
		ID: stepGoogle, Title: "Connect Google Workspace", File: "replace-google",
		Text:     "A Google administrator lets us read your users and groups, so that users who leave are deactivated.",
		Guide:    "docs/customers/replace-provider.md#other-kinds-of-directories",
		Requires: api.Do.StartHandover.Spec, APICall: api.Do.GetGoogleSync.Spec,
		Applies: (*setupState).handsOverToGoogle,
		Done:    func(s *setupState) bool { return s.HasHandoverStarted() && s.hasGoogleStarted() },
	},
	{
		ID: stepLeftovers, Title: "Review the leftovers", File: "replace-leftovers",
		Text:     "The new identity provider has not looked up or changed these, so it would never remove them. Nothing is removed unless you select it.",
		Guide:    "docs/customers/replace-provider.md#review-the-leftovers",
		Requires: api.Do.ListLeftovers.Spec,
		Applies:  (*setupState).handsOverToSCIM, Load: loadLeftovers, Actions: leftoverActions,
		Done: func(*setupState) bool { return false }, // Only the owner knows when, and then finishes the task.
	},
}

// borrowStep returns a changed copy of a step of the setup. A setup link may take the original, but not the copy.
func borrowStep(id string, change func(*setupStepDefinition)) setupStepDefinition {
	step := *findFirstMatch(setupSteps, func(d setupStepDefinition) bool { return d.ID == id })
	step.Requires, step.APICall = api.Do.StartReplacement.Spec, cmp.Or(step.APICall, step.Requires)
	change(&step)
	return step
}

// replacementState is what the replacement knows in addition to the setup. In the setupState, Request is the pending switch, and
// Connection is nil until that has been enabled.
type replacementState struct {
	api.Replacement // zero until the task is stored
	IsStored        bool
	Current         *api.Connection        // nil if the organization has no connection
	Pending         *api.ConnectionRequest // the connection's pending request, even if it is about something else

	hasOtherConnections bool
	sync                directorySyncData
}

func loadReplaceFlow(req *Request, steps []setupStepDefinition, current string, query url.Values) (*setupFlow, error) {
	r, err := loadReplacementState(req, query.Get("connection"))
	if err != nil {
		return nil, err
	}
	s, err := loadSetupState(req, "", query.Get("provider"), r)
	if err != nil {
		return nil, err
	}
	if r.IsStored && (r.Switched || !s.isProviderChosen) {
		s.Provider, s.isProviderChosen = idp.ByID(r.Provider), true
	}
	switch {
	case r.Switched:
		s.Connection = r.Current
	case r.IsStored && r.Pending != nil && !isSameClient(&r.Pending.Registration, &r.Current.Registration):
		s.Request = r.Pending
	}
	s.scimCredentials = len(slices.DeleteFunc(r.listCredentials(), func(c oldCredential) bool {
		return r.HandoverStarted == nil || c.Created.Before(*r.HandoverStarted)
	}))
	flow := newSetupFlow(req, s, steps, current, loadReplaceFlow)
	if s.ListsDomains() {
		err = s.loadDomains(req)
	}
	return flow, err
}

// loadReplacementState selects the connection of the stored task, or else the given one, or else the first.
func loadReplacementState(req *Request, connection string) (r *replacementState, err error) {
	r = new(replacementState)
	if r.Replacement, r.IsStored, err = findReplacement(req); err != nil {
		return nil, err
	}
	all, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil {
		return nil, err
	}
	id := cmp.Or(r.Connection, connection)
	r.Current = findFirstMatch(all.Connections, func(c api.Connection) bool { return id == "" || c.ID == id })
	if r.Current == nil {
		return new(replacementState), nil
	}
	r.hasOtherConnections = len(all.Connections) > 1
	requests, err := loadPendingRequests(req)
	r.Pending = findFirstMatch(requests, func(request api.ConnectionRequest) bool { return request.Connection == r.Current.ID })
	if err == nil && api.Do.ListScimTokens.Allows(req.Caller) {
		r.sync, err = loadDirectorySync(req)
	}
	return r, err
}

// findReplacement returns the stored task, unless there is none or the caller may not work on it.
func findReplacement(req *Request) (_ api.Replacement, found bool, _ error) {
	if !api.Do.StartReplacement.Allows(req.Caller) {
		return api.Replacement{}, false, nil
	}
	r, err := runOp(req, api.Do.GetReplacement, api.None{})
	if directory.KindOf(err) == directory.KindNotFound {
		return r, false, nil
	}
	return r, err == nil, err
}

// isSameClient reports whether two settings are about the same client of the same identity provider.
func isSameClient(a, b *api.Registration) bool {
	if a.SAML != nil && b.SAML != nil {
		return a.SAML.EntityID == b.SAML.EntityID
	}
	return protocolOf(a) == protocolOf(b) && a.Issuer == b.Issuer && a.ClientID == b.ClientID
}

// HasHandoverStarted reports whether the old directory sync has been stopped.
func (s *setupState) HasHandoverStarted() bool { return s.Replacement.HandoverStarted != nil }

// handsOverDirectory reports whether there is a directory sync to replace. Its credential may have been revoked already.
func (s *setupState) handsOverDirectory() bool {
	hasSource := s.Google != nil || len(s.Replacement.listCredentials()) > 0
	hasSyncedUsers := s.Organization.SCIM == "active" && s.FirstUser != nil
	return s.HasHandoverStarted() || hasSource || hasSyncedUsers
}

// handsOverToGoogle reports whether the new directory is read from Google. After the handover has started, the facts decide.
func (s *setupState) handsOverToGoogle() bool {
	if s.HasHandoverStarted() && (s.Google != nil || len(s.Replacement.listCredentials()) > 0) {
		return s.Google != nil
	}
	return s.handsOverDirectory() && !s.Provider.UsesSAML() && s.Provider.SignIn.Issuer == directory.GoogleIssuer
}

func (s *setupState) handsOverToSCIM() bool { return s.handsOverDirectory() && !s.handsOverToGoogle() }

// hasNewCredential also accepts a credential that the owner has kept, if it has been used since.
func (s *setupState) hasNewCredential() bool {
	isUsed := s.HasHandoverStarted() && s.LastSCIMRequest != nil && s.LastSCIMRequest.After(*s.Replacement.HandoverStarted)
	return s.HasToken() || (isUsed && !s.Replacement.hasOtherConnections)
}

// HasDirectorySteps reports whether the replacement includes directory sync.
func (s *setupState) HasDirectorySteps() bool { return s.handsOverDirectory() }

func createReplacementToken(req *Request, f *setupFlow) (Result, error) {
	if !f.HasHandoverStarted() {
		return Result{}, directory.Errorf(directory.KindConflict, "", "stop the old directory sync first")
	}
	return createSetupToken(req, f)
}

// cancelReplacement also deletes the connection's pending request, whatever it has been edited to. If that is not the request
// which the confirmation named, it asks again.
func cancelReplacement(req *Request) (Result, error) {
	r, err := loadReplacementState(req, "")
	switch {
	case err != nil:
		return Result{}, err
	case !r.IsStored:
		return Result{}, directory.NoReplacement()
	case r.Switched:
		return Result{}, directory.Errorf(directory.KindConflict, "", "sign-in has already been switched to the new identity provider")
	}
	prompt := confirmPrompt{
		Title: "Cancel the replacement?", Button: "Cancel the replacement",
		Text: "Your users keep signing in through the current identity provider.", Basis: []string{"no request"},
	}
	if r.Pending != nil {
		prompt.Effects = []string{req.Language.Text("The request for %s is deleted.", r.Pending.Name)}
		prompt.Basis = []string{r.Pending.ID, strconv.FormatUint(r.Pending.Version, 10)}
	}
	if !req.Form.Has("sure") {
		return req.askToConfirm(prompt), nil
	}
	if r.Pending != nil {
		if _, err := runOp(req, api.Do.DeleteConnectionRequest, api.None{}, r.Pending.ID); err != nil {
			return Result{}, err
		}
	}
	return newButtonAction(api.Do.EndReplacement, Result{Text: "The replacement was canceled.", Redirect: "/sign-in"})(req)
}

func finishReplacement(req *Request) (Result, error) {
	prompt := confirmPrompt{
		Title: "Finish the replacement?", Button: "Finish the replacement",
		Text: "The new identity provider stays connected, and nothing is removed. Any leftovers keep their access, and can no longer be listed.",
	}
	flow, err := loadReplaceFlow(req, nil, "", nil)
	if err != nil {
		return Result{}, err
	}
	if flow.handsOverDirectory() && !flow.HasHandoverStarted() {
		prompt.Effects = []string{req.Language.Text("Directory sync has not been handed over to the new identity provider.")}
	}
	if flow.HasHandoverStarted() && flow.Google == nil && !req.Form.Has("sure") {
		leftovers, err := runOp(req, api.Do.ListLeftovers, api.LeftoverQuery{Paging: api.Paging{PageSize: 1}})
		if err != nil {
			return Result{}, err
		}
		if n := leftovers.Counts.Users; n > 0 {
			prompt.Effects = []string{req.Language.Text("%d active users are left over, and would not be deactivated when they leave.", n)}
		}
		if n := leftovers.Counts.Groups; n > 0 {
			prompt.Effects = append(prompt.Effects, req.Language.Text("%d groups are left over, and their members would keep what they grant.", n))
		}
	}
	return withConfirmation(prompt, newButtonAction(api.Do.EndReplacement, Result{Text: "The replacement is finished.", Redirect: "/sign-in"}))(req)
}

// checkReplacement reminds owners of a task in progress. After the switch it is a warning, because leavers may keep their access.
func (l *attentionList) checkReplacement() error {
	r, found, err := findReplacement(l.req)
	switch {
	case r.Switched:
		l.add(warning, "docs/customers/replace-provider.md#hand-over-directory-sync",
			"Sign-in has been switched to the new identity provider. Finish the replacement.").
			link("Continue the replacement", l.req.URL(replacePath))
	case found:
		l.add(reminder, "docs/customers/replace-provider.md", "You have started to replace your identity provider.").
			link("Continue the replacement", l.req.URL(replacePath))
	}
	return err
}
