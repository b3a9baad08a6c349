package openapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/apischema"
)

// object is a JSON object in the document. encoding/json sorts map keys, so the output is deterministic.
type object map[string]any

// GenerateDocument generates the OpenAPI 3.1 document for the routes of a region. It returns an error if two operations have
// the same ID.
func GenerateDocument(routes []*Route, region directory.Region) ([]byte, error) {
	paths := make(map[string]map[string]any)
	tags := make(map[string]bool)
	components := make(map[string]*apischema.Schema)
	schemaProblem.CollectComponents(components)
	webhooks := buildWebhooks(components)
	tags[webhookTag] = true
	examples, err := examplesByOperation()
	if err != nil {
		return nil, err
	}
	ids := make(map[string]bool)
	for _, r := range routes {
		if ids[r.ID] {
			return nil, fmt.Errorf("openapi: duplicate operation ID %q", r.ID)
		}
		ids[r.ID], tags[r.Chapter] = true, true
		path, parameters := toOpenAPIPath(r.Path)
		if paths[path] == nil {
			paths[path] = make(map[string]any)
		}
		paths[path][strings.ToLower(r.Method)] = r.buildOperationObject(parameters, examples[r.ID])
		r.Request.CollectComponents(components)
		r.Response.CollectComponents(components)
	}
	definitions := make(object, len(components))
	for name, s := range components {
		definition := apischema.Inline(*s)
		definition.Description = DescribeSchema(name)
		definitions[name] = definition
	}
	return json.Marshal(object{
		"openapi": "3.1.0",
		"info": object{
			"title":       "Domicile administration API",
			"version":     "1",
			"description": "Manage a hosting region and its organizations. For each organization, you can manage users, SCIM tokens, OAuth 2.0 clients, OpenID Connect connections, extension schemas and sync logs. For the region, you can manage settings, nodes and backups. Errors are returned as problem details (RFC 9457).",
		},
		"servers":  []object{{"url": region.URL, "description": region.Name}},
		"tags":     buildTagObjects(slices.Sorted(maps.Keys(tags))),
		"paths":    paths,
		"webhooks": webhooks,
		"components": object{
			"schemas": definitions,
			"securitySchemes": object{
				"operatorToken": object{
					"type": "http", "scheme": "bearer", "description": "The region's operator token.",
				},
				"key": object{
					"type": "http", "scheme": "bearer",
					"description": "An API key for the region or for an organization. The key must have the permission that the operation requires. Each write permission also grants the corresponding read and setup permissions.",
				},
				"session": object{
					"type": "apiKey", "in": "cookie", "name": "__Host-domicile_session",
					"description": "The session cookie of the organization's root user. Other sessions have limited access: any signed-in user can manage their own session, and a break-glass account can also manage sign-in settings. Write requests must come from the region's own origin and use application/json.",
				},
			},
		},
	})
}

// buildTagObjects returns an OpenAPI tag object for each name.
func buildTagObjects(names []string) []object {
	objects := make([]object, len(names))
	for i, name := range names {
		objects[i] = object{"name": name}
	}
	return objects
}

// toOpenAPIPath converts gin's ":id" syntax to OpenAPI's "{id}", and also returns the path parameters.
func toOpenAPIPath(path string) (string, []object) {
	var parameters []object
	parts := strings.Split(path, "/")
	for i, part := range parts {
		name, ok := strings.CutPrefix(part, ":")
		if !ok {
			continue
		}
		parts[i] = "{" + name + "}"
		parameters = append(parameters, object{
			"name": name, "in": "path", "required": true, "schema": &apischema.Schema{Type: apischema.Types{"string"}, MaxLength: MaxPathID},
			"description": pathParameters[parts[i-1]+"/"+part],
		})
	}
	return strings.Join(parts, "/"), parameters
}

func (r *Route) buildOperationObject(parameters []object, example Example) object {
	for _, q := range r.Query {
		parameters = append(parameters, object{
			"name": q.Name, "in": "query", "description": q.Description, "schema": q.Schema,
		})
	}
	for _, p := range parameters {
		if value, ok := example.Parameters[p["name"].(string)]; ok {
			p["example"] = value
		}
	}
	doc := object{
		"operationId": r.ID, "tags": []string{r.Chapter}, "summary": r.Summary,
		"responses": r.buildResponseObjects(len(parameters) > 0, example.Response),
	}
	if r.Description != "" {
		doc["description"] = r.Description
	}
	if len(parameters) > 0 {
		doc["parameters"] = parameters
	}
	if r.Request != nil {
		doc["requestBody"] = object{"required": !r.OptionalBody, "content": buildContent("application/json", r.Request, example.Request)}
	}
	doc["security"] = r.securityRequirements()
	return doc
}

// buildContent describes a request or response body. The example may be nil.
func buildContent(mediaType string, s *apischema.Schema, example json.RawMessage) object {
	content := object{"schema": s}
	if example != nil {
		content["example"] = example
	}
	return object{mediaType: content}
}

// securityRequirements returns the route's security requirements. A request must satisfy any one of them. An empty list
// means that no authentication is required.
func (r *Route) securityRequirements() []object {
	security := []object{}
	if !r.IsPublic() {
		security = append(security, object{"operatorToken": []string{}}, object{"key": []string{r.Scope}})
	}
	if r.MinAuthority != 0 && api.Owner.AtLeast(r.MinAuthority) {
		security = append(security, object{"session": []string{}})
	}
	return security
}

func (r *Route) buildResponseObjects(hasParameters bool, example json.RawMessage) object {
	success := object{"description": http.StatusText(r.Status)}
	if r.Response != nil {
		success["content"] = buildContent(cmp.Or(r.MediaType, "application/json"), r.Response, example)
	}
	if r.Creates {
		success["headers"] = object{"Location": object{
			"description": "The path of the created resource.", "schema": &apischema.Schema{Type: apischema.Types{"string"}},
		}}
	}
	all := object{strconv.Itoa(r.Status): success}
	if r.HasETag {
		success["headers"] = object{"ETag": object{
			"description": "Identifies this version of the response. Send this value in If-None-Match to get a 304 response if nothing has changed.", "schema": &apischema.Schema{Type: apischema.Types{"string"}},
		}}
		all[strconv.Itoa(http.StatusNotModified)] = object{"description": http.StatusText(http.StatusNotModified)}
	}
	for _, status := range r.errorStatuses(hasParameters) {
		all[strconv.Itoa(status)] = object{
			"description": http.StatusText(status),
			"content":     buildContent("application/problem+json", schemaProblem, nil),
		}
	}
	return all
}

// errorStatuses returns the error status codes that the operation can respond with.
func (r *Route) errorStatuses(hasParameters bool) []int {
	statuses := map[int]bool{http.StatusBadRequest: true} // every operation rejects unknown query parameters
	for _, status := range r.ErrorStatuses {
		statuses[status] = true
	}
	if !r.IsPublic() {
		statuses[http.StatusUnauthorized] = true
		statuses[http.StatusServiceUnavailable] = true
	}
	if api.Owner.AtLeast(r.MinAuthority) && !r.IsPublic() {
		statuses[http.StatusForbidden] = true
	}
	if r.Request != nil {
		statuses[http.StatusRequestEntityTooLarge] = true
		statuses[http.StatusUnsupportedMediaType] = true
	}
	if r.IsWriteWithoutBody() {
		statuses[http.StatusRequestEntityTooLarge] = true
	}
	if hasParameters && len(r.Query) == 0 {
		statuses[http.StatusNotFound] = true
	}
	return slices.Sorted(maps.Keys(statuses))
}
