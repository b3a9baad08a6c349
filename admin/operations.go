package admin

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// Operations returns the handlers for all of this package's API operations, including those of the access, connection,
// event and webhook services.
func (s *Service) Operations() []api.Handler {
	return slices.Concat(s.access.Operations(), s.connections.Operations(), s.Events.Operations(),
		s.Webhooks.Operations(), s.regionOperations(), s.organizationOperations(), s.userOperations(), s.previewOperations())
}

// regionOperations returns the operations on the region's settings, nodes, backups, applications, APIs and roles.
func (s *Service) regionOperations() []api.Handler {
	do := api.Do
	return []api.Handler{
		api.Bind(do.GetSettings, s.getSettings),
		api.Bind(do.PutSettings, s.updateSettings),
		api.Bind(do.ListMembers, s.listNodes),
		api.Bind(do.GetDiagnostics, s.getDiagnostics),
		api.Bind(do.RemoveMember, s.removeNode),
		api.Bind(do.AllowMember, s.allowNodeToRejoin),
		api.Bind(do.KeepMember, s.resolveDivergence),
		api.Bind(do.TransferLeader, s.transferLeadership),
		api.Bind(do.GetQuiet, s.getQuietMode),
		api.Bind(do.EndQuiet, s.endQuietMode),
		api.Bind(do.RepairTime, s.repairTime),
		api.Bind(do.GetLastBackup, s.getLastBackup),
		api.Bind(do.GetBackup, s.downloadBackup),
		api.Bind(do.CreateBackup, s.createBackup),
		api.Bind(do.CreateApplication, s.createApplication),
		api.Bind(do.ListApplications, s.listApplications),
		api.Bind(do.GetApplication, s.getApplication),
		api.Bind(do.UpdateApplication, s.updateApplication),
		api.Bind(do.DeleteApplication, s.deleteApplication),
		api.Bind(do.RotateApplicationSecret, s.rotateApplicationSecret),
		api.Bind(do.FinishApplicationRotation, s.finishApplicationRotation),
		api.Bind(do.CreateAPI, s.createAPI),
		api.Bind(do.ListAPIs, s.listAPIs),
		api.Bind(do.GetAPI, s.getAPI),
		api.Bind(do.UpdateAPI, s.updateAPI),
		api.Bind(do.DeleteAPI, s.deleteAPI),
		api.Bind(do.RotateAPISecret, s.rotateAPISecret),
		api.Bind(do.FinishAPIRotation, s.finishAPIRotation),
		api.Bind(do.CreateRole, s.createRole),
		api.Bind(do.ListRoles, s.listRoles),
		api.Bind(do.GetRole, s.getRole),
		api.Bind(do.UpdateRole, s.updateRole),
		api.Bind(do.DeleteRole, s.deleteRole),
	}
}

// organizationOperations returns the operations on organizations, API keys, setup links, SCIM access, machine
// clients, and the sync and audit logs.
func (s *Service) organizationOperations() []api.Handler {
	do := api.Do
	return []api.Handler{
		api.Bind(do.CreateOrganization, s.createOrganization),
		api.Bind(do.ListOrganizations, s.listOrganizations),
		api.Bind(do.GetOrganization, s.getOrganization),
		api.Bind(do.UpdateOrganization, s.updateOrganization),
		api.Bind(do.DeleteOrganization, s.deleteOrganization),
		api.Bind(do.GetCounts, ledger.WithOrganization(s.Ledger, s.getCounts)),
		api.Bind(do.GetActivity, s.getActivity),
		api.Bind(do.GetHealth, s.getHealth),
		api.Bind(do.ListFailingOrganizations, s.listFailingOrganizations),
		api.Bind(do.CreateKey, s.createKey),
		api.Bind(do.ListKeys, s.listKeys),
		api.Bind(do.RevokeKey, s.revokeKey),
		api.Bind(do.CreateOrganizationKey, s.createOrganizationKey),
		api.Bind(do.ListOrganizationKeys, s.listKeys),
		api.Bind(do.RevokeOrganizationKey, s.revokeKey),
		api.Bind(do.AdoptOrganizationKey, s.adoptKey),
		api.Bind(do.CreateConsoleLink, s.createConsoleLink),
		api.Bind(do.RevokeConsoleLinks, s.revokeConsoleLinks),
		api.Bind(do.CreateSetupLink, s.createSetupLink),
		api.Bind(do.ListSetupLinks, s.listSetupLinks),
		api.Bind(do.RevokeSetupLink, s.revokeSetupLink),
		api.Bind(do.ListKeyDescendants, s.listKeyDescendants),
		api.Bind(do.ListOrganizationKeyDescendants, s.listKeyDescendants),
		api.Bind(do.CreateScimToken, s.createSCIMToken),
		api.Bind(do.ListScimTokens, ledger.WithOrganization(s.Ledger, s.listSCIMTokens)),
		api.Bind(do.RevokeScimToken, s.revokeSCIMToken),
		api.Bind(do.CreateScimClient, s.createSCIMClient),
		api.Bind(do.ListScimCredentials, s.listSCIMCredentials),
		api.Bind(do.RetireScimCredential, s.retireSCIMCredential),
		api.Bind(do.ListScimClients, ledger.WithOrganization(s.Ledger, s.listSCIMClients)),
		api.Bind(do.GetScimClient, ledger.WithOrganization(s.Ledger, s.getSCIMClient)),
		api.Bind(do.DeleteScimClient, s.deleteSCIMClient),
		api.Bind(do.RotateScimClientSecret, s.rotateSCIMSecret),
		api.Bind(do.FinishScimClientRotation, s.finishSCIMRotation),
		api.Bind(do.CreateMachineClient, s.createMachineClient),
		api.Bind(do.ListMachineClients, ledger.WithOrganization(s.Ledger, s.listMachineClients)),
		api.Bind(do.RevokeMachineClient, s.revokeMachineClient),
		api.Bind(do.ListMachineAPIs, s.listMachineAPIs),
		api.Bind(do.PutSchema, s.putSchema),
		api.Bind(do.ListSchemas, ledger.WithOrganization(s.Ledger, s.listSchemas)),
		api.Bind(do.GetSchema, ledger.WithOrganization(s.Ledger, s.getSchema)),
		api.Bind(do.DeleteSchema, s.deleteSchema),
		api.Bind(do.ListSyncLog, s.listSyncLog),
		api.Bind(do.GetSyncRow, s.getSyncRow),
		api.Bind(do.SaveSyncLog, s.downloadSyncLogCSV),
		api.Bind(do.ListAudit, s.listAuditLog),
		api.Bind(do.SaveAudit, s.downloadAuditCSV),
		api.Bind(do.ListRegionAudit, s.listAuditLog),
		api.Bind(do.SaveRegionAudit, s.downloadAuditCSV),
		api.Bind(do.ExportAudit, s.exportAuditLog),
		api.Bind(do.ExportRegionAudit, s.exportAuditLog),
	}
}

// userOperations returns the operations on users and groups, their sign-ins and sessions, and directory sync.
func (s *Service) userOperations() []api.Handler {
	do := api.Do
	return []api.Handler{
		api.Bind(do.InviteUser, s.inviteUser),
		api.Bind(do.SendInvitation, s.sendInvitation),
		api.Bind(do.ListUsers, s.listUsers),
		api.Bind(do.SaveUsers, s.downloadUsersCSV),
		api.Bind(do.SaveAccessReport, s.downloadAccessReport),
		api.Bind(do.SaveSignedAccessReport, s.downloadSignedAccessReport),
		api.Bind(do.GetUser, s.getUser),
		api.Bind(do.GetStoredUser, s.getStoredUser),
		api.Bind(do.GetUserActivity, s.getUserActivity),
		api.Bind(do.UpdateUser, s.updateUser),
		api.Bind(do.DeleteUser, s.deleteUser),
		api.Bind(do.ConvertUsers, s.convertUsers),
		api.Bind(do.RenameUsers, s.renameUsers),
		api.Bind(do.PreviewDerivedEmails, s.previewDerivedEmails),
		api.Bind(do.MoveUsersToDomain, s.moveUsersToDomain),
		api.Bind(do.ListDeletedUsers, s.listDeletedUsers),
		api.Bind(do.EraseUser, s.eraseUser),
		api.Bind(do.RestoreUser, s.restoreUser),
		api.Bind(do.ListAttributes, s.listAttributes),
		api.Bind(do.ListUserAttributes, ledger.WithOrganization(s.Ledger, s.listUserAttributes)),
		api.Bind(do.PutReferenceIds, s.putReferenceIDs),
		api.Bind(do.ListCredentials, s.listCredentials),
		api.Bind(do.DeleteCredentials, s.deleteCredentials),
		api.Bind(do.ListBreakGlassAccounts, s.listBreakGlassAccounts),
		api.Bind(do.ClearBreakGlassMark, s.clearBreakGlassMark),
		api.Bind(do.DeleteGroup, ledger.WithOrganization(s.Ledger, s.deleteGroup)),
		api.Bind(do.ListRolesToGive, s.listRoles),
		api.Bind(do.ListSignIns, s.listSignIns),
		api.Bind(do.GetSignIn, s.getSignIn),
		api.Bind(do.SaveSignIns, s.downloadSignInsCSV),
		api.Bind(do.ListSessions, s.listSessions),
		api.Bind(do.EndAllSessions, s.endAllSessions),
		api.Bind(do.EndSession, s.endSession),
		api.Bind(do.EndUserSessions, ledger.WithOrganization(s.Ledger, s.endUserSessions)),
		api.Bind(do.ListAgents, s.listAgents),
		api.Bind(do.RevokeAgent, s.revokeAgent),
		api.Bind(do.ListAgentApplications, s.listAgentApplications),
		api.Bind(do.ForbidAgentApplication, s.forbidAgentApplication),
		api.Bind(do.AllowAgentApplication, s.allowAgentApplication),
		api.Bind(do.ListLinks, s.listLinkedAccounts),
		api.Bind(do.ListUserLinks, s.listUserLinkedAccounts),
		api.Bind(do.DeleteLinks, s.deleteAllLinkedAccounts),
		api.Bind(do.DeleteLink, s.deleteLinkedAccount),
		api.Bind(do.ListRetiredLinks, s.listRetiredLinks),
		api.Bind(do.ResetLinks, s.resetLinks),
		api.Bind(do.ListSuspectLinks, s.listSuspectLinks),
		api.Bind(do.ListAllSuspectLinks, s.listAllSuspectLinks),

		api.Bind(do.ListHolds, s.listHolds),
		api.Bind(do.GetHold, s.getHold),
		api.Bind(do.ResolveHold, s.resolveHold),
		api.Bind(do.ResolveHolds, s.resolveHolds),
		api.Bind(do.CreateLink, s.createLink),
		api.Bind(do.BlockUser, s.setBlocked(true)),
		api.Bind(do.UnblockUser, s.setBlocked(false)),
		api.Bind(do.ListRefusedAccounts, ledger.WithOrganization(s.Ledger, s.listRefusedAccounts)),
		api.Bind(do.AllowAccount, s.allowAccount),
		api.Bind(do.AllowTakeover, s.allowTakeover),
		api.Bind(do.GetReplacement, s.getReplacement),
		api.Bind(do.StartReplacement, s.startReplacement),
		api.Bind(do.StartHandover, s.startHandover),
		api.Bind(do.EndReplacement, s.endReplacement),
		api.Bind(do.StopRequiringSSO, s.disableSSORequirement),
		api.Bind(do.ReviewRequests, s.listPendingReviews),
		api.Bind(do.RequestDirectorySync, s.newSyncStepHandler(syncRequest)),
		api.Bind(do.WithdrawDirectorySync, s.newSyncStepHandler(syncWithdraw)),
		api.Bind(do.ReturnDirectorySync, s.newSyncReviewHandler(syncReturn)),
		api.Bind(do.ApproveDirectorySync, s.newSyncReviewHandler(syncApprove)),
		api.Bind(do.ActivateDirectorySync, s.newSyncStepHandler(syncActivate)),
		api.Bind(do.ImportPart, s.importBatch),
	}
}

// waitIfAlreadyDeleted makes a deletion that finds nothing wait until all nodes have caught up. Clients treat the response
// as success, but an earlier request may still be waiting for a node that grants the deleted access.
func (s *Service) waitIfAlreadyDeleted(handler api.Handler) api.Handler {
	run := handler.Run
	handler.Run = func(ctx context.Context, call api.Call, read func(any) error) (any, error) {
		out, err := run(ctx, call, read)
		if directory.KindOf(err) == directory.KindNotFound {
			err = cmp.Or(state.AwaitAllNodes(ctx, s.deps.Viewer), err)
		}
		return out, err
	}
	return handler
}
