package api

// RegionOperations are the operations on the region itself.
type RegionOperations struct {
	GetSettings    Operation[None, Settings]            `call:"GET /settings" may:"operator region:read" doc:"Get the region's settings"`
	PutSettings    Operation[Patch[Settings], Settings] `call:"PUT /settings" may:"operator region:write" doc:"Change the region's settings" is:"refuses=409|412" more:"What is not named stays as it is, with a version and without."`
	ListMembers    Operation[None, Members]             `call:"GET /members" may:"operator nodes:read" doc:"List the nodes of the region" more:"As the node that answers knows them; it answers also while the region has no leader."`
	GetLastBackup  Operation[None, LastBackup]          `call:"GET /backup/last" may:"operator backups:read" doc:"Get the time of the last backup" more:"Noted once a backup was sent whole. A region of a level below 5 notes none."`
	RemoveMember   Operation[None, None]                `call:"DELETE /members/:id" may:"operator nodes:write" doc:"Remove a node from the region permanently" is:"refuses=409" more:"The id is a member's id or its node name. Refused while the voters that would remain could not go on: a majority of them must be healthy. Nobody joins under the node's name any more until it is let in again."`
	AllowMember    Operation[None, None]                `call:"POST /members/:id/allow" may:"operator nodes:write" doc:"Let a node join again that was removed" more:"The id is its node name. Its data directory must be empty."`
	KeepMember     Operation[None, None]                `call:"POST /members/:id/keep" may:"operator nodes:write" doc:"Keep one node's data, and exclude the nodes that differ" is:"refuses=409" more:"For a region whose nodes hold different data while no version has a majority. The id is a member's id or its node name. That node becomes the leader. Excluded nodes keep their data directory, and must be replaced."`
	TransferLeader Operation[LeaderTransfer, None]      `call:"POST /leader/transfer" may:"operator nodes:write" doc:"Make another node the leader" is:"query refuses=404|409" more:"Writes under way wait for the new leader. It has taken over when this answers."`
	GetQuiet       Operation[None, Quiet]               `call:"GET /quiet" may:"operator region:read" doc:"Tell whether a restored region is quiet, and what waits"`
	EndQuiet       Operation[EndQuiet, None]            `call:"POST /quiet/end" may:"operator region:write" doc:"Let a restored region send mails, webhooks and logouts" more:"Says that it is the real one, and no drill. A region that is not quiet stays as it is."`
	GetBackup      Operation[None, Download]            `call:"GET /backup" may:"operator backups:read" doc:"Get an encrypted backup of the whole region" is:"media=application/octet-stream" more:"Holds every write that was acknowledged before the request. It opens only with the region's key ring; its name has the region, the number of the last change and its time. A connection that ends early is a failed backup."`
}
