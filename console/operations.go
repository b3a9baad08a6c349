package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Operations lists those of the API that the console and its parts run, each with its method.
func (s *Service) Operations() []api.Bound {
	do := api.Do
	return slices.Concat(s.access.Operations(), s.Events.Operations(), s.Webhooks.Operations(), []api.Bound{
		do.GetSettings.By(s.getSettings), do.PutSettings.By(s.putSettings), do.ListMembers.By(s.listMembers), do.RemoveMember.By(s.removeMember),
		do.AllowMember.By(s.allowMember), do.TransferLeader.By(s.transferLeader), do.GetQuiet.By(s.getQuiet), do.EndQuiet.By(s.endQuiet),
		do.GetLastBackup.By(s.getLastBackup), do.GetBackup.By(s.getBackup),
		do.CreateApplication.By(s.createApplication), do.ListApplications.By(s.listApplications), do.GetApplication.By(s.getApplication),
		do.UpdateApplication.By(s.updateApplication), do.DeleteApplication.By(s.deleteApplication),
		do.RotateApplicationSecret.By(s.rotateApplicationSecret), do.FinishApplicationRotation.By(s.finishApplicationRotation),
		do.CreateRole.By(s.createRole), do.ListRoles.By(s.listRoles), do.GetRole.By(s.getRole), do.UpdateRole.By(s.updateRole),
		do.DeleteRole.By(s.deleteRole),
		do.CreateOrganization.By(s.createOrganization), do.ListOrganizations.By(s.listOrganizations), do.GetOrganization.By(s.getOrganization),
		do.UpdateOrganization.By(s.updateOrganization), do.DeleteOrganization.By(s.deleteOrganization),
		do.CreateKey.By(s.createKey), do.ListKeys.By(s.listKeys), do.RevokeKey.By(s.revokeKey), do.CreateOrganizationKey.By(s.createOrganizationKey),
		do.ListOrganizationKeys.By(s.listKeys), do.RevokeOrganizationKey.By(s.revokeKey), do.CreateConsoleLink.By(s.createConsoleLink),
		do.CreateSetupLink.By(s.createSetupLink), do.ListSetupLinks.By(s.listSetupLinks), do.RevokeSetupLink.By(s.revokeKey),
		do.CreateScimToken.By(s.createToken), do.ListScimTokens.By(s.listTokens), do.RevokeScimToken.By(s.revokeToken),
		do.CreateScimClient.By(s.createSCIMClient), do.ListScimClients.By(s.listSCIMClients), do.GetScimClient.By(s.getSCIMClient),
		do.DeleteScimClient.By(s.deleteSCIMClient),
		do.PutSchema.By(s.putSchema), do.ListSchemas.By(s.listSchemas), do.GetSchema.By(s.getSchema), do.DeleteSchema.By(s.deleteSchema),
		do.ListSyncLog.By(s.listSyncLog), do.GetSyncRow.By(s.getSyncRow), do.SaveSyncLog.By(s.saveSyncLog),
		do.ListAudit.By(s.listAudit), do.SaveAudit.By(s.saveAudit), do.ListRegionAudit.By(s.listAudit), do.SaveRegionAudit.By(s.saveAudit),
		do.ExportAudit.By(s.exportAudit), do.ExportRegionAudit.By(s.exportAudit),
		do.InviteUser.By(s.inviteUser), do.SendInvitation.By(s.sendInvitation), do.ListUsers.By(s.listUsers), do.GetUser.By(s.getUser),
		do.UpdateUser.By(s.updateUser), do.DeleteUser.By(s.deleteUser), do.ConvertUsers.By(s.convertUsers), do.RenameUsers.By(s.renameUsers),
		do.ListDeletedUsers.By(s.listDeletedUsers), do.EraseUser.By(s.eraseUser), do.RestoreUser.By(s.restoreUser),
		do.ListAttributes.By(s.listAttributes), do.ListUserAttributes.By(s.listUserAttributes), do.PutReferenceIds.By(s.putReferenceIDs),
		do.ListCredentials.By(s.listCredentials), do.DeleteCredentials.By(s.deleteCredentials),
		do.DeleteGroup.By(s.deleteGroup), do.ListRolesToGive.By(s.listRoles),
		do.ListSignIns.By(s.listSignIns), do.PreviewSignIn.By(s.previewSignIn), do.SaveSignIns.By(s.saveSignIns), do.ListSessions.By(s.listSessions),
		do.EndAllSessions.By(s.endAllSessions), do.EndSession.By(s.endSession), do.EndUserSessions.By(s.endUserSessions),
		do.ListLinks.By(s.listLinks), do.ListUserLinks.By(s.listUserLinks), do.DeleteLinks.By(s.deleteLinks), do.DeleteLink.By(s.deleteLink),
		do.CreateConnection.By(s.putConnection), do.ListConnections.By(s.listConnections), do.GetConnection.By(s.getConnection),
		do.ReplaceConnection.By(s.putConnection), do.DeleteConnection.By(s.deleteConnection), do.EnableConnection.By(s.switchConnection(true)),
		do.DisableConnection.By(s.switchConnection(false)), do.RotateSecret.By(s.rotateSecret), do.DropPreviousSecret.By(s.dropPreviousSecret),
		do.StopRequiringSSO.By(s.stopRequiringSSO), do.PinAlgorithm.By(s.pinAlgorithm), do.ListProviders.By(s.listProviders),
		do.CreateConnectionRequest.By(s.createConnectionRequest), do.ListConnectionRequests.By(s.listConnectionRequests),
		do.GetConnectionRequest.By(s.getConnectionRequest), do.EditConnectionRequest.By(s.editConnectionRequest),
		do.DeleteConnectionRequest.By(s.deleteConnectionRequest), do.GetConnectionSetup.By(s.getConnectionSetup),
		do.CheckConnectionRequest.By(s.checkConnectionRequest), do.SubmitConnectionRequest.By(s.stepConnectionRequest(directory.StepSubmit)),
		do.WithdrawConnectionRequest.By(s.stepConnectionRequest(directory.StepWithdraw)), do.ReturnConnectionRequest.By(s.stepConnectionRequest(directory.StepReturn)),
		do.ApproveConnectionRequest.By(s.approveConnectionRequest), do.ActivateConnectionRequest.By(s.stepConnectionRequest(directory.StepActivate)),
		do.DisableConnectionRequest.By(s.stepConnectionRequest(directory.StepDisable)), do.EnableConnectionRequest.By(s.stepConnectionRequest(directory.StepEnable)),
		do.ReviewConnectionRequests.By(s.reviewConnectionRequests),
		do.ReviewRequests.By(s.reviewRequests), do.RequestDirectorySync.By(s.stepSync(syncRequest)),
		do.WithdrawDirectorySync.By(s.stepSync(syncWithdraw)), do.ReturnDirectorySync.By(s.reviewSync(syncReturn)),
		do.ApproveDirectorySync.By(s.reviewSync(syncApprove)), do.ActivateDirectorySync.By(s.stepSync(syncActivate)),
		do.ClaimDomain.By(s.claimDomain), do.ListDomains.By(s.listDomains), do.GetDomain.By(s.getDomain), do.DeleteDomain.By(s.deleteDomain),
		do.VerifyDomain.By(s.verifyDomain), do.LookUpDomain.By(s.lookUpDomain),
		do.ImportPart.By(s.importPart),
	})
}
