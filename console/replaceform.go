package console

import (
	"maps"
	"net/url"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// useReplacementForm makes a step of the setup change the existing connection, instead of creating one.
func useReplacementForm(step *setupStepDefinition) {
	step.Load = func(req *Request, f *setupFlow) (any, error) { return loadReplacementForm(req, f) }
	if step.Actions != nil {
		step.Actions = map[string]setupButton{"save": {api.Do.StartReplacement.Spec, saveReplacement}}
	}
}

// loadReplacementForm returns the form of the saved request, or else the connection's form without what describes the old
// identity provider.
func loadReplacementForm(req *Request, f *setupFlow) (connectPageData, error) {
	current := f.Replacement.Current
	switch {
	case current == nil:
		return connectPageData{Provider: f.Provider}, nil
	case f.Request != nil && f.Replacement.Provider == f.Provider.ID:
		return loadSetupRequestForm(req, f)
	}
	form, err := loadExistingConnectionForm(req, current.ID, f.Organization)
	if err != nil {
		return form, err
	}
	form.ConnectionSetup, form.HasLegacy, form.RemovesLegacy = current.ConnectionSetup, false, form.HasLegacy
	if err := form.useProvider(req, f.Provider, current.ID); err != nil {
		return form, err
	}
	values := form.InitialValues
	forgetOldProvider(values, f)
	if !f.Provider.Other() && current.Name != f.Provider.Name {
		name, err := findUnusedConnectionName(req, f.Provider.Name)
		if values.Set("name", name); err != nil {
			return form, err
		}
	}
	return form, nil
}

// forgetOldProvider resets the values that are valid only for one identity provider. A request keeps whatever its form omits, so
// they get explicit values. Settings that make sign-ins stricter stay.
func forgetOldProvider(values url.Values, f *setupFlow) {
	before := maps.Clone(values)
	resetProviderFields(values, f.Provider)
	if f.Provider.Other() {
		values.Set("name", "")
	}
	if !f.Provider.UsesSAML() {
		values.Set("scopes", "")
		values.Set("vouches_for_domains", "false")
		values.Set("email_claim", "")
		return
	}
	for _, field := range []string{"saml.attributes.id", "saml.attributes.email", "saml.attributes.name"} {
		values.Set(field, "")
	}
	for _, field := range []string{"saml.sign_requests", "saml.encrypt_assertions", "saml.refuse_expired"} {
		if before.Has(field) {
			values[field] = before[field]
		}
	}
}

// saveReplacement saves the connection's request, and then the task.
func saveReplacement(req *Request, f *setupFlow) (Result, error) {
	r := f.Replacement
	switch {
	case r.Current == nil:
		return Result{}, directory.NoReplacement()
	case r.Switched:
		return Result{}, directory.Errorf(directory.KindConflict, "", "sign-in has already been switched to the new identity provider")
	}
	form, err := loadReplacementForm(req, f)
	if err != nil {
		return Result{}, err
	}
	values := mergeConnectionForm(req, form.InitialValues)
	// Only the operation can tell which identity provider a form describes, because it reads the metadata.
	values.Set("dry_run", "true")
	tried, err := r.saveRequest(req, values)
	if err != nil {
		return Result{}, err
	}
	if isSameClient(&tried.Registration, &r.Current.Registration) {
		return Result{}, directory.Errorf(directory.KindInvalid, "", "these values describe the current identity provider; enter those of the new one")
	}
	values.Del("dry_run")
	if _, err := r.saveRequest(req, values); err != nil {
		return Result{}, err
	}
	if _, err := runOp(req, api.Do.StartReplacement, api.NewReplacement{Connection: r.Current.ID, Provider: f.Provider.ID}); err != nil {
		return Result{}, err
	}
	if f, err = f.reload(req); err != nil { // A new domain adds a step.
		return Result{}, err
	}
	return Result{Text: "Saved. Run a test sign-in before you submit the request.", Redirect: f.stepPath(f.stepID(f.Number + 1))}, nil
}

// saveRequest edits the connection's pending request, or creates one. It does not change the values.
func (r *replacementState) saveRequest(req *Request, values url.Values) (api.ConnectionRequest, error) {
	values = maps.Clone(values)
	if r.Pending != nil {
		return saveConnectionForm(req, api.Do.EditConnectionRequest, values, r.Pending.ID)
	}
	values.Set("connection", r.Current.ID)
	return saveConnectionForm(req, api.Do.CreateConnectionRequest, values)
}
