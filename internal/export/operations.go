package export

import (
	"cmp"
	"net/http"
	"strings"

	"domicile/internal/api"
)

// skipped lists the read operations that are skipped when an organization is exported. It maps each operation
// ID to the reason for skipping it.
var skipped = map[string]string{
	api.Do.ExportAudit.Spec.ID:   "the entries are in audit.json",
	api.Do.GetUser.Spec.ID:       "the data is in users.json",
	api.Do.GetStoredUser.Spec.ID: "serves a user's own export",
	api.Do.GetSnapshot.Spec.ID:   "the user data is in users.json and groups.json",
	api.Do.ListUserLinks.Spec.ID: "the links are in links.json",

	api.Do.ListHolds.Spec.ID:           "a held sign-in is a question, which the next attempt asks again",
	api.Do.GetHold.Spec.ID:             "a held sign-in is a question, which the next attempt asks again",
	api.Do.ListRefusedAccounts.Spec.ID: "serves only to recognize accounts in this region, by a hash",
	api.Do.ListUserAttributes.Spec.ID:  "the attributes are in scim-users.json",
	api.Do.ExplainUserAccess.Spec.ID:   "the data can be derived from users.json and access.json",
	api.Do.GetEventSource.Spec.ID:      "describes the event feed and returns no stored data",

	api.Do.ListOrganizationKeyDescendants.Spec.ID: "the data is in keys.json and setup-links.json",
	api.Do.ListMachineAPIs.Spec.ID:                "describes the region's APIs and returns none of the organization's data",
	api.Do.ListAgentApplications.Spec.ID:          "the data is in agents.json and organization.json",

	api.Do.ListRetiredLinks.Spec.ID: "serves only to recognize people in this region; a user's own export has the data",
	api.Do.ListSuspectLinks.Spec.ID: "the links are in links.json",

	api.Do.ListBreakGlassAccounts.Spec.ID: "the addresses are in organization.json",

	api.Do.SaveUsers.Spec.ID:              "returns the same users as CSV",
	api.Do.SaveAccessReport.Spec.ID:       "summarizes users.json, keys.json and the logs for auditors",
	api.Do.SaveSignedAccessReport.Spec.ID: "summarizes users.json, keys.json and the logs for auditors",
	api.Do.GetReplacement.Spec.ID:         "describes the progress of a task; its steps are in audit.json",
	api.Do.ListLeftovers.Spec.ID:          "the users and groups are in users.json and groups.json",

	api.Do.GetCounts.Spec.ID:   "the data can be derived from users.json, groups.json and teams.json",
	api.Do.GetActivity.Spec.ID: "returns only statistics about the logs",
	api.Do.GetHealth.Spec.ID:   "the data can be derived from sign-ins.json and sync-log.json",

	api.Do.PreviewDerivedEmails.Spec.ID: "the data can be derived from users.json",

	api.Do.ListScimCredentials.Spec.ID: "the credentials are in scim-tokens.json and scim-clients.json, and their ends in audit.json",

	api.Do.GetSignIn.Spec.ID:              "the entries are in sign-ins.json; what the identity provider sent serves only to explain them",
	api.Do.GetUserActivity.Spec.ID:        "the entries are in the files of the logs",
	api.Do.GetGroup.Spec.ID:               coveredByList,
	api.Do.GetTeam.Spec.ID:                coveredByList,
	api.Do.GetDomain.Spec.ID:              coveredByList,
	api.Do.GetSchema.Spec.ID:              coveredByList,
	api.Do.GetWebhook.Spec.ID:             coveredByList,
	api.Do.GetScimClient.Spec.ID:          coveredByList,
	api.Do.GetConnection.Spec.ID:          coveredByList,
	api.Do.GetConnectionRequest.Spec.ID:   coveredByList,
	api.Do.SaveAudit.Spec.ID:              csvOfLog,
	api.Do.SaveSignIns.Spec.ID:            csvOfLog,
	api.Do.SaveSyncLog.Spec.ID:            csvOfLog,
	api.Do.ListEvents.Spec.ID:             "events are meant for applications and expire after a few days; the logs show who made each change",
	api.Do.GetConnectionSetup.Spec.ID:     "describes a connection that does not exist yet",
	api.Do.GetSAMLSetup.Spec.ID:           "describes a connection that does not exist yet, or repeats the exported list",
	api.Do.ListGoogleFindings.Spec.ID:     "queries Google; getGoogleSync has the stored findings",
	api.Do.ListGoogleGroups.Spec.ID:       "queries Google and returns no stored data",
	api.Do.CheckConnection.Spec.ID:        "queries the identity provider; the exported list contains the stored data",
	api.Do.CheckConnectionRequest.Spec.ID: "queries the identity provider and returns no stored data",
}

const (
	coveredByList = "the exported list contains the same data"
	csvOfLog      = "returns the same log entries as CSV"
)

// optionalOperations holds the IDs of the operations whose permission a key may lack, because the key is older than they are.
var optionalOperations = map[string]bool{api.Do.ListMachineClients.Spec.ID: true, api.Do.ListAgents.Spec.ID: true}

// detailOperations maps each list operation, by ID, to the operation that fetches the details of a single row.
var detailOperations = map[string]api.Spec{
	api.Do.ListUsers.Spec.ID: api.Do.GetUserAccess.Spec, api.Do.ListTeams.Spec.ID: api.Do.ListTeamMembers.Spec,
	api.Do.ListLosses.Spec.ID: api.Do.GetLoss.Spec, api.Do.ListSyncLog.Spec.ID: api.Do.GetSyncRow.Spec,
}

// queryWithDetails returns a query for a page that already includes the details of its rows, or nil if the list has no
// such query.
func queryWithDetails(list api.Spec, paging api.Paging) any {
	switch list.ID {
	case api.Do.ListUsers.Spec.ID:
		return api.UserQuery{ExplainRoles: true, Paging: paging}
	case api.Do.ListSyncLog.Spec.ID:
		return api.SyncQuery{Documents: true, Paging: paging}
	}
	return nil
}

// fileName derives the name of an export file from the API path of an operation. It returns "" if the operation
// is not exported.
func fileName(o api.Spec) string {
	subpath, inOrganization := strings.CutPrefix(o.Path, api.OrganizationsPath+"/:id")
	if !inOrganization || o.Method != http.MethodGet || strings.Contains(subpath, ":") || skipped[o.ID] != "" {
		return ""
	}
	return cmp.Or(strings.ReplaceAll(strings.TrimPrefix(subpath, "/"), "/", "-"), "organization") + ".json"
}
