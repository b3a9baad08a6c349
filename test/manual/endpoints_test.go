package manual_test

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/service/apischema"
	"domicile/test/manual"
)

const (
	endpointsSource       = "internal/api"
	endpointsIntroduction = "This page lists every operation of the administration API by resource. Each resource has a page that " +
		"describes its operations,\nand the [objects](#objects) in their requests and responses.\n" +
		"[Administration API](api.md) explains authentication, permissions, paging and errors.\n\n" +
		"- All paths are relative to `/api/v1`.\n" +
		"- A path takes an organization's ID, not its slug. To find the ID, send `GET /organizations?slug=acme`.\n" +
		"- An API key acts as the operator or as an owner, and also needs the operation's [permission](api.md#api-keys).\n" +
		"  Changes to [owners](api.md#who-may-change-owners) are restricted further.\n" +
		"- An error response is a %s. `/api/v1/openapi.json` lists the error statuses of each operation."
	resourceIntroduction = "These operations are part of the [administration API](../api.md). Paths are relative to `/api/v1`, and an " +
		"error response is a %s.\n[API endpoints](../endpoints.md) lists the operations of all resources."
	sharedIntroduction = "These objects of the [administration API](../api.md) belong to no single resource. " +
		"[API endpoints](../endpoints.md#objects) lists all objects."
	permissionsIntroduction = "Each operation names the permission that it requires. These resources have such operations. " +
		"[Some permissions](api.md#api-keys)\nhave rules of their own, or add to what another permission allows."
	objectsIntroduction = "A time is a string in RFC 3339 format. **Required** applies to requests, except for partial updates. " +
		"A response may omit a field that is empty."

	sharedPage  = "shared-objects.md"
	sharedTitle = "Shared objects"
)

// resource describes a chapter of api.Operations, and names the commands that call its operations.
type resource struct{ page, title, commands string }

var resources = map[string]resource{
	"Access":              {"access.md", "Groups, mappings and access", "group, mapping, explain, user"},
	"APIs":                {"apis.md", "APIs", "api"},
	"Applications":        {"applications.md", "Applications", "app"},
	"Attributes":          {"attributes.md", "Attributes", "org attributes, user attributes"},
	"Audit":               {"audit-log.md", "Audit log", "audit"},
	"Connection requests": {"connection-requests.md", "Connection requests", "request"},
	"Connections":         {"connections.md", "Connections", "connection, provider"},
	"Directory sync":      {"directory-sync.md", "Directory sync", "directory-sync, google"},
	"Domains":             {"domains.md", "Domains", "domain"},
	"Events":              {"events.md", "Events", "events tail, mirror"},
	"Held sign-ins":       {"held-sign-ins.md", "Held sign-ins and blocks", "hold, link create, user block"},
	"Imports":             {"imports.md", "Imports", "import"},
	"Keys":                {"api-keys.md", "API keys and setup links", "key, setup-link, console"},
	"Links":               {"linked-accounts.md", "Linked accounts", "link"},
	"Losses":              {"lost-access.md", "Lost access", "loss"},
	"Machine clients":     {"machine-clients.md", "Machine clients", "machine-client"},
	"Agents":              {"agents.md", "Agents", "agent"},
	"Meta":                {"openapi.md", "OpenAPI document", ""},
	"Moves":               {"moves.md", "Moves", "move"},
	"Organizations":       {"organizations.md", "Organizations", "org, brand"},
	"Overview":            {"overview.md", "Counts, activity and health", ""},
	"Recovery":            {"backups.md", "Stored backups and restores", "backup list, backup now, org restore"},
	"Reference ids":       {"reference-ids.md", "Reference IDs", "user set-reference-id, team set-reference-id"},
	"Region": {
		"region.md", "Region settings, nodes and backup download", "settings, member, backup create, backup last, doctor, quiet",
	},
	"Residency":        {"residency.md", "Residency and keyring", "residency report, pki rotate-keyring"},
	"Roles":            {"roles.md", "Roles", "role"},
	"SCIM clients":     {"scim-clients.md", "SCIM clients", "scim-client"},
	"SCIM credentials": {"scim-credentials.md", "Health of SCIM credentials", "directory-sync credentials, directory-sync retire"},
	"SCIM schemas":     {"scim-schemas.md", "SCIM schemas", "schema"},
	"SCIM tokens":      {"scim-tokens.md", "SCIM tokens", "token"},
	"Session":          {"signed-in-user.md", "Signed-in user", ""},
	"Sessions":         {"sessions.md", "Sessions and sign-in log", "session, sign-in"},
	"Sync log":         {"sync-log.md", "Sync log", "sync-log"},
	"Teams":            {"teams.md", "Teams", "team"},
	"Users":            {"users.md", "Users", "user, credentials, break-glass"},
	"Webhooks":         {"webhooks.md", "Webhooks", "webhook"},
}

// objectsByChapter names the objects that belong to one chapter although others use them too. The objects inside them follow.
// Any other object is on the page of the only chapter that uses it, or else on the shared page.
var objectsByChapter = map[string][]string{
	"Access":              {"Access", "AccessPreview", "Group", "Reason", "UserAccess"},
	"Agents":              {"Agent"},
	"Audit":               {"AuditRow"},
	"Connection requests": {"ConnectionRequestOwner"},
	"Connections": {
		"Connection", "Discovery", "GroupClaim", "Legacy", "LegacyChange", "SAMLCertificate", "SAMLRegistration", "SAMLSetup",
		"SCIMUsersPreview",
	},
	"Held sign-ins":    {"HeldAccount", "HoldCandidate"},
	"Links":            {"Link"},
	"Organizations":    {"Organization", "PhonePolicy"},
	"Recovery":         {"Backup"},
	"Roles":            {"Roles"},
	"SCIM credentials": {"ScimCredential"},
	"SCIM tokens":      {"ScimToken"},
	"Sessions":         {"SignInRow"},
	"Sync log":         {"SyncRow"},
	"Users":            {"UserWithGroups"},
}

// callersByAuthority names who may call an operation that requires a permission.
var callersByAuthority = map[api.Authority]string{
	api.Operator:      "operator",
	api.Owner:         "operator, owner",
	api.Administrator: "operator, owner, administrator",
	api.BreakGlass:    "operator, owner, break-glass account",
	api.Person:        "operator, owner, administrator, the team's administrator",
}

// callersByOperation has the operations whose service admits other callers than their authority suggests.
var callersByOperation = map[string]string{api.Do.ConsentToMove.Spec.ID: "owner"}

func TestReference_endpoints(t *testing.T) {
	e := collectEndpoints(t)
	pages := map[string]string{sharedPage: e.formatSharedPage(t)}
	for chapter := range e.routes {
		name := resources[chapter].page
		if pages[name] != "" {
			t.Fatalf("the chapter %q needs a page of its own", chapter)
		}
		pages[name] = e.formatResource(t, chapter)
	}
	manual.CheckGenerated(t, "reference/endpoints.md", e.formatIndex(t))
	manual.CheckGeneratedDirectory(t, "reference/endpoints", pages)
}

// endpoints holds what the reference of the API describes.
type endpoints struct {
	routes  map[string][]*openapi.Route // by chapter
	objects objects
	pages   map[string]string // the page that describes an object, by the object's name
}

func collectEndpoints(t *testing.T) *endpoints {
	e := &endpoints{routes: make(map[string][]*openapi.Route), objects: make(objects), pages: make(map[string]string)}
	add := func(s *apischema.Schema, isRequest bool, page string) {
		e.objects.collect(s, isRequest)
		e.place(s, page)
	}
	add(apischema.ResponseSchema[api.Problem](), false, sharedPage)
	summaries := make(map[string]bool)
	for _, spec := range api.Specs() {
		if resources[spec.Chapter].title == "" {
			t.Fatalf("add the chapter %q to resources", spec.Chapter)
		}
		if spec.Summary == "" || summaries[spec.Summary] {
			t.Errorf("%s needs a summary of its own, which becomes its heading", spec.ID)
		}
		r := openapi.NewRoute(spec)
		e.routes[r.Chapter], summaries[r.Summary] = append(e.routes[r.Chapter], r), true
		add(r.Request, true, resources[r.Chapter].page)
		add(r.Response, false, resources[r.Chapter].page)
	}
	for chapter, names := range objectsByChapter {
		for _, name := range names {
			if e.objects[name] == nil || e.routes[chapter] == nil {
				t.Fatalf("objectsByChapter lists %s in the chapter %q, but one of them does not exist", name, chapter)
			}
		}
	}
	return e
}

// place chooses the pages for the objects of a schema that the given page uses. The schema may be nil.
func (e *endpoints) place(s *apischema.Schema, page string) {
	if s == nil {
		return
	}
	for chapter, names := range objectsByChapter {
		if slices.Contains(names, s.Name) {
			page = resources[chapter].page
		}
	}
	if earlier, isPlaced := e.pages[s.Name]; isPlaced && earlier != page {
		e.pages[s.Name] = sharedPage
	} else if s.Name != "" {
		e.pages[s.Name] = page
	}
	e.place(s.Items, page)
	for _, field := range s.Properties {
		e.place(field, page)
	}
}

func (e *endpoints) objectsOn(page string) objects {
	found := maps.Clone(e.objects)
	maps.DeleteFunc(found, func(name string, _ *object) bool { return e.pages[name] != page })
	return found
}

func (e *endpoints) linkFrom(page string) objectLink {
	return func(name string) string {
		if e.pages[name] == page {
			return linkOnSamePage(name)
		}
		return manual.LinkTo(name, e.pages[name], objectHeading(name))
	}
}

func (e *endpoints) linkFromIndex(name string) string {
	return manual.LinkTo(name, "endpoints/"+e.pages[name], objectHeading(name))
}

// formatIndex keeps a heading for each resource and one for the objects, because links from outside the manual lead there.
func (e *endpoints) formatIndex(t *testing.T) string {
	chapters := slices.SortedFunc(maps.Keys(e.routes), func(a, b string) int {
		return compareFolded(resources[a].title, resources[b].title)
	})
	page := manual.NewPage(t, "API endpoints", endpointsSource)
	page.Add(fmt.Sprintf(endpointsIntroduction, e.linkFromIndex("Problem")))
	var resourceRows, objectRows [][]string
	listObjects := func(title, name string) {
		var links []string
		for _, object := range e.objectsOn(name).names() {
			links = append(links, e.linkFromIndex(object))
		}
		if len(links) > 0 {
			objectRows = append(objectRows, []string{"[" + title + "](endpoints/" + name + ")", strings.Join(links, ", ")})
		}
	}
	for _, chapter := range chapters {
		r := resources[chapter]
		resourceRows = append(resourceRows, []string{"[" + r.title + "](endpoints/" + r.page + ")", r.formatCommands()})
		listObjects(r.title, r.page)
	}
	listObjects(sharedTitle, sharedPage)
	page.AddTable(resourceRows, "resource", "`domicile` commands")
	page.Add("## Permissions", permissionsIntroduction)
	page.AddTable(e.permissionRows(chapters), "permission", "resources")
	for _, chapter := range chapters {
		page.Add("## " + resources[chapter].title)
		addOperationsTable(page, "endpoints/"+resources[chapter].page, e.routes[chapter])
	}
	page.Add("## Objects")
	page.AddTable(objectRows, "page", "objects")
	return page.String()
}

// permissionRows returns a row for each permission, without its level, with links to the chapters whose operations require it.
func (e *endpoints) permissionRows(chapters []string) (rows [][]string) {
	links := make(map[string][]string)
	for _, chapter := range chapters {
		link := "[" + resources[chapter].title + "](endpoints/" + resources[chapter].page + ")"
		for _, r := range e.routes[chapter] {
			if name, _, _ := strings.Cut(r.Scope, ":"); name != "" && !slices.Contains(links[name], link) {
				links[name] = append(links[name], link)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(links)) {
		rows = append(rows, []string{manual.Code(name), strings.Join(links[name], " · ")})
	}
	return rows
}

func (r resource) formatCommands() string {
	if r.commands == "" {
		return ""
	}
	return manual.Code(strings.Split(r.commands, ", ")...)
}

// addOperationsTable lists operations with links to the page that describes them. An empty target is the same page.
func addOperationsTable(page *manual.Page, target string, routes []*openapi.Route) {
	var rows [][]string
	for _, r := range routes {
		rows = append(rows, []string{formatEndpoint(r), manual.LinkTo(r.Summary, target, r.Summary)})
	}
	page.AddTable(rows, "endpoint", "operation")
}

func (e *endpoints) formatResource(t *testing.T, chapter string) string {
	resource := resources[chapter]
	// The prefix tells the page apart from the guide and the rules of the same name, as in the results of a search.
	page, link := manual.NewPage(t, "API: "+resource.title, endpointsSource), e.linkFrom(resource.page)
	page.Add(fmt.Sprintf(resourceIntroduction, link("Problem")))
	if commands := resource.formatCommands(); commands != "" {
		page.Add("These [`domicile` commands](../commands.md) call them: " + commands + ".")
	}
	page.Add("## Operations")
	addOperationsTable(page, "", e.routes[chapter])
	for _, r := range e.routes[chapter] {
		facts := slices.Concat(describeCallers(r), describeBodies(r, link))
		page.Add("### "+r.Summary, formatEndpoint(r), manual.Escape(r.Description), "- "+strings.Join(facts, "\n- "))
		page.AddTable(parameterRows(r, link), "query parameter", "type", "description")
	}
	e.addObjects(page, resource.page)
	return e.linkOperations(page.String())
}

func (e *endpoints) formatSharedPage(t *testing.T) string {
	page := manual.NewPage(t, "API: "+sharedTitle, endpointsSource)
	page.Add(sharedIntroduction)
	e.addObjects(page, sharedPage)
	return e.linkOperations(page.String())
}

var operationID = regexp.MustCompile(`\b[a-z]+[A-Z]\w+`)

// linkOperations replaces each operation ID in a page with a link, because the headings do not show the IDs.
func (e *endpoints) linkOperations(page string) string {
	links := make(map[string]string)
	for chapter, routes := range e.routes {
		for _, r := range routes {
			links[r.ID] = manual.LinkTo(formatEndpoint(r), resources[chapter].page, r.Summary)
		}
	}
	return operationID.ReplaceAllStringFunc(page, func(word string) string { return cmp.Or(links[word], word) })
}

func (e *endpoints) addObjects(page *manual.Page, name string) {
	if own := e.objectsOn(name); len(own) > 0 {
		page.Add("## Objects", objectsIntroduction)
		own.addTo(page, e.linkFrom(name))
	}
}

var pathParameter = regexp.MustCompile(`:(\w+)`)

func formatEndpoint(r *openapi.Route) string {
	return manual.Code(r.Method + " " + pathParameter.ReplaceAllString(strings.TrimPrefix(r.Path, api.Base), "{$1}"))
}

func describeCallers(r *openapi.Route) []string {
	if r.MinAuthority == 0 {
		return []string{"**Callers:** anyone, without authentication"}
	}
	if r.IsPublic() {
		return []string{"**Callers:** a signed-in user, with the session cookie"}
	}
	permission := manual.Code(r.Scope)
	if step, ok := strings.CutSuffix(r.Scope, ":set-up"); ok { // only a setup link has such a permission
		permission = fmt.Sprintf("`%s:write`, or a setup link with the step `%[1]s`", step)
	}
	return []string{
		"**Callers:** " + cmp.Or(callersByOperation[r.ID], callersByAuthority[r.MinAuthority]), "**Permission:** " + permission,
	}
}

func describeBodies(r *openapi.Route, link objectLink) (facts []string) {
	if r.Request != nil {
		request := "**Request:** " + describeType(r.Request, link)
		if strings.HasPrefix(r.In.Name(), "Patch[") && r.Method != http.MethodPost {
			request += ", as a partial update: omitted fields keep their values"
		}
		if r.OptionalBody {
			request += " (optional)"
		}
		facts = append(facts, request)
	}
	response := []string{fmt.Sprint("**Response:** ", r.Status)}
	if r.MediaType != "" {
		response = append(response, manual.Code(r.MediaType))
	}
	if r.Response != nil && !slices.Contains(r.Response.Type, "string") {
		response = append(response, describeType(r.Response, link))
	}
	return append(facts, strings.Join(response, ", "))
}

func parameterRows(r *openapi.Route, link objectLink) (rows [][]string) {
	for i, p := range r.Query {
		schema := p.Schema
		if slices.Equal(schema.Enum, []string{"true", "false"}) {
			schema = &apischema.Schema{Type: apischema.Types{"boolean"}}
		}
		isRequired := api.FieldsOf(r.In, nil)[i].HasRule("required")
		rows = append(rows, []string{manual.Code(p.Name), describeType(schema, link), describeField(schema, p.Description, isRequired)})
	}
	return rows
}
