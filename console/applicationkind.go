package console

import (
	"maps"
	"net/url"
	"slices"

	"domicile/fsm/directory"
)

// applicationKind is a choice in the form for a new application. It only selects the first settings, and is not stored.
type applicationKind struct {
	ID, Name, Hint string
	switchesOn     []string // fields of api.NewApplication
}

// applicationKinds has the settings that the manual recommends for each kind. The first kind is the default.
var applicationKinds = []applicationKind{
	{"web", "Web application", "Runs on your servers, and gets a client secret.", []string{"refresh_tokens"}},
	{"single-page", "Single-page application", "Runs in the browser, without a secret.", []string{"public", "refresh_tokens"}},
	{"native", "Native application", "Runs on a phone or a desktop, without a secret.", []string{"public", "refresh_tokens", "require_confirmation"}},
	{"agent", "Agent", "Calls your APIs for a user, as an MCP client does.", []string{"public", "agent_grants"}},
}

// applyApplicationKind returns a copy of the form with the settings of the kind that it names.
func applyApplicationKind(form url.Values) (url.Values, error) {
	i := slices.IndexFunc(applicationKinds, func(kind applicationKind) bool { return kind.ID == form.Get("kind") })
	if i < 0 {
		return nil, directory.Errorf(directory.KindInvalid, "kind", "choose the kind of application")
	}
	form = maps.Clone(form)
	for _, field := range applicationKinds[i].switchesOn {
		form.Set(field, "true")
	}
	if !form.Has("agent_grants") { // A browser also sends the field while it is hidden.
		form.Del("client_documents")
	}
	return form, nil
}
