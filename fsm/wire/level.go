package wire

// A ledger's level determines which formats and rules are active in a region. The level is raised once every node
// supports the next level. The command kinds, fields and rules of the last release's level, and of all lower ones, must
// not change. All unreleased work shares the next level. The RELEASES file names each release's level.
const (
	// ignored attributes in the sync log, authoritative connections, sign-in initiation URIs, diagnostics for
	// refused sign-ins
	Level3 = 3
	Level4 = 4 // teams, roles and group mappings
	// audit log values, the region's audit log, removed nodes, restored regions, causes of lost access, connection names
	Level6 = 6

	// erasure records, tombstones, organization archives and moves, resealing, audit chains, webhooks for all logs
	Level7 = 7
	Level9 = 9 // the creation time of a ledger, the running checksum and its markers
	// protected owners, complete erasure, unverified email addresses, copies of deleted organizations, API key
	// creators
	Level10 = 10
	// more settings of applications, token revocation, APIs, machine clients, session lineages, automatic activation
	// of connection requests, options of invitations
	Level11 = 11
	// daily counts of activity; audit entries for restores, and more detail in the audit log and the sync log
	Level12 = 12
	Level13 = 13 // SAML connections, groups from sign-ins
	// connection requests that keep the current SAML certificates; a full outbox drops from its middle; hashes of the
	// addresses of ended invitations
	// retired links and the evidence of links; connection requests that are bound to a connection; successors of
	// connections; more settings for SAML and for groups from sign-ins; absent group claims, and the overrides that they hold
	Level15 = 15
	// marks of test copies; the limit on deleted users spares recent ones; connection requests whose audit rows were
	// evicted are outdated; aliases evict no former name of the same change
	Level16 = 16
	// packed logs, with longer retention; expiry in idle organizations; separate and larger limits for events; room for history
	// in archives; batched fetch times of identity providers, and no limit on the issuers in use; the end of quiet mode makes a snapshot
	// due for webhooks
	Level17 = 17
	// retired SCIM credentials, and the days on which an identity provider made requests; manual mappings to teams
	// that are derived from groups; the end of quiet mode changes the versions of webhooks
	Level18 = 18
	// grants without openid, and applications whose grants are bound to APIs; SCIM client secrets that expire and rotate;
	// legacy values of connections
	Level19 = 19
	Level20 = 20 // directory sync with Google Workspace
	// confirmed invitations replace deactivated users by their primary address; the audit log tells an activation that
	// leaves the connection disabled from one that enables it; the Google sync keeps out renamed accounts, and takes no user
	// name for a Google ID
	Level21 = 21
	// an erasure keeps a hash of the ID of a linked Google account; the audit log counts a readmission as one account
	Level22 = 22
	Level23 = 23 // an erasure keeps a hash of each linked account
	// Sign-ins: holds, refused accounts and links by an owner; the rule and details of a sign-in; each account's last
	// sign-in; kept SAML certificates. Users: blocks and absences; SCIM takes over just-in-time users. Directory sync: bindings of Google
	// accounts, the removals that wait, and patterns for groups; the use of each SCIM credential, and the mark that it is retired;
	// members in the sync log; the replacement of an identity provider. Logs: streams, and IP addresses in the audit log.
	// Connections: their last test sign-in. Time: its repair, and the delay of deletions after a jump. Imports: groups from sign-ins.
	// Agents: their grants, client metadata documents and identity assertions. Losses: the cause of a team whose record is deleted.
)
