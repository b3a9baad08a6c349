package openapi

import (
	"regexp"
	"slices"
	"strings"

	"domicile/internal/api"
	"domicile/service/apischema"
)

const webhookTag = "Event types"

// undeliveredTypes occur only in snapshots and in the batches of log streams, so they are never the body of a request.
var undeliveredTypes = []string{"snapshot.end", "stream.gap"}

// sharedEventFields are the fields of every delivered event, in the notation of EventType.Fields.
const sharedEventFields = "id type time organization organization_reference_id? cause?"

// signatureHeaders are the headers of the Standard Webhooks specification.
var signatureHeaders = []struct{ name, description string }{
	{"webhook-id", "The event's id, which stays the same when the delivery is retried. Process each ID once."},
	{"webhook-timestamp", "When this attempt was signed, in seconds since 1970. Reject a time that is more than five minutes off."},
	{"webhook-signature", "Signatures separated by spaces, of which one must match. Each is `v1,` and the base64 HMAC-SHA256 of " +
		"`{webhook-id}.{webhook-timestamp}.{raw body}`. The key is the webhook's secret after `whsec_`, base64-decoded."},
}

// buildWebhooks returns the document's webhooks section, and adds the schemas of the events to the components.
func buildWebhooks(components map[string]*apischema.Schema) object {
	var headers []object
	for _, h := range signatureHeaders {
		headers = append(headers, object{
			"name": h.name, "in": "header", "required": true, "description": h.description, "schema": &apischema.Schema{Type: apischema.Types{"string"}},
		})
	}
	responses := object{
		"2XX": object{"description": "The event is delivered. Respond within 15 seconds."},
		"410": object{"description": "Pauses the webhook until someone resumes it."},
		"default": object{"description": "The delivery is retried for two days, and then skipped. Later events wait, " +
			"but those that end a user's access are also sent early, with another id."},
	}
	webhooks, event := make(object), apischema.ResponseSchema[api.Event]()
	for _, section := range EventSections {
		for _, t := range section.Types {
			if slices.Contains(undeliveredTypes, t.Name) {
				continue
			}
			s := t.narrow(event)
			s.CollectComponents(components)
			webhooks[strings.TrimSuffix(t.Name, ".…")] = object{"post": object{
				"operationId": "on" + s.Name, "tags": []string{webhookTag}, "summary": t.Name,
				"description": withoutLinks(strings.TrimSpace(t.When + " " + section.Note)),
				"security":    []object{}, "parameters": headers, "responses": responses,
				"requestBody": object{"required": true, "content": buildContent("application/json", s, nil)},
			}}
		}
	}
	return webhooks
}

// narrow returns the part of api.Event's schema that applies to this type.
func (t EventType) narrow(event *apischema.Schema) *apischema.Schema {
	s := &apischema.Schema{Name: t.schemaName(), Type: event.Type, Properties: make(map[string]*apischema.Schema)}
	for field := range strings.FieldsSeq(sharedEventFields + " " + t.Fields) {
		path, isOptional := strings.CutSuffix(field, "?")
		name, _, _ := strings.Cut(path, ".")
		s.Properties[name] = event.Properties[name]
		if !isOptional && !slices.Contains(s.Required, name) {
			s.Required = append(s.Required, name)
		}
	}
	kind := &apischema.Schema{Type: apischema.Types{"string"}, Description: "Says what happened, and which other fields are set."}
	if prefix, isPrefix := strings.CutSuffix(t.Name, "…"); isPrefix {
		kind.Pattern = "^" + regexp.QuoteMeta(prefix)
	} else {
		kind.Enum, kind.EnumNames = []string{t.Name}, []string{"EventType" + apischema.PascalCase(t.Name)}
	}
	s.Properties["type"] = kind
	s.Properties["id"] = &apischema.Schema{Type: apischema.Types{"string"}, Description: "The same value as the webhook-id header. Process each ID once."}
	return s
}

// schemaName returns a name such as TeamMemberAddedEvent.
func (t EventType) schemaName() string { return apischema.PascalCase(t.Name) + "Event" }

var markdownLink = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)

// withoutLinks keeps only the text of links, whose targets exist only in the manual.
func withoutLinks(markdown string) string { return markdownLink.ReplaceAllString(markdown, "$1") }
