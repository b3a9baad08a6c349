package guarantees

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"domicile/internal/api"
)

// An observation is the state of an organization at one point in time, as returned by the API.
type observation struct {
	resources map[string][]object // by kind
	// facts holds the JSON value of each field of each resource.
	facts map[fact]string
	// access holds the JSON that explains each user's roles and teams, keyed by user ID.
	access map[string][]byte
	// holdModel has the absences and blocks at the time of a backup. It is empty in other observations.
	holdModel holdModel
	returned  map[string]bool // likewise

	// These fields are set only for an organization that uses Google.
	sync    object              // the sync and its last report; nil if the organization is not connected
	members map[string][]string // the user IDs in each provisioned group
	// These fields are set only while it is connected.
	holds               []object
	storedBindings      []binding
	accountOf           map[string]string // by user ID; includes the bindings that the ledger derives from an externalId
	lastLinkedAccountOf map[string]string // by user ID; includes links that have ended
}

type fact struct{ kind, id, field string }

// observedKinds lists the kinds of resources in an observation, and the operations that return them.
var observedKinds = []struct {
	kind  string
	row   api.Spec
	field string // response field that holds the list; empty if the response is a single resource
}{
	{"organization", do.GetOrganization.Spec, ""},
	{"rules", do.GetAccess.Spec, ""},
	{"brand", do.GetBrand.Spec, ""},
	{"user", do.ListUsers.Spec, "users"},
	{"deleted user", do.ListDeletedUsers.Spec, "deleted_users"},
	{"group", do.ListGroups.Spec, "groups"},
	{"team", do.ListTeams.Spec, "teams"},
	{"connection", do.ListConnections.Spec, "connections"},
	{"domain", do.ListDomains.Spec, "domains"},
	{"schema", do.ListSchemas.Spec, "schemas"},
	{"webhook", do.ListWebhooks.Spec, "webhooks"},
	{"token", do.ListScimTokens.Spec, "scim_tokens"},
	{"client", do.ListScimClients.Spec, "scim_clients"},
	{"machine client", do.ListMachineClients.Spec, "machine_clients"},
	{"key", do.ListOrganizationKeys.Spec, "keys"},
	{"setup link", do.ListSetupLinks.Spec, "setup_links"},
	{"session", do.ListSessions.Spec, "sessions"},
	{"agent", do.ListAgents.Spec, "agents"},
	{"link", do.ListLinks.Spec, "links"},
	{"refused account", do.ListRefusedAccounts.Spec, "refused_accounts"},
}

// volatileFields can change even if the resource itself does not.
var volatileFields = []string{
	"created_at", "updated_at", "version", "actor", "meta", "last_used_at", "last_ip", "last_seen_at", "opened_at",
	"creator_left", "status", "invitation_stopped",
	"cursor", "deliveries", "algorithm", "algorithm_offered", "newest_secret_refused", "claimed_at", "checked_at",
	"verified_at", "group_problem", "groups_ignored", "idle_until",
	"derived_email", // It depends on other users; see expectedAddresses.
}

// observe reads an organization as the operator. It returns nil if the organization does not exist.
func (w *world) observe(o *organization) *observation {
	seen := &observation{resources: map[string][]object{}, facts: map[fact]string{}, access: map[string][]byte{}}
	for _, list := range observedKinds {
		received := w.send(o.region, operator, http.MethodGet, operationPath(list.row, o.id), nil)
		if list.kind == "organization" && received.status == http.StatusNotFound {
			return nil
		}
		body := w.requireSuccess(received).decodeJSON()
		if list.field == "" {
			body["id"] = cmp.Or(body.id(), list.kind)
			seen.resources[list.kind] = []object{body}
		} else {
			seen.resources[list.kind] = body.getObjects(list.field)
			slices.SortStableFunc(seen.resources[list.kind], compareIgnoringIDs)
		}
	}
	slices.SortStableFunc(seen.resources["team"], func(a, b object) int { // Several groups can have the same name.
		position := func(team object) int {
			return slices.IndexFunc(seen.resources["group"], fieldIs("id", team.getObject("group").id()))
		}
		return cmp.Or(compareIgnoringIDs(a, b), position(a)-position(b))
	})
	seen.organizationRecord()["withheld_attributes"] = toSortedJSONArray(
		seen.organizationRecord().getStrings("withheld_attributes"))
	for _, connection := range seen.resources["connection"] {
		delete(connection, "name") // The name is generated, and contains a number that depends on the other connections.
		if usesSAML(connection) {
			path := "/saml/" + connection.id() + "/certificate.pem"
			certificate := w.requireSuccess(w.send(o.region, operator, http.MethodGet, path, nil))
			connection["own_certificate"] = fmt.Sprintf("%.8x", sha256.Sum256(certificate.body))
		}
	}
	for _, group := range seen.filterResources("group", isFromSignIn, fieldIsNot("members", 0.0)) {
		group["member_ids"] = toSortedJSONArray(w.listMembers(o, group))
	}
	for _, agent := range seen.resources["agent"] {
		agent["idle_until"] = agent["expires_at"] // Unlike other expiry times, it changes with use.
		delete(agent, "expires_at")
	}
	if o.workspace != nil {
		w.observeGoogleSync(o, seen)
	}
	for _, user := range seen.resources["user"] {
		delete(user.getObject("invitation"), "url")                                  // The URL depends on the region and on the organization's sign-in policy.
		user["invitation_stopped"] = user.getObject("invitation").getBool("stopped") // It follows from another user, so it is no fact.
		delete(user.getObject("invitation"), "stopped")
		teams, attributes := map[string]any{}, map[string]any{}
		access := w.runAsOperator(o.region, do.GetUserAccess.Spec, nil, o.id, user.id())
		seen.access[user.id()] = access.body
		for _, team := range access.decodeJSON().getObjects("teams") {
			teams[team.id()] = team["role"]
		}
		for _, attribute := range w.runAsOperator(o.region, do.ListUserAttributes.Spec, nil, o.id,
			user.id()).decodeJSON().getObjects("attributes") {
			attributes[attribute.getString("name")] = attribute["value"]
		}
		user["teams"], user["attributes"] = teams, attributes
	}
	for kind, resources := range seen.resources {
		for _, resource := range resources {
			resource["id"] = cmp.Or(resource.id(), resource.getString("name"))
			o.names[resource.id()] = cmp.Or(resource.getString("user_name"), resource.getString("client_id"),
				resource.getString("slug"),
				resource.getString("name"), resource.getString("display_name"), kind)
			for field, value := range resource {
				if !slices.Contains(volatileFields, field) {
					seen.facts[fact{kind, resource.id(), field}] = mustEncodeJSON(value)
				}
			}
		}
	}
	return seen
}

func (w *world) listMembers(o *organization, group object) (ids []string) {
	path := operationPath(do.ListUsers.Spec, o.id) + "?group=" + group.id()
	for _, user := range w.requireSuccess(w.send(o.region, operator, http.MethodGet, path, nil)).decodeJSON().getObjects("users") {
		ids = append(ids, user.id())
	}
	return ids
}

// compareIgnoringIDs compares resources while ignoring their random IDs, so that a seed always produces the same order.
func compareIgnoringIDs(a, b object) int {
	for _, field := range []string{"created_at", "name", "client_id", "user_name", "display_name", "subject", "source"} {
		if order := strings.Compare(a.getString(field), b.getString(field)); order != 0 {
			return order
		}
	}
	return 0
}

// toSortedJSONArray returns the strings as a sorted JSON array.
func toSortedJSONArray(set []string) (array []any) {
	for _, text := range slices.Sorted(slices.Values(set)) {
		array = append(array, text)
	}
	return array
}

func (o *observation) organizationRecord() object { return o.resources["organization"][0] }

func (o *observation) filterResources(kind string, conditions ...func(object) bool) (found []object) {
	for _, resource := range o.resources[kind] {
		if !slices.ContainsFunc(conditions, func(holds func(object) bool) bool { return !holds(resource) }) {
			found = append(found, resource)
		}
	}
	return found
}

// findResource returns the resource with the given kind and ID, or nil if it does not exist.
func (o *observation) findResource(kind, id string) object {
	for _, resource := range o.resources[kind] {
		if resource.id() == id {
			return resource
		}
	}
	return nil
}

var expiryField = regexp.MustCompile(`"expires_at":"([^"]+)"`)

// newExpiryPredicate returns a predicate that reports whether a resource, or a part of it such as an invitation or a role, has
// expired by the given time.
func (o *observation) newExpiryPredicate(now time.Time) func(object) bool {
	return func(resource object) bool {
		return slices.ContainsFunc(expiryField.FindAllStringSubmatch(mustEncodeJSON(resource)+string(o.access[resource.id()]),
			-1), func(match []string) bool {
			return !must(time.Parse(time.RFC3339, match[1])).After(now)
		})
	}
}

// allUsers returns all users, including deleted ones.
func (o *observation) allUsers() []object {
	return slices.Concat(o.resources["user"], o.resources["deleted user"])
}

// filterUsers returns the existing and deleted users who meet a condition.
func (o *observation) filterUsers(condition func(object) bool) []object {
	return append(o.filterResources("user", condition), o.filterResources("deleted user", condition)...)
}

// findUser returns the existing or deleted user with the given ID, or nil.
func (o *observation) findUser(id string) object {
	if user := o.findResource("user", id); user != nil {
		return user
	}
	return o.findResource("deleted user", id)
}

func fieldIs(field string, value any) func(object) bool {
	return func(o object) bool { return o[field] == value }
}

func fieldIsNot(field string, value any) func(object) bool {
	return func(o object) bool { return o[field] != value }
}

func primaryEmail(user object) string {
	return append(user.getStrings("emails"), "")[0]
}

// factChange is a fact that differs between two observations. A value is "" if the fact is absent.
type factChange struct {
	fact
	before, after string
}

func (c factChange) String() string {
	return fmt.Sprintf("%s %s: %s was %s, is %s", c.kind, c.id, c.field, cmp.Or(c.before, "absent"), cmp.Or(c.after, "absent"))
}

// diffFacts returns the differences between two sets of facts, sorted by kind and field.
func diffFacts(before, after map[fact]string) (all []factChange) {
	for key, value := range before {
		if after[key] != value {
			all = append(all, factChange{key, value, after[key]})
		}
	}
	for key, value := range after {
		if _, existed := before[key]; !existed && value != "" {
			all = append(all, factChange{key, "", value})
		}
	}
	slices.SortFunc(all, func(a, b factChange) int {
		return cmp.Or(strings.Compare(a.kind, b.kind), strings.Compare(a.field, b.field), strings.Compare(a.id, b.id))
	})
	return all
}

var ranks = map[any]int{"member": 1, "administrator": 2, "owner": 3}

// hasMoreAccess compares two versions of a user. It reports whether the first has a role or team membership that the
// second lacks. Either version may be nil.
func hasMoreAccess(user, other object) bool {
	for team, role := range user.getObject("teams") {
		if ranks[role] > ranks[other.getObject("teams")[team]] {
			return true
		}
	}
	return ranks[user["role"]] > ranks[other["role"]] ||
		slices.ContainsFunc(user.getStrings("roles"), func(role string) bool {
			return !slices.Contains(other.getStrings("roles"), role)
		})
}

// countUsersWithMoreAccess returns the number of users who have more access in this observation than in the other one.
func (o *observation) countUsersWithMoreAccess(other *observation) int {
	return len(o.filterResources("user", func(user object) bool {
		return hasMoreAccess(user, other.findResource("user", user.id()))
	}))
}
