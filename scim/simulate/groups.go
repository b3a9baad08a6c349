package simulate

import (
	"encoding/json"
	"slices"
)

// groupBehavior are how a provider handles groups.
type groupBehavior struct {
	find               lookup
	create             func(groupState) request
	createsWithMembers bool // a new group has its members from the start
	readsFirst         bool // the group is read before it is changed
	readQuery          []parameter
	update             func(groupChange) []request
	batchSize          int  // members in one request; 0: as many operations as the server takes in a Bulk
	requestPerMember   bool // in incremental cycles each membership is a request of its own, all at once
	listsAll           bool // every cycle begins with a walk through all groups
}

// memberRef is a user as a group's member.
type memberRef struct{ id, name string }

// groupState is a group as a provider wants it.
type groupState struct {
	name, externalID string
	members          []memberRef
}

// groupChange is a group that has to be brought from what the provider believes to what it wants.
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

func membersWithID(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id})
	}
	return members
}

func membersWithDisplay(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id, Display: r.name})
	}
	return members
}

// membersWithRef refers to members by addresses relative to the base URL.
func membersWithRef(refs []memberRef) []member {
	members := []member{}
	for _, r := range refs {
		members = append(members, member{Value: r.id, Ref: "Users/" + r.id})
	}
	return members
}

func memberFilterPath(id string) string { return "members[value eq " + quote(id) + "]" }

func createEntraGroup(g groupState) request {
	return newPost(groupsPath, resource{
		"schemas":    []string{groupSchema, "http://schemas.microsoft.com/2006/11/ResourceManagement/ADSCIM/2.0/Group"},
		"externalId": g.externalID, "displayName": g.name, "meta": resource{"resourceType": "Group"}, "members": []member{},
	})
}

func createEmptyGroup(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "members": []member{}}))
}

func createGroupWithName(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name}))
}

func createGroupWithExternalID(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "externalId": g.externalID}))
}

func createGroupWithMembers(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "externalId": g.externalID, "members": membersWithID(g.members)}))
}

func createGroupWithMemberRefs(g groupState) request {
	return newPost(groupsPath, withGroupSchema(resource{"displayName": g.name, "externalId": g.externalID, "members": membersWithRef(g.members)}))
}

// entraMember is a member as Entra has it, with a reference that is null.
type entraMember struct {
	Ref   *string `json:"$ref"`
	Value string  `json:"value"`
}

func entraMembers(refs []memberRef) []entraMember {
	var members []entraMember
	for _, r := range refs {
		members = append(members, entraMember{Value: r.id})
	}
	return members
}

// updateEntraGroup changes name and members by separate requests; it removes members by a list of values, which clears nothing.
func updateEntraGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		requests = append(requests, newPatch(c.path(), operation{"Replace", "displayName", c.name}))
	}
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"Add", "members", entraMembers(batch)}))
	}
	for batch := range slices.Chunk(c.removed, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"Remove", "members", entraMembers(batch)}))
	}
	return requests
}

func updateEntraCompliantGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		requests = append(requests, newPatch(c.path(), operation{Op: "replace", Value: resource{"displayName": c.name}}))
	}
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", entraMembers(batch)}))
	}
	return append(requests, removeMembersByFilter(&c, "remove", nil)...)
}

// removeMembersByFilter removes members by filtered paths, after what else is to be done in the first request.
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

// updateOktaGroup is Group Push: the name goes along with every change, removals by filter and additions in one request.
func updateOktaGroup(c groupChange) []request {
	name := []operation{{Op: "replace", Value: resource{"id": c.id, "displayName": c.name}}}
	requests := removeMembersByFilter(&c, "remove", name)
	for i := 0; i < len(c.added); i += c.batchSize {
		add := operation{"add", "members", membersWithDisplay(c.added[i:min(i+c.batchSize, len(c.added))])}
		requests = append(requests, newPatch(c.path(), add))
	}
	return requests
}

// updateOneLoginGroup adds and removes in lower case; a new name is an operation of its own.
func updateOneLoginGroup(c groupChange) []request {
	requests := renameGroup(&c)
	for batch := range slices.Chunk(c.added, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", membersWithID(batch)}))
	}
	return append(requests, removeMembersByFilter(&c, "remove", nil)...)
}

// updateJumpCloudGroup adds people who are in already once more, and removes by a list of values.
func updateJumpCloudGroup(c groupChange) []request {
	requests := renameGroup(&c)
	toAdd := c.added
	if len(toAdd) > 0 && len(c.members) > 0 {
		toAdd = append([]memberRef{c.members[0]}, toAdd...)
	}
	for batch := range slices.Chunk(toAdd, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"add", "members", membersWithID(batch)}))
	}
	for batch := range slices.Chunk(c.removed, c.batchSize) {
		requests = append(requests, newPatch(c.path(), operation{"remove", "members", membersWithID(batch)}))
	}
	return requests
}

func renameGroup(c *groupChange) []request {
	if !c.renamed {
		return nil
	}
	return []request{newPatch(c.path(), operation{"replace", "displayName", c.name})}
}

// updateAuthentikGroup has an operation for every member.
func updateAuthentikGroup(c groupChange) []request {
	var requests []request
	if c.renamed {
		group := withGroupSchema(resource{"id": c.id, "displayName": c.name, "externalId": c.externalID})
		requests = append(requests, newPatch(c.path(), operation{Op: "replace", Value: group}))
	}
	var ops []operation
	for _, r := range c.added {
		ops = append(ops, operation{"add", "members", membersWithID([]memberRef{r})})
	}
	for _, r := range c.removed {
		ops = append(ops, operation{"remove", "members", membersWithID([]memberRef{r})})
	}
	for batch := range slices.Chunk(ops, c.batchSize) {
		requests = append(requests, newPatch(c.path(), batch...))
	}
	return requests
}

// updateKeycloakGroup replaces the members as a whole, and empties a group by removing them with a value of null.
func updateKeycloakGroup(c groupChange) []request {
	requests := renameGroup(&c)
	switch {
	case len(c.members) > 0:
		return append(requests, newPatch(c.path(), operation{"replace", "members", membersWithRef(c.members)}))
	case len(c.removed) > 0:
		return append(requests, newPatch(c.path(), operation{"remove", "members", json.RawMessage("null")}))
	}
	return requests
}

// replaceGroup sends the whole group.
func replaceGroup(c groupChange) []request {
	group := withGroupSchema(resource{"id": c.id, "displayName": c.name, "members": membersWithDisplay(c.members)})
	if c.externalID != "" {
		group["externalId"] = c.externalID
	}
	return []request{newPut(c.path(), group)}
}
