package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// webhookForm holds the initial values of the form for a webhook or a log stream.
type webhookForm struct{ api.WebhookFields }

// eventChoice is a checkbox for an event type or a prefix.
type eventChoice struct {
	Type, Label string
	Checked     bool
}

// eventGroups covers every event type with a prefix.
var eventGroups = []eventChoice{
	{Type: "user.", Label: "Users"},
	{Type: "role.", Label: "Roles"},
	{Type: "group.", Label: "Groups"},
	{Type: "team.", Label: "Teams"},
	{Type: "session.", Label: "Ended sessions"},
	{Type: "organization.", Label: "Organization"},
	{Type: "connection.", Label: "Connections"},
	{Type: "connection_request.", Label: "Connection requests"},
	{Type: "held_sign_in.", Label: "Held sign-ins"},
	{Type: directory.TypeAudit, Label: "Audit log"},
	{Type: "sign-in.", Label: "Sign-ins"},
}

// Groups returns the checkboxes for groups of event types.
func (f webhookForm) Groups() []eventChoice {
	choices := slices.Clone(eventGroups)
	for i := range choices {
		choices[i].Checked = slices.Contains(f.Types, choices[i].Type)
	}
	return choices
}

// SingleTypes returns the checkboxes for single event types. They include whatever else the webhook subscribes to, such as
// "team.member.", so that saving the form changes no subscription.
func (f webhookForm) SingleTypes() (choices []eventChoice) {
	all := slices.Concat(directory.EventTypes(), []string{directory.TypeSignIn, directory.TypeRefusal}, f.Types)
	slices.Sort(all)
	for _, eventType := range slices.Compact(all) {
		if !isEventGroup(eventType) {
			choices = append(choices, eventChoice{Type: eventType, Checked: slices.Contains(f.Types, eventType)})
		}
	}
	return choices
}

// HasSingleTypes reports whether one of SingleTypes is checked.
func (f webhookForm) HasSingleTypes() bool {
	return slices.ContainsFunc(f.Types, func(eventType string) bool { return !isEventGroup(eventType) })
}

func isEventGroup(eventType string) bool {
	return slices.ContainsFunc(eventGroups, func(group eventChoice) bool { return group.Type == eventType })
}
