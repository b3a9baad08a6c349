package sample

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/scim/schema"
)

// The identity provider's SCIM client.
const (
	providerClient  = "Demo SCIM Client"
	providerAddress = "192.0.2.200"
)

const costCenterPath = schema.EnterpriseURN + ":costCenter"

var userType, groupType = schema.User(), schema.Group()

// patchOperation is an operation of a PATCH request, as the sync log shows it.
type patchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

func newRequestID() string { return strings.ReplaceAll(seal.NewID(), "-", "") }

func newSyncNote(method directory.SyncMethod) directory.SyncNote {
	return directory.SyncNote{Method: method, Request: newRequestID(), Client: providerClient}
}

// sync adds a command of the identity provider. The note is nil if the command writes its own row in the sync log.
func (b *builder) sync(note *directory.SyncNote, p command.Payload) {
	b.lastSync = b.ledger.Now()
	b.ledger.Add(command.Command{Organization: b.Organization, Actor: "token:" + string(b.tokenID), Note: note, Payload: p})
}

// patch adds the command for a PATCH request. See directory.SyncNote for the changes.
func (b *builder) patch(changes []string, p command.Payload, operations ...patchOperation) {
	text, err := json.Marshal(operations)
	b.ledger.Fail(err)
	note := newSyncNote(directory.SyncPatch)
	note.Changes, note.Operations = changes, string(text)
	b.sync(&note, p)
}

func (e *employee) costCenterName() string { return "CC-" + strconv.Itoa(e.costCenter) }

func (e *employee) userFields() command.UserFields {
	given, family, _ := strings.Cut(e.name, " ")
	externalID := "E" + strconv.Itoa(e.number)
	enterprise := schema.Object{"employeeNumber": strconv.Itoa(e.number), "department": e.department.name, "costCenter": e.costCenterName()}
	if e.manager != nil {
		enterprise["manager"] = schema.Object{"value": string(e.manager.id)}
	}
	document := schema.Object{
		"externalId": externalID, "userName": e.email, "displayName": e.name, "title": e.title, "active": e.isActive,
		"name":               schema.Object{"givenName": given, "familyName": family},
		"emails":             []any{schema.Object{"value": e.email, "type": "work", "primary": true}},
		"addresses":          []any{schema.Object{"locality": e.office.city, "type": "work"}},
		schema.EnterpriseURN: enterprise,
	}
	return command.UserFields{
		Active: e.isActive, UserName: e.email, UserNameKey: e.email, ExternalID: externalID, DisplayName: e.name,
		Emails: []string{e.email}, Attributes: string(schema.Encode(userType, document)),
	}
}

func (b *builder) createUser(e *employee) {
	e.isActive = true
	b.sync(new(newSyncNote(directory.SyncPost)), &command.CreateUser{ID: e.id, Source: directory.SourceSCIM, UserFields: e.userFields()})
}

// hire provisions an employee after the groups exist.
func (b *builder) hire(e *employee) {
	b.createUser(e)
	for _, group := range e.groups {
		b.wait(2 * time.Second)
		b.addMember(group, e)
	}
}

// createUserAgain logs the failure of a repeated request. The identity provider then updates the existing user instead.
func (b *builder) createUserAgain(e *employee) {
	fields := e.userFields()
	b.sync(nil, &command.AppendSyncLog{Rows: []directory.SyncRow{{
		Resource: "User", Name: e.email, Status: http.StatusConflict, ScimType: "uniqueness", Document: fields.Attributes,
		Detail: fmt.Sprintf("userName %q is already taken by another User", e.email), SyncNote: newSyncNote(directory.SyncPost),
	}}})
	b.wait(5 * time.Second)
	b.sync(new(newSyncNote(directory.SyncPut)), &command.ReplaceUser{ID: e.id, UserFields: fields})
}

// updateUser syncs an attribute that the caller has changed in e.
func (b *builder) updateUser(e *employee, path string, value any) {
	b.patch([]string{path}, &command.ReplaceUser{ID: e.id, UserFields: e.userFields()}, patchOperation{"replace", path, value})
}

func (b *builder) deactivateUser(e *employee) {
	e.isActive = false
	b.patch(directory.WithTransition([]string{"active"}, directory.SyncDeactivated),
		&command.ReplaceUser{ID: e.id, UserFields: e.userFields()}, patchOperation{"replace", "active", false})
}

// createGroup creates a group with those of its members who are provisioned.
func (b *builder) createGroup(name string) {
	b.groups[name] = directory.ResourceID(seal.NewID())
	create := &command.CreateGroup{ID: b.groups[name], Source: directory.SourceSCIM, GroupFields: command.GroupFields{
		DisplayName: name, DisplayNameKey: directory.Fold(name),
		Attributes: string(schema.Encode(groupType, schema.Object{"displayName": name})),
	}}
	for _, e := range b.staff {
		if e.isActive && slices.Contains(e.groups, name) {
			create.Members = append(create.Members, e.id)
		}
	}
	b.sync(new(newSyncNote(directory.SyncPost)), create)
}

func (b *builder) addMember(group string, e *employee) {
	b.patch([]string{"members"}, &command.UpdateGroup{ID: b.groups[group], Mode: command.MembersDelta, Add: []directory.ResourceID{e.id}},
		patchOperation{"add", "members", []schema.Object{{"value": e.id}}})
}

func (b *builder) removeMembers(group string, members []*employee) {
	update := &command.UpdateGroup{ID: b.groups[group], Mode: command.MembersDelta}
	var operations []patchOperation
	for _, e := range members {
		update.Remove = append(update.Remove, e.id)
		operations = append(operations, patchOperation{Op: "remove", Path: fmt.Sprintf("members[value eq %q]", e.id)})
	}
	b.patch([]string{"members"}, update, operations...)
}
