package api

// DirectorySyncOperations are the operations that request, review and activate SCIM for an organization.
type DirectorySyncOperations struct {
	RequestDirectorySync  Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/request" may:"owner directory-sync:set-up" doc:"Ask for SCIM" is:"refuses=403|409" more:"From off. The operator reviews it; to ask together with a connection, see directory_sync there."`
	WithdrawDirectorySync Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/withdraw" may:"owner directory-sync:write" doc:"Take a request for SCIM back" is:"refuses=403|409" more:"From requested or approved."`
	ReturnDirectorySync   Operation[ProvisioningReview, Organization] `call:"POST /organizations/:id/directory-sync/return" may:"operator directory-sync:write" doc:"Return a request for SCIM" is:"refuses=403|409" more:"From requested; SCIM is off again. The note says why; it is mailed."`
	ApproveDirectorySync  Operation[ProvisioningReview, Organization] `call:"POST /organizations/:id/directory-sync/approve" may:"operator directory-sync:write" doc:"Approve a request for SCIM" is:"refuses=403|409" more:"From requested. Sign-in has to be live, unless the region's settings say otherwise."`
	ActivateDirectorySync Operation[None, Organization]               `call:"POST /organizations/:id/directory-sync/activate" may:"owner directory-sync:write" doc:"Switch approved SCIM on" is:"refuses=403|409" more:"From approved. The answer has the base URL."`
	ReviewRequests        Operation[Paging, Reviews]                  `call:"GET /reviews" may:"operator sign-in:read" doc:"List all that waits for the operator's review" more:"Connection requests that were submitted, and requests for SCIM."`
}
