package admin_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// operationsByAuthority groups the operations by the minimum access level that they require. It deliberately duplicates
// the operation table, so that a mistake in that table cannot widen access unnoticed.
var operationsByAuthority = map[api.Authority]string{
	api.Operator: `lookUpDomain listRegionEvents createRegionWebhook listRegionWebhooks getRegionWebhook updateRegionWebhook deleteRegionWebhook
		rotateRegionWebhookSecret finishRegionWebhookRotation replayRegionWebhook testRegionWebhook listRoles getRole getSettings putSettings
		createOrganization listOrganizations deleteOrganization createApplication listApplications getApplication updateApplication
		deleteApplication rotateApplicationSecret finishApplicationRotation createConnection replaceConnection deleteConnection listProviders
		updateConnection previewUpdateConnection previewReplaceConnection vouchForUser previewProductLogin previewSettings previewUpdateAPI
		returnConnectionRequest approveConnectionRequest disableConnectionRequest enableConnectionRequest reviewConnectionRequests
		reviewRequests returnDirectorySync approveDirectorySync listMembers listRegionAudit saveRegionAudit createRole updateRole deleteRole
		createKey listKeys listKeyDescendants revokeKey createConsoleLink revokeConsoleLinks allowMember keepMember getQuiet endQuiet repairTime removeMember transferLeader getBackup getLastBackup createBackup
		listBackups previewRecovery recoverOrganization requestMove freezeMove unfreezeMove createArchive finishMove getDestination addArchivePart
		listArchiveParts deleteArchiveParts importArchive getResidency saveResidency getKeyring getDiagnostics reseal exportRegionAudit
		listFailingOrganizations listAllSuspectLinks updateLegacy
		updateBrand deleteBrand importPart putReferenceIds getRegionSnapshot getRegionEventSource
		createAPI listAPIs getAPI updateAPI deleteAPI rotateAPISecret finishAPIRotation`,
	api.Owner: `enableIdentityAssertions disableIdentityAssertions
		listAttributes createOrganizationKey listOrganizationKeys listOrganizationKeyDescendants revokeOrganizationKey adoptOrganizationKey createSetupLink listSetupLinks revokeSetupLink listEvents createWebhook
		listWebhooks getWebhook updateWebhook deleteWebhook rotateWebhookSecret finishWebhookRotation replayWebhook testWebhook
		getActivity getHealth updateSAMLMetadata previewDerivedEmails previewUpdateOrganization
		addSubdomains moveUsersToDomain
		getGoogleSync updateGoogleSync deleteGoogleSync listGoogleGroups listGoogleFindings runGoogleSync approveGooglePlan readmitGoogleUser
		getBrand createMachineClient listMachineClients revokeMachineClient listMachineAPIs
		listAgents revokeAgent listAgentApplications forbidAgentApplication allowAgentApplication
		requestDirectorySync withdrawDirectorySync activateDirectorySync updateOrganization createScimToken listScimTokens revokeScimToken
		listScimCredentials retireScimCredential
		createScimClient listScimClients getScimClient deleteScimClient approveScimClient
		rotateScimClientSecret finishScimClientRotation putSchema listSchemas getSchema deleteSchema eraseUser
		listCredentials deleteCredentials mailSetup listSyncLog getSyncRow replaySyncRow dryRunScim listAudit saveAudit saveSignIns saveSyncLog
		listBreakGlassAccounts clearBreakGlassMark
		listSignIns getSignIn previewSignIn listSessions endAllSessions listLosses getLoss restoreLoss endLossRestoration
		extendLossRestoration makeLossRestorationManual endSession endUserSessions
		listLinks listUserLinks deleteLinks deleteLink getSnapshot getEventSource getMove consentToMove cancelMove exportAudit
		confirmChangedGroups getReplacement startReplacement endReplacement startHandover listLeftovers removeLeftover moveLeftoverMappings
		saveAccessReport saveSignedAccessReport getUserActivity getStoredUser listRetiredLinks resetLinks listSuspectLinks
		listHolds getHold resolveHold resolveHolds createLink blockUser unblockUser listRefusedAccounts allowAccount allowTakeover`,
	api.Administrator: `inviteUser sendInvitation listUsers saveUsers getUser deleteUser convertUsers renameUsers listDeletedUsers restoreUser getAccess listRolesToGive
		listGroupMoves previewGroupMoves moveGroups listChangedGroups
		previewAccess putAccess takeOverGroups listAccessVersions listGroups deleteGroup updateUser getUserAccess giveRole takeRole listTeams
		createTeam deleteTeam listUserAttributes explainUserAccess getGroup getCounts`,
	api.Person: `getTeam updateTeam listTeamMembers putTeamMember removeTeamMember`,
	api.BreakGlass: `getOrganization listConnections enableConnection disableConnection getConnection rotateSecret dropPreviousSecret pinAlgorithm
		getSAMLSetup rotateSAMLKey
		createConnectionRequest listConnectionRequests getConnectionRequest editConnectionRequest deleteConnectionRequest getConnectionSetup
		checkConnection
		stopRequiringSSO checkConnectionRequest submitConnectionRequest withdrawConnectionRequest activateConnectionRequest claimDomain
		listDomains getDomain deleteDomain verifyDomain`,
}

// Every operation rejects callers whose access level is too low and callers from another organization.
func TestOperations_rejectUnauthorizedCallers(t *testing.T) {
	h := newHarness(t)
	const mine, theirs = "mine", "theirs" // these organizations need not exist, because authorization comes before any lookup
	listed := 0
	for _, o := range protectedOperations() {
		t.Run(o.ID, func(t *testing.T) {
			if !slices.Contains(strings.Fields(operationsByAuthority[o.MinAuthority]), o.ID) {
				t.Fatalf("the operation requires authority %d, but operationsByAuthority does not list it there",
					o.MinAuthority)
			}
			listed++
			wantRejected := func(call api.Call, kind directory.Kind) {
				t.Helper()
				_, err := h.Authorize(o, call)
				apitest.WantError(t, err, kind, "")
			}
			wantRejected(api.Call{}, directory.KindNotFound)
			for other := range api.Operator {
				caller := api.Caller{Authority: other, Organization: mine}
				wantRejected(api.Call{Caller: caller, Organization: theirs}, directory.KindNotFound)
				if !other.AtLeast(o.MinAuthority) {
					wantRejected(api.Call{Caller: caller, Organization: mine}, directory.KindForbidden)
				}
			}
		})
	}
	if want := len(strings.Fields(strings.Join(slices.Collect(maps.Values(operationsByAuthority)), " "))); listed != want {
		t.Errorf("found %d operations, but operationsByAuthority lists %d", listed, want)
	}
}

// protectedOperations returns all operations except the self-service ones, which require no permission.
func protectedOperations() []api.Spec {
	return slices.DeleteFunc(slices.Clone(api.Specs()), func(o api.Spec) bool { return o.Scope == "" })
}
