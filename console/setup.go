package console

import (
	"cmp"
	"net/url"
	"slices"

	"domicile/internal/api"
	"domicile/internal/ui"
)

// The guided setup stores no progress. It derives everything from the organization's state, so anyone can resume it in any
// browser, and changes made elsewhere count. Two optional query parameters say what the state cannot: "provider" is the
// identity provider that was chosen before anything was saved, and "request" selects a connection request, or "new" for an
// additional connection.
const setupPath = "/setup"

var setupPages = buildGuidedPages(Page{
	Path: setupPath, Title: "Setup", File: "setup", Guide: "docs/customers/connections.md#guided-setup",
	Requires: anyOf{api.Do.VerifyDomain.Spec, api.Do.CreateScimToken.Spec, api.Do.CreateConnectionRequest.Spec}, APICall: api.Do.GetOrganization.Spec,
}, setupSteps, loadSetupFlow)

// flowLoader returns the caller's view of a guided task. The current step is given by its ID, which may be empty.
type flowLoader func(req *Request, steps []setupStepDefinition, current string, query url.Values) (*setupFlow, error)

// setupAction is an action of a step. The ID of its request is that of the connection request, if there is one.
type setupAction func(*Request, *setupFlow) (Result, error)

// setupButton is the Button of a step.
type setupButton struct {
	Requires Operation
	Run      setupAction
}

// inSetup adapts an action of another page.
func inSetup(action Action) setupAction {
	return func(req *Request, _ *setupFlow) (Result, error) { return action(req) }
}

// buildGuidedPages returns the page that lists the steps of a guided task, and a page for each step.
func buildGuidedPages(list Page, steps []setupStepDefinition, load flowLoader) []Page {
	list.Show = func(req *Request) (any, error) { return load(req, steps, "", req.Query) }
	all := []Page{list}
	for _, step := range steps {
		page := Page{
			Path: list.Path + "/" + step.ID, Title: list.Title, Parent: list.Parent, File: step.File, Requires: step.Requires,
			Guide: step.Guide, APICall: step.APICall, CallsExternalHost: step.CallsExternalHost, Actions: map[string]Button{},
			Show: func(req *Request) (any, error) {
				flow, err := load(req, steps, step.ID, req.Query)
				if err == nil && step.Load != nil {
					flow.Details, err = step.Load(flow.withRequestID(req), flow)
				}
				return flow, err
			},
		}
		for name, button := range step.Actions {
			page.Actions[name] = Button{button.Requires, func(req *Request) (Result, error) {
				flow, err := load(req, steps, step.ID, req.Query)
				if err != nil {
					return Result{}, err
				}
				result, err := button.Run(flow.withRequestID(req), flow)
				result.Redirect = cmp.Or(result.Redirect, flow.stepPath(step.ID))
				return result, err
			}}
		}
		all = append(all, page)
	}
	return all
}

// FindFirstSetupURL returns the URL of the guided setup if the organization has no connection yet, and its plan allows one. It
// returns "" otherwise, if that is unknown, or if the caller has dismissed the setup on the overview.
func FindFirstSetupURL(req *Request) string {
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil || len(connections.Connections) > 0 || slices.Contains(req.Dismissed, req.dismissKey("setup")) {
		return ""
	}
	if gaps, err := loadPlanGaps(req); err != nil || gaps.SignIn {
		return ""
	}
	return req.URL(setupPath)
}

// setupFlow is the template data for the pages of the guided setup.
type setupFlow struct {
	*setupState
	Steps      []SetupStep // the steps that the caller may take
	OwnerSteps []string    // titles of the steps that the caller must leave to an owner
	Current    SetupStep   // zero on the page that lists the steps
	Number     int         // position of the current step, starting at 1
	Details    any         // the result of the step's Load function

	definitions []setupStepDefinition
	load        flowLoader
	root        string     // URL of the organization's console
	query       url.Values // the parameters that all links between steps carry
}

// loadSetupFlow is the flowLoader of the guided setup.
func loadSetupFlow(req *Request, steps []setupStepDefinition, current string, query url.Values) (*setupFlow, error) {
	state, err := loadSetupState(req, query.Get("request"), query.Get("provider"), nil)
	if err != nil {
		return nil, err
	}
	return newSetupFlow(req, state, steps, current, loadSetupFlow), nil
}

func newSetupFlow(req *Request, state *setupState, steps []setupStepDefinition, current string, load flowLoader) *setupFlow {
	flow := &setupFlow{setupState: state, definitions: steps, load: load, root: req.URL(""), query: url.Values{}}
	if step := findFirstMatch(steps, func(d setupStepDefinition) bool { return d.ID == current }); step != nil &&
		step.Protocol != "" && step.Protocol != state.Provider.Protocol { // opening a protocol's step chooses that protocol
		state.Provider, state.isProviderChosen = state.Provider.WithProtocol(step.Protocol), true
	}
	state.isAtCredentials = current == flow.credentialsStepID()
	if state.requestID != "" {
		flow.query.Set("request", state.requestID)
	}
	if r := state.Replacement; r != nil && r.Current != nil && !r.IsStored {
		flow.query.Set("connection", r.Current.ID)
	}
	if state.isProviderChosen {
		flow.query.Set("provider", state.Provider.ID)
	}
	for _, d := range selectSetupSteps(steps, state, current) {
		if !d.Requires.Allows(req.Caller) {
			flow.OwnerSteps = append(flow.OwnerSteps, d.Title)
			continue
		}
		step := SetupStep{ID: d.ID, Title: d.Title, Text: d.Text, URL: flow.StepURL(d.ID), Done: d.Done(state)}
		if !step.Done && d.WaitsFor != nil {
			step.WaitsFor = d.WaitsFor(state)
		}
		if step.WaitsFor == waitsForOwner {
			flow.OwnerSteps = append(flow.OwnerSteps, d.Title)
		}
		if flow.Steps = append(flow.Steps, step); d.ID == current {
			flow.Current, flow.Number = step, len(flow.Steps)
		}
	}
	return flow
}

// pageGuide returns the chosen identity provider's guide for a step that takes place at that provider.
func (f *setupFlow) pageGuide() ui.Guide {
	step := findFirstMatch(f.definitions, func(d setupStepDefinition) bool { return d.ID == f.Current.ID })
	if step == nil || step.ProviderGuide == nil {
		return ""
	}
	return step.ProviderGuide(f.Provider)
}

// reload returns the flow as it is after an action.
func (f *setupFlow) reload(req *Request) (*setupFlow, error) {
	return f.load(req, f.definitions, f.Current.ID, f.query)
}

// withRequestID returns a copy of req that looks like a request for the page of the flow's connection request.
func (f *setupFlow) withRequestID(req *Request) *Request {
	copied := *req
	// The connect page would take a "connection" parameter for the connection to edit.
	copied.Query = url.Values{
		"page_token": req.Query["page_token"], paramAddDomain: req.Query[paramAddDomain], paramProduct: req.Query[paramProduct],
		paramKind: req.Query[paramKind],
	}
	if f.Request != nil {
		copied.ID = f.Request.ID
	}
	return &copied
}

// stepPath returns the path of a step, or of the list of steps if the ID is empty.
func (f *setupFlow) stepPath(id string) string {
	to := url.URL{Path: setupPath, RawQuery: f.query.Encode()}
	if f.Replacement != nil {
		to.Path = replacePath
	}
	if id != "" {
		to.Path += "/" + id
	}
	return to.String()
}

// StepURL returns the URL of a step, or of the list of steps if the ID is empty. An administrator may map groups but not
// open that list, and gets the group mappings instead.
func (f *setupFlow) StepURL(id string) string {
	if id == "" && !api.Do.GetOrganization.Allows(f.caller) {
		return f.PageURL("/rules")
	}
	return f.root + f.stepPath(id)
}

// credentialsStepID returns the ID of the step with the connection's form, which is the last step of the provider's protocol.
func (f *setupFlow) credentialsStepID() (id string) {
	for _, d := range f.definitions {
		if d.Protocol == f.Provider.Protocol {
			id = d.ID
		}
	}
	return id
}

// CredentialsURL returns the URL of the step with the connection's form.
func (f *setupFlow) CredentialsURL() string { return f.StepURL(f.credentialsStepID()) }

// PageURL returns the URL of another page of the organization's console.
func (f *setupFlow) PageURL(path string) string { return f.root + path }

// stepID returns the ID of the step with the given number, or "" if there is none.
func (f *setupFlow) stepID(number int) string {
	if number < 1 || number > len(f.Steps) {
		return ""
	}
	return f.Steps[number-1].ID
}

// BackURL returns the URL of the previous step. The list of steps comes before the first one.
func (f *setupFlow) BackURL() string { return f.StepURL(f.stepID(f.Number - 1)) }

// NextURL returns the URL of the next step. The list of steps comes after the last one.
func (f *setupFlow) NextURL() string { return f.StepURL(f.stepID(f.Number + 1)) }

// CountDone returns the number of finished steps.
func (f *setupFlow) CountDone() (n int) {
	for _, step := range f.Steps {
		if step.Done {
			n++
		}
	}
	return n
}

// FirstOpenStep returns the step at which to resume, or nil if all are finished.
func (f *setupFlow) FirstOpenStep() *SetupStep {
	if i := slices.IndexFunc(f.Steps, func(s SetupStep) bool { return !s.Done }); i >= 0 {
		return &f.Steps[i]
	}
	return nil
}

// ShowsSummary reports whether the caller has nothing left to do. Once single sign-on is enabled, steps may still wait for others.
func (f *setupFlow) ShowsSummary() bool {
	return !slices.ContainsFunc(f.Steps, func(s SetupStep) bool { return !s.Done && (s.WaitsFor == "" || !f.IsEnabled()) })
}

// HandOverURL returns the absolute URL at which an owner continues the setup. It names the pending request, because
// an owner would otherwise see the progress of an existing connection.
func (f *setupFlow) HandOverURL() string {
	path := f.root + setupPath
	if f.Request != nil {
		path += "?request=" + url.QueryEscape(f.Request.ID)
	}
	origin, err := url.Parse(f.Organization.LoginURL)
	if err != nil {
		return path
	}
	return origin.Scheme + "://" + origin.Host + path
}

// ReturnURL returns the return URL of the caller's setup link, or nil if there is none.
func (f *setupFlow) ReturnURL() *url.URL {
	if target, err := url.Parse(f.caller.ReturnURL); err == nil && target.Host != "" {
		return target
	}
	return nil
}
