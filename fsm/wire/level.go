package wire

// A ledger's level says which formats and rules are in force in a region. It rises when every member supports the next one, so a
// released level is closed: its kinds, fields and rules stay as they are. What is new belongs to a level after those of RELEASES.
const (
	FirstLevel  = 1 // v0.1
	SecondLevel = 2 // v0.2: the kinds from PutConnectionRequest on, just-in-time users, the audit log
	ThirdLevel  = 3 // v0.3: what was left out, authoritative connections, start addresses, measures of a refusal
	FourthLevel = 4 // v0.4: teams, roles and how groups lead to them
	FifthLevel  = 5 // v0.5: keys and links, suspended organizations, noted backups, the change feed and webhooks
	SixthLevel  = 6 // v0.6: values in the audit log, that of the region, removed nodes, restored regions, how access was lost, names of connections

	SeventhLevel = 7  // v0.8: who was erased, tombstones, archives and moves of organizations, resealing, audit chains, webhooks for all logs
	EighthLevel  = 8  // v0.9: reference ids, attributes, brands, imports, and what applications choose about their tokens
	NinthLevel   = 9  // v0.13: when a new ledger was founded, the running checksum and its markers
	TenthLevel   = 10 // v0.14: protected owners, complete erasure, unverified addresses, copies of deleted organizations, creators of keys
)
