package api

// DirectorySyncOperations are the operations for requesting, reviewing and activating SCIM for an organization.
type DirectorySyncOperations struct {
	RequestDirectorySync  Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/request" may:"owner directory-sync:set-up" doc:"Request SCIM provisioning for an organization" is:"refuses=403|409" more:"The SCIM state must be \"off\". The operator reviews the request. To request SCIM together with a connection, set directory_sync in the connection request."`
	WithdrawDirectorySync Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/withdraw" may:"owner directory-sync:write" doc:"Withdraw a request for SCIM provisioning" is:"refuses=403|409" more:"The SCIM state must be \"requested\" or \"approved\"."`
	ReturnDirectorySync   Operation[ProvisioningReview, Organization] `call:"POST /organizations/:id/directory-sync/return" may:"operator directory-sync:write" doc:"Return a request for SCIM provisioning without approving it" is:"refuses=403|409" more:"The SCIM state must be \"requested\". Returning the request resets the state to \"off\". Give your reason in the note field. The note is sent by email."`
	ApproveDirectorySync  Operation[ProvisioningReview, Organization] `call:"POST /organizations/:id/directory-sync/approve" may:"operator directory-sync:write" doc:"Approve a request for SCIM provisioning" is:"refuses=403|409" more:"The SCIM state must be \"requested\". Single sign-on must be active, unless the region's settings waive this requirement."`
	ActivateDirectorySync Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/activate" may:"owner directory-sync:write" doc:"Activate SCIM provisioning after approval" is:"refuses=403|409" more:"The SCIM state must be \"approved\". The response includes the SCIM base URL."`
	ReviewRequests        Operation[Paging, Reviews]                  `call:"GET /reviews" may:"operator sign-in:read" doc:"List the requests that are waiting for the operator's review" more:"Includes submitted connection requests and requests for SCIM provisioning."`
}
