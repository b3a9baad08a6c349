package manual_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/test/manual"
)

const eventsIntroduction = "This page lists every event type, when it is sent, and its [fields](#fields).\n" +
	"[Events](../apps/events.md) explains how to receive events. Ignore types that you don't recognize, because later releases may add some.\n\n" +
	"The tables leave out the fields that all types share: `id`, `type`, `time`, `organization`, `organization_reference_id` and `cause`."

type eventType struct{ name, when, fields string }

// eventSections describes the event types. TestReference_events compares it with the feed's kinds and with api.Event.
var eventSections = []struct {
	title, note string
	notStored   bool // these events are made when they are read or sent, and have no directory.EventKind
	types       []eventType
}{
	{
		title: "Organizations",
		note: "`domains` has the verified domains. `suspended` is set if the organization is " +
			"[suspended](../operate/support.md#suspend-an-organization), so that its users must not use applications.",
		types: []eventType{
			{"organization.created", "An organization was created.", "name slug domains suspended"},
			{"organization.updated", "An organization was changed.", "name slug domains suspended"},
			{"organization.deleted", "An organization was deleted, with everything in it.", "name"},
			{"organization.moved", "An organization [moved](feed.md#when-an-organization-moves) to another cluster.", "moved_to"},
		},
	},
	{
		title: "Users",
		note: "`user` is the complete record at the time of the event, with `email_verified` and the " +
			"[`attributes`](../apps/attributes.md) on your list. `user.id` is the `sub` claim in ID tokens.",
		types: []eventType{
			{"user.created", "A user was created.", "user"},
			{"user.updated", "A user's record changed, or the domain of their email address was added or removed.", "user"},
			{"user.activated", "A deactivated user became active.", "user"},
			{"user.deactivated", "A user was deactivated.", "user"},
			{"user.deleted", "A user was deleted, but can still be restored.", "user"},
			{"user.restored", "A deleted user was restored.", "user"},
			{"user.erased", "A user was permanently removed. Their record is also removed from earlier events.", "user.id"},
		},
	},
	{
		title: "Roles",
		note: "`role` is `owner`, `administrator` or `member`, and is omitted if the user has no role. " +
			"`roles` has the [additional roles that you defined](../customers/teams.md#roles).",
		types: []eventType{{"role.changed", "A user's organization roles changed.", "user.id role roles"}},
	},
	{
		title: "Groups",
		note:  "Groups come from the identity provider. If a member is itself a group, `user.id` is that group's ID.",
		types: []eventType{
			{"group.created", "A group was created.", "group"},
			{"group.updated", "A group was renamed.", "group"},
			{"group.deleted", "A group was deleted.", "group"},
			{"group.member.added", "A member joined a group.", "group user.id"},
			{"group.member.removed", "A member left a group.", "group user.id"},
		},
	},
	{
		title: "Teams",
		note:  "These events are sent for every [team](../customers/teams.md), whether it was created manually or from a group.",
		types: []eventType{
			{"team.created", "A team was created.", "team"},
			{"team.updated", "A team's name or reference ID changed.", "team"},
			{"team.deleted", "A team was deleted.", "team"},
			{"team.member.added", "A user joined a team.", "team user.id role"},
			{"team.member.changed", "A member's role in a team changed.", "team user.id role"},
			{"team.member.removed", "A user left a team.", "team user.id"},
		},
	},
	{
		title: "Connections",
		note: "For SAML, `issuer` is the identity provider's entity ID. Snapshots do not include `connection_request.submitted`, " +
			"and a webhook receives it only if it subscribes to that type.",
		types: []eventType{
			{"connection.created", "A connection to an identity provider was created.", "connection"},
			{"connection.updated", "A connection was enabled or disabled, or has another `issuer`.", "connection"},
			{"connection.deleted", "A connection was deleted.", "connection"},
			{"connection_request.submitted", "A [connection request](../apps/onboarding.md) was submitted.", "connection_request"},
		},
	},
	{
		title: "Held sign-ins",
		note:  "Snapshots do not include these events, and a webhook receives them only if it subscribes to their types.",
		types: []eventType{
			{"held_sign_in.created", "An owner must say [who a person is](linking.md).", "held_sign_in.id held_sign_in.cause"},
			{"held_sign_in.resolved", "The question was answered, no longer arises, or has expired.", "held_sign_in.id held_sign_in.outcome"},
		},
	},
	{
		title: "Sessions",
		note:  "`session.id` is the `sid` claim in ID tokens.",
		types: []eventType{{"session.ended", "A user signed out or lost access.", "session.id user.id"}},
	},
	{
		title: "Logs", notStored: true,
		note: "The feed includes these events only with `logs=true`, and a webhook only if it subscribes to their types. For a sign-in, " +
			"`log.subject` is the user. An audit event has a summary; the old and new values are only in the audit log itself, and in [log streams](streams.md).",
		types: []eventType{
			{"audit.…", "The audit log got an entry. Its event completes the type, as in `audit.team.changed`.", "cause.actor log.subject log.detail"},
			{"sign-in.succeeded", "A user signed in. `log.detail` is the method.", "log"},
			{"sign-in.refused", "A sign-in was refused. `log.detail` is the [reason](refusals.md).", "log"},
		},
	},
	{
		title: "Snapshots and tests", notStored: true,
		types: []eventType{
			{"snapshot.end", "A snapshot is complete. Continue to read the feed after this event's `id`.", ""},
			{"snapshot.needed", "A webhook may have missed events, a restored region has lost some, or the region's time was repaired. Read a snapshot.", ""},
			{"stream.gap", "A [log stream](streams.md#gaps) has missed entries, or may have.", ""},
			{"webhook.test", "Someone tested the webhook, as with `domicile webhook test`.", ""},
		},
	},
}

func TestReference_events(t *testing.T) {
	schema := openapi.ResponseSchema[api.Event]()
	page := manual.NewPage(t, "Event types", "test/manual/events_test.go and internal/api")
	page.Add(eventsIntroduction)
	var described []string
	for _, section := range eventSections {
		var rows [][]string
		for _, event := range section.types {
			rows = append(rows, []string{manual.Code(event.name), event.when, formatEventFields(t, schema, event)})
			if !section.notStored {
				described = append(described, event.name)
			}
		}
		page.Add("## " + section.title)
		page.AddTable(rows, "type", "sent when", "fields")
		page.Add(section.note)
	}
	if slices.Sort(described); !slices.Equal(described, storedEventTypes()) {
		t.Errorf("eventSections describes\n%v\nbut the feed has\n%v", described, storedEventTypes())
	}
	page.Add("## Fields", "A field that does not apply to an event is omitted. A time is a string in RFC 3339 format.")
	types := make(objects)
	types.collectBody(schema, false)
	types.addTo(page)
	manual.CheckGenerated(t, "reference/events.md", page.String())
}

func storedEventTypes() (names []string) {
	for kind := range 256 {
		if name := directory.EventKind(kind).String(); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// formatEventFields lists an event's fields, with a link to each object. It fails if the schema lacks one of them.
func formatEventFields(t *testing.T, schema *openapi.Schema, event eventType) string {
	t.Helper()
	var fields []string
	for path := range strings.FieldsSeq(event.fields) {
		field, text := schema, manual.Code(path)
		for name := range strings.SplitSeq(path, ".") {
			if field = field.Properties[name]; field == nil {
				t.Fatalf("%s lists the field %s, which api.Event does not have", event.name, path)
			}
		}
		if field.Name != "" {
			text = manual.Link(text, objectHeading(field.Name))
		}
		fields = append(fields, text)
	}
	return strings.Join(fields, ", ")
}
