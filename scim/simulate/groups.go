package simulate

import (
	"encoding/json"
	"slices"
)

// groupBehavior describes how an IdP provisions groups.
type groupBehavior struct {
	find               lookupStrategy
	create             func(groupState) request
	createsWithMembers bool // the create request includes the members
	readsFirst         bool // the group is read before each update
	readQuery          []parameter
	update             func(groupChange) []request
	batchSize          int  // members per request; if 0, the server's bulk.maxOperations is used
	requestPerMember   bool // in incremental cycles, each membership change is a separate, concurrent request
	listsAll           bool // each cycle starts by listing all groups
}

// memberRef identifies a user who is a member of a group.
type memberRef struct{ id, name string }

// groupState is the desired state of a group.
type groupState struct {
	name, externalID string
	members          []memberRef
}

// groupChange describes an update of a group from its last known state to the desired state.
type groupChange struct {
	groupState
	id             string
	renamed        bool
	added, removed []memberRef
	batchSize      int
}

func (c *groupChange) path() string { return groupPath(c.id) }

func withGroupSchema(body resource) resource {
	body["schemas"] = []string{groupSchema}
	return body
}

func toIDOnlyMembers(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id})
	}
	return members
}

func toMembersWithDisplay(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id, Display: r.name})
	}
	return members
}

// toMembersWithRef converts refs to members, giving each a $ref that is relative to the base URL.
func toMembersWithRef(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id, Ref: "Users/" + r.id})
	}
	return members
}

func memberFilterPath(id string) string { return "members[value eq " + quote(id) + "]" }

func newEntraGroupRequest(g groupState) request {
	return newPost(groupsPath, resource{
		"schemas":    []string{groupSchema, "http://schemas.microsoft.com/2006/11/ResourceManagement/ADSCIM/2.0/Group"},
		"externalId": g.externalID, "displayName": g.name, "meta": resource{"resourceType": "Group"}, "members": []member{},
	})
}

func newGroupRequestWithEmptyMembers(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "members": []member{}}))
}

func newGroupRequestWithName(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name}))
}

func newGroupRequestWithExternalID(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "externalId": g.externalID}))
}

func newGroupRequestWithMembers(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{
		"displayName": g.name, "externalId": g.externalID, "members": toIDOnlyMembers(g.members),
	}))
}

func newGroupRequestWithMemberRefs(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{
		"displayName": g.name, "externalId": g.externalID, "members": toMembersWithRef(g.members),
	}))
}

// entraMember is a group member as Entra sends it, with a null $ref.
type entraMember struct {
	Ref   *string `json:"$ref"`
	Value string  `json:"value"`
}

func toEntraMembers(refs []memberRef) []entraMember {
	var members []entraMember
	for _, r := range refs {
		members = append(members, entraMember{Value: r.id})
	}
	return members
}

// updateEntraGroup changes the name and the members in separate requests. It lists the members to remove in the value
// of a Remove operation. The server must not treat that operation as a request to remove all members.
func updateEntraGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		requests = append(requests, newPatch(c.path(), operation{"Replace", "displayName", c.name}))
	}
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"Add", "members", toEntraMembers(batch)}))
	}
	for batch := range slices.Chunk(c.removed, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"Remove", "members", toEntraMembers(batch)}))
	}
	return requests
}

func updateEntraCompliantGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		requests = append(requests, newPatch(c.path(), operation{Op: "replace", Value: resource{"displayName": c.name}}))
	}
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", toEntraMembers(batch)}))
	}
	return append(requests, removeMembersByFilter(&c, "remove", nil)...)
}

// removeMembersByFilter returns requests that remove members using filtered paths. The first request starts with the
// given operations, which are sent even if there are no members to remove.
func removeMembersByFilter(c *groupChange, op string, before []operation) []request {
	var requests []request
	for batch := range slices.Chunk(c.removed, c.batchSize) {
		ops := before
		before = nil
		for _, r := range batch {
			ops = append(ops, operation{Op: op, Path: memberFilterPath(r.id)})
		}
		requests = append(requests, newPatch(c.path(), ops...))
	}
	if before != nil {
		requests = append(requests, newPatch(c.path(), before...))
	}
	return requests
}

// updateOktaGroup imitates Okta's Group Push. Every update starts by setting the group's name. Old members are then
// removed using filtered paths, and new members are added in separate requests.
func updateOktaGroup(c groupChange) []request {
	name := []operation{{Op: "replace", Value: resource{"id": c.id, "displayName": c.name}}}
	requests := removeMembersByFilter(&c, "remove", name)
	for i := 0; i < len(c.added); i += c.batchSize {
		add := operation{"add", "members", toMembersWithDisplay(c.added[i:min(i+c.batchSize, len(c.added))])}
		requests = append(requests, newPatch(c.path(), add))
	}
	return requests
}

// updateOneLoginGroup adds and removes members using lowercase "op" values, and renames the group in a separate
// request.
func updateOneLoginGroup(c groupChange) []request {
	requests := renameGroup(&c)
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", toIDOnlyMembers(batch)}))
	}
	return append(requests, removeMembersByFilter(&c, "remove", nil)...)
}

// updateJumpCloudGroup re-adds one existing member along with the new members. To remove members, it lists them in the
// value of a remove operation.
func updateJumpCloudGroup(c groupChange) []request {
	requests := renameGroup(&c)
	toAdd := c.added
	if len(toAdd) > 0 && len(c.members) > 0 {
		toAdd = append([]memberRef{c.members[0]}, toAdd...)
	}
	for batch := range slices.Chunk(toAdd, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", toIDOnlyMembers(batch)}))
	}
	for batch := range slices.Chunk(c.removed, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"remove", "members", toIDOnlyMembers(batch)}))
	}
	return requests
}

func renameGroup(c *groupChange) []request {
	if !c.renamed {
		return nil
	}
	return []request{newPatch(c.path(), operation{"replace", "displayName", c.name})}
}

// updateAuthentikGroup sends a separate operation for each added or removed member.
func updateAuthentikGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		group := withGroupSchema(resource{"id": c.id, "displayName": c.name, "externalId": c.externalID})
		requests = append(requests, newPatch(c.path(), operation{Op: "replace", Value: group}))
	}
	var ops []operation
	for _, r := range c.added {
		ops = append(ops, operation{"add", "members", toIDOnlyMembers([]memberRef{r})})
	}
	for _, r := range c.removed {
		ops = append(ops, operation{"remove", "members", toIDOnlyMembers([]memberRef{r})})
	}
	for batch := range slices.Chunk(ops, c.batchSize) {
		requests = append(requests, newPatch(c.path(), batch...))
	}
	return requests
}

// updateKeycloakGroup replaces the whole member list. To empty a group, it sends a remove operation with a null value.
func updateKeycloakGroup(c groupChange) []request {
	requests := renameGroup(&c)
	switch {
	case len(c.members) > 0:
		return append(requests, newPatch(c.path(), operation{"replace", "members", toMembersWithRef(c.members)}))
	case len(c.removed) > 0:
		return append(requests, newPatch(c.path(), operation{"remove", "members", json.RawMessage("null")}))
	}
	return requests
}

// replaceGroup sends the whole group in a PUT request.
func replaceGroup(c groupChange) []request {
	group := withGroupSchema(resource{"id": c.id, "displayName": c.name, "members": toMembersWithDisplay(c.members)})
	if c.externalID != "" {
		group["externalId"] = c.externalID
	}
	return []request{newPut(c.path(), group)}
}
