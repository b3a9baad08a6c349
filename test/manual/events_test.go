package manual_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/service/apischema"
	"domicile/test/manual"
)

const eventsIntroduction = "This page lists every event type, when it is sent, and its [fields](#fields).\n" +
	"[Events](../apps/events.md) explains how to receive events. Ignore types that you don't recognize, because later releases may add some.\n\n" +
	"The tables leave out the fields that all types share: `id`, `type`, `time`, `organization`, `organization_reference_id` and `cause`."

func TestReference_events(t *testing.T) {
	schema := apischema.ResponseSchema[api.Event]()
	page := manual.NewPage(t, "Event types", "httpapi/openapi and internal/api")
	page.Add(eventsIntroduction)
	var described []string
	for _, section := range openapi.EventSections {
		var rows [][]string
		for _, event := range section.Types {
			rows = append(rows, []string{manual.Code(event.Name), event.When, formatEventFields(t, schema, event)})
			if !section.NotStored {
				described = append(described, event.Name)
			}
		}
		page.Add("## " + section.Title)
		page.AddTable(rows, "type", "sent when", "fields")
		page.Add(section.Note)
	}
	if slices.Sort(described); !slices.Equal(described, storedEventTypes()) {
		t.Errorf("openapi.EventSections describes\n%v\nbut the feed has\n%v", described, storedEventTypes())
	}
	page.Add("## Fields", "A field that does not apply to an event is omitted. A time is a string in RFC 3339 format.")
	types := make(objects)
	types.collect(schema, false)
	types.addTo(page, linkOnSamePage)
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
func formatEventFields(t *testing.T, schema *apischema.Schema, event openapi.EventType) string {
	t.Helper()
	var fields []string
	for path := range strings.FieldsSeq(strings.ReplaceAll(event.Fields, "?", "")) {
		field, text := schema, manual.Code(path)
		for name := range strings.SplitSeq(path, ".") {
			if field = field.Properties[name]; field == nil {
				t.Fatalf("%s lists the field %s, which api.Event does not have", event.Name, path)
			}
		}
		if field.Name != "" {
			text = manual.Link(text, objectHeading(field.Name))
		}
		fields = append(fields, text)
	}
	return strings.Join(fields, ", ")
}
